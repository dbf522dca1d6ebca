using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Transactions;

/// <summary>A statement that waits for a lock runs again, and its functions still take effect once, as in PostgreSQL.</summary>
public sealed class RepeatedRunTests
{
    private const string Objects = """
        create table t (id int primary key, v int);
        insert into t values (1, 0), (2, 0);
        create table log (id serial primary key, what text);
        create table parent (id int primary key);
        create table child (id serial primary key, parent int references parent deferrable initially deferred);
        create sequence parent_numbers start 500;
        create table posted (id serial primary key);
        create function post() returns trigger language plpgsql as 'begin insert into log (what) values (''posted''); return null; end';
        create constraint trigger post after insert on posted deferrable initially deferred for each row execute function post()
        """;

    private const string Logged = "select string_agg(what, ' ' order by id) from log";
    private const string Held = "select count(*) from pg_locks where locktype = 'advisory'";

    [Theory]
    [InlineData("set app.done = ''", "if current_setting('app.done') = '' then insert into log (what) values ('once'); end if;"
        + "perform set_config('app.done', 'y', true);", Logged, "(once)")]
    [InlineData("select 1", "if current_setting('app.done', true) is null then insert into log (what) values ('once'); end if;"
        + "perform set_config('app.done', 'y', false);", Logged, "(once)")]
    [InlineData("select 1", "insert into posted default values;", Logged, "(posted)")]
    [InlineData("insert into posted default values", "insert into posted default values;", Logged, "(posted posted)")]
    [InlineData("insert into posted default values", "set constraints all immediate;", Logged, "(posted)")]
    [InlineData("select 1", "insert into child (parent) values (nextval('log_id_seq')); insert into parent values (lastval()), (-1);"
        + "update child set parent = -1;", "select parent from child", "(-1)")]
    [InlineData("select 1", "open c for select 1;", "select 'no error'", "(no error)")]
    [InlineData("declare c cursor for select generate_series(1, 5)", "fetch c into n; insert into log (what) values (n);", Logged, "(1)")]
    [InlineData("declare c cursor for select 1", "close c; open c for select 2;", "select 'no error'", "(no error)")]
    [InlineData("select 1", "perform pg_advisory_lock(7);", $"select pg_advisory_unlock(7); {Held}", "(0)")]
    [InlineData("select 1", "perform pg_try_advisory_lock_shared(7);", Held, "(1)")]
    [InlineData("select 1", "perform pg_advisory_lock(7); perform pg_advisory_unlock(7);", Held, "(0)")]
    [InlineData("select pg_advisory_lock(7), pg_advisory_lock(7)", "perform pg_advisory_unlock(7);", Held, "(1)")]
    [InlineData("select 1", "perform pg_advisory_unlock(7); perform pg_advisory_lock(7);", Held, "(1)")]
    [InlineData("select pg_advisory_lock(7)", "perform pg_advisory_unlock_all(); perform pg_advisory_lock(7);", Held, "(1)")]
    [InlineData("select setval('child_id_seq', 70), nextval('parent_numbers')", "n = lastval() + currval('child_id_seq');"
        + "insert into log (what) values (n); perform nextval('child_id_seq');", Logged, "(570)")]
    public async Task A_trigger_takes_effect_once(string before, string body, string check, string expected)
    {
        await using SqlServer server = await StartAsync($"""
            create function f() returns trigger language plpgsql as $$ declare c refcursor = 'c'; n int; begin {body} return null; end $$;
            create trigger f before update on t for each statement execute function f()
            """);
        await using SqlClient client = server.Connect();
        await client.RunAsync($"begin; {before}");

        await AfterWaitAsync(server, client, "select from t where id = 2 for update", "update t set v = v + 1");
        await client.RunAsync("commit");

        Assert.EndsWith(expected, await client.RunAsync(check), StringComparison.Ordinal);
        Assert.Equal("(2)", await client.RunAsync("select sum(v) from t"));
    }

    [Fact]
    public async Task Built_in_functions_take_effect_once()
    {
        await using SqlServer server = await StartAsync("select 1");
        await using SqlClient client = server.Connect();
        await client.RunAsync("set app.n = 0");

        await AfterWaitAsync(server, client, "select from t where id = 2 for update", """
            update t set v = set_config('app.n', (current_setting('app.n')::int + 1)::text, false)::int where pg_try_advisory_lock(id)
            """);

        Assert.Equal("(2,t,t)", await client.RunAsync("select max(v), pg_advisory_unlock(1), pg_advisory_unlock(2) from t"));
        Assert.Equal("(0)", await client.RunAsync(Held));
    }

    [Fact]
    public async Task Each_sequence_keeps_its_current_value_in_any_order_of_draws()
    {
        await using SqlServer server = await StartAsync("create sequence a; create sequence b; create sequence c; create sequence d");
        await using SqlClient client = server.Connect();
        await client.RunAsync("select nextval('a'), nextval('b'), nextval('c'), nextval('d')");
        (long[] expected, var random) = (new long[] { 1, 1, 1, 1 }, new Random(1));
        for (int draw = 0; draw < 60; draw++)
        {
            int one = random.Next(4);
            await client.RunAsync($"select nextval('{"abcd"[one]}')");
            expected[one]++;

            Assert.Equal(
                $"({string.Join(',', expected)},{expected[one]})",
                await client.RunAsync("select currval('a'), currval('b'), currval('c'), currval('d'), lastval()"));
        }
    }

    [Fact]
    public async Task A_lock_of_the_session_outlives_a_wait_that_fails()
    {
        await using SqlServer server = await StartAsync("select 1");
        await using SqlClient client = server.Connect(), holder = server.Connect();
        await holder.RunAsync("begin; update t set v = 1 where id = 1");
        await client.RunAsync("set lock_timeout = 1");

        Assert.Null(await client.TryAsync("update t set v = 2 where pg_try_advisory_lock(7)", "55P03"));

        Assert.Equal("(1)", await client.RunAsync(Held));
    }

    [Fact]
    public async Task A_copy_fires_its_triggers_once_for_a_row_that_waits()
    {
        await using SqlServer server = await StartAsync("""
            create function f() returns trigger language plpgsql as 'begin insert into posted default values; return new; end';
            create trigger f before insert on parent for each row execute function f()
            """);
        await using SqlClient client = server.Connect();
        client.CopyInput = "1\n2\n";

        await AfterWaitAsync(server, client, "insert into parent values (2)", "copy parent from stdin");

        Assert.Equal("(posted posted)", await client.RunAsync(Logged));
    }

    private static async Task<SqlServer> StartAsync(string objects)
    {
        SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync($"{Objects}; {objects}");
        return server;
    }

    private static async Task AfterWaitAsync(SqlServer server, SqlClient client, string obstacle, string statement)
    {
        await using SqlClient holder = server.Connect();
        await holder.RunAsync($"begin; {obstacle}");
        Task<string> running = client.RunAsync(statement);
        await server.UntilBlockedAsync(client);
        await holder.RunAsync("rollback");
        await running;
    }
}
