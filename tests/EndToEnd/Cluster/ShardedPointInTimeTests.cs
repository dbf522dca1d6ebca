using System.Globalization;
using System.Text.RegularExpressions;
using Picodata.EndToEnd.Interop;
using Picodata.EndToEnd.Released;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>Backups and points in time of several replicasets, with real processes.</summary>
[Trait("speed", "slow")]
public sealed class ShardedPointInTimeTests : IAsyncDisposable
{
    private const string Fill = "CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t SELECT g, 1 FROM generate_series(1, 100) g";
    private const string Total = "SELECT count(*) || ' ' || sum(v) FROM t";

    private readonly ArchivedCluster cluster = new();

    public ValueTask DisposeAsync() => cluster.DisposeAsync();

    [Fact]
    public async Task Points_under_load_are_states_that_existed_in_signed_and_encrypted_archives()
    {
        string keys = cluster.Directory.Sub("keys");
        await Peer.PicodataAsync(0, "backup", "keys", keys);
        string[] read = ["--signed-by", Path.Combine(keys, "signing.pub"), "--key", Path.Combine(keys, "restore.key")];

        // With two owners beside the home, these also decide transactions.
        await cluster.StartAsync(
            ["--backup-signing-key", Path.Combine(keys, "signing.key"), "--backup-encryption-key", Path.Combine(keys, "restore.pub")],
            replicasets: 3);
        await using BankClients bank = await BankClients.StartAsync(() => [.. cluster.Processes.Running], writers: 4, accounts: 200);
        await cluster.UntilSpreadAsync("account", "ledger");
        await cluster.Home.ScalarAsync("BACKUP");
        await bank.GoOnAsync(50);
        IReadOnlyCollection<long> backedUp = bank.Transfers;
        string incremental = Path.Combine(cluster.Backups, (string)(await cluster.Home.ScalarAsync("BACKUP INCREMENTAL"))!);
        await bank.GoOnAsync(50);
        IReadOnlyCollection<long> named = bank.Transfers;
        await cluster.Home.ScalarAsync("SELECT pico_create_restore_point('under load')");
        await bank.GoOnAsync(50);
        await bank.CloseAsync(cluster.Home);
        await cluster.UntilArchivedAsync();
        cluster.Kill();

        Assert.Empty(Directory.GetFiles(incremental, "*.snap"));
        await Peer.PicodataAsync(0, ["backup", "window", cluster.Backups, "--archive", cluster.Archive, "--verify", .. read]);
        await bank.CheckAsync((await cluster.RestoreAsync("chain", 0, ["restore", "--path", incremental, .. read])).Instance, backedUp);
        await bank.CheckAsync(
            (await cluster.RestoreAsync("named", 0, [.. cluster.Restore, "--to-name", "under load", .. read])).Instance, named);
        await bank.CheckAsync((await cluster.RestoreAsync("newest", 0, [.. cluster.Restore, .. read])).Instance, bank.Transfers);
    }

    [Fact]
    public async Task A_replicaset_without_the_homes_keys_and_repositories_is_named()
    {
        string keys = cluster.Directory.Sub("keys");
        await Peer.PicodataAsync(0, "backup", "keys", keys);
        await cluster.StartAsync(ofHome:
        [
            "--backup-signing-key", Path.Combine(keys, "signing.key"),
            "-c", $"instance.backup_repositories={cluster.Directory.Sub("second")}",
        ]);
        await cluster.Home.ScalarAsync(Fill);
        await cluster.UntilSpreadAsync("t");
        await using Npgsql.NpgsqlConnection admin = await cluster.Home.OpenAsync();
        var notices = new List<string>();
        admin.Notice += (_, told) => notices.Add(told.Notice.MessageText);

        await new Npgsql.NpgsqlCommand("BACKUP", admin).ExecuteScalarAsync();

        Assert.Contains(notices, notice => notice.Contains("default_2 is NOT signed and NOT encrypted, but the home's is signed and"));
        Assert.Contains("it has no log of default_2", await Peer.PicodataAsync(1, "scrub", "--peer", cluster.Home.IprotoAddress));
    }

