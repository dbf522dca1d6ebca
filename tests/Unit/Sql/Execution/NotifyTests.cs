using Picodata.Core;
using Picodata.Peers;
using Picodata.Sql;
using Picodata.Unit.Golden;
using Xunit;

namespace Picodata.Unit.Sql.Execution;

/// <summary>Which notifications a listener gets, where statements are run again, run inside of others, or fail at the commit.</summary>
public sealed class NotifyTests
{
    [Fact]
    public async Task A_statement_that_is_run_again_sends_what_its_last_run_sent()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using ISqlSession listener = await ListenAsync(server.Engine, "postgres");
        await using SqlClient first = server.Connect(), second = server.Connect();
        await first.RunAsync("""
            create table t (id int primary key, n int);
            insert into t values (1, 0), (2, 0);
            create sequence s;
            create function tell() returns trigger language plpgsql as $$ begin perform pg_notify('a', new.id || '/' || nextval('s')); return new; end $$;
            create trigger told before update on t for each row execute function tell()
            """);
        await first.RunAsync("begin; select from t where id = 2 for update");
        Task<string> waiting = second.RunAsync("update t set n = 1");
        await Poll.UntilAsync(
            async () => await server.RunAsync("select last_value from pg_sequences where sequencename = 's'") != "(-)",
            pauseMs: 1);

        await first.RunAsync("delete from t where id = 2; commit");
        await waiting;
        Assert.StartsWith("1/", Assert.Single(listener.TakeNotifications()).Payload, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_caught_error_takes_back_what_its_block_sent()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using ISqlSession listener = await ListenAsync(server.Engine, "postgres");
        await server.RunAsync("""
            create function f() returns int language plpgsql as $$
            begin
                notify a, 'before';
                begin
                    notify a, 'inside';
                    perform pg_notify('a', 'called');
                    raise exception 'no';
                exception when others then
                    notify a, 'caught';
                end;
                return 1;
            end $$;
            select f() from generate_series(1, 2)
            """);
        Assert.Equal(["before", "caught"], listener.TakeNotifications().Select(heard => heard.Payload));
    }

    [Fact]
    public async Task A_commit_that_fails_sends_nothing_and_holds_up_nobody()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using ISqlSession listener = await ListenAsync(server.Engine, "postgres");
        await using SqlClient first = server.Connect(), second = server.Connect();
        await first.RunAsync("create table t (id int primary key)");
        await first.RunAsync("begin isolation level serializable; insert into t select 1 + count(*) from t; notify a, 'first'");
        await second.RunAsync("begin isolation level serializable; insert into t select 5 + count(*) from t; notify a, 'second'");
        await first.RunAsync("commit");
        Assert.Null(await second.TryAsync("commit", SqlStates.SerializationFailure));
        await second.RunAsync("notify a, 'third'");
        Assert.Equal(["first", "third"], listener.TakeNotifications().Select(heard => heard.Payload));
    }

    [Fact]
    public async Task Channels_belong_to_a_database()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync("create database other");
        await using ISqlSession here = await ListenAsync(server.Engine, "postgres"), there = await ListenAsync(server.Engine, "other");
        await server.RunAsync("notify a");
        Assert.Single(here.TakeNotifications());
        Assert.Empty(there.TakeNotifications());
    }

    private static async Task<ISqlSession> ListenAsync(ISqlEngine engine, string database)
    {
        ISqlSession session = engine.OpenSession(new SessionOptions("admin", database, IsAdminSocket: true));
        await session.SimpleQueryAsync("listen a", new TextOutput(session), TestContext.Current.CancellationToken);
        return session;
    }
}
