using System.Text.RegularExpressions;
using Picodata.Core;
using Picodata.Peers;
using Picodata.Unit.Golden;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Partitions;

/// <summary>Each partition has its own space.</summary>
public sealed class PartitionStorageTests : IAsyncLifetime
{
    private SqlBench bench = null!;
    private SqlClient client = null!;

    public async ValueTask InitializeAsync()
    {
        bench = await SqlBench.OpenAsync();
        client = new SqlClient(bench.Session());
        await client.RunAsync("""
            CREATE TABLE t (k int NOT NULL, v int) PARTITION BY RANGE (k);
            CREATE TABLE t0 PARTITION OF t FOR VALUES FROM (0) TO (1000);
            CREATE TABLE t1 PARTITION OF t FOR VALUES FROM (1000) TO (2000);
            CREATE TABLE t2 PARTITION OF t FOR VALUES FROM (2000) TO (3000);
            INSERT INTO t SELECT g, g % 10 FROM generate_series(0, 2999) g;
            CREATE TABLE loose (v int, k int NOT NULL);
            INSERT INTO loose SELECT g % 10, g FROM generate_series(3000, 3999) g
            """);
    }

    public async ValueTask DisposeAsync()
    {
        await client.DisposeAsync();
        await bench.DisposeAsync();
    }

    [Theory]
    [InlineData("ALTER TABLE t ATTACH PARTITION loose FOR VALUES FROM (3000) TO (4000)", 4000)]
    [InlineData("ALTER TABLE t DETACH PARTITION t1", 2000)]
    [InlineData("DROP TABLE t1", 2000)]
    [InlineData("TRUNCATE t1", 2000)]
    [InlineData("TRUNCATE t", 0)]
    public async Task A_change_of_partitions_writes_no_row(string change, int left)
    {
        long before = bench.Database.DurableLsn;

        await client.RunAsync(change);

        Assert.InRange(bench.Database.DurableLsn - before, 1, 30);
        Assert.Equal($"({left})", await client.RunAsync("SELECT count(*) FROM t"));
    }

    [Theory]
    [InlineData("k = 1500", "t1")]
    [InlineData("k < 1000", "t0")]
    [InlineData("k <= 1000", "t0 t1")]
    [InlineData("k >= 1000 AND 2000 > k", "t1")]
    [InlineData("k IN (5, 2500) OR k IS NULL", "t0 t2")]
    [InlineData("k = ANY ('{5, 1005}')", "t0 t1")]
    [InlineData("k = 5 OR v = 1", "t0 t1 t2")]
    [InlineData("k > 5000", "")]
    public async Task The_planner_leaves_out_partitions(string condition, string expected) =>
        Assert.Equal(expected, Scanned(await client.LinesAsync($"EXPLAIN ANALYZE SELECT * FROM t WHERE {condition}"), "(actual|never)"));

    [Theory]
    [InlineData("SELECT * FROM t WHERE k = current_setting('my.k')::int", "t1")]
    [InlineData("SELECT count(*), sum(v) FROM t WHERE k >= current_setting('my.k')::int", "t1 t2")]
    [InlineData("UPDATE t SET v = 0 WHERE k < current_setting('my.k')::int", "t0 t1")]
    [InlineData("SELECT (SELECT count(*) FROM t WHERE k = g) FROM generate_series(990, 1010) g", "t0 t1")]
    public async Task A_run_skips_partitions(string statement, string expected)
    {
        await client.RunAsync("SET my.k = 1500");

        string plan = await client.LinesAsync($"EXPLAIN ANALYZE {statement}");

        Assert.Equal("t0 t1 t2", Scanned(plan, "(actual|never)"));
        Assert.Equal(expected, Scanned(plan, "actual"));
    }

    [Fact]
    public async Task A_check_that_implies_the_bound_saves_the_scan_only_if_it_cannot_be_null()
    {
        await client.RunAsync("""
            CREATE TABLE n (k int) PARTITION BY RANGE (k);
            CREATE TABLE n0 (k int CHECK (k >= 0 AND k < 10));
            INSERT INTO n0 VALUES (1), (NULL)
            """);

        DbException error = await Assert.ThrowsAsync<DbException>(
            () => client.RunAsync("ALTER TABLE n ATTACH PARTITION n0 FOR VALUES FROM (0) TO (10)"));

        Assert.Equal(SqlStates.CheckViolation, error.SqlState);
    }

