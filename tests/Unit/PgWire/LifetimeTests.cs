using Picodata.Core;
using Picodata.Harness;
using Picodata.Peers;
using Picodata.PgWire;
using Xunit;

namespace Picodata.Unit.PgWire;

public sealed class LifetimeTests
{
    private readonly FakeEngine _engine = new();

    private static readonly PgWireOptions Trusting = new() { TrustedUser = "admin", LostClientGrace = TimeSpan.Zero };

    private async Task<WireClient> LogInAsync(PgConnectionService service)
    {
        WireClient client = WireClient.Connect(service);
        await client.AskAsync(new Frames().Startup("u"));
        return client;
    }

    [Fact]
    public async Task Shutdown_tells_idle_and_busy_clients_and_waits_for_them()
    {
        PgConnectionService service = WireClient.Service(_engine, Trusting);
        await using WireClient idle = await LogInAsync(service);
        await using WireClient busy = await LogInAsync(service);
        await busy.SendAsync(new Frames().Query("sleep"));
        await _engine.Sessions[1].Sleeping.Task;
        Assert.Equal(2, service.ConnectionCount);
        await service.ShutdownAsync(CancellationToken.None).WaitAsync(TimeSpan.FromSeconds(10));
        foreach (WireClient client in new[] { idle, busy })
        {
            ServerMessage farewell = Assert.Single(await client.UntilClosedAsync());
            Assert.Equal(("FATAL", "57P01"), (farewell.Fields['S'], farewell.SqlState));
        }

        Assert.Equal(0, service.ConnectionCount);
        Assert.All(_engine.Sessions, session => Assert.True(session.IsDisposed));
        await using WireClient late = WireClient.Connect(service);
        Assert.Equal("57P03", Assert.Single(await late.UntilClosedAsync()).SqlState);
    }

    [Fact]
    public async Task One_session_can_be_terminated()
    {
        PgConnectionService service = WireClient.Service(_engine, Trusting);
        await using WireClient one = await LogInAsync(service);
        await using WireClient two = await LogInAsync(service);
        Assert.True(service.Terminate(_engine.Sessions[0].ProcessId));
        Assert.Equal("57P01", Assert.Single(await one.UntilClosedAsync()).SqlState);
        await one.Served;
        Assert.False(service.Terminate(_engine.Sessions[0].ProcessId));
        Assert.Equal("TDCZ", WireClient.Types(await two.AskAsync(new Frames().Query("rows 1"))));
    }

    [Fact]
    public async Task The_session_may_end_its_connection_itself()
    {
        PgConnectionService service = WireClient.Service(_engine, Trusting);
        await using WireClient client = await LogInAsync(service);
        _engine.Sessions[0].End(new DbException("57P04", "gone"));
        Assert.Equal("57P04", Assert.Single(await client.UntilClosedAsync()).SqlState);
    }

    [Fact]
    public async Task Idle_limits_end_sessions_by_their_state()
    {
        var time = new ManualTime();
        PgConnectionService service = WireClient.Service(_engine, Trusting, time);
        await using WireClient idle = await LogInAsync(service);
        await using WireClient open = await LogInAsync(service);
        _engine.Sessions[0].IdleTimeLimit = _engine.Sessions[1].IdleTimeLimit = TimeSpan.FromSeconds(5);
        await idle.AskAsync(new Frames().Query("rows 1"));
        await open.AskAsync(new Frames().Query("begin"));
        await Poll.UntilAsync(() => time.Timers >= 2);
        time.Advance(TimeSpan.FromSeconds(6));
        Assert.Equal("57P05", Assert.Single(await idle.UntilClosedAsync()).SqlState);
        Assert.Equal("25P03", Assert.Single(await open.UntilClosedAsync()).SqlState);
    }

    [Fact]
    public async Task A_login_has_a_deadline()
    {
        var time = new ManualTime();
        PgConnectionService service = WireClient.Service(_engine, new PgWireOptions { LostClientGrace = TimeSpan.Zero }, time);
        await using WireClient silent = WireClient.Connect(service);
        await using WireClient halfway = WireClient.Connect(service);
        await halfway.SendAsync(new Frames().Startup("scram"));
        await halfway.ExpectAsync("R");
        time.Advance(TimeSpan.FromSeconds(61));
        Assert.Equal("FATAL", Assert.Single(await silent.UntilClosedAsync()).Fields['S']);
        Assert.Equal("FATAL", Assert.Single(await halfway.UntilClosedAsync()).Fields['S']);
    }

