using Picodata.Core;
using Xunit;

namespace Picodata.Unit.Sql.Execution;

/// <summary>When partial and expression indexes serve a query, and their unique keys between sessions.</summary>
public sealed class PartialIndexTests
{
    private const string Table = """
        create table t (id int primary key, a int, b int, s varchar(20), live boolean);
        insert into t select i, i % 100, i, 'V' || i, i % 2 = 0 from generate_series(1, 400) i;
        create function plain(t text) returns text language sql immutable as 'select lower(t)';
        create function looped(n int) returns int language plpgsql immutable as 'begin return (select sum(i) from generate_series(n, n + 1) i); end';
        """;

    [Theory]
    [InlineData("(lower(s))", "where lower(s) = 'v7'", true)]
    [InlineData("(lower(s))", "where 'v7' = lower(x.s::text)", true)]
    [InlineData("(lower(s))", "where lower(s) = any (array['v7', 'v8'])", true)]
    [InlineData("(lower(s))", "order by lower(s) limit 1", true)]
    [InlineData("(lower(s))", "join (values ('v1'), ('v2')) v (w) on lower(x.s) = v.w", true)]
    [InlineData("(lower(s))", "where upper(s) = 'V7'", false)]
    [InlineData("(plain(s))", "where plain(s) = 'v7'", true)]
    [InlineData("(looped(b))", "where looped(b) = 7", true)]
    [InlineData("(looped(b))", "where looped(a) = 7", false)]
    [InlineData("((b + 1))", "where b + 1 between 3 and 5", true)]
    [InlineData("((b + 1))", "where b + 2 = 3", false)]
    [InlineData("(b) where live", "where b = 4 and live = true", true)]
    [InlineData("(b) where live = false", "where b = 3 and not live", true)]
    [InlineData("(b) where live", "where b = 3 and live is not false", false)]
    [InlineData("(b) where live", "where b = 3", false)]
    [InlineData("(b) where live", "order by b limit 1", false)]
    [InlineData("(b) where a is not null", "where b = 3 and a + 1 > 2", true)]
    [InlineData("(b) where a is not null", "where b = 3 and coalesce(a, 1) = 1", false)]
    [InlineData("(b) where a > 50", "where b = 51 and a >= 51", true)]
    [InlineData("(b) where a > 50", "where b = 50 and a >= 50", false)]
    [InlineData("(b) where a > 50", "where b = 50 and (a > 60 or live)", false)]
    [InlineData("(b) where s in ('V1', 'V2')", "where s = 'V2'", true)]
    [InlineData("(b) where s in ('V1', 'V2')", "where s in ('V2', 'V3')", false)]
    public async Task An_index_serves_what_matches_and_implies_it(string index, string query, bool serves)
    {
        await using SqlServer server = await SqlServer.StartAsync();
        string select = $"select x.id from t x {query}";
        string without = await server.RunAsync(Table + select);
        await server.RunAsync($"create index made on t {index}");
        Assert.Equal(serves, (await server.RunAsync($"explain (costs off) {select}")).Contains("made", StringComparison.Ordinal));
        Assert.Equal(without, await server.RunAsync(select));
    }

    [Fact]
    public async Task Literals_of_a_simple_query_count_as_constants()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync(Table + "create index on t (b desc) where a = 7");

        // the order shows the index
        Assert.Equal("(307) (207) (107) (7)", await server.RunAsync("select id from t where a = 7"));
        Assert.Equal("(8) (108) (208) (308)", await server.RunAsync("select id from t where a = 8"));
    }

    [Theory]
    [InlineData("commit", null)]
    [InlineData("rollback", "(1001)")]
    public async Task The_second_writer_of_a_key_waits_for_the_first(string end, string? expected)
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient first = server.Connect(), second = server.Connect();
        await first.RunAsync(Table + "create unique index on t (lower(s)) where live");
        await first.RunAsync("begin; update t set live = true where id = 1");
        await second.RunAsync("insert into t (id, s, live) values (1000, 'v1', false)");
        Assert.Null(await second.TryAsync("set local lock_timeout = 20; insert into t (id, s, live) values (1001, 'v1', true)", SqlStates.LockNotAvailable));
        Task<string?> waiting = second.TryAsync("insert into t (id, s, live) values (1001, 'v1', true) returning id", SqlStates.UniqueViolation);
        await first.RunAsync(end);
        Assert.Equal(expected, await waiting);
    }

    [Fact]
    public async Task Writers_that_are_older_than_the_index_keep_it()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient open = server.Connect(), old = server.Connect(), maker = server.Connect();
        await open.RunAsync(Table);
        await old.RunAsync("prepare put (int, text) as insert into t (id, s) values ($1, $2); execute put (1000, 'A')");
        await old.RunAsync("begin isolation level repeatable read; select 1");
        await open.RunAsync("begin; insert into t (id, s) values (1001, 'B')");
        Task making = maker.RunAsync("create unique index on t (lower(s))");
        await open.RunAsync("commit");
        await making;
        Assert.Null(await old.TryAsync("execute put (1002, 'a')", SqlStates.UniqueViolation, SqlStates.SerializationFailure));
        Assert.Null(await old.TryAsync("execute put (1002, 'b')", SqlStates.UniqueViolation));
    }

    [Fact]
    public async Task An_older_member_gets_no_key_fields()
    {
        await using SqlServer server = await SqlServer.StartAsync(version: "0.1.0");
        await using SqlClient client = server.Connect();
        await client.RunAsync("create table t (id int primary key, s varchar(20)); create index on t (s varchar_pattern_ops)");
        Assert.Null(await client.TryAsync("create index on t (lower(s))", SqlStates.FeatureNotSupported));
        Assert.Null(await client.TryAsync("create index on t using gin (s)", SqlStates.FeatureNotSupported));
    }
}