    [Fact]
    public async Task Rows_of_different_partitions_have_different_addresses()
    {
        Assert.Equal("(3000)", await client.RunAsync("SELECT count(DISTINCT ctid) FROM t"));

        await client.RunAsync("DELETE FROM t WHERE ctid IN (SELECT ctid FROM t WHERE k < 10)");
        string address = await client.LinesAsync("INSERT INTO t VALUES (2500, -1) RETURNING ctid");

        Assert.Equal("(2991)", await client.RunAsync("SELECT count(*) FROM t"));
        Assert.Equal("(2500,-1)", await client.RunAsync($"SELECT * FROM t WHERE ctid = '{address}'"));
    }

    [Fact]
    public async Task A_cursor_names_one_row_of_one_partition()
    {
        await client.RunAsync("BEGIN; DECLARE c CURSOR FOR SELECT k FROM t WHERE k >= 1000 ORDER BY k; MOVE 3 IN c");

        Assert.Equal("(1002,-1)", await client.RunAsync("UPDATE t SET v = -1 WHERE CURRENT OF c RETURNING *"));
        Assert.DoesNotContain("Seq Scan", await client.LinesAsync("EXPLAIN ANALYZE DELETE FROM t WHERE CURRENT OF c"));
    }

    [Fact]
    public async Task A_writer_needs_no_privilege_on_the_partitions()
    {
        await client.RunAsync("CREATE USER ann; ALTER TABLE t OWNER TO ann");
        await using var ann = new SqlClient(bench.Session("ann"));

        Assert.Equal("(t2)", await ann.RunAsync("UPDATE t SET k = 2000 WHERE k = 1 RETURNING tableoid::regclass::text"));
        Assert.Null(await ann.TryAsync("SELECT * FROM t2", SqlStates.InsufficientPrivilege));
    }

    [Fact]
    public async Task A_policy_with_a_subquery_hides_rows_from_other_conditions()
    {
        await client.RunAsync("""
            CREATE USER ann; GRANT SELECT ON t, loose TO ann; ALTER TABLE t ENABLE ROW LEVEL SECURITY;
            CREATE POLICY few ON t USING (v = (SELECT max(v) FROM loose))
            """);
        await using var ann = new SqlClient(bench.Session("ann"));

        Assert.Equal("(100)", await ann.RunAsync("SELECT count(*) FROM t WHERE 9 / v = 1 AND k < 1000"));
    }

    [Theory]
    [InlineData("INSERT INTO t1 VALUES (1500, 5000000000)")]
    [InlineData("UPDATE t SET v = 5000000000 WHERE k = 1500")]
    [InlineData("UPDATE t SET v = 5000000000 WHERE k = 1500; ALTER TABLE t ALTER v TYPE int")]
    [InlineData("ALTER TABLE t ALTER v TYPE int USING k / 2000 * 5000000000")]
    [InlineData("INSERT INTO loose VALUES (5000000000, 3000); ALTER TABLE t ATTACH PARTITION loose DEFAULT")]
    public async Task A_large_value_widens_the_column_of_the_whole_tree(string write)
    {
        await client.RunAsync(write);

        Assert.Equal("(bigint) (bigint)", await client.RunAsync(
            "SELECT data_type FROM information_schema.columns WHERE table_name IN ('t', 't0') AND column_name = 'v'"));
    }

    /// <summary>Release 0.2.0 has logged such rows with their root, so programs may rely on that.</summary>
    [Theory]
    [InlineData("CREATE UNLOGGED TABLE u PARTITION OF t DEFAULT; INSERT INTO u VALUES (-1)")]
    [InlineData("CREATE UNLOGGED TABLE u (LIKE t); INSERT INTO u VALUES (-1); ALTER TABLE t ATTACH PARTITION u DEFAULT")]
    public async Task Rows_of_an_unlogged_partition_survive_a_restart(string change)
    {
        await client.RunAsync(change);
        Assert.Contains("its rows are logged", Assert.Single(client.Notices), StringComparison.Ordinal);
        await DisposeAsync();

        bench = await SqlBench.OpenAsync(bench.Disk);
        client = new SqlClient(bench.Session());

        Assert.Equal("(-1,u)", await client.RunAsync("SELECT k, tableoid::regclass::text FROM t WHERE k < 0"));
    }

