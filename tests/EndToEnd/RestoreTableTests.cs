using System.Diagnostics;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>Three in the morning, an UPDATE without WHERE: single tables come back into the running cluster, beside the damaged ones.</summary>
public sealed class RestoreTableTests : IDisposable
{
    private const string Working = "SELECT count(*) FROM pg_class WHERE relname = 'restoring_accounts_before'";

    private readonly TempDirectory directory = new();

    private string Archive => directory.Sub("archive");

    private string Shelf => directory.Sub("shelf");

    public void Dispose() => directory.Dispose();

    [Fact]
    [Trait("speed", "long")]
    public async Task A_bad_update_is_repaired_with_the_rows_of_the_moment_before_it()
    {
        await using ClusterProcesses cluster = await ClusterProcesses.StartAsync(directory.Sub("c"), 2, ClusterProcesses.Apart(2), "--archive-dir", Archive, "--backup-dir", Shelf);
        await FillAsync(cluster, 2000);
        await cluster.RunAsync("CREATE TABLE rates (name TEXT PRIMARY KEY, rate INT) DISTRIBUTED GLOBALLY; INSERT INTO rates VALUES ('a', 1), ('b', 2)");
        Assert.NotNull(await cluster.RunAsync("BACKUP"));
        await cluster.RunAsync("UPDATE accounts SET v = v + 1 WHERE id % 2 = 0; INSERT INTO rates VALUES ('c', 3)");
        object? sum = await cluster.RunAsync("SELECT sum(v) FROM accounts");
        object? named = await cluster.RunAsync("SELECT pico_create_restore_point('good')");
        await cluster.RunAsync("UPDATE accounts SET v = 0");
        await cluster.RunAsync("DROP TABLE rates");
        await cluster.RunAsync("INSERT INTO accounts VALUES (5000, 7)");
        await cluster.UntilAsync("the mistake is archived", async () => await cluster.AskAsync("SELECT count(*) FROM _pico_recovery_window WHERE state = 'pending'") is 0L);

        // the peer is no primary: the command finds it
        string[] moment = ["restore", "--path", Shelf, "--archive", Archive, "--to-name", "good", "--peer", cluster["i2"].IprotoAddress];
        string plan = await Peer.PicodataAsync(0, [.. moment, "--table", "accounts", "--as", "accounts_before", "--plan"]);
        Assert.Contains($", LSN {named} of cluster", plan, StringComparison.Ordinal);
        Assert.Contains("load them as restoring_accounts", plan, StringComparison.Ordinal);
        string output = await Peer.PicodataAsync(0, [.. moment, "--table", "accounts", "--as", "accounts_before", "--table", "rates", "--as", "rates"]);
        Assert.Contains("accounts_before holds accounts as it was at ", output, StringComparison.Ordinal);
        Assert.Contains(cluster.Names.SelectMany(name => cluster[name].LogLines()), line => line.Contains("restore of tables is complete, all rows compared: accounts_before, rates", StringComparison.Ordinal));
        await cluster.RunAsync("UPDATE accounts SET v = b.v FROM accounts_before AS b WHERE accounts.id = b.id AND accounts.v <> b.v");
        Assert.Equal(sum, await cluster.RunAsync("SELECT sum(v) FROM accounts WHERE id < 5000"));
        Assert.Equal(7, await cluster.RunAsync("SELECT v FROM accounts WHERE id = 5000"));
        Assert.Equal(6L, await cluster.RunAsync("SELECT sum(rate)::INT8 FROM rates"));
        Assert.Contains("a restore never overwrites objects", await Peer.PicodataAsync(1, [.. moment, "--table", "accounts"]), StringComparison.Ordinal);
        Assert.Contains("no table \"nothing\"", await Peer.PicodataAsync(1, [.. moment, "--table", "nothing"]), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("speed", "long")]
    public async Task An_interrupted_or_killed_restore_leaves_nothing()
    {
        await using ClusterProcesses cluster = await ClusterProcesses.StartAsync(directory.Sub("c"), 1, ClusterProcesses.Apart(1), "--backup-dir", Shelf, "--memtx-memory", "1G");
        await FillAsync(cluster, 300_000);
        Task<object?> making = cluster["i1"].ScalarAsync("BACKUP");
        bool isSeen = false;
        while (!making.IsCompleted)
        {
            isSeen |= await cluster.AskAsync("SELECT count(*) FROM _pico_backup_progress WHERE bytes_done BETWEEN 1 AND bytes_total AND seconds_left >= 0") is 1L;
        }

        Assert.NotNull(await making);
        Assert.True(isSeen, "nothing was told of the backup while it was made");
        string[] command = ["restore", "--path", Shelf, "--peer", cluster["i1"].IprotoAddress, "--table", "accounts", "--as", "accounts_before"];
        foreach (string signal in new[] { "INT", "KILL" })
        {
            // A shell starts background jobs with SIGINT ignored, and the program would inherit that.
            using Process process = Process.Start(new ProcessStartInfo("env", ["--default-signal=INT", InstanceProcess.Program, .. command])
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            })!;
            process.StandardInput.Close();
            await cluster.UntilAsync("rows are being loaded", async () => await cluster.AskAsync(Working) is 1L);
            using (Process kill = Process.Start("/bin/sh", ["-c", $"kill -{signal} {process.Id}"]))
            {
                await kill.WaitForExitAsync();
            }

            await process.WaitForExitAsync();
            Assert.NotEqual(0, process.ExitCode);
            await cluster.UntilAsync("the staged table is dropped", async () => await cluster.AskAsync(Working) is 0L);
            Assert.Equal(0L, await cluster.RunAsync("SELECT count(*) FROM pg_class WHERE relname = 'accounts_before'"));
        }

        await Peer.PicodataAsync(0, command);
        Assert.Equal(0L, await cluster.RunAsync(Working));
        Assert.Equal(300_000L, await cluster.RunAsync("SELECT count(*) FROM accounts JOIN accounts_before AS b USING (id) WHERE accounts.v = b.v"));
    }

    private static Task FillAsync(ClusterProcesses cluster, int rows) =>
        cluster["i1"].ScalarAsync($"CREATE TABLE accounts (id INT PRIMARY KEY, v INT); INSERT INTO accounts SELECT i, i * 10 FROM generate_series(1, {rows}) AS g(i)");
}
