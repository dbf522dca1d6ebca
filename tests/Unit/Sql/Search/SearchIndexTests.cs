using Picodata.Core;
using Picodata.Harness.Disk;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Unit.Golden;
using Picodata.Unit.Sql.Execution;
using Picodata.Unit.Sql.Spread;
using Xunit;

namespace Picodata.Unit.Sql.Search;

/// <summary>When search indexes are built, used and freed.</summary>
public sealed class SearchIndexTests
{
    private const string Table = """
        CREATE TABLE t (id int PRIMARY KEY, tags int[], n int DEFAULT 0);
        INSERT INTO t SELECT g, ARRAY[g % 1000, -g] FROM generate_series(1, 5000) g
        """;

    private const string Index = "CREATE INDEX t_tags ON t USING gin (tags)", Search = "SELECT id FROM t WHERE tags @> '{7}'";
    private const string Found = "(7) (1007) (2007) (3007) (4007)", Size = "SELECT pg_relation_size('t_tags')";

    [Theory]
    [InlineData("SELECT 1", Found)]
    [InlineData("UPDATE t SET tags = ARRAY[id % 2000]", "(7) (2007) (4007)")]
    [InlineData("TRUNCATE t; INSERT INTO t SELECT g, ARRAY[g] FROM generate_series(1, 5000) g", "(7)")]
    [InlineData("ALTER TABLE t ADD COLUMN extra int DEFAULT 3", Found)]
    [InlineData("ALTER TABLE t ALTER tags TYPE int[] USING ARRAY[id - 1]", "(8)")]
    [InlineData("ALTER TABLE t RENAME tags TO old; ALTER TABLE t RENAME old TO tags; ALTER INDEX t_tags RENAME TO other", Found)]
    [InlineData("ALTER TABLE t DROP CONSTRAINT t_pkey; ALTER TABLE t ADD PRIMARY KEY (n, id)", Found)]
    [InlineData("BEGIN; DROP INDEX t_tags; ROLLBACK", Found)]
    public async Task The_index_serves_searches_after_a_change(string change, string rows)
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using var client = new SqlClient(bench.Session());
        await client.RunAsync($"{Table}; {Index}");
        await client.RunAsync(change);
        Assert.Equal(rows, await client.RunAsync(Search + " ORDER BY id"));
        await bench.Database.SearchIndexes.Idle;
        Assert.Equal(rows, await client.RunAsync(Search + " ORDER BY id"));
        Assert.True(await IsUsedAsync(client));
    }

    [Fact]
    public async Task A_commit_that_overflows_the_key_log_has_the_index_built_again()
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using SqlClient client = new(bench.Session()), reader = new(bench.Session());
        await client.RunAsync($"CREATE TABLE t (key text PRIMARY KEY, id int, tags int[]); {Index}");
        await client.RunAsync("INSERT INTO t VALUES ('first', 0, '{7}')");
        await bench.Database.SearchIndexes.Idle;
        Assert.Equal("(0)", await reader.RunAsync($"BEGIN ISOLATION LEVEL REPEATABLE READ; {Search}"));
        await client.RunAsync("DELETE FROM t; INSERT INTO t SELECT g || repeat('k', 1000), g, ARRAY[g] FROM generate_series(1, 5000) g");
        Assert.Equal("(7)", await client.RunAsync(Search));
        await bench.Database.SearchIndexes.Idle;
        Assert.Equal(("(7)", true), (await client.RunAsync(Search), await IsUsedAsync(client)));
        Assert.Equal(("(0)", false), (await reader.RunAsync(Search), await IsUsedAsync(reader)));
    }

    [Fact]
    public async Task ANY_over_a_varchar_array_uses_indexes_of_both_kinds()
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using var client = new SqlClient(bench.Session());
        await client.RunAsync("""
            CREATE TABLE t (name text PRIMARY KEY, tags varchar(10)[]); CREATE INDEX ON t USING gin (tags);
            INSERT INTO t SELECT g, ARRAY['v' || g] FROM generate_series(1, 500) g
            """);
        const string searched = "SELECT name FROM t WHERE 'v5' = ANY (tags)",
            listed = "SELECT name FROM t WHERE name = ANY ('{5}'::varchar[])";
        Assert.Equal(("(5)", "(5)"), (await client.RunAsync(searched), await client.RunAsync(listed)));
        Assert.Contains("Index Lookup:", await client.LinesAsync("EXPLAIN (COSTS OFF) " + searched), StringComparison.Ordinal);
        Assert.Contains("Index Cond:", await client.LinesAsync("EXPLAIN (COSTS OFF) " + listed), StringComparison.Ordinal);
        Assert.Contains("'{v5}'::string[]", await client.LinesAsync("EXPLAIN SELECT FROM t WHERE tags @> '{v5}'"),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_start_builds_the_index_from_the_rows()
    {
        await using SqlBench bench = await SqlBench.OpenAsync(await StoppedAsync());
        await using var client = new SqlClient(bench.Session());
        await bench.Database.SearchIndexes.Idle;
        Assert.Equal(Found, await client.RunAsync(Search));
        Assert.True(await IsUsedAsync(client));
    }

    [Fact]
    public async Task Without_memory_for_the_index_queries_scan_until_there_is_some()
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using var client = new SqlClient(bench.Session());
        await client.RunAsync($"{Table}; {Index}");
        await client.RunAsync("UPDATE t SET tags = tags || 5000 WHERE id <= 1000");
        bench.Database.Reconfigure(options => options with { MemtxMemory = bench.Database.UsedMemory / 2 });
        Assert.Equal(Found, await client.RunAsync(Search));
        await bench.Database.SearchIndexes.Idle;
        Assert.Equal((Found, "(0)", false), (await client.RunAsync(Search), await client.RunAsync(Size), await IsUsedAsync(client)));

        bench.Database.Reconfigure(options => options with { MemtxMemory = 256 << 20 });
        Assert.Equal(Found, await client.RunAsync(Search));
        await bench.Database.SearchIndexes.Idle;
        Assert.True(await IsUsedAsync(client));
    }

    [Fact]
    public async Task An_index_that_does_not_fit_is_not_created()
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using var client = new SqlClient(bench.Session());
        await client.RunAsync(Table);
        bench.Database.Reconfigure(options => options with { MemtxMemory = bench.Database.UsedMemory + 20_000 });
        Assert.Null(await client.TryAsync(Index, SqlStates.OutOfMemory));
        Assert.Equal("(-)", await client.RunAsync("SELECT to_regclass('t_tags')"));
    }

    [Theory]
    [InlineData("ROLLBACK")]
    [InlineData("COMMIT; DROP INDEX t_tags")]
    public async Task An_index_that_is_gone_frees_its_memory(string end)
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using var client = new SqlClient(bench.Session());
        await client.RunAsync(Table);
        long size = long.Parse((await client.RunAsync($"BEGIN; {Index}; {Size}")).Trim('(', ')')), used = bench.Database.UsedMemory;
        Assert.InRange(size, 20_000, 400_000);
        await client.RunAsync(end);
        Assert.Equal(Found, await client.RunAsync(Search));
        await bench.Database.SearchIndexes.Idle;
        Assert.InRange(used - bench.Database.UsedMemory, size * 3 / 4, size * 2);
    }

    [Fact]
    public async Task A_serializable_search_conflicts_with_a_row_that_it_would_have_found()
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using SqlClient first = new(bench.Session()), second = new(bench.Session());
        await first.RunAsync($"{Table}; {Index}");
        await first.RunAsync("BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT FROM t WHERE tags @> '{6001}'");
        await second.RunAsync("BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT FROM t WHERE tags @> '{6002}'");
        await first.RunAsync("INSERT INTO t VALUES (6002, '{6002}'); COMMIT");
        Assert.Null(await second.TryAsync("INSERT INTO t VALUES (6001, '{6001}'); COMMIT", SqlStates.SerializationFailure));
    }

    [Fact]
    public async Task Row_level_security_keeps_searches_from_the_index()
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using var client = new SqlClient(bench.Session());
        await client.RunAsync($"{Table}; {Index}; CREATE ROLE clerk; GRANT SELECT ON t TO clerk");
        await client.RunAsync("ALTER TABLE t ENABLE ROW LEVEL SECURITY; CREATE POLICY few ON t USING (id < 2000)");
        await bench.Database.SearchIndexes.Idle;
        Assert.True(await IsUsedAsync(client));
        await client.RunAsync("SET ROLE clerk");
        Assert.Equal(("(7) (1007)", false), (await client.RunAsync(Search), await IsUsedAsync(client)));
    }

    [Fact]
    public async Task A_row_whose_key_cannot_be_computed_fails_searches_as_it_fails_scans()
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using var client = new SqlClient(bench.Session());
        await client.RunAsync(Table);
        await client.RunAsync("CREATE INDEX ON t USING gin ((ARRAY[100000 / (id - 6000)])); INSERT INTO t VALUES (6000)");
        Assert.Null(await client.TryAsync("SELECT id FROM t WHERE ARRAY[100000 / (id - 6000)] @> '{-100}'", SqlStates.DivisionByZero));
    }

    [Fact]
    public async Task Each_owner_of_a_spread_table_builds_the_index_of_its_rows()
    {
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(3);
        await using var client = new SqlClient(places.Bench.Session());
        await client.RunAsync($"{Table}; {Index}");
        await places.SpreadAsync();
        Assert.Equal(Found, await client.RunAsync(Search + " ORDER BY id"));
        foreach ((string name, Database owner) in places.Owners)
        {
            await using var local = new SqlClient(places.Engines[name].OpenSession(new SessionOptions("admin", "postgres")));
            await client.RunAsync(Search);
            await owner.SearchIndexes.Idle;
            Assert.NotEqual("(0)", await local.RunAsync(Size));
        }
    }

    private static async Task<ModelledDisk> StoppedAsync()
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using var client = new SqlClient(bench.Session());
        await client.RunAsync($"{Table}; {Index}");
        return bench.Disk;
    }

    private static async Task<bool> IsUsedAsync(SqlClient client) =>
        (await client.LinesAsync("EXPLAIN (ANALYZE) " + Search)).Contains("Index Lookups Used: 1", StringComparison.Ordinal);
}