    [Fact]
    public async Task A_writer_that_waits_for_a_moved_row_changes_it_in_its_new_partition()
    {
        await using var other = new SqlClient(bench.Session());
        await client.RunAsync("UPDATE t SET v = 100 WHERE k = 1");
        await client.RunAsync("BEGIN; UPDATE t SET k = 2001 WHERE v = 100");

        Task<string> waiting = other.RunAsync("UPDATE t SET v = v + 1 WHERE v = 100 RETURNING *");
        await Poll.UntilAsync(
            async () => await client.RunAsync($"SELECT pg_blocking_pids({other.ProcessId}) <> '{{}}'") == "(t)", "the update waits");
        await client.RunAsync("COMMIT");

        Assert.Equal("(2001,101)", await waiting);
    }

    [Fact]
    public async Task A_snapshot_cannot_delete_a_parent_whose_child_is_in_a_newer_partition()
    {
        await using var other = new SqlClient(bench.Session());
        await client.RunAsync("""
            CREATE TABLE p (v int PRIMARY KEY); INSERT INTO p SELECT generate_series(0, 10); ALTER TABLE t ADD FOREIGN KEY (v) REFERENCES p
            """);
        await client.RunAsync("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM p");
        await other.RunAsync("CREATE TABLE t9 PARTITION OF t DEFAULT; INSERT INTO t VALUES (9000, 10)");

        Assert.Null(await client.TryAsync("DELETE FROM p WHERE v = 10", SqlStates.SerializationFailure));
    }

    /// <summary>The partitions that a plan scans, of those whose lines have the word.</summary>
    private static string Scanned(string plan, string word) =>
        string.Join(' ', Regex.Matches(plan, $@"Scan on (t\d).*\({word}").Select(match => match.Groups[1].Value));

    [Theory]
    [InlineData("REINDEX TABLE t")]
    [InlineData("REINDEX INDEX by_f")]
    public async Task Reindex_reaches_the_partitions(string reindex)
    {
        await client.RunAsync("""
            CREATE FUNCTION f(n int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN n; END';
            CREATE INDEX by_f ON t (f(k));
            CREATE OR REPLACE FUNCTION f(n int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN n + 1000; END'
            """);
        Assert.NotEqual("(500)", await client.RunAsync("SELECT k FROM t WHERE f(k) = 1500"));

        await client.RunAsync($"CREATE ROLE app; ALTER TABLE t OWNER TO app; ALTER TABLE t0 OWNER TO admin; SET ROLE app; {reindex}");

        Assert.Equal("(500)", await client.RunAsync("SELECT k FROM t WHERE f(k) = 1500"));
    }

    [Theory]
    [InlineData("ALTER TABLE t ADD c int", "ALTER TABLE t ALTER v TYPE int USING c, ALTER c TYPE int USING v", "0A000")]
    [InlineData("UPDATE t SET v = NULL WHERE k = 1; ALTER TABLE t0 ADD UNIQUE (k, v)", "ALTER TABLE t ADD PRIMARY KEY (k, v)", "23502")]
    [InlineData("ALTER TABLE t0 ADD UNIQUE (k, v); ALTER TABLE t ADD PRIMARY KEY (k, v)", "INSERT INTO t VALUES (1, NULL)", "23502")]
    [InlineData("ALTER TABLE t0 ADD CONSTRAINT c CHECK (k > 0) NOT VALID", "ALTER TABLE t ADD CONSTRAINT c CHECK (k > 0)", "42P17")]
    [InlineData(
        "ALTER TABLE t ADD CONSTRAINT c CHECK (k < 3500); ALTER TABLE loose ADD CONSTRAINT c CHECK (k < 3500) NOT VALID",
        "ALTER TABLE t ATTACH PARTITION loose DEFAULT", "42P17")]
    public async Task A_rule_of_the_root_holds_for_the_rows_of_all_partitions(string before, string refused, string state)
    {
        await client.RunAsync(before);

        Assert.Null(await client.TryAsync(refused, state));
    }
}
