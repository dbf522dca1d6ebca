using System.Diagnostics;
using Npgsql;
using Picodata.EndToEnd.Interop;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>Promises P3 and P4 by real processes: BACKUP while everybody writes, kill -9 in the middle of it, restore to a cluster of another shape, stock Tarantool.</summary>
public sealed class BackupTests : IDisposable
{
    private const string Total = "SELECT count(*) || ' ' || sum(v) FROM accounts";

    private readonly TempDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    [Trait("speed", "slow")]
    public async Task A_backup_under_load_restores_to_another_cluster_and_boots_tarantool()
    {
        string full, backup, keys = directory.Sub("keys");
        await Peer.PicodataAsync(0, "backup", "keys", keys);
        string[] read = ["--signed-by", Path.Combine(keys, "signing.pub"), "--key", Path.Combine(keys, "restore.key")];
        Ack[] before;
        using (InstanceProcess instance = await InstanceProcess.StartAsync(
            directory.Sub("i1"), "--backup-signing-key", Path.Combine(keys, "signing.key"), "--backup-encryption-key", Path.Combine(keys, "restore.pub")))
        {
            await instance.ScalarAsync("CREATE TABLE accounts (id INT PRIMARY KEY, v INT); INSERT INTO accounts SELECT i, 100 FROM generate_series(1, 100) AS g(i); CREATE USER joe WITH PASSWORD 'T0psecret1'");
            await using AckedWriters writers = await AckedWriters.StartAsync(() => [instance], 3);
            using var over = new CancellationTokenSource();
            Task transfers = TransferAsync(instance, over.Token);
            await writers.FirstAfterAsync(Stopwatch.GetTimestamp(), TimeSpan.FromSeconds(20));
            full = Path.Combine(instance.Directory, "backup", (string)(await instance.ScalarAsync("BACKUP"))!);
            await writers.FirstAfterAsync(Stopwatch.GetTimestamp(), TimeSpan.FromSeconds(20));
            before = [.. writers.Acks];
            string name = (string)(await instance.ScalarAsync("BACKUP INCREMENTAL"))!;
            await writers.FirstAfterAsync(Stopwatch.GetTimestamp(), TimeSpan.FromSeconds(20));
            await over.CancelAsync();
            await transfers;
            await writers.StopAsync();
            backup = Path.Combine(instance.Directory, "backup", name);
            Assert.Equal(0, await instance.StopAsync());
        }

        Assert.Contains("rows were not checked", await Peer.PicodataAsync(0, "backup", "verify", full), StringComparison.Ordinal);
        Assert.Contains(" tables, signed", await Peer.PicodataAsync(0, ["backup", "verify", full, .. read]), StringComparison.Ordinal);
        Assert.Contains(" tables, signed", await Peer.PicodataAsync(0, ["backup", "verify", backup, .. read]), StringComparison.Ordinal);
        Assert.Contains($"incremental, based on {Path.GetFileName(full)}", await Peer.PicodataAsync(0, "backup", "list", Path.GetDirectoryName(full)!), StringComparison.Ordinal);
        Assert.Contains("was not removed", await Peer.PicodataAsync(1, "backup", "delete", full), StringComparison.Ordinal);
        Assert.Contains("the private key is needed", await Peer.PicodataAsync(1, "restore", "--path", backup, "--instance-dir", directory.Sub("r1")), StringComparison.Ordinal);
        await Peer.PicodataAsync(0, ["restore", "--path", backup, "--instance-dir", directory.Sub("r1"), .. read]);
        using InstanceProcess first = await InstanceProcess.StartAsync(directory.Sub("r1"), "--init-replication-factor", "2", "-c", "cluster.default_bucket_count=100");
        using InstanceProcess second = await InstanceProcess.StartAsync(directory.Sub("r2"), "--peer", first.IprotoAddress);
        Assert.Equal("100 10000", await second.ScalarAsync($"{Total} WHERE bucket_id <= 100"));
        string[] present = await Tarantool.RowsAsync(second, $"SELECT id FROM {AckedWriters.Table}");
        Assert.Empty(before.Select(ack => ack.Id.ToString()).Except(present));
        Assert.Equal("joe", await second.ScalarAsync("SELECT name FROM _pico_user WHERE name = 'joe'"));
    }