    [Fact]
    public async Task Silent_connections_make_room_for_others_and_do_not_touch_sessions()
    {
        PgConnectionService service = WireClient.Service(_engine, Trusting with { MaxPendingLogins = 1 });
        await using WireClient session = await LogInAsync(service);
        await using WireClient silent = WireClient.Connect(service);
        await using WireClient next = WireClient.Connect(service);
        Assert.Equal("53300", Assert.Single(await silent.UntilClosedAsync()).SqlState);
        Assert.Equal("TDCZ", WireClient.Types(await session.AskAsync(new Frames().Query("rows 1"))));
        await next.AskAsync(new Frames().Startup("u"));
    }

    [Fact]
    public async Task The_limit_of_logins_follows_the_engine_and_outlasts_a_change_of_role()
    {
        var switched = new Picodata.Server.SwitchedEngine();
        PgConnectionService service = WireClient.Service(switched, Trusting with { MaxPendingLogins = 1 });
        _engine.LoginsAtOnce = 2;
        switched.Serve(_engine, isReplica: true);
        switched.Stop();
        await using WireClient first = WireClient.Connect(service);
        await using WireClient second = WireClient.Connect(service);
        await using WireClient third = WireClient.Connect(service);
        Assert.Equal("53300", Assert.Single(await first.UntilClosedAsync()).SqlState);

        switched.Serve(_engine, isReplica: false);
        await second.AskAsync(new Frames().Startup("u"));
        await third.AskAsync(new Frames().Startup("u"));
        Assert.Equal(2, service.ConnectionCount);
    }

    [Fact]
    public async Task Long_messages_are_counted_before_they_are_kept_and_given_back()
    {
        _engine.Memory = new MemoryShare("all clients", 4 << 20);
        PgConnectionService service = WireClient.Service(_engine, Trusting);
        await using WireClient half = await LogInAsync(service);
        await using WireClient other = await LogInAsync(service);
        byte[] message = new Frames().Query("rows 1".PadRight(2_500_000)).ToArray();
        await half.SendAsync(new Frames().Raw(message.AsSpan(0, 2_000_000)));
        await Poll.UntilAsync(() => _engine.Memory.Used >= 1_900_000);

        // no room for another: it hears so, and goes on behind its message
        Assert.Equal("EZ", WireClient.Types(await other.AskAsync(new Frames().Raw(message))));
        Assert.Equal("TDCZ", WireClient.Types(await other.AskAsync(new Frames().Query("rows 1"))));
        await half.CloseAsync();
        await half.Served.WaitAsync(TimeSpan.FromSeconds(10));
        Assert.Equal(0, _engine.Memory.Used);
        Assert.Equal("TDCZ", WireClient.Types(await other.AskAsync(new Frames().Query("rows 1".PadRight(200_000)))));

        // given back behind the answer
        Poll.Until(() => _engine.Memory.Used == 0, seconds: 20, detail: () => $"{_engine.Memory.Used}");
    }

    [Fact]
    public async Task An_exhausted_heap_fails_the_statement_and_keeps_the_connection()
    {
        await using WireClient client = await LogInAsync(WireClient.Service(_engine, Trusting));
        Assert.Equal("53200", (await client.AskAsync(new Frames().Query("exhaust")))[0].SqlState);
        Assert.Equal("TDCZ", WireClient.Types(await client.AskAsync(new Frames().Query("rows 1"))));
    }

    [Fact]
    public async Task A_lost_client_ends_its_statement()
    {
        PgConnectionService service = WireClient.Service(_engine, Trusting);
        await using WireClient client = await LogInAsync(service);
        await client.SendAsync(new Frames().Query("sleep"));
        await _engine.Sessions[0].Sleeping.Task;
        await client.CloseAsync();
        await client.Served.WaitAsync(TimeSpan.FromSeconds(10));
        Assert.True(_engine.Sessions[0].IsDisposed);
    }

    [Fact]
    public async Task What_was_sent_before_a_quick_close_is_still_done()
    {
        PgConnectionService service = WireClient.Service(_engine, Trusting with { LostClientGrace = TimeSpan.FromSeconds(30) });
        await using WireClient client = await LogInAsync(service);
        await client.SendAsync(new Frames().Query("copyin").CopyData("a\n").Message('c').Message('X'));
        await client.CloseAsync();
        await client.Served.WaitAsync(TimeSpan.FromSeconds(10));
        Assert.Equal("a\n", _engine.Sessions[0].Copied.ToString());
    }
}
