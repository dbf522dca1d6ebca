using Picodata.Core;
using Picodata.Sql;
using Picodata.Storage.Files;
using Picodata.Unit.Golden;
using Picodata.Unit.Sql.Spread;
using Xunit;

namespace Picodata.Unit.Sql.Execution;

/// <summary>A statement that outgrows its memory uses a temporary file, and gives the answer that it gives with memory enough.</summary>
public sealed class SpillingTests
{
    private const string Tables = """
        CREATE TYPE mood AS ENUM ('sad', 'glad'); CREATE TYPE pair AS (n int, m mood);
        CREATE TABLE t (id int PRIMARY KEY, k int, few int, v text, amount numeric);
        INSERT INTO t SELECT g, nullif(g * 7919 % 9001, 5), g % 3, md5((g % 15000)::text), g / 7.0 FROM generate_series(1, 20000) g
        """;

    private const string LittleMemory = "ALTER SYSTEM SET sql_statement_memory_max = 1048576";
    private const string Sort = "SELECT id, v FROM t ORDER BY v, id";

    public static TheoryData<string> Queries() =>
    [
        Sort,
        "SELECT id, v FROM t ORDER BY k DESC NULLS LAST",
        "SELECT id, v FROM t ORDER BY v DESC, amount OFFSET 19000 LIMIT 500",
        """
        SELECT ARRAY[v, NULL], to_jsonb(t), int4range(id, NULL), (id, 'glad')::pair, (k, v), v::uuid, id * INTERVAL '1 day', amount::float8,
            decode(v, 'hex'), DATE '2000-01-01' + id, to_tsvector('simple', v), TIMESTAMPTZ '2020-01-01' + id * INTERVAL '1 hour'
        FROM t WHERE id < 6000 ORDER BY 5 DESC
        """,
        "SELECT repeat(v, 2000) FROM t WHERE id < 60 ORDER BY 1",
        "SELECT DISTINCT v, few FROM t ORDER BY 1, 2",
        "SELECT DISTINCT ON (v) v, id FROM t ORDER BY v, id DESC",
        "SELECT v FROM t UNION SELECT md5(k::text) FROM t ORDER BY 1",
        "SELECT v, k % 2 FROM t INTERSECT SELECT v, few FROM t WHERE id % 7 > 0 ORDER BY 1, 2",
        "SELECT v, k % 2 FROM t EXCEPT SELECT v, few FROM t WHERE id % 7 > 0 ORDER BY 1, 2",
        "SELECT v FROM t WHERE few > 0 INTERSECT ALL SELECT v FROM t WHERE id % 7 > 0 ORDER BY 1",
        "SELECT v FROM t EXCEPT ALL SELECT v FROM t WHERE id % 7 > 1 ORDER BY 1",
        """
        SELECT (SELECT count(*) FROM (SELECT v FROM t WHERE few = g EXCEPT SELECT v FROM t WHERE id > 7000) e)
        FROM generate_series(0, 1) g
        """,
        "WITH w AS MATERIALIZED (SELECT * FROM t) SELECT id, v FROM w WHERE few = 1 UNION ALL SELECT k, v FROM w WHERE amount > 2000",
        """
        WITH RECURSIVE r AS (SELECT 0 AS n, v FROM t UNION ALL SELECT n + 1, v || n FROM r WHERE n < 2)
        SELECT n, count(*), min(v) FROM r GROUP BY 1 ORDER BY 1
        """,
        "SELECT v, count(*), sum(amount), min(k), array_agg(id) FROM t GROUP BY v ORDER BY v",
        "SELECT v, few, count(*) FROM t GROUP BY ROLLUP (v, few) ORDER BY 1, 2",
        "SELECT count(DISTINCT v), count(DISTINCT amount), sum(DISTINCT k) FROM t",
        "SELECT few, count(DISTINCT v || id), sum(k ORDER BY v) FROM t GROUP BY 1 ORDER BY 1",
        "SELECT a.id, b.id, b.v FROM t a JOIN t b ON a.v = b.v AND a.id <> b.id ORDER BY 1, 2",
        "SELECT a.id, b.v FROM t a LEFT JOIN t b ON a.k = b.k AND b.id > a.id + 9001 ORDER BY 1, 2",
        "SELECT a.v, b.v FROM t a FULL JOIN t b ON a.k = b.k + 4000 AND a.few = 1 ORDER BY 1, 2",
        "SELECT id FROM t a WHERE EXISTS (SELECT FROM t b WHERE b.v || b.few = a.v || a.few AND b.v || b.id > a.v || a.id) ORDER BY 1",
        "SELECT id FROM t a WHERE NOT EXISTS (SELECT FROM t b WHERE b.v || b.few = a.v || a.few AND b.v || b.id > a.v || a.id) ORDER BY 1",
        "SELECT count(*), max(a.v || b.v) FROM (SELECT v, few FROM t WHERE id < 4) a FULL JOIN t b ON a.few * 0 = b.few * 0",
        "SELECT id, rank() OVER (PARTITION BY k ORDER BY v), lag(v, 2) OVER (ORDER BY amount) FROM t ORDER BY 1",
        """
        SELECT id, sum(amount) OVER (ORDER BY v, id), ntile(7) OVER (ORDER BY v, id), count(*) OVER (PARTITION BY few),
            max(v) OVER (ORDER BY id DESC ROWS BETWEEN 3 PRECEDING AND 2 FOLLOWING), count(*) OVER (ORDER BY k RANGE 2 PRECEDING)
        FROM t ORDER BY 1
        """,
    ];

