using Npgsql;
using Xunit;

namespace Picodata.EndToEnd.Cluster;

/// <summary>Rows that real processes send to each other for joins and groups (docs/internals/exchange.md).</summary>
[Trait("speed", "slow")]
public sealed class ExchangeTests : IDisposable
{
    private const string Join = "SELECT count(*) || ' ' || sum(a.id - b.id) FROM {0}a a LEFT JOIN {0}b b ON a.k = b.k";

    private const string Groups = "SELECT sum(n) || ' ' || max(ids) FROM (SELECT count(DISTINCT id % 7) n, string_agg(id::text, ',') ids FROM {0}a GROUP BY k % 1000) g";

    /// <summary>Behind the exchange each place joins for minutes, with pages left to receive.</summary>
    private const string Endless = "SELECT count(*) FROM a JOIN a b ON a.k % 16 = b.k % 16 AND md5((a.id + b.id)::text) > '8'";

    /// <summary>The key 1 is the owner's. The home has nothing to join, so it hears of the owner's end at once.</summary>
    private const string EndlessAtOwner = "SELECT count(*) FROM a JOIN a b ON sign(a.id)::int = sign(b.id)::int AND md5((a.id + b.id)::text) > '8'";

    private readonly TempDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    public async Task Joins_and_groups_give_the_rows_of_one_place_and_end_with_a_cancel_or_the_owner()
    {
        await using ClusterProcesses cluster = await ClusterProcesses.StartTwoReplicasetsAsync(directory.Sub("c"));
        await using NpgsqlConnection client = await cluster["i1"].OpenAsync();
        await FillAsync(cluster, client);
        foreach (string query in (string[])[Join, Groups])
        {
            string spread = query.Replace("{0}", "", StringComparison.Ordinal);
            string plan = await TextAsync(client, "EXPLAIN (ANALYZE) " + spread);
            Assert.Contains("Send by hash", plan);
            Assert.DoesNotContain("At home", plan);
            Assert.Matches(@"default_2: rows=1 ", plan);
            Assert.Equal(await TextAsync(client, query.Replace("{0}", "whole_", StringComparison.Ordinal)), await TextAsync(client, spread));
        }

        Assert.Contains("Send by hash", await TextAsync(client, "EXPLAIN (COSTS OFF) " + Endless));
        await TextAsync(client, "SET statement_timeout = 500");
        Assert.Equal("57014", (await Assert.ThrowsAsync<PostgresException>(() => TextAsync(client, Endless))).SqlState);
        await TextAsync(client, "RESET statement_timeout");
        await cluster.UntilAsync("the owner computes no more", () => IsIdleAsync(cluster["i2"]));

        Assert.Contains("Send by hash", await TextAsync(client, "EXPLAIN (COSTS OFF) " + EndlessAtOwner));
        Task<string> running = TextAsync(client, EndlessAtOwner);
        await cluster.UntilAsync("the owner computes", async () => !await IsIdleAsync(cluster["i2"]));
        cluster.Kill("i2");
        PostgresException lost = await Assert.ThrowsAsync<PostgresException>(() => running.WaitAsync(TimeSpan.FromSeconds(20), TestContext.Current.CancellationToken));
        Assert.Equal("08006", lost.SqlState);
        Assert.Contains("default_2", lost.MessageText);
    }

    private static async Task FillAsync(ClusterProcesses cluster, NpgsqlConnection client)
    {
        foreach ((string table, string key, int rows) in ((string, string, int)[])[("a", "nullif(i * 7 % 40009, 5)", 110_000), ("b", "i * 3 % 45007", 20_000)])
        {
            await TextAsync(client, $"CREATE TABLE {table} (id INT PRIMARY KEY, k INT)");
            await TextAsync(client, $"CREATE VIEW whole_{table} AS SELECT i AS id, {key} AS k FROM generate_series(1, {rows}) i");
        }

        await cluster.UntilAsync("the tables are spread", async () => await ClusterProcesses.IsSpreadAsync(client, "a") && await ClusterProcesses.IsSpreadAsync(client, "b"));
        await TextAsync(client, "INSERT INTO a SELECT * FROM whole_a; INSERT INTO b SELECT * FROM whole_b");
    }

    /// <summary>True when the process takes less than a quarter of a processor.</summary>
    private static async Task<bool> IsIdleAsync(InstanceProcess instance)
    {
        using var process = System.Diagnostics.Process.GetProcessById(instance.ProcessId);
        TimeSpan before = process.TotalProcessorTime;
        await Task.Delay(400, TestContext.Current.CancellationToken);
        process.Refresh();
        return process.TotalProcessorTime - before < TimeSpan.FromMilliseconds(100);
    }

    private static async Task<string> TextAsync(NpgsqlConnection client, string sql)
    {
        await using var command = new NpgsqlCommand(sql, client);
        await using NpgsqlDataReader reader = await command.ExecuteReaderAsync();
        var lines = new List<string>();
        while (await reader.ReadAsync())
        {
            lines.Add(reader.GetString(0));
        }

        return string.Join('\n', lines);
    }
}
