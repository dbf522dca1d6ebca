using Microsoft.Extensions.Logging.Abstractions;
using Picodata.Harness;
using Picodata.Peers;
using Picodata.PgWire;
using Picodata.Server;
using Picodata.Sql;
using Picodata.Unit.PgWire;
using Picodata.Unit.Sql.Spread;
using Xunit;

namespace Picodata.Unit.Drivers;

/// <summary>A statement that reaches a resting session while the home's primary steps down (docs/internals/direct.md).</summary>
public sealed class SteppingDownTests : IAsyncLifetime, ISessionRouter
{
    private const string Write = "INSERT INTO log VALUES (current_setting('app.tenant')) RETURNING pg_backend_pid()";

    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    private readonly ManualTime clock = new();
    private SpreadPlaces places = null!;
    private PgConnectionService home = null!, relay = null!;
    private PgClient client = null!;
    private volatile bool isSteppingDown;
    private string? firstSession;

    public async ValueTask InitializeAsync()
    {
        places = await SpreadPlaces.OpenAsync(2);
        SqlEngine engine = places.Bench.Engine;
        var owners = new ScriptedOwners(engine.Direct);
        home = Home(() => isSteppingDown);
        var options = new PgWireOptions { Router = this, Direct = new DirectStatements(owners, new SqlCounters(), engine.Log) };
        relay = new PgConnectionService(engine, options, TimeProvider.System, NullLogger.Instance);
        client = await PgClient.BeginAsync(new LocalStream(relay), CancellationToken.None);
        await AskAsync("CREATE TABLE log (tenant text); SET app.tenant = 'a'");
        firstSession = await AskAsync("SELECT pg_backend_pid()");
    }

    public async ValueTask DisposeAsync()
    {
        client.Dispose();
        await home.EndSessionsAsync("the test ends");
        await places.DisposeAsync();
    }

    public ValueTask<Stream?> OpenAsync(
        SessionPlace place, string? trustedUser, LoginOrigin origin, CancellationToken cancel, RelayKind kind) =>
        new(new LocalStream(home, null, kind));

    [Fact]
    public async Task The_next_session_runs_it_once()
    {
        Task<string?> writing = await SendAsync(Write);

        await StepDownAsync();

        Assert.NotEqual(firstSession, await writing);
        Assert.Equal("a", await AskAsync("SELECT string_agg(tenant, ',') FROM log"));
    }

    [Fact]
    public async Task The_next_session_also_takes_its_direct_block_over()
    {
        await AskAsync("BEGIN");
        await AskAsync("SET LOCAL app.tenant = 'b'");
        Task<string?> writing = await SendAsync(Write);

        await StepDownAsync();

        Assert.NotEqual(firstSession, await writing);
        Assert.Equal("b", await AskAsync("SELECT tenant FROM log"));
        await AskAsync("ROLLBACK");
        Assert.Equal("0", await AskAsync("SELECT count(*) FROM log"));
    }

    [Fact]
    public async Task The_same_session_runs_it_when_the_primary_stays()
    {
        Task<string?> writing = await SendAsync(Write);

        isSteppingDown = false;
        clock.Advance(TimeSpan.FromMilliseconds(10));

        Assert.Equal(firstSession, await writing);
    }

    [Fact]
    public async Task It_waits_only_for_some_seconds()
    {
        Task<string?> writing = await SendAsync(Write);

        clock.Advance(TimeSpan.FromSeconds(3));

        Assert.Equal(firstSession, await writing);
    }

    [Fact]
    public async Task A_cancel_ends_it()
    {
        Task<string?> sleeping = await SendAsync("SELECT pg_sleep(100)");

        // The engine has the real clock, so the hold must seem longer than the way of the cancel.
        clock.Advance(TimeSpan.FromSeconds(2.9));
        places.Bench.Engine.CancelSession(int.Parse(firstSession!));

        Assert.Equal("57014", (await Assert.ThrowsAsync<PgServerException>(() => sleeping)).SqlState);
    }

    [Fact]
    public async Task One_that_is_too_long_to_keep_ends_the_connection_and_does_not_run()
    {
        Task<string?> writing = await SendAsync($"{Write} -- {new string('x', 20_000)}");

        await StepDownAsync();

        IOException closed = await Assert.ThrowsAsync<IOException>(() => writing);
        Assert.Equal("57P01", Assert.IsType<PgServerException>(closed.InnerException).SqlState);
        using PgClient other = await PgClient.BeginAsync(new LocalStream(home), CancellationToken.None);
        Assert.Equal("0", await other.ScalarAsync("SELECT count(*) FROM log", CancellationToken.None));
    }

    [Fact]
    public async Task A_pipeline_of_which_a_part_has_run_is_not_sent_again()
    {
        // The session asks before each of the two statements.
        int asked = 0;
        home = Home(() => Interlocked.Increment(ref asked) > 1);
        await using var stream = new LocalStream(relay);
        using PgClient second = await PgClient.BeginAsync(stream, CancellationToken.None);
        byte[] write = new Frames().Message('Q', "INSERT INTO log VALUES ('once')\0"u8.ToArray()).ToArray();
        await stream.WriteAsync((byte[])[.. write, .. write]);
        await Poll.UntilAsync(() => clock.Timers > 0, "the second statement is held");

        await StepDownAsync();

        await stream.CopyToAsync(Stream.Null).WaitAsync(Limit);
        Assert.Equal("1", await AskAsync("SELECT count(*) FROM log"));
    }

    private PgConnectionService Home(Func<bool> stepsDown) => new(
        places.Bench.Engine, new PgWireOptions { TrustedUser = "admin", AreRelaysCurrent = () => true, IsSteppingDown = stepsDown }, clock,
        NullLogger.Instance);

    private async Task<string?> AskAsync(string sql) =>
        (await client.QueryAsync(sql, CancellationToken.None).WaitAsync(Limit))[^1].Rows is [[var value, ..], ..] ? value : null;

    /// <summary>Completes when the statement has reached a primary that steps down.</summary>
    private async Task<Task<string?>> SendAsync(string sql)
    {
        Assert.Equal(0, clock.Timers);
        isSteppingDown = true;
        Task<string?> answer = AskAsync(sql);
        await Poll.UntilAsync(() => clock.Timers > 0, "the statement is held");
        return answer;
    }

    private Task StepDownAsync() => Interlocked.Exchange(ref home, Home(() => false)).EndSessionsAsync("the primary has stepped down");
}