    [Theory]
    [Trait("speed", "slow")]
    [MemberData(nameof(Queries))]
    public async Task The_answer_is_the_same_with_little_memory(string query)
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using var client = new SqlClient(bench.Session());
        await client.RunAsync(Tables);
        string expected = await client.RunAsync(query);
        await client.RunAsync(LittleMemory);
        Assert.Equal(expected, await client.RunAsync(query));
        await client.RunAsync("ALTER SYSTEM SET sql_statement_disk_max = 0");
        Assert.Null(await client.TryAsync(query, SqlStates.OutOfMemory));
    }

    [Fact]
    [Trait("speed", "slow")]
    public async Task Spread_tables_give_the_same_answers_with_little_memory()
    {
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(3);
        await using var client = new SqlClient(places.Bench.Session());
        await client.RunAsync(Tables);
        await places.SpreadAsync();
        string[] queries =
        [
            Sort, "SELECT v, sum(amount) FROM t GROUP BY 1 ORDER BY 1", "SELECT rank() OVER (ORDER BY v) FROM t ORDER BY id",
            "SELECT v FROM t EXCEPT ALL SELECT v FROM t WHERE id % 7 > 1 ORDER BY 1",
            "BEGIN; DECLARE c CURSOR FOR SELECT * FROM t ORDER BY id; FETCH ALL c; COMMIT",
        ];
        List<string> expected = [];
        foreach (string query in queries)
        {
            expected.Add(await client.RunAsync(query));
        }

        await client.RunAsync("ALTER SYSTEM SET sql_statement_memory_max = 2097152");
        foreach ((string query, string answer) in queries.Zip(expected))
        {
            Assert.Equal(answer, await client.RunAsync(query));
        }
    }

    [Fact]
    public async Task The_file_takes_space_only_while_the_statement_lives()
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using var client = new SqlClient(bench.Session());
        await client.RunAsync(Tables);
        await client.RunAsync(LittleMemory);
        Assert.Matches("Temporary File: [1-9][0-9]+ kB", await client.LinesAsync("EXPLAIN (ANALYZE) " + Sort));
        Assert.Null(await client.TryAsync($"SELECT 1 / (id - 7) FROM ({Sort}) sorted", SqlStates.DivisionByZero));
        Assert.Null(await client.TryAsync($"INSERT INTO t SELECT id + 19000 FROM ({Sort}) sorted", SqlStates.UniqueViolation));
        Assert.Null(await client.TryAsync($"DO $$ BEGIN PERFORM 1 / (id - 7) FROM ({Sort}) sorted; END $$", SqlStates.DivisionByZero));
        Assert.Null(await client.TryAsync($"CREATE TABLE c AS SELECT 1 / (id - 7) FROM ({Sort}) sorted", SqlStates.DivisionByZero));
        Assert.Null(await client.TryAsync($"COPY (SELECT 1 / (id - 7) FROM ({Sort}) sorted) TO STDOUT", SqlStates.DivisionByZero));
        Assert.Empty(FilesOf(bench));
    }

    [Fact]
    public async Task A_held_cursor_scrolls_in_its_file_until_it_is_closed()
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using var client = new SqlClient(bench.Session());
        await client.RunAsync(Tables);
        const string rows = "SELECT id, v FROM t";
        (string forward, string backward) = (await client.RunAsync(rows), await client.RunAsync(rows + " ORDER BY id DESC"));
        await client.RunAsync(LittleMemory);
        await client.RunAsync($"DECLARE c SCROLL CURSOR WITH HOLD FOR {rows}");
        Assert.Single(FilesOf(bench));
        Assert.Equal(forward, await client.RunAsync("FETCH ALL c"));
        Assert.Equal(backward, await client.RunAsync("FETCH BACKWARD ALL c"));
        Assert.Equal(await client.RunAsync(rows + " WHERE id = 12345"), await client.RunAsync("FETCH ABSOLUTE 12345 c"));
        await client.RunAsync("CLOSE c");
        Assert.Empty(FilesOf(bench));

        await client.RunAsync($"BEGIN; DECLARE c CURSOR FOR {rows}; MOVE 77 c");
        Assert.Equal("(77)", await client.RunAsync("DELETE FROM t WHERE CURRENT OF c RETURNING id"));
        await client.RunAsync("ROLLBACK");
        Assert.Null(await client.TryAsync("DECLARE c CURSOR WITH HOLD FOR SELECT v, 1 / (id - 19000) FROM t", SqlStates.DivisionByZero));
        Assert.Empty(FilesOf(bench));
        await client.RunAsync("ALTER SYSTEM SET sql_statement_disk_max = 0");
        Assert.Null(await client.TryAsync($"DECLARE c CURSOR WITH HOLD FOR {rows}", SqlStates.OutOfMemory));
    }

    [Fact]
    public async Task The_portal_of_a_fetch_keeps_the_rows_of_a_closed_cursor()
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using ISqlSession session = bench.Session();
        var client = new SqlClient(session);
        await client.RunAsync(LittleMemory);
        await client.RunAsync("BEGIN; DECLARE c CURSOR FOR SELECT generate_series(1, 30000)");
        await session.ParseAsync("", "FETCH ALL c", [], CancellationToken.None);
        IPortal portal = await session.BindAsync("p", "", [], [], CancellationToken.None);
        var output = new TextOutput(session);
        output.Describe(portal.Columns);
        await session.ExecuteAsync(portal, 1, output, CancellationToken.None);
        await client.RunAsync("CLOSE c");
        Assert.Equal("(2) (3)", await client.RunAsync("FETCH 2 p"));
        await session.ExecuteAsync(portal, 0, output, CancellationToken.None);
        Assert.EndsWith("29999\n30000\nFETCH 30000\n", output.Take());
        await client.RunAsync("COMMIT");
        Assert.Empty(FilesOf(bench));
    }

    [Fact]
    public async Task A_file_is_unreadable_and_a_start_removes_it()
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        using ScratchFile file = bench.Engine.Parameters.Scratch.Create();
        byte[] secret = "a secret value"u8.ToArray(), read = new byte[secret.Length];
        file.Read(file.Write(secret), read);
        Assert.Equal(secret, read);
        Assert.Equal(-1, bench.Disk.Fetch(Path.Combine(SqlBench.Root, Assert.Single(FilesOf(bench)))).AsSpan().IndexOf(secret));

        await using SqlBench restarted = await SqlBench.OpenAsync(bench.Disk.AfterKill());
        Assert.Empty(FilesOf(restarted));
    }

    [Fact]
    public async Task A_statement_fails_at_its_limit_and_leaves_disk_for_the_log()
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using var client = new SqlClient(bench.Session());
        await client.RunAsync(Tables);
        await client.RunAsync(LittleMemory);
        await client.RunAsync("ALTER SYSTEM SET sql_statement_disk_max = 100000");
        Assert.Null(await client.TryAsync(Sort, SqlStates.ConfigurationLimitExceeded));

        await client.RunAsync("ALTER SYSTEM RESET sql_statement_disk_max");
        bench.Disk.Capacity -= bench.Disk.AvailableBytes(SqlBench.Root) - (5 << 20);
        Assert.Null(await client.TryAsync(Sort, SqlStates.DiskFull));
        Assert.Equal("(0)", await client.RunAsync("INSERT INTO t VALUES (0) RETURNING id"));
    }

    private static string[] FilesOf(SqlBench bench) =>
        [.. bench.Disk.List(SqlBench.Root).Select(file => file.Name).Where(name => name.Contains("spill", StringComparison.Ordinal))];
}
