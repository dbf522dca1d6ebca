using System.IO.Pipelines;
using Picodata.Core;
using Picodata.Harness;
using Picodata.Peers;
using Picodata.Sharding;
using Picodata.Sql;
using Picodata.Storage;
using Xunit;
using static Picodata.ClusterUnit.Sharding.RemoteBranchTests;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>One statement's failure, leftovers or large frames cost other transactions at the owner nothing.</summary>
public sealed class BranchFailureTests
{
    private static readonly byte[] Fragment = [0x90];

    [Theory]
    [InlineData(typeof(OutOfMemoryException), SqlStates.OutOfMemory)]
    [InlineData(typeof(InvalidOperationException), SqlStates.InternalError)]
    public async Task An_exception_in_a_fragment_ends_only_its_statement(Type exception, string state)
    {
        await using TestOwner owner = await TestOwner.StartAsync();
        owner.Fragments = new Rows { Failure = (Exception)Activator.CreateInstance(exception)! };
        await using Owners owners = owner.Coordinator(new TestDecisions());
        await using IBranch writer = await BeginAsync(owners), reader = await BeginAsync(owners);
        await WriteAsync(writer, BranchWrite.Insert, 1, 10);

        Assert.Equal(state, (await Assert.ThrowsAsync<DbException>(() => reader.RunAsync(Fragment).AsTask())).SqlState);

        await await writer.CommitAsync();
        Assert.Equal([new(1, 10)], owner.Rows());
    }

    [Fact]
    public async Task An_unfinished_fragment_ends_with_its_statement_although_the_view_stays()
    {
        var rows = new Rows();
        await using TestOwner owner = await TestOwner.StartAsync();
        owner.Fragments = rows;
        await using Owners owners = owner.Coordinator(new TestDecisions());
        await using IBranch branch = await owners.BeginAsync(TestOwner.Name, IsolationLevel.RepeatableRead, CancellationToken.None);
        await branch.BeginStatementAsync(opensView: true, CancellationToken.None);
        Assert.NotEqual(0, (await branch.RunAsync(Fragment)).Scan);

        await branch.EndStatementAsync(takesBack: false);

        await Poll.UntilAsync(() => rows.IsClosed, "the owner closes the fragment");
    }

    [Fact]
    public async Task A_frame_may_take_long_while_pieces_of_it_arrive()
    {
        var time = new ManualTime();
        var wire = new Pipe(new PipeOptions(readerScheduler: PipeScheduler.Inline, useSynchronizationContext: false));
        var frames = new BranchFrames(wire.Reader.AsStream());
        Task waiting = frames.WaitAsync(frames.ReadAsync(default).AsTask(), time, default).AsTask();

        // Without a context, the reader takes each piece inside the write.
        foreach (byte piece in new byte[] { 9, 0, 0, 0, (byte)BranchCall.Done, 1, 2 })
        {
            await Task.Run(async () => await wire.Writer.WriteAsync(new[] { piece }));
            time.Advance(piece is 1 or 2 ? BranchWire.Silence : TimeSpan.Zero);
            await Poll.UntilAsync(() => time.Timers == 1 || waiting.IsCompleted, "the wait goes on");
            Assert.False(waiting.IsCompleted);
        }

        time.Advance(BranchWire.Silence);
        await Assert.ThrowsAsync<TimeoutException>(() => waiting);
    }

    /// <summary>Fragments whose rows never end, or fail.</summary>
    private sealed class Rows : IndexCursor, IFragments
    {
        public Exception? Failure { get; init; }

        public bool IsClosed { get; private set; }

        public override ReadOnlySpan<byte> Current => [0x91, 1];

        public IndexCursor Open(Transaction transaction, ReadOnlyMemory<byte> fragment, CancellationToken cancel) => this;

        public ValueTask<bool> ComputeAsync(Func<bool> read) => new(read());

        public override bool MoveNext() => Failure is null ? true : throw Failure;

        public override void Dispose() => IsClosed = true;
    }
}
