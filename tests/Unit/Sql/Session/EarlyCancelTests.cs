using Picodata.Core;
using Picodata.Peers;
using Picodata.Sql;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Session;

/// <summary>A cancel that arrives during Parse or Bind ends that call, however short the call is.</summary>
public sealed class EarlyCancelTests
{
    [Theory]
    [InlineData("begin")]
    [InlineData("select 1")]
    [InlineData("do $$ begin loop perform 1; end loop; end $$")]
    public async Task Parse_and_bind_do_not_forget_a_cancel(string sql)
    {
        var clock = new CancellingClock();
        await using SqlServer server = await SqlServer.StartAsync(clock: clock);
        await using ISqlSession session = server.Engine.OpenSession(new SessionOptions("admin", "postgres", IsAdminSocket: true));
        await session.ParseAsync("known", sql, [], default);

        clock.Session = session;
        DbException parse = await Assert.ThrowsAsync<DbException>(async () => await session.ParseAsync("other", sql, [], default));
        DbException bind = await Assert.ThrowsAsync<DbException>(async () => await session.BindAsync("portal", "known", [], [], default));
        Assert.Equal((SqlStates.QueryCanceled, SqlStates.QueryCanceled), (parse.SqlState, bind.SqlState));

        clock.Session = null;
        await session.ParseAsync("other", sql, [], default);
        await session.BindAsync("portal", "other", [], [], default);
    }

    [Theory]
    [InlineData(true, 250, SqlStates.QueryCanceled)]
    [InlineData(false, 250, SqlStates.QueryCanceled)]
    [InlineData(true, 0, null)]
    public async Task A_cancel_during_a_hand_over_ends_the_statement_that_has_caused_it(bool hasBlock, int attemptMs, string? state)
    {
        var clock = new CancellingClock();
        await using SqlServer server = await SqlServer.StartAsync(clock: clock);
        ISqlSession session = server.Engine.OpenSession(new SessionOptions("admin", "postgres", IsAdminSocket: true));
        await using var client = new SqlClient(session);

        clock.Session = hasBlock ? null : session;
        session.Handover!.ReplaceStatement("", new DirectText("select 1", []), told: null);
        session.Handover!.NoteAttempt(TimeSpan.FromMilliseconds(attemptMs), "");
        clock.Session = session;
        await (hasBlock ? session.Handover!.TakeOverAsync(new BlockState(Guid.NewGuid(), DateTimeOffset.UnixEpoch, null)) : default);
        clock.Session = null;

        Exception? error = await Record.ExceptionAsync(async () => await session.ParseAsync("next", "select 2", [], default));
        Assert.Equal(state, (error as DbException)?.SqlState);
    }

    [Fact]
    public async Task A_deferred_trigger_at_Sync_can_be_cancelled()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        ISqlSession session = server.Engine.OpenSession(new SessionOptions("admin", "postgres", IsAdminSocket: true));
        await using var client = new SqlClient(session);
        await client.RunAsync(
            """
            create table t (id int primary key);
            create function f() returns trigger language plpgsql as $$ begin perform pg_sleep(20); return null; end $$;
            create constraint trigger late after insert on t initially deferred for each row execute function f()
            """);
        await session.ParseAsync("", "insert into t values (1)", [], default);
        await session.ExecuteAsync(await session.BindAsync("", "", [], [], default), 0, client, default);

        Task sync = Task.Run(() => session.SyncAsync(client, default).AsTask());
        await Poll.UntilAsync(() =>
        {
            session.Cancel();
            return sync.IsCompleted;
        });

        Assert.Equal(SqlStates.QueryCanceled, (await Assert.ThrowsAsync<DbException>(() => sync)).SqlState);
        Assert.Equal("(0)", await client.RunAsync("select count(*) from t"));
    }

    [Fact]
    public Task Repeated_walks_of_an_expression_notice_a_cancel() => Task.Run(() =>
    {
        RunningStatement.Serve(new RunningStatement.Ending { IsWanted = true, Values = new ValueMemory(MemoryShare.Free) });
        DbException error = Assert.Throws<DbException>(() =>
            Enumerable.Range(0, 5000).ToList().ForEach(_ => ExpressionRewriter.Visit(BoundConstant.True, _ => true)));
        Assert.Equal(SqlStates.QueryCanceled, error.SqlState);
    });

    /// <summary>Each call of a session reads the time after it has begun.</summary>
    private sealed class CancellingClock : TimeProvider
    {
        public ISqlSession? Session { get; set; }

        public override DateTimeOffset GetUtcNow()
        {
            Session?.Cancel();
            return base.GetUtcNow();
        }
    }
}
