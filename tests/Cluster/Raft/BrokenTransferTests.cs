using System.IO.Pipelines;
using DotNext.Net.Cluster.Consensus.Raft.Membership;
using Picodata.Cluster;
using Picodata.Peers;
using Xunit;

namespace Picodata.ClusterUnit.Raft;

/// <summary>A follower catches up although a transfer to it was cut off, or its answer was lost.</summary>
public sealed class BrokenTransferTests
{
    private const byte Filler = 0x5a;

    [Fact]
    public async Task An_entry_whose_stream_ends_in_its_middle_is_not_stored()
    {
        await using var group = new VoterGroup();
        await group.FoundAsync(3);
        int cuts = 0;
        group.Incoming = stream => CutInFiller(stream, () => Interlocked.Increment(ref cuts) == 1);
        VoterNode follower = await RestartFollowerAsync(group, () => Task.CompletedTask);

        byte[] value = [.. Enumerable.Repeat(Filler, 5000)];
        await group.ProposeAsync(new CatalogProposal(Guid.NewGuid(), [], [new CatalogChange("t", "long", value)]));

        await Poll.UntilAsync(() => follower.Voter.Failure.IsCompleted || follower.Image.Table("t").Any(), "the follower has the entry");
        Assert.False(follower.Voter.Failure.IsCompleted);
        Assert.NotEqual(0, cuts);
    }

    [Fact]
    public async Task A_snapshot_whose_answer_was_lost_is_not_sent_for_ever()
    {
        await using var group = new VoterGroup { Snapshots = new SnapshotRule(Commands: 10) };
        await group.FoundAsync(3);
        var streams = new System.Collections.Concurrent.ConcurrentQueue<Stream>();

        VoterNode follower = await RestartFollowerAsync(group, async () =>
        {
            for (int i = 0; i < 15; i++)
            {
                await group.ProposeAsync(RaftVoterTests.Put($"k{i}"));
            }

            group.Incoming = stream =>
            {
                streams.Enqueue(stream);
                return stream;
            };
            group.OnRestore = () => streams.ToList().ForEach(stream => stream.Dispose());
        });

        await Poll.UntilAsync(() => follower.Image.Table("t").Count() == 15, "the follower catches up", seconds: 30);
        Assert.NotEqual(0, follower.Restores);
    }

    [Fact]
    public async Task A_voter_set_that_was_stored_is_announced_although_its_request_has_timed_out()
    {
        await using var group = new VoterGroup();
        using var storage = new MembershipStorage(Path.Combine(Directory.CreateDirectory(group.NewDirectory()).FullName, "membership"));
        using var request = new CancellationTokenSource();
        bool? isCancelled = null;
        ((IClusterConfigurationStorage<System.Net.EndPoint>)storage).ConfigurationChanged += async (_, cancel) =>
        {
            await request.CancelAsync();
            isCancelled = cancel.IsCancellationRequested;
        };

        await storage.ReplaceAsync(new VoterSet([new RaftEndPoint(Guid.NewGuid(), "a:1")], 1), request.Token);

        Assert.False(isCancelled);
    }

    private static async Task<VoterNode> RestartFollowerAsync(VoterGroup group, Func<Task> meanwhile)
    {
        VoterNode leader = await group.LeaderAsync(), follower = group.Nodes.Values.First(node => node != leader);
        await group.StopAsync(follower);
        await meanwhile();
        return await group.StartAsync(follower.Voter.Self, follower.Directory, found: false);
    }

    /// <summary>A stream that ends in a run of fillers, if <paramref name="cuts"/> says so.</summary>
    private static Stream CutInFiller(Stream stream, Func<bool> cuts)
    {
        var read = new Pipe();
        _ = PassAsync();
        return new JoinedStream(read.Reader.AsStream(), stream);

        async Task PassAsync()
        {
            byte[] buffer = new byte[1 << 16], run = [.. Enumerable.Repeat(Filler, 100)];
            try
            {
                for (int count, at = -1; at < 0 && (count = await stream.ReadAsync(buffer)) > 0;)
                {
                    at = buffer.AsSpan(0, count).IndexOf(run) is >= 0 and var found && cuts() ? found : -1;
                    await read.Writer.WriteAsync(buffer.AsMemory(0, at < 0 ? count : at + run.Length));
                }
            }
            finally
            {
                await read.Writer.CompleteAsync();
            }
        }
    }

    private sealed class JoinedStream(Stream input, Stream output) : ForwardingStream(output)
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            input.ReadAsync(buffer, cancellationToken);
    }
}
