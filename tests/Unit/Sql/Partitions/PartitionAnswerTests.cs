using Picodata.Core;
using Picodata.Unit.Golden;
using Picodata.Unit.Sql.Execution;
using Picodata.Unit.Sql.Spread;
using Xunit;

namespace Picodata.Unit.Sql.Partitions;

/// <summary>A partitioned table answers random statements as a plain table does, wherever its rows are stored.</summary>
[Trait("speed", "slow")]
public sealed class PartitionAnswerTests
{
    private const int Statements = 150;

    [Theory]
    [InlineData(1, true, null, null)]
    [InlineData(2, false, null, null)]
    [InlineData(3, true, null, 0.0)]
    [InlineData(4, true, "0.2.0", null)]
    [InlineData(5, false, "0.2.0", 0.0)]
    public async Task On_one_replicaset(int seed, bool hasKey, string? version, double? batchCost)
    {
        await using SqlBench bench = await SqlBench.OpenAsync(
            batchCost: batchCost, settle: options => options with { Version = version ?? options.Version });
        await CompareAsync(bench, seed, hasKey, () => Task.CompletedTask);
    }

    [Theory]
    [InlineData(6, true, null)]
    [InlineData(7, false, null)]
    [InlineData(8, true, "0.2.0")]
    public async Task On_spread_tables(int seed, bool hasKey, string? version)
    {
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(2, version: version);
        await CompareAsync(places.Bench, seed, hasKey, async () =>
        {
            await places.SpreadAsync();
            Assert.InRange(places.RowsElsewhere, 100, 400);
        });
    }

    [Theory]
    [InlineData("JOIN p b USING (k)", "Join where the rows are")]
    [InlineData("JOIN generate_series(1, 5) g ON a.n = g", "Join where most rows are")]
    public async Task Spread_partitions_are_joined_at_their_replicasets(string join, string title)
    {
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(2);
        await using var client = new SqlClient(places.Bench.Session());
        await client.RunAsync("""
            CREATE TABLE p (k int, n int, PRIMARY KEY (k, n)) PARTITION BY RANGE (n) DISTRIBUTED BY (k);
            CREATE TABLE p0 PARTITION OF p FOR VALUES FROM (0) TO (3); CREATE TABLE p1 PARTITION OF p DEFAULT;
            INSERT INTO p SELECT g / 2, g % 10 FROM generate_series(0, 9999) g
            """);
        string query = $"SELECT count(*), sum(a.n) FROM p a {join}", atHome = await client.RunAsync(query);

        await places.SpreadAsync();

        string plan = await client.LinesAsync($"EXPLAIN ANALYZE {query}");
        Assert.Contains(title, plan, StringComparison.Ordinal);
        Assert.Matches(@"Gather from all places of .*p0.*p1.*\(actual", plan);
        Assert.Equal(atHome, await client.RunAsync(query));
    }

    /// <summary>Only some leaves have their own storage.</summary>
    [Theory]
    [InlineData(9, true)]
    [InlineData(10, false)]
    public async Task In_the_middle_of_an_upgrade(int seed, bool hasKey)
    {
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(2, version: "0.2.0");
        await CompareAsync(places.Bench, seed, hasKey, async () =>
        {
            await places.SpreadAsync();
            await places.Bench.Engine.Partitions.StopAsync();
            await places.Bench.SetVersionAsync("0.3.0");
            await using var client = new SqlClient(places.Bench.Session());
            await client.RunAsync("ALTER TABLE t_hash SET (own_storage); ALTER TABLE t_turned SET (own_storage)");
            await client.RunAsync("ALTER TABLE t_ab SET (own_storage)");
            Assert.InRange(places.RowsElsewhere, 100, 400);
        });
    }

    private static async Task CompareAsync(SqlBench bench, int seed, bool hasKey, Func<Task> arrange)
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient plain = server.Connect(), partitioned = new(bench.Session());
        await plain.RunAsync(PartitionStatements.Plain(hasKey));
        await partitioned.RunAsync(PartitionStatements.Partitioned(hasKey));
        await arrange();

        int count = int.TryParse(Environment.GetEnvironmentVariable("PICODATA_STATEMENTS"), out int given) ? given : Statements;
        var statements = new PartitionStatements(seed);
        foreach (string sql in Enumerable.Range(0, count).Select(_ => statements.Next(hasKey)).Append("SELECT * FROM t ORDER BY id"))
        {
            Assert.Equal($"{sql}\n{await OutcomeAsync(plain, sql)}", $"{sql}\n{await OutcomeAsync(partitioned, sql)}");
        }
    }

    private static async Task<string> OutcomeAsync(SqlClient client, string sql)
    {
        try
        {
            return $"{await client.RunAsync(sql)} {client.Tag}";
        }
        catch (DbException error) when (error.SqlState.StartsWith("23", StringComparison.Ordinal))
        {
            return error.SqlState;
        }
    }
}
