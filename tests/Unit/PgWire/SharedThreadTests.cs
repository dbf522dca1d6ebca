using System.Threading.Tasks.Sources;
using Picodata.Core;
using Xunit;

namespace Picodata.Unit.PgWire;

/// <summary>The thread that reports durability serves all sessions, so no session may run its next statement there.</summary>
public sealed class SharedThreadTests
{
    private readonly FakeEngine engine = new();

    [Fact]
    public Task A_query_that_arrived_during_a_commit_leaves_the_thread_of_the_log() =>
        AssertLeavesLogThreadAsync(new Frames().Query("durable"), new Frames().Query("rows 1"), "CZ");

    [Fact]
    public Task A_query_pipelined_after_a_commit_and_its_sync_leaves_the_thread_of_the_log() => AssertLeavesLogThreadAsync(
        new Frames().Parse("", "durable").Bind("", "", []).Execute("").Sync().Query("rows 1"), new Frames(), "12CZ");

    [Fact]
    public async Task Input_that_arrives_while_a_session_begins_to_wait_is_handled_on_another_thread()
    {
        Task<(int Input, Thread Handler)>? reading = null;
        var log = new Thread(() => reading = ReadAsync());
        log.Start();
        log.Join();

        (int input, Thread handler) = await reading!;
        Assert.Equal(LateInput.Value, input);
        Assert.NotSame(log, handler);

        static async Task<(int, Thread)> ReadAsync() =>
            (await SharedThread.LeaveDuring(new ValueTask<int>(new LateInput(), 0)), Thread.CurrentThread);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_wait_that_has_already_ended_leaves_only_a_shared_thread(bool isShared)
    {
        Task<Thread>? waiting = null;
        var first = new Thread(() => waiting = WaitAsync());
        first.Start();
        first.Join();
        Assert.Equal(isShared, await waiting! != first);

        async Task<Thread> WaitAsync()
        {
            await SharedThread.LeaveIf(isShared, ValueTask.CompletedTask);
            return Thread.CurrentThread;
        }
    }

    private async Task AssertLeavesLogThreadAsync(Frames first, Frames later, string firstAnswer)
    {
        await using WireClient client = await WireClient.LoggedInAsync(engine);
        FakeSession session = engine.Sessions[0];
        await client.SendAsync(first);
        await session.Sleeping.Task;
        await client.SendAsync(later);
        using var compared = new ManualResetEventSlim();
        var log = new Thread(() =>
        {
            session.Durable.SetResult();
            compared.Wait(); // another thread may get the number of one that has ended
        });
        log.Start();
        try
        {
            Assert.Equal(firstAnswer, WireClient.Types(await client.UntilReadyAsync()));
            Assert.Equal("TDCZ", WireClient.Types(await client.UntilReadyAsync()));
            Assert.NotEqual(log.ManagedThreadId, session.LastThread);
        }
        finally
        {
            compared.Set();
            log.Join();
        }
    }

    /// <summary>Arrives when somebody begins to wait, and calls the waiter at once, as a pipe with an inline scheduler can.</summary>
    private sealed class LateInput : IValueTaskSource<int>
    {
        public const int Value = 7;

        private bool hasArrived;

        public int GetResult(short token) => Value;

        public ValueTaskSourceStatus GetStatus(short token) =>
            hasArrived ? ValueTaskSourceStatus.Succeeded : ValueTaskSourceStatus.Pending;

        public void OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags)
        {
            hasArrived = true;
            continuation(state);
        }
    }
}
