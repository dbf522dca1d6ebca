using DotNext.IO.Log;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;
using Picodata.Cluster;
using Xunit;

namespace Picodata.ClusterUnit.Raft;

/// <summary>
/// G4 of <see cref="GuardedLog"/>: requests that are interrupted, repeated or late leave a follower's log whole. Each case also shows
/// what the library does without the guard.
/// </summary>
public sealed class RepeatedRequestTests : IAsyncDisposable
{
    private const RaftGuards Unguarded = RaftGuards.All & ~RaftGuards.KeepEntries;

    private readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("picodata-raft-log-");
    private GuardedLog? log;

    [Theory]
    [InlineData(RaftGuards.All, true)]
    [InlineData(Unguarded, false)]
    internal async Task Interrupted_requests_leave_no_hole_on_the_disk(RaftGuards guards, bool isWhole)
    {
        await ReopenAsync(guards);
        await SendAsync(1, [1]);
        await SendAsync(2, [1, 1, 1], isInterrupted: true);
        await SendAsync(5, [1], isInterrupted: true);
        await SendAsync(5, [1, 1]);

        Exception? damage = await Record.ExceptionAsync(() => ReopenAsync(guards));
        Assert.Equal(isWhole ? null : typeof(WriteAheadLog.HashMismatchException), damage?.GetType());
        Assert.Equal(6, log!.LastEntryIndex);
    }

    [Theory]
    [InlineData(RaftGuards.All, 2)]
    [InlineData(Unguarded, 1)]
    internal async Task Entries_that_replace_others_are_on_the_disk_when_they_are_acknowledged(RaftGuards guards, long term)
    {
        await ReopenAsync(guards);
        await SendAsync(1, [1, 1, 1]);
        await SendAsync(2, [2], isInterrupted: true);
        await SendAsync(3, [2]);

        await ReopenAsync(guards);
        Assert.Equal([1, term, term], await TermsAsync());
    }

    [Theory]
    [InlineData(RaftGuards.All, 3)]
    [InlineData(Unguarded, 1)]
    internal async Task A_late_request_does_not_drop_acknowledged_entries(RaftGuards guards, long last)
    {
        await ReopenAsync(guards);
        await SendAsync(1, [1, 1, 1]);
        await SendAsync(1, [1]);
        Assert.Equal(last, log!.LastEntryIndex);
    }

    [Fact]
    public async Task Random_requests_leave_on_the_disk_what_Raft_requires()
    {
        var chance = new Random(1);
        List<long> expected = [];
        await ReopenAsync(RaftGuards.All);
        for (long step = 0, term = 1; step < 400; step++)
        {
            // A leader of a new term may replace entries. Any leader may repeat some.
            int start = chance.Next(Math.Max(0, expected.Count - 6), expected.Count + 1);
            bool replaces = chance.Next(5) == 0;
            term += replaces ? 1 : 0;
            long[] sent = [.. expected.Skip(start).Take(replaces ? 0 : 6).Concat(Enumerable.Repeat(term, 6)).Take(chance.Next(8))];
            await SendAsync(start + 1, sent, isInterrupted: chance.Next(2) == 0);
            if (!expected.Skip(start).Take(sent.Length).SequenceEqual(sent))
            {
                expected = [.. expected.Take(start), .. sent];
            }

            if (chance.Next(10) == 0)
            {
                await ReopenAsync(RaftGuards.All);
            }

            Assert.Equal(expected, await TermsAsync());
        }
    }

    public async ValueTask DisposeAsync()
    {
        await (log?.CloseAsync() ?? Task.CompletedTask);
        directory.Delete(recursive: true);
    }

    private async Task ReopenAsync(RaftGuards guards)
    {
        await (log?.CloseAsync() ?? Task.CompletedTask);
        log = new GuardedLog(RaftVoter.LogOptions(directory.FullName), IStateMachine.CreateNoOp(snapshotThreshold: 1000), guards);
        await log.InitializeAsync();
    }

    /// <param name="isInterrupted">The request's time is over after these entries.</param>
    private async Task SendAsync(long startIndex, long[] terms, bool isInterrupted = false)
    {
        IAuditTrail<IRaftLogEntry> follower = log!;
        Exception? failure = await Record.ExceptionAsync(
            async () => await follower.AppendAsync(new Request(terms, isInterrupted), startIndex, skipCommitted: true));
        Assert.Equal(isInterrupted ? typeof(OperationCanceledException) : null, failure?.GetType());
    }

    private async Task<long[]> TermsAsync()
    {
        if (log!.LastEntryIndex == 0)
        {
            return [];
        }

        using WriteAheadLog.LogEntryReader entries = await log.ReadAsync(1, log.LastEntryIndex);
        return [.. entries.Select(entry => entry.Term)];
    }

    private sealed class Request(long[] terms, bool isInterrupted) : ILogEntryProducer<BinaryLogEntry>
    {
        private int position = -1;

        public long RemainingCount => terms.Length - position - 1;

        public BinaryLogEntry Current => new() { Term = terms[position], Content = new byte[] { 1, 2, 3 } };

        public ValueTask<bool> MoveNextAsync() =>
            ++position == terms.Length && isInterrupted ? throw new OperationCanceledException() : new(position < terms.Length);

        public ValueTask DisposeAsync() => default;
    }
}
