using Picodata.Peers;
using Picodata.Server;
using Xunit;

namespace Picodata.Unit.Server;

/// <summary>A process with a limit of 1 GiB. Sizes are in MiB.</summary>
public sealed class MemoryGuardTests
{
    private static readonly MemoryBudget Budget = MemoryBudget.Divide(1024 << 20, 768 << 20, rows: null, clients: null);

    [Theory]
    [InlineData(200, 100, 200, true, 0)]
    [InlineData(500, 100, 250, true, 1)]
    [InlineData(500, 100, 400, true, 1)]
    [InlineData(500, 450, 50, false, 1)]
    [InlineData(100, 680, 0, false, 1)]
    [InlineData(1100, 300, 0, true, 1)]
    public void A_request_collects_at_most_once_and_is_refused_only_for_live_objects(
        long native, long live, long garbage, bool isAdmitted, int collections)
    {
        var heap = new FakeHeap(native, live, garbage);
        Assert.Equal((isAdmitted, collections), (new MemoryGuard(Budget, heap).Admit(10 << 20), heap.Collections));
    }

    [Fact]
    public void Counted_work_is_admitted_while_the_row_limit_is_raised_beyond_the_budget()
    {
        var guard = new MemoryGuard(Budget, new FakeHeap(native: 750, live: 250, garbage: 0));
        Assert.False(guard.Admit(10 << 20));
        guard.SetRowLimit(900 << 20);
        Assert.True(guard.Admit(10 << 20));
        guard.SetRowLimit(Budget.Rows);
        Assert.False(guard.Admit(10 << 20));
    }

    [Theory]
    [InlineData(10, true)]
    [InlineData(1000, false)]
    public void Room_is_kept_for_each_session_to_begin_a_statement(int sessions, bool isAdmitted)
    {
        var guard = new MemoryGuard(Budget, new FakeHeap(native: 500, live: 350, garbage: 0)) { PossibleStatements = () => sessions };
        Assert.Equal(isAdmitted, guard.Admit(10 << 20));
    }

    [Fact]
    public void Expected_bytes_cause_no_collection_directly_after_that_of_a_refusal()
    {
        var heap = new FakeHeap(native: 500, live: 500, garbage: 20);
        var guard = new MemoryGuard(Budget, heap);
        Assert.False(guard.Admit(10 << 20));
        guard.Expect(20 << 20);
        Assert.Equal(1, heap.Collections);
    }

    [Fact]
    public void Half_of_a_burst_is_refused_after_one_collection_and_the_rest_gets_its_memory()
    {
        var heap = new FakeHeap(native: 500, live: 500, garbage: 0);
        var guard = new MemoryGuard(Budget, heap);
        using var freed = new ManualResetEventSlim();
        (int refused, int spared) = (0, 0);
        List<Thread> others =
            [.. Enumerable.Range(0, 8).Select(_ => new Thread(() => Interlocked.Add(ref refused, guard.Admit(0) ? 0 : 1)))];
        heap.Resting = () =>
        {
            heap.Resting = () =>
            {
                Interlocked.Increment(ref spared);
                freed.Wait();
            };
            others.ForEach(thread => thread.Start());
            Poll.Until(() => others.TrueForAll(thread => thread.ThreadState.HasFlag(ThreadState.WaitSleepJoin)));
        };

        Assert.False(guard.Admit(0));
        Assert.False(guard.Admit(0));
        Poll.Until(() => Volatile.Read(ref refused) + Volatile.Read(ref spared) == 8);
        heap.Free(400);
        freed.Set();
        others.ForEach(thread => thread.Join());
        Assert.Equal((4, 2), (refused, heap.Collections));
    }

    private sealed class FakeHeap(long native, long live, long garbage) : IProcessHeap
    {
        public int Collections { get; private set; }

        public long Allocated => (live + garbage) << 20;

        public long Size => Collections == 0 ? Allocated : live << 20;

        public long Limit => 768 << 20;

        public long Resident => Size + (native << 20);

        public long Milliseconds => 0;

        public Action Resting { get; set; } = () => { };

        public void Free(long mebibytes) => (live, garbage) = (live - mebibytes, garbage + mebibytes);

        public void Collect() => Collections++;

        public void Pause(long milliseconds) => Resting();
    }
}
