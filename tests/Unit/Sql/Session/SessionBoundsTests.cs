using Picodata.Core;
using Picodata.Sql;
using Picodata.Unit.Golden;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Session;

/// <summary>A user without any privilege cannot overflow the stack, or hold more memory or sessions than the limits say.</summary>
public sealed class SessionBoundsTests
{
    private const string Megabyte = "repeat('x', 500000)";

    private readonly MemoryShare clients = new("all clients", 64 << 20);

    [Theory]
    [InlineData("for i in 1..50000 loop r := row(r); end loop; perform r = r", SqlStates.StatementTooComplex)]
    [InlineData("for i in 1..50000 loop r := row(array[r]); end loop; perform r = r", SqlStates.StatementTooComplex)]
    [InlineData("for i in 1..60 loop r := row(r, r); end loop; perform r = r", SqlStates.OutOfMemory)]
    [InlineData("for i in 1..60 loop r := row(r); end loop; perform r::text", SqlStates.OutOfMemory)]
    public async Task A_variable_cannot_hold_a_record_without_bounds(string body, string state)
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync("alter system set sql_statement_memory_max = 16000000");
        await using SqlClient client = server.Connect();
        Assert.Equal(state, await StateAsync(client, $"do $$ declare r record; begin r := row(1); {body}; end $$"));
    }

    [Theory]
    [InlineData("do $$ begin {0} end $$", "begin ", "null;", " end;")]
    [InlineData("do $$ begin {0} end $$", "if true then ", "null;", " end if;")]
    [InlineData("select 'a' ~ '{0}'", "(?:", "a", ")")]
    public async Task Syntax_nests_to_a_fixed_depth(string sql, string open, string middle, string close)
    {
        string Nest(int depth) => string.Concat([.. Enumerable.Repeat(open, depth), middle, .. Enumerable.Repeat(close, depth)]);
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient client = server.Connect();
        await client.RunAsync(string.Format(sql, Nest(3000) + Nest(3000)));
        Assert.Equal(SqlStates.StatementTooComplex, await StateAsync(client, string.Format(sql, Nest(StackGuard.MaxLevels + 1))));
    }

    /// <summary>It would take minutes if each rollback visited the other session's locks.</summary>
    [Fact]
    public async Task Advisory_locks_do_not_slow_the_rollbacks_of_other_sessions()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient holder = server.Connect(), other = server.Connect();
        await holder.RunAsync("begin; select count(pg_advisory_xact_lock(g)) from generate_series(1, 100000) g");
        await other.RunAsync("set statement_timeout = '30s'");
        await other.RunAsync("begin; savepoint s");
        await other.RunAsync(string.Concat(Enumerable.Repeat("select pg_advisory_xact_lock(0); rollback to s;", 5000)));
        Assert.Equal("(t)", await holder.RunAsync("select left(pg_try_advisory_lock(0)::text, 1)"));
    }

    [Theory]
    [InlineData(100, true)]
    [InlineData(1_000_000, false)]
    public async Task Cached_plans_are_bounded_by_their_bytes(int length, bool staysCached)
    {
        await using SqlBench bench = await SqlBench.OpenAsync(settle: options => options with { ClientMemory = clients });
        await using ISqlSession session = bench.Session();
        async Task<bool> IsPlannedAsync(int number)
        {
            long before = bench.Engine.Options.Counters[SqlEvent.PlanMade];
            await session.ParseAsync("", $"select repeat('x', {length}) as column{number}", [], CancellationToken.None);
            return bench.Engine.Options.Counters[SqlEvent.PlanMade] > before;
        }

        // The first plan of a process also allocates the tables of functions.
        await IsPlannedAsync(0);
        for (int number = 1; number <= 20; number++)
        {
            Assert.Equal((true, false), (await IsPlannedAsync(number), await IsPlannedAsync(number)));
        }

        Assert.Equal(staysCached, !await IsPlannedAsync(1));
    }

    [Fact]
    public void Shared_parts_of_a_value_count_each_time()
    {
        Datum text = Datum.Text(new string('x', 1 << 20)), row = Datum.Record([.. Enumerable.Repeat(text, 100)]);
        Assert.Equal(10, Datum.Record([.. Enumerable.Repeat(row, 10)]).AsRecord.Length);
        Datum[] many = [.. Enumerable.Repeat(row, 11)];
        Assert.Equal(SqlStates.ProgramLimitExceeded, Assert.Throws<DbException>(() => Datum.Record(many)).SqlState);
        Assert.Equal(
            SqlStates.ProgramLimitExceeded, Assert.Throws<DbException>(() => Datum.Array(DatumArray.Of(SqlType.Record, many))).SqlState);
    }

    [Theory]
    [InlineData("select hold(5)", "select hold(60)")]
    [InlineData(
        $"select count(set_config('app.v', {Megabyte} || g, false)) from generate_series(1, 5) g",
        $"select count(set_config('app.v' || g, {Megabyte} || g, false)) from generate_series(1, 60) g")]
    [InlineData(
        "select count(pg_advisory_lock(g)) from generate_series(1, 1000) g",
        "select count(pg_advisory_lock(g)) from generate_series(1, 200000) g")]
    [InlineData(
        "select count(pg_try_advisory_xact_lock(g)) from generate_series(1, 1000) g",
        "select count(pg_try_advisory_xact_lock(g)) from generate_series(1, 200000) g")]
    public async Task What_a_session_holds_counts_against_its_share(string little, string much)
    {
        await using SqlBench bench = await SqlBench.OpenAsync(settle: options => options with { ClientMemory = clients });
        await using (var admin = new SqlClient(bench.Session("admin")))
        {
            await admin.RunAsync(
                $"""
                create user bob; create function hold(i int) returns bigint language plpgsql as $$ declare x text := {Megabyte} || i;
                begin return case when i = 0 then 0 else hold(i - 1) + length(x) end; end $$
                """);
        }

        await using (var bob = new SqlClient(bench.Engine.OpenSession(new SessionOptions("bob", "postgres"))))
        {
            for (int again = 0; again < 10; again++)
            {
                await bob.RunAsync(little);
            }

            Assert.Equal(SqlStates.OutOfMemory, await StateAsync(bob, much));
        }

        Assert.Equal(0, clients.Used);
    }

    [Fact]
    public async Task Max_connections_is_the_limit_and_can_be_set()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync("create user bob");
        List<SqlClient> open = [.. Enumerable.Range(0, 1000).Select(_ => server.LogIn("bob"))];
        Assert.Equal("(1000)", await open[0].RunAsync("show max_connections"));
        Assert.Equal(SqlStates.TooManyConnections, Assert.Throws<DbException>(() => server.LogIn("bob")).SqlState);
        await using (SqlClient admin = server.LogIn("admin"))
        {
            await admin.RunAsync("alter system set max_connections = 1001");
        }

        open.Add(server.LogIn("bob"));
        Assert.Equal("(1001)", await open[0].RunAsync("show max_connections"));
        Assert.Equal("(1001,1001)", await open[^1].RunAsync("select setting, reset_val from pg_settings where name = 'max_connections'"));
        Assert.Throws<DbException>(() => server.LogIn("bob"));
        foreach (SqlClient client in open)
        {
            await client.DisposeAsync();
        }
    }

    [Fact]
    public async Task Logins_at_once_follow_max_connections_as_far_as_the_memory_allows()
    {
        var large = new MemoryShare("all clients", 1 << 30);
        await using SqlBench bench = await SqlBench.OpenAsync(settle: options => options with { ClientMemory = large });
        await using var admin = new SqlClient(bench.Session("admin"));
        Assert.Equal(1000, bench.Engine.LoginsAtOnce);
        await admin.RunAsync("alter system set max_connections = 1500");
        Assert.Equal(1500, bench.Engine.LoginsAtOnce);
        await admin.RunAsync("alter system set max_connections = 10000");
        Assert.Equal(2048, bench.Engine.LoginsAtOnce);
    }

    private static async Task<string> StateAsync(SqlClient client, string sql) =>
        (await Assert.ThrowsAsync<DbException>(() => client.RunAsync(sql))).SqlState;
}
