using System.Diagnostics;
using Npgsql;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd.Cluster;

/// <summary>A cluster whose rows fit into no single machine comes back from its backup, though the command that loads them is killed.</summary>
public sealed class LargeRestoreTests : IDisposable
{
    private const int Rows = 200_000;
    private const string Sum = "SELECT count(*) || ' ' || pico_fingerprint(id, v, filler) FROM orders";

    private static readonly string[] Memory = ["--memtx-memory", "64M", "--init-replication-factor", "1"];

    private readonly TempDirectory directory = new();
    private readonly List<InstanceProcess> nodes = [];

    public void Dispose()
    {
        nodes.ForEach(node => node.Dispose());
        directory.Dispose();
    }

    [Fact]
    [Trait("speed", "long")]
    public async Task More_rows_than_one_machine_holds_are_restored_to_several()
    {
        await JoinAsync("a1", first: null);
        await nodes[0].ScalarAsync("ALTER SYSTEM SET rebalancer_enabled = true");
        await JoinAsync("a2", nodes[0]);
        await UntilSharedOutAsync(nodes[0], 2);
        await nodes[0].ScalarAsync("CREATE TABLE orders (id INT PRIMARY KEY, v INT, filler TEXT) DISTRIBUTED BY (id)");
        await UntilSpreadAsync(nodes[0]);
        for (int id = 0; id < Rows; id += Rows / 20)
        {
            await nodes[0].ScalarAsync($"INSERT INTO orders SELECT {id} + n, n, repeat('x', 300) FROM generate_series(1, {Rows / 20}) AS g(n)");
        }

        object? sum = await nodes[0].ScalarAsync(Sum);
        string backup = Path.Combine(directory.Sub("shelf"), (string)(await nodes[0].ScalarAsync($"BACKUP TO '{directory.Sub("shelf")}'"))!);
        nodes.ForEach(node => node.Kill());

        string[] restore = ["restore", "--path", backup];
        Assert.Contains($"WITHOUT {Rows} rows of orders", await Peer.PicodataAsync(0, [.. restore, "--instance-dir", directory.Sub("b1"), "--rows-later"]), StringComparison.Ordinal);
        await JoinAsync("b1", first: null);
        InstanceProcess home = nodes[^1];
        foreach (string name in new[] { "b2", "b3" })
        {
            await JoinAsync(name, home);
        }

        await UntilSharedOutAsync(home, 3);
        string[] load = [.. restore, "--rows", "--peer", nodes[^1].IprotoAddress];
        using (Process killed = Process.Start(new ProcessStartInfo(InstanceProcess.Program, load) { RedirectStandardInput = true, RedirectStandardOutput = true, RedirectStandardError = true })!)
        {
            killed.StandardInput.Close();
            await Poll.UntilAsync(async () => await home.ScalarAsync("SELECT reltuples::INT8 FROM pg_class WHERE relname = 'orders'") is > 0L, "rows come", detail: () => home.LogTail());
            killed.Kill();
            await killed.WaitForExitAsync();
        }

        Assert.Equal("55000", (await Assert.ThrowsAsync<PostgresException>(() => home.ScalarAsync(Sum))).SqlState);
        await Poll.UntilAsync(async () => await home.ScalarAsync("SELECT count(*) FROM pg_locks WHERE locktype = 'advisory'") is 0L, "the killed command's session is over", detail: () => home.LogTail());
        Assert.Contains($"orders has its {Rows} rows", await Peer.PicodataAsync(0, load), StringComparison.Ordinal);
        Assert.Equal(sum, await home.ScalarAsync(Sum));
    }

    private static Task UntilSharedOutAsync(InstanceProcess home, long replicasets) => Poll.UntilAsync(
        async () => replicasets.Equals(await home.ScalarAsync("SELECT count(DISTINCT current_replicaset_name) FROM _pico_bucket WHERE target_replicaset_name IS NULL AND state = 'active'")),
        $"buckets are at {replicasets} replicasets",
        detail: () => home.LogTail());

    /// <summary>Its first rows must not come home: they would not fit.</summary>
    private static Task UntilSpreadAsync(InstanceProcess home) => Poll.UntilAsync(async () =>
    {
        await using NpgsqlConnection connection = await home.OpenAsync();
        await using var command = new NpgsqlCommand("EXPLAIN (COSTS OFF) SELECT count(*) FROM orders", connection);
        await using NpgsqlDataReader reader = await command.ExecuteReaderAsync();
        bool isSpread = false;
        while (await reader.ReadAsync())
        {
            isSpread |= reader.GetString(0).Contains("At each place", StringComparison.Ordinal);
        }

        return isSpread;
    }, "the new table is spread", detail: () => home.LogTail());

    private async Task JoinAsync(string name, InstanceProcess? first)
    {
        var node = InstanceProcess.Planned(directory.Sub(name), [.. Memory, .. first is null ? Array.Empty<string>() : ["--peer", first.IprotoAddress]]);
        nodes.Add(node);
        node.Launch();
        await node.UntilReadyAsync();
    }
}