    /// <summary>
    /// The primary is killed while everybody writes, and then somebody drops the table: the archive that the primaries have written one after the other leads to the moment before that.
    /// </summary>
    [Fact]
    [Trait("speed", "long")]
    public async Task The_moment_before_a_mistake_comes_back_over_a_failover()
    {
        string archive = directory.Sub("archive"), shelf = directory.Sub("shelf");
        Ack[] before;
        long named;
        await using (ClusterProcesses cluster = await ClusterProcesses.StartAsync(directory.Sub("c"), 3, ClusterProcesses.Apart(3), "--archive-dir", archive, "--backup-dir", shelf))
        {
            await using AckedWriters writers = await AckedWriters.StartAsync(() => [.. cluster.Running], 3);
            await writers.FirstAfterAsync(Stopwatch.GetTimestamp(), TimeSpan.FromSeconds(20));
            Assert.NotNull(await cluster.RunAsync("BACKUP"));
            await writers.FirstAfterAsync(Stopwatch.GetTimestamp(), TimeSpan.FromSeconds(20));
            long killed = Stopwatch.GetTimestamp();
            cluster.Kill(await cluster.PrimaryAsync());
            await writers.FirstAfterAsync(killed, TimeSpan.FromSeconds(60));
            string later = (string)(await cluster.RunAsync("BACKUP INCREMENTAL"))!;
            Assert.Contains($"{later}  ", (await Peer.PicodataAsync(0, "backup", "list", shelf)).Split('\n').Single(line => line.Contains("incremental, based on", StringComparison.Ordinal)), StringComparison.Ordinal);
            await Peer.PicodataAsync(0, "backup", "verify", Path.Combine(shelf, later));
            await writers.StopAsync();
            before = [.. writers.Acks];
            named = (long)(await cluster.RunAsync("SELECT pico_create_restore_point('before the mistake')"))!;
            await cluster.RunAsync($"DROP TABLE {AckedWriters.Table}");
            await cluster.UntilAsync("the drop is archived", async () =>
                await cluster.AskAsync($"SELECT count(*) FROM _pico_recovery_window WHERE state = 'reachable' AND to_lsn > {named}") is 1L && await cluster.AskAsync("SELECT count(*) FROM _pico_recovery_window WHERE state <> 'reachable'") is 0L);
        }

        string log = await Peer.PicodataAsync(0, "backup", "log", shelf, "--archive", archive);
        string drop = log.Split('\n').Single(line => line.Contains($"DROP {AckedWriters.Table}", StringComparison.Ordinal));
        string lsn = drop.Split("LSN ")[1].Split('-', ' ')[0];
        Assert.Contains($"after LSN {named}, ", await Peer.PicodataAsync(0, "restore", "--path", shelf, "--archive", archive, "--before-transaction", lsn, "--instance-dir", directory.Sub("r1")), StringComparison.Ordinal);
        using InstanceProcess restored = await InstanceProcess.StartAsync(directory.Sub("r1"));
        string[] present = await Tarantool.RowsAsync(restored, $"SELECT id FROM {AckedWriters.Table}");
        Assert.Empty(before.Select(ack => ack.Id.ToString()).Except(present));
        Assert.Contains("cannot be reached", await Peer.PicodataAsync(1, "restore", "--path", shelf, "--archive", archive, "--to-time", "2020-01-01", "--instance-dir", directory.Sub("r2")), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("peer", "tarantool")]
    public async Task Stock_Tarantool_boots_from_a_backup()
    {
        Peer.Require("tarantool");
        using InstanceProcess instance = await InstanceProcess.StartAsync(directory.Sub("i1"));
        await instance.ScalarAsync("CREATE TABLE accounts (id INT PRIMARY KEY, v INT); INSERT INTO accounts SELECT i, 100 FROM generate_series(1, 100) AS g(i)");
        string answer = await Peer.PicodataAsync(0, "backup", "create", Path.Combine(instance.Directory, "admin.sock"), "--incremental"), name = answer.Split('\n')[0];
        Assert.Contains("this is a full backup, not an incremental one", answer, StringComparison.Ordinal);
        string copy = Directory.CreateDirectory(directory.Sub("tarantool")).FullName;
        string snapshot = Directory.EnumerateFiles(Path.Combine(instance.Directory, "backup", name), "*.snap").Single();
        File.Copy(snapshot, Path.Combine(copy, Path.GetFileName(snapshot)));
        Assert.Equal(["100|10000"], await Tarantool.RunAsync(copy, "local n, s = 0, 0 for _, r in box.space.accounts:pairs() do n, s = n + 1, s + r.v end out(n, s)"));
    }

    /// <summary>Both begin at once until they meet, which is soon.</summary>
    /// <summary>6.8.13 of Picodata's scenarios, and the program's own code.</summary>
    [Fact]
    [Trait("speed", "slow")]
    public async Task A_backup_holds_the_program_and_the_files_in_share_dir()
    {
        string keys = directory.Sub("keys"), share = Directory.CreateDirectory(directory.Sub("share")).FullName, back = Directory.CreateDirectory(directory.Sub("back")).FullName, backup;
        await Peer.PicodataAsync(0, "backup", "keys", keys);
        Directory.CreateDirectory(Path.Combine(share, "plugin", "0.1.0"));
        await File.WriteAllTextAsync(Path.Combine(share, "plugin", "0.1.0", "manifest.yaml"), "name: plugin\n");
        using (InstanceProcess instance = await InstanceProcess.StartAsync(directory.Sub("i1"), "--share-dir", share, "--backup-encryption-key", Path.Combine(keys, "restore.pub")))
        {
            backup = Path.Combine(instance.Directory, "backup", (await Peer.PicodataAsync(0, "backup", "create", instance.AdminSocket, "--include-program")).Split('\n')[0]);
        }

        await Peer.PicodataAsync(0, "backup", "verify", backup, "--key", Path.Combine(keys, "restore.key"));
        string script =
            $"""
            set -e
            cd '{back}'
            mkdir program share
            '{InstanceProcess.Program}' backup cat '{backup}' program.tar.gz --key '{Path.Combine(keys, "restore.key")}' | tar xz -C program
            '{InstanceProcess.Program}' backup cat '{backup}' share.tar.gz --key '{Path.Combine(keys, "restore.key")}' | tar xz -C share
            cat share/plugin/0.1.0/manifest.yaml
            cd program
            find . -type f -printf '%P\n' | LC_ALL=C sort | xargs -d '\n' sha256sum | sha256sum
            ./picodata --version
            """;
        (int exitCode, string output, string errors) = await Peer.RunAsync("/bin/sh", ["-c", script]);
        Assert.True(exitCode == 0, output + errors);
        string[] lines = output.Split('\n');
        Assert.Equal("name: plugin", lines[0]);
        Assert.Contains($"\"program_sha256\": \"{lines[1].Split(' ')[0]}\"", await File.ReadAllTextAsync(Path.Combine(backup, "manifest.json")), StringComparison.Ordinal);
        Assert.Equal(await Peer.PicodataAsync(0, "--version"), lines[2] + "\n");
        Assert.Contains("has no file nothing; its files are: ", await Peer.PicodataAsync(1, "backup", "cat", backup, "nothing"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task One_backup_at_a_time()
    {
        using InstanceProcess instance = await InstanceProcess.StartAsync(directory.Sub("i1"));
        Assert.Equal("22023", (await Assert.ThrowsAsync<PostgresException>(() => instance.ScalarAsync("BACKUP TO ''"))).SqlState);
        await Assert.ThrowsAsync<PostgresException>(() => instance.ScalarAsync("BACKUP TO '/dev/null/no'")); // it must not count as one in progress
        PostgresException? refused = null;
        for (var watch = Stopwatch.StartNew(); refused is null && watch.Elapsed < TimeSpan.FromSeconds(60);)
        {
            Exception?[] ends = await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => Record.ExceptionAsync(async () => await instance.ScalarAsync("BACKUP")).AsTask()));
            Assert.Contains(null, ends);
            refused = ends.OfType<PostgresException>().FirstOrDefault();
        }

        Assert.Equal("55006", refused?.SqlState);
        Assert.Contains("Backup is already in progress", refused!.MessageText);
    }

    [Fact]
    [Trait("speed", "long")]
    public async Task Kill_9_during_a_backup_leaves_no_half_one_and_the_next_removes_what_is_left()
    {
        using InstanceProcess instance = await InstanceProcess.StartAsync(directory.Sub("i1"), "--memtx-memory", "1G");
        await instance.ScalarAsync("CREATE TABLE accounts (id INT PRIMARY KEY, v INT, filler TEXT); INSERT INTO accounts SELECT i, 100, md5(i::text) || md5((i + 1)::text) FROM generate_series(1, 400000) AS g(i)");
        string root = Path.Combine(instance.Directory, "backup");
        int unfinished = 0;
        for (int round = 0; round < 4; round++)
        {
            Task backup = Record.ExceptionAsync(async () => await instance.ScalarAsync("BACKUP")).AsTask();
            await Poll.UntilAsync(
                () => backup.IsCompleted || (Directory.Exists(root) && Directory.EnumerateFiles(root, "unfinished", SearchOption.AllDirectories).Any()),
                pauseMs: 1);

            await Task.Delay(round * 40);
            instance.Kill();
            await backup;
            foreach (string found in Directory.EnumerateDirectories(root))
            {
                bool isWhole = File.Exists(Path.Combine(found, "manifest.json"));
                unfinished += isWhole ? 0 : 1;
                await Peer.PicodataAsync(isWhole ? 0 : 1, "backup", "verify", found);
            }

            await instance.StartAgainAsync();
            Assert.Equal("400000 40000000", await instance.ScalarAsync(Total));
        }

        Assert.True(unfinished > 0, "every backup was complete before the kill");
        string name = (string)(await instance.ScalarAsync("BACKUP"))!;

        // A kill before the mark is written leaves a directory without a byte. It could be another instance's, so it stays for an hour.
        Assert.All(
            Directory.EnumerateDirectories(root).Where(found => new DirectoryInfo(found).EnumerateFiles().Any(file => file.Length > 0)),
            found => Assert.True(File.Exists(Path.Combine(found, "manifest.json")), found));
        await Peer.PicodataAsync(0, "backup", "verify", Path.Combine(root, name));
    }

    /// <summary>Moves money between accounts, one transaction each time: the sum of a cut tells whether all are whole.</summary>
    private static async Task TransferAsync(InstanceProcess instance, CancellationToken over)
    {
        await using NpgsqlConnection connection = await instance.OpenAsync();
        for (int i = 0; !over.IsCancellationRequested; i++)
        {
            await using var command = new NpgsqlCommand($"BEGIN; UPDATE accounts SET v = v - 1 WHERE id = {(i % 100) + 1}; UPDATE accounts SET v = v + 1 WHERE id = {(i * 7 % 100) + 1}; COMMIT", connection);
            await command.ExecuteNonQueryAsync(CancellationToken.None);
        }
    }
}
