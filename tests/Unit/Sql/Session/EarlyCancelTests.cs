using Picodata.Core;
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
