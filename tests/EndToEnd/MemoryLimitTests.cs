using Npgsql;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>With <c>--memory-limit</c>, large work succeeds or gets 53200 with a hint, and the process stays under the limit.</summary>
public sealed class MemoryLimitTests : IDisposable
{
    private const long Limit = 512;

    private readonly TempDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    [Trait("speed", "slow")]
    public async Task Large_transactions_stay_under_the_limit()
    {
        using InstanceProcess instance = await InstanceProcess.StartAsync(directory.Sub("i1"), "--memory-limit", $"{Limit}M");
        Assert.Contains(instance.LogLines(), line => line.Contains("512 MiB for the process, 128 MiB for rows", StringComparison.Ordinal));
        await instance.ScalarAsync(
            "CREATE TABLE wide (id bigint PRIMARY KEY, a bigint, s text); CREATE TABLE thin (id bigint PRIMARY KEY)");
        await instance.ScalarAsync("INSERT INTO wide SELECT g, g, repeat('x', 4000) FROM generate_series(1, 14000) g");
        for (int round = 0; round < 4; round++)
        {
            await instance.ScalarAsync("UPDATE wide SET a = a + 1");
        }

        Assert.Equal(5L, await instance.ScalarAsync("SELECT min(a) FROM wide"));
        PostgresException refused =
            await Assert.ThrowsAsync<PostgresException>(() => instance.ScalarAsync("INSERT INTO thin SELECT generate_series(1, 2000000)"));
        Assert.Equal("53200", refused.SqlState);
        Assert.Contains("commit in smaller transactions", refused.Hint, StringComparison.Ordinal);
        await instance.ScalarAsync("INSERT INTO thin SELECT generate_series(1, 700000)");
        RequireUnderLimit(instance);

        // No share counts these values. The statement must be stopped before an allocation fails.
        string values = string.Join(", ", Enumerable.Repeat("upper(x)", 1000));
        refused = await Assert.ThrowsAsync<PostgresException>(() => instance.ScalarAsync(
            $"SELECT num_nulls(ARRAY[{values}]) FROM (SELECT repeat('x', 400000) || random() AS x OFFSET 0) s"));
        Assert.Contains("the values of running statements", refused.MessageText, StringComparison.Ordinal);
        await Poll.UntilAsync(() => instance.LogLines().Any(line => line.Contains("get 53200", StringComparison.Ordinal)), "it is logged");
        RequireUnderLimit(instance);

        // The log now has several large transactions in a row.
        instance.Kill();
        await instance.StartAgainAsync();
        Assert.Equal(700_005L, await instance.ScalarAsync("SELECT count(*) + (SELECT min(a) FROM wide) FROM thin"));
        RequireUnderLimit(instance);
    }

    /// <summary>Each round leaves a few rows in all its slabs, and the next one has rows of another size.</summary>
    [Fact]
    [Trait("speed", "slow")]
    public async Task The_gaps_of_deleted_rows_stay_under_the_limit_and_a_restart_closes_them()
    {
        using InstanceProcess instance = await InstanceProcess.StartAsync(directory.Sub("i1"), "--memory-limit", $"{Limit}M");
        await instance.ScalarAsync("CREATE TABLE t (width int, id int, s text, PRIMARY KEY (width, id))");
        int width = 3000;
        async Task RoundAsync()
        {
            for (int part = 0; part < 4; part++)
            {
                await instance.ScalarAsync(
                    $"INSERT INTO t SELECT {width}, g * 4 + {part}, repeat('x', {width}) FROM generate_series(1, 20000000 / {width}) g");
            }

            await instance.ScalarAsync($"DELETE FROM t WHERE width = {width} AND id / 4 % 20 <> 0");
        }

        PostgresException refused = await Assert.ThrowsAsync<PostgresException>(async () =>
        {
            for (; width < 15_000; width += width / 4)
            {
                await RoundAsync();
            }
        });
        Assert.Equal("53200", refused.SqlState);
        Assert.Contains("closes the gaps", refused.Hint, StringComparison.Ordinal);
        RequireUnderLimit(instance);

        await Cluster.ScenarioCluster.UntilSaysAsync(instance, "MiB of gaps", "status");
        await Poll.UntilAsync(() => Directory.GetFiles(instance.Directory, "*.snap").Length > 1, "a snapshot is written", seconds: 60);
        Assert.Equal(0, await instance.StopAsync());
        await instance.StartAgainAsync();
        await instance.ScalarAsync($"DELETE FROM t WHERE width = {width}");
        await RoundAsync();
    }

