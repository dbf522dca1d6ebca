using Microsoft.Extensions.Logging.Abstractions;
using Picodata.Replication;
using Picodata.Server;
using Picodata.Unit.Golden;
using Xunit;

namespace Picodata.Unit.Server;

/// <summary>Rules 3 to 5 of <see cref="SqlInRole"/>.</summary>
public sealed class SqlInRoleTests
{
    [Fact]
    public async Task No_engine_begins_on_data_that_are_given_up()
    {
        ReplicationRole role = ReplicationRole.Following;
        int opened = 0;
        var isOpening = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var sql = new SqlInRole(
            new SwitchedEngine(),
            async (_, cancel) =>
            {
                opened++;
                isOpening.SetResult();
                await Task.Delay(Timeout.Infinite, cancel);
                throw new InvalidOperationException("nobody ends the wait");
            },
            NullLogger.Instance);
        Task following = sql.FollowAsync(() => role, CancellationToken.None);
        await isOpening.Task;
        Task closing = sql.CloseAsync("the data go", () => role = ReplicationRole.Waiting);
        Task next = sql.FollowAsync(() => role, CancellationToken.None);
        await Task.WhenAll(following, closing, next).WaitAsync(TimeSpan.FromSeconds(30));
        Assert.Equal(1, opened);
        Assert.False(sql.IsOpen || sql.IsStandby);
    }

    [Fact]
    public async Task A_deposed_primary_waits_until_its_engine_has_ended()
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        var beside = new SlowToEnd();
        var sql = new SqlInRole(new SwitchedEngine(), (_, _) => Task.FromResult(new EngineInRole(bench.Engine, beside)), NullLogger.Instance);
        Assert.True(sql.WaitForPrimaryToEndAsync(CancellationToken.None).IsCompletedSuccessfully);
        await sql.FollowAsync(() => ReplicationRole.Primary, CancellationToken.None);

        Task waiting = sql.WaitForPrimaryToEndAsync(CancellationToken.None);
        Task ending = sql.FollowAsync(() => ReplicationRole.Fenced, CancellationToken.None);
        await beside.Began.Task;
        Assert.False(waiting.IsCompleted);

        beside.MayEnd.SetResult();
        await Task.WhenAll(waiting, ending).WaitAsync(TimeSpan.FromSeconds(30));
    }

    [Fact]
    public async Task A_deposed_primary_does_not_wait_for_an_engine_that_cannot_open()
    {
        var sql = new SqlInRole(
            new SwitchedEngine(), (_, cancel) => new TaskCompletionSource<EngineInRole>().Task.WaitAsync(cancel), NullLogger.Instance);
        Task opening = sql.FollowAsync(() => ReplicationRole.Primary, CancellationToken.None);

        await Task.WhenAll(sql.WaitForPrimaryToEndAsync(CancellationToken.None), opening).WaitAsync(TimeSpan.FromSeconds(30));

        Assert.False(sql.IsOpen);
    }

    [Theory]
    [InlineData(ReplicationRole.Primary)]
    [InlineData(ReplicationRole.Following)]
    public async Task An_engine_is_not_shown_before_it_accepts_sessions(ReplicationRole role)
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        var sessions = new SwitchedEngine();
        var sql = new SqlInRole(sessions, (_, _) => Task.FromResult(new EngineInRole(bench.Engine)), NullLogger.Instance);
        bool? wasShown = null;
        sql.Opened = _ => wasShown = sql.IsOpen || sql.IsStandby || sql.Direct is not null || sql.Fragments is not null;

        await sql.FollowAsync(() => role, CancellationToken.None);

        Assert.False(wasShown);
        Assert.True(sql.IsOpen || sql.IsStandby);
        Assert.Same(bench.Engine, sessions.Current);
    }

    [Fact]
    public async Task An_engine_whose_first_check_fails_is_ended_and_opened_again()
    {
        await using SqlBench first = await SqlBench.OpenAsync(), second = await SqlBench.OpenAsync();
        var beside = new SlowToEnd();
        beside.MayEnd.SetResult();
        var engines = new Queue<EngineInRole>([new(first.Engine, beside), new(second.Engine)]);
        var sessions = new SwitchedEngine();
        var sql = new SqlInRole(sessions, (_, _) => Task.FromResult(engines.Dequeue()), NullLogger.Instance)
        {
            Opened = _ => throw new IOException("the disk fails"),
        };

        await sql.FollowAsync(() => ReplicationRole.Primary, CancellationToken.None);
        Assert.False(sql.IsOpen);
        Assert.True(beside.Began.Task.IsCompleted);

        sql.Opened = null;
        await sql.FollowAsync(() => ReplicationRole.Primary, CancellationToken.None);
        Assert.Same(second.Engine, sessions.Current);
    }

    private sealed class SlowToEnd : IAsyncDisposable
    {
        public TaskCompletionSource Began { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource MayEnd { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public async ValueTask DisposeAsync()
        {
            Began.SetResult();
            await MayEnd.Task;
        }
    }
}