    [Fact]
    public async Task The_verification_of_a_window_reads_the_older_backups_too()
    {
        await StartAsync();
        string older = Path.Combine(cluster.Backups, (string)(await cluster.Home.ScalarAsync("BACKUP"))!);
        await cluster.Home.ScalarAsync("UPDATE t SET v = 2");
        await cluster.UntilArchivedAsync();
        await cluster.Home.ScalarAsync("BACKUP");
        await cluster.UntilArchivedAsync();
        cluster.Kill();
        string[] verify = ["backup", "window", cluster.Backups, "--archive", cluster.Archive, "--verify"];
        await Peer.PicodataAsync(0, verify);

        string part = Directory.GetFiles(older, "*.snap", SearchOption.AllDirectories).Order().Last();
        byte[] bytes = File.ReadAllBytes(part);
        bytes[^100] ^= 1;
        File.Delete(part);
        File.WriteAllBytes(part, bytes);

        Assert.Contains("DAMAGED", await Peer.PicodataAsync(1, verify));
    }

    [Fact]
    public async Task A_table_is_restored_from_the_archive_of_a_cluster_that_keeps_writing()
    {
        await cluster.StartAsync();
        await cluster.Home.ScalarAsync(Fill);
        await using BankClients bank = await BankClients.StartAsync(() => [.. cluster.Processes.Running], writers: 2, accounts: 50);
        await cluster.UntilSpreadAsync("t", "account", "ledger");
        await cluster.Home.ScalarAsync("BACKUP");
        await cluster.Home.ScalarAsync("UPDATE t SET v = 2");
        object? now = await cluster.Home.ScalarAsync("SELECT now()::text");
        await cluster.Processes.UntilAsync("the update is archived", async () => await cluster.Home.ScalarAsync(
            $"SELECT count(*) FROM _pico_recovery_window WHERE state = 'pending' AND from_time <= '{now}'") is 0L);

        for (int copy = 0; copy < 3; copy++)
        {
            await Peer.PicodataAsync(0, [.. cluster.Restore, "--peer", cluster.Home.IprotoAddress, "--table", "t", "--as", $"t{copy}"]);
            Assert.Equal("100 200", await cluster.Home.ScalarAsync($"{Total}{copy}"));
        }
    }

    [Fact]
    public async Task The_log_finds_a_mistake_and_a_missing_archive_is_never_passed_over()
    {
        // Two of three keep the majority.
        await StartAsync(replicasets: 3);
        await cluster.Processes.UntilWholeAsync(1);
        await cluster.Home.ScalarAsync("BACKUP");
        await cluster.Home.ScalarAsync("UPDATE t SET v = 2");
        await cluster.UntilArchivedAsync();
        await cluster.Home.ScalarAsync("DELETE FROM t");
        await cluster.UntilArchivedAsync();

        string second = $"{await cluster.Home.ScalarAsync("SELECT uuid FROM _pico_replicaset WHERE name = 'default_2'")}";
        cluster.Processes.Kill("i2");
        await cluster.Home.ScalarAsync("CREATE ROLE meanwhile");
        await cluster.Processes.UntilAsync(
            "status tells where points in time end",
            async () => (await cluster.Processes.StatusAsync("i1")).Contains("POINTS IN TIME END", StringComparison.Ordinal));
        cluster.Kill();

        string log = await Peer.PicodataAsync(0, "backup", "log", cluster.Backups, "--archive", cluster.Archive);
        string mistake = Assert.Single(log.Split('\n'), line => line.Contains("100 deleted", StringComparison.Ordinal));
        string lsn = Regex.Match(mistake, @"LSN ([\d-]+)").Groups[1].Value;
        (InstanceProcess restored, _) = await cluster.RestoreAsync("before", 0, [.. cluster.Restore, "--before-transaction", lsn]);
        Assert.Equal("100 200", await restored.ScalarAsync(Total));

        string parts = Assert.Single(Directory.GetDirectories(cluster.Archive, "*.replicasets"));
        Directory.Delete(Path.Combine(parts, second), recursive: true);
        string refused = await Peer.PicodataAsync(1, [.. cluster.Restore, "--instance-dir", cluster.Directory.Sub("less")]);
        Assert.True(refused.Contains("there is no archive of replicaset default_2", StringComparison.Ordinal), refused);
        (restored, _) = await cluster.RestoreAsync("less", 3, [.. cluster.Restore, "--incomplete"]);
        Assert.Equal("100 100", await restored.ScalarAsync(Total));
    }

