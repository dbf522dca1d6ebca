using System.Text.RegularExpressions;
using Picodata.Core;
using Picodata.Unit.Golden;
using Picodata.Unit.Sql.Spread;
using Xunit;

namespace Picodata.Unit.Sql.Execution;

/// <summary>Batches give what rows give: the same values, shown alike, in the same order, and no other errors.</summary>
public sealed class BatchTests
{
    private const string Numbers = "CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t SELECT g, g % 100 FROM generate_series(1, 40000) g";

    public static TheoryData<string> Scripts() => GoldenSqlTests.Files();

    [Fact]
    [Trait("speed", "slow")]
    public Task Random_queries_give_what_they_give_row_by_row() => CompareAsync(seed: 1, queries: 250);

    [Fact]
    [Trait("speed", "long")]
    public Task Many_random_queries_give_what_they_give_row_by_row() => CompareAsync(seed: 2, queries: 5000);

    [Theory]
    [MemberData(nameof(Scripts))]
    public async Task Scripts_give_the_same_outputs_in_batches(string file)
    {
        await using SqlBench bench = await SqlBench.OpenAsync(batchCost: 0);
        await SpreadCorpusTests.CompareScriptAsync(bench, file, () => Task.CompletedTask);
    }

    [Fact]
    public async Task Explain_counts_the_rows_of_each_node_and_the_threads()
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using var client = new SqlClient(bench.Session());
        await client.RunAsync(Numbers + "; SET max_parallel_workers_per_gather = 0");
        string plan = await client.LinesAsync("EXPLAIN (ANALYZE, COSTS OFF) SELECT sum(id) FROM t WHERE n < 10");
        Assert.Matches(@"Aggregate .* rows=1 loops=1\)\n  In Batches: threads=1\n.*Seq Scan on t .* rows=4000 loops=1\)\n.*\n.*Removed by Filter: 36000", plan);
        Assert.DoesNotContain("In Batches", await client.LinesAsync("EXPLAIN (ANALYZE) SELECT sum(n) FROM t WHERE id = 5"));
        await client.RunAsync("PREPARE q (int, int) AS SELECT sum(n) FROM t WHERE id BETWEEN $1 AND $2");
        Assert.DoesNotContain("In Batches", await client.LinesAsync("EXPLAIN (ANALYZE) EXECUTE q (5, 50)"));
        Assert.Contains("In Batches", await client.LinesAsync("EXPLAIN (ANALYZE) EXECUTE q (5, 5000)"));
    }

    [Fact]
    public async Task A_window_runs_in_batches_unless_its_results_do_not_fit()
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using var client = new SqlClient(bench.Session());
        await client.RunAsync(Numbers + "; SET max_parallel_workers_per_gather = 0");
        Assert.Matches(
            @"Aggregate .* rows=1 loops=1\)\n  In Batches(.*\n)+.*WindowAgg .* rows=40000 loops=1\)\n(.*\n)+.*Sort .* rows=40000 loops=1\)",
            await client.LinesAsync("EXPLAIN (ANALYZE, COSTS OFF) SELECT max(s) FROM (SELECT sum(n) OVER (ORDER BY id) AS s FROM t) w"));

        await client.RunAsync("ALTER SYSTEM SET sql_statement_memory_max = 4000000");
        await client.RunAsync("ALTER SYSTEM SET sql_statement_disk_max = 0");
        Assert.Equal("(2000)", await client.RunAsync(
            "SELECT max(cardinality(a)) FROM (SELECT array_agg(n) OVER (ORDER BY id) AS a FROM t WHERE id + 0 <= 2000) w"));
        Assert.Matches(@"Sort .* loops=2\)", await client.LinesAsync("""
            EXPLAIN (ANALYZE) SELECT count(*) FROM (SELECT array_agg(n) OVER (ORDER BY id) AS a FROM t WHERE id + 0 <= 2000) w
            WHERE cardinality(a) > 5
            """));
    }

    [Theory]
    [InlineData("SELECT max(s) FROM (SELECT sum(100 / n) FILTER (WHERE n > 0) OVER (ORDER BY id) AS s FROM t) w", "(192400)")]
    [InlineData("SELECT sum(100 / n) FILTER (WHERE n > 0) OVER (PARTITION BY n) FROM t LIMIT 1", "(-)")]
    [InlineData("SELECT sum(100 / (n - 1)) OVER (PARTITION BY n) FROM t LIMIT 1", "(-40000)")]
    [InlineData("SELECT id FROM t WHERE 1000 / (300 - id) > 0 LIMIT 2", "(1) (2)")]
    [InlineData("SELECT EXISTS (SELECT FROM t WHERE 1000 / (300 - id) > 0)", "(t)")]
    [InlineData("SELECT count(*) FROM t WHERE n <> 0 AND 100 / n > 1", "(20000)")]
    [InlineData("SELECT count(*) FROM t WHERE n + 1 = 0 AND n > 1 / (length(current_user) - 5)", "(0)")]
    public async Task A_row_that_is_not_reached_raises_no_error(string sql, string rows)
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using var client = new SqlClient(bench.Session());
        await client.RunAsync(Numbers);
        Assert.Equal(rows, await client.RunAsync(sql));
    }

    [Fact]
    public async Task A_transaction_sees_its_own_rows_and_keeps_its_moment()
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using SqlClient client = new(bench.Session()), other = new(bench.Session());
        await client.RunAsync(Numbers);
        const string join = "FROM t x JOIN t y ON y.id = x.n WHERE x.n = 7";
        Assert.Equal("(400)", await client.RunAsync($"BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) {join}"));
        await other.RunAsync("DELETE FROM t WHERE id > 1000");
        Assert.Equal("(401)", await client.RunAsync($"UPDATE t SET n = 7 WHERE id = 8; SELECT count(*) {join}"));
        Assert.Equal("(0)", await client.RunAsync($"SAVEPOINT s; DELETE FROM t WHERE id = 7; SELECT count(*) {join}"));
        await client.RunAsync("ROLLBACK TO s; COMMIT");
        Assert.Equal("(11)", await client.RunAsync($"SELECT count(*) {join}"));
    }

    [Fact]
    public async Task A_join_of_many_rows_is_streamed_and_can_be_cancelled()
    {
        await using SqlBench bench = await SqlBench.OpenAsync(clock: TimeProvider.System);
        await using var client = new SqlClient(bench.Session());
        await client.RunAsync(Numbers);
        await client.RunAsync("ALTER SYSTEM SET sql_statement_memory_max = 8000000");
        await client.RunAsync("ALTER SYSTEM SET sql_statement_disk_max = 0");
        const string pairs = "FROM t x, t y WHERE x.n <> y.n";
        Assert.Equal("(100)", await client.RunAsync($"SELECT count(DISTINCT y.n) {pairs} AND x.id <= 70"));
        Assert.Null(await client.TryAsync($"SELECT count(*) {pairs} GROUP BY x.id, y.id", SqlStates.OutOfMemory));
        await client.RunAsync("SET statement_timeout = 50");
        Assert.Null(await client.TryAsync($"SELECT count(*) {pairs}", SqlStates.QueryCanceled));
    }

    [Fact]
    public async Task Many_groups_keep_their_order_and_their_sums()
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using var client = new SqlClient(bench.Session());
        await client.RunAsync(Numbers);
        Assert.Equal("(200000,t,t)", await client.RunAsync("""
            SELECT count(*), bool_and(k = place - 1), bool_and(rows = 2) FROM (
                SELECT k, rows, row_number() OVER () AS place FROM (
                    SELECT ((x.id - 1) * 10 + y.id - 1) % 200000 AS k, count(*) AS rows FROM t x JOIN t y ON y.id <= 10 AND y.id < x.n + 11 GROUP BY 1) g) p
            """));
    }

    private static async Task CompareAsync(int seed, int queries)
    {
        await using SqlBench ofRows = await SqlBench.OpenAsync(batchCost: double.PositiveInfinity), ofBatches = await SqlBench.OpenAsync(batchCost: 0);
        await using SqlClient rows = new(ofRows.Session()), batches = new(ofBatches.Session());
        await rows.RunAsync(BatchQueries.Setup);
        await batches.RunAsync(BatchQueries.Setup);
        var source = new BatchQueries(new Random(seed));
        int answered = 0;
        for (int i = 0; i < queries; i++)
        {
            string sql = source.Next();
            string? expected = await rows.TryAsync(sql, SqlStates.NumericValueOutOfRange, SqlStates.DivisionByZero);
            string? given = await batches.TryAsync(sql, SqlStates.NumericValueOutOfRange, SqlStates.DivisionByZero);
            int same = expected.AsSpan().CommonPrefixLength(given);

            // columns of rows that a limit drops are not computed
            bool isSpared = expected is null && Regex.IsMatch(sql, @" (LIMIT|OFFSET) \d+$");
            Assert.True(expected == given || isSpared, $"{sql}\nrows:    {Around(expected, same)}\nbatches: {Around(given, same)}");
            answered += expected is { Length: > 0 } ? 1 : 0;
        }

        Assert.InRange(answered, queries / 2, queries);

        static string Around(string? text, int at) => text is null ? "an error" : text[Math.Max(0, at - 60)..Math.Min(text.Length, at + 60)];
    }
}