    [Fact]
    [Trait("speed", "long")]
    public async Task Memory_goes_back_to_the_system_after_a_drop()
    {
        using InstanceProcess instance = await InstanceProcess.StartAsync(directory.Sub("i1"), "--memory-limit", "2G");
        await instance.ScalarAsync("CREATE TABLE t (id bigint PRIMARY KEY, a bigint, s text)");
        await instance.ScalarAsync("INSERT INTO t SELECT g, g, repeat('x', 200) FROM generate_series(1, 700000) g");
        await instance.ScalarAsync("UPDATE t SET a = a + 1");
        Assert.InRange(instance.PeakMebibytes, 400, 2048);
        await instance.ScalarAsync("DROP TABLE t");
        await Poll.UntilAsync(() => instance.ResidentMebibytes < 250, "the process has under 250 MiB", seconds: 60, pauseMs: 500);
    }

    [Theory]
    [Trait("speed", "long")]
    [InlineData(2_400_000, 0)]
    [InlineData(80_000, 4000)]
    public async Task Replicas_backups_and_a_restart_hold_the_largest_transaction(int rows, int width)
    {
        string archive = Directory.CreateDirectory(directory.Sub("archive")).FullName, backup = $"BACKUP TO '{directory.Sub("backups")}'";
        await using ClusterProcesses cluster = await ClusterProcesses.StartAsync(
            directory.Sub("c"), 3, ClusterProcesses.Apart(3), "--memory-limit", $"{2 * Limit}M", "-c", $"instance.archive_dir={archive}");
        await cluster.UntilWholeAsync(3);
        await cluster["i1"].ScalarAsync(backup);
        cluster.Kill("i3");
        await cluster["i1"].ScalarAsync("CREATE TABLE t (id bigint PRIMARY KEY, s text)");
        await cluster.UntilInSyncAsync(2);
        await cluster["i1"].ScalarAsync($"INSERT INTO t SELECT g, repeat('x', {width}) FROM generate_series(2, {rows}) g");

        // The next commit pushes the large one out of memory, so that it is read back from the files.
        await cluster[await cluster.PrimaryAsync()].ScalarAsync("INSERT INTO t VALUES (1)");

        // The archive, the returning replica and the backup read it at the same time.
        await Task.WhenAll(cluster.StartAgainAsync("i3"), cluster["i1"].ScalarAsync($"{backup} INCREMENTAL"));
        await cluster.UntilInSyncAsync(3);
        await cluster.UntilAsync("the rows are archived", () => Task.FromResult(
            new DirectoryInfo(archive).GetFiles("*.xlog", SearchOption.AllDirectories).Sum(file => file.Length) > rows * (width + 20L)));
        InstanceProcess[] all = [.. cluster.Running];
        Assert.All(all, instance => RequireUnderLimit(instance, 2 * Limit));

        Array.ForEach(all, instance => instance.Kill());
        await Task.WhenAll(all.Select(instance => instance.StartAgainAsync()));
        await cluster.UntilInSyncAsync(3);
        await cluster.UntilAsync("all rows are back", async () => Equals((long)rows, await cluster.AskAsync("SELECT count(*) FROM t")));
        Assert.All(all, instance => RequireUnderLimit(instance, 2 * Limit));
    }

    private static void RequireUnderLimit(InstanceProcess instance, long limit = Limit)
    {
        long peak = instance.PeakMebibytes;
        Console.WriteLine($"{peak} of {limit} MiB");
        Assert.InRange(peak, 100, limit);
    }
}