    [Fact]
    [Trait("peer", "python3")]
    [Trait("peer", "tarantool")]
    public async Task The_second_reader_and_Tarantool_read_parts()
    {
        Peer.Require("tarantool");
        await StartAsync();
        string full = Path.Combine(cluster.Backups, (string)(await cluster.Home.ScalarAsync("BACKUP"))!);
        await cluster.Home.ScalarAsync("UPDATE t SET v = 2 WHERE id % 3 = 0; DELETE FROM t WHERE id % 7 = 0; CREATE INDEX ON t (v)");
        string incremental = Path.Combine(cluster.Backups, (string)(await cluster.Home.ScalarAsync("BACKUP INCREMENTAL"))!);
        await cluster.UntilArchivedAsync();
        cluster.Kill();

        Assert.EndsWith(" is whole\n", await ReadAsync(0, "verify_backup.py", full), StringComparison.Ordinal);
        Assert.EndsWith(" is whole\n", await ReadAsync(0, "verify_backup.py", incremental), StringComparison.Ordinal);
        Assert.Matches(
            @"\d+ marks, the last one that all archives reach is at LSN \d+", await ReadAsync(0, "verify_archive.py", cluster.Archive));

        int rows = 0;
        foreach (string snapshot in Directory.GetFiles(full, "*.snap"))
        {
            string place = Directory.CreateDirectory(cluster.Directory.Sub($"tarantool-{rows}")).FullName;
            File.Copy(snapshot, Path.Combine(place, Path.GetFileName(snapshot).Split('_')[^1]));
            rows += int.Parse(Assert.Single(await Tarantool.RunAsync(place, "out(box.space.t:count())")), CultureInfo.InvariantCulture);
        }

        Assert.Equal(100, rows);
        File.Delete(Assert.Single(Directory.GetFiles(full, "*_*.snap")));
        Assert.Contains(".snap: it is missing", await ReadAsync(1, "verify_backup.py", incremental), StringComparison.Ordinal);
        Directory.Delete(Assert.Single(Directory.GetDirectories(cluster.Archive, "*.replicasets")), recursive: true);
        Assert.Contains(
            "no archive of replicaset default_2", await ReadAsync(1, "verify_archive.py", cluster.Archive), StringComparison.Ordinal);
    }

    /// <summary>114953f wrote one merged snapshot of such a cluster, and archived the home's log alone.</summary>
    [Fact]
    public async Task A_sharded_backup_of_the_last_release_is_restored_and_its_archive_is_not_trusted()
    {
        await ReleasedState.UnpackAsync(ReleasedState.ShardedBackup, cluster.Directory.Path);
        string backup = Assert.Single(Directory.GetDirectories(cluster.Backups));
        await Peer.PicodataAsync(0, "backup", "verify", backup);
        Assert.Equal("100 100", await (await cluster.RestoreAsync("backup", 0, "restore", "--path", backup)).Instance.ScalarAsync(Total));
        string refused = await Peer.PicodataAsync(1, [.. cluster.Restore, "--instance-dir", cluster.Directory.Sub("newest")]);
        Assert.Contains("a version before 0.3.0", refused, StringComparison.Ordinal);
    }

    private static async Task<string> ReadAsync(int expected, string reader, string path)
    {
        (int exitCode, string output, string errors) =
            await Peer.RunAsync(Peer.Require("python3"), [Path.Combine(InstanceProcess.Root, "tests", "reader", reader), path]);
        Assert.True(exitCode == expected, $"{reader} ended with {exitCode}: {output}{errors}");
        return output;
    }

    private async Task StartAsync(int replicasets = 2)
    {
        await cluster.StartAsync(replicasets: replicasets);
        await cluster.Home.ScalarAsync(Fill);
        await cluster.UntilSpreadAsync("t");
    }
}
