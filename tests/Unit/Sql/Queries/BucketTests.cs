using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Queries;

/// <summary>The bucket of a row: docs/internals/buckets.md. The numbers are those of Tarantool 2.6, <c>digest.murmur(...) % 3000 + 1</c> over the key as MessagePack.</summary>
public sealed class BucketTests
{
    [Theory]
    [InlineData("1", "INT", 1934)]
    [InlineData("2", "INT", 1410)]
    [InlineData("3", "INT", 1958)]
    [InlineData("100", "INT", 529)]
    [InlineData("1000", "INT", 1832)]
    [InlineData("70000", "INT", 1551)]
    [InlineData("-1", "INT", 2286)]
    [InlineData("-100", "INT", 275)]
    [InlineData("1", "DOUBLE", 1934)]
    [InlineData("'a'", "TEXT", 714)]
    [InlineData("'hello'", "TEXT", 1481)]
    public async Task A_row_is_in_the_bucket_that_the_key_of_its_distribution_says(string value, string type, int bucket)
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync($"CREATE TABLE t (id INT PRIMARY KEY, k {type}) DISTRIBUTED BY (k); INSERT INTO t VALUES (5, {value})");
        Assert.Equal($"({bucket})", await server.RunAsync("SELECT bucket_id FROM t"));
        Assert.Equal("(5)", await server.RunAsync($"SELECT id FROM t AS x WHERE x.bucket_id = {bucket}"));
    }

    [Fact]
    public async Task It_is_no_column_follows_updates_and_belongs_to_sharded_tables_only()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync("CREATE TABLE t (id INT PRIMARY KEY, v INT); CREATE TABLE g (id INT PRIMARY KEY) DISTRIBUTED GLOBALLY; INSERT INTO t VALUES (1, 0)");
        Assert.Equal("(1,0)", await server.RunAsync("SELECT * FROM t"));
        Assert.Equal("(1410)", await server.RunAsync("UPDATE t SET id = 2 RETURNING bucket_id"));
        Assert.Equal("(1410,1)", await server.RunAsync("SELECT bucket_id, count(*) FROM t GROUP BY bucket_id"));
        Assert.Equal("42703", (await Assert.ThrowsAsync<Picodata.Core.DbException>(() => server.RunAsync("SELECT bucket_id FROM g"))).SqlState);
    }

    [Fact]
    public async Task A_primary_key_that_comes_later_distributes_the_rows_too()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync("CREATE TABLE t (v INT, id INT); INSERT INTO t VALUES (0, 1); ALTER TABLE t ADD PRIMARY KEY (id), ADD COLUMN w INT");
        Assert.Equal("(1934,0)", await server.RunAsync("SELECT bucket_id, v FROM t"));
        await server.RunAsync("CREATE TABLE s (v INT, id INT) DISTRIBUTED BY (v); INSERT INTO s VALUES (1, 0); ALTER TABLE s ADD PRIMARY KEY (id)");
        Assert.Equal("(1934)", await server.RunAsync("SELECT bucket_id FROM s"));
    }

    /// <summary>What Picodata's users write: with the distribution key in the primary key, before it, and beside it.</summary>
    [Theory]
    [InlineData("PRIMARY KEY (bucket_id, a)", "(a)", 1934)]
    [InlineData("PRIMARY KEY (bucket_id, a, b)) DISTRIBUTED BY (a", "(a, b)", 1934)]
    [InlineData("PRIMARY KEY (bucket_id, a)) DISTRIBUTED BY (b", "(b, a)", 1410)]
    public async Task It_may_stand_in_front_of_a_primary_key(string key, string expected, int bucket)
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync($"CREATE TABLE t (a INT, b INT, v TEXT, {key}); INSERT INTO t VALUES (1, 2, 'x'), (2, 2, 'y')");
        Assert.Equal($"({bucket},x)", await server.RunAsync($"SELECT bucket_id, v FROM t WHERE bucket_id = {bucket} AND a = 1"));
        Assert.Contains($"PRIMARY KEY {expected})", await server.RunAsync("SELECT pico_table_script('t', 't')"), StringComparison.Ordinal);
        Assert.Equal("23505", (await Assert.ThrowsAsync<Picodata.Core.DbException>(() => server.RunAsync("INSERT INTO t VALUES (1, 2, 'z')"))).SqlState);
        Assert.Contains("distribution key", (await Assert.ThrowsAsync<Picodata.Core.DbException>(() => server.RunAsync("CREATE INDEX ON t (bucket_id, v)"))).Hint, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("id = 1", "buckets = [1934]")]
    [InlineData("id IN (1, 2)", "buckets = [1410,1934]")]
    [InlineData("bucket_id = 7", "buckets = [7]")]
    [InlineData("bucket_id = 999999", "buckets = []")]
    [InlineData("id = 1 OR v = 1", "buckets = [1-3000]")]
    [InlineData("v = 1", "buckets = [1-3000]")]
    public async Task Explain_tells_the_buckets(string condition, string expected)
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync("CREATE TABLE t (id INT PRIMARY KEY, v INT)");
        Assert.Equal($"({expected})", await server.RunAsync($"EXPLAIN (BUCKETS) SELECT * FROM t WHERE {condition}"));
    }
}
