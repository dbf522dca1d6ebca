using System.Collections.Concurrent;
using System.IO.Pipelines;
using Picodata.Harness;
using Picodata.Harness.Disk;
using Picodata.Peers;
using Picodata.Replication;
using Picodata.Storage;
using Xunit;

namespace Picodata.ClusterUnit.Replication;

/// <summary>A transaction that takes long to read, send or apply is not mistaken for a silent primary.</summary>
[Collection(nameof(Picodata.ClusterUnit.Replication))]
public sealed class SlowTransactionTests
{
    private const int LargeRows = 2 << 20;

    private readonly ManualTime time = new();

    [Fact]
    public async Task Each_piece_of_a_frame_restarts_the_limit()
    {
        using var silence = new SilenceLimit(ReplicationWire.Silence, time);
        using var frames = new FrameStream(new SlowLink(await BatchAsync(packs: false), time), silence);

        Assert.True(await frames.ReadAsync(silence.Token));

        Assert.False(silence.IsOver);
        time.Advance(ReplicationWire.Silence);
        Assert.True(silence.IsOver);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_limit_does_not_run_while_large_rows_are_applied(bool packs)
    {
        using var silence = new SilenceLimit(ReplicationWire.Silence, time);
        var link = new Pipe(new PipeOptions(pauseWriterThreshold: 0));
        await link.Writer.WriteAsync(await BatchAsync(packs));
        using var frames = new FrameStream(link.Reader.AsStream(), silence);
        await frames.ReadAsync(silence.Token);

        Assert.Equal(LargeRows, frames.Rows(headLength: 8).Length);
        time.Advance(10 * ReplicationWire.Silence);
        Assert.False(silence.IsOver);

        Task next = frames.ReadAsync(silence.Token).AsTask();
        time.Advance(ReplicationWire.Silence);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => next);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_feed_sends_heartbeats_while_it_reads_the_files(bool isGlobal)
    {
        var files = new WatchedFileSystem(new ModelledDisk());
        await using TestReplicaset set = await TestReplicaset.StartAsync(1, files: _ => (files, "/data"));
        TestMember a = set["a"];
        await a.Database.WaitDurableAsync(a.CreateTable(), CancellationToken.None);
        long before = a.Database.LogLsn;
        await a.PutAcknowledgedAsync(1, 1);
        long last = a.Database.LogLsn;
        using var reign = new PrimaryReign(set.Authority.Current, static _ => { }, TestReplicaset.Default("a"), time, last, last);
        using var link = new RecordedLink();
        using var stop = new CancellationTokenSource();
        files.OnOpenRead = _ =>
        {
            for (TimeSpan spent = default; spent < ReplicationWire.Silence; spent += ReplicationWire.Heartbeat)
            {
                time.Advance(ReplicationWire.Heartbeat);
            }
        };

        Task feeding = isGlobal ? FeedGlobalRowsAsync() : FeedReplicaAsync();
        await Poll.UntilAsync(() => link.Frames.Any(frame => frame.Lsn == last));
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => feeding);

        int heartbeats = link.Frames.Count(frame => frame == (FrameKind.Progress, before));
        Assert.Equal(ReplicationWire.Silence / ReplicationWire.Heartbeat, heartbeats);

        async Task FeedReplicaAsync()
        {
            var position = new ReplicaPosition(reign.Term, before);
            var opening = new Opening(set.Uuid, TestReplicaset.Cluster, "b", Guid.Empty, 1, 0, position, WantsCopy: false, MayPack: false);
            using var feed = new ReplicaFeed(reign, a.Database, set.Options("a"), time, opening, link) { IsCurrent = static _ => true };
            await feed.RunAsync(stop.Token);
        }

        async Task FeedGlobalRowsAsync()
        {
            ReplicationOptions options = TestReplicaset.Default("a") with { MostRowsBehind = 1000 };
            using var feed = new GlobalFeed(reign, a.Database, static _ => true, options, time, link);
            await feed.RunAsync(new GlobalPosition(reign.Term, before), stop.Token);
        }
    }

    private static async Task<byte[]> BatchAsync(bool packs)
    {
        var wire = new MemoryStream();
        using var frames = new FrameStream(wire);
        await frames.WriteRowsAsync(FrameKind.Batch, [], new byte[LargeRows], packs, CancellationToken.None);
        return wire.ToArray();
    }

    /// <summary>Delivers 64 KiB a second.</summary>
    private sealed class SlowLink(byte[] bytes, ManualTime time) : MemoryStream(bytes)
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            time.Advance(TimeSpan.FromSeconds(1));
            return base.ReadAsync(buffer[..Math.Min(64 << 10, buffer.Length)], cancellationToken);
        }
    }

    /// <summary>Notes the kind and the last LSN of each frame that a feed writes, and answers nothing.</summary>
    private sealed class RecordedLink : MemoryStream
    {
        public ConcurrentQueue<(FrameKind Kind, long Lsn)> Frames { get; } = new();

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            var kind = (FrameKind)buffer.Span[4];
            if (kind != FrameKind.Accept)
            {
                Frames.Enqueue((kind, ReplicationWire.ReadLong(buffer.Span[5..], kind == FrameKind.Batch ? 2 : 1)));
            }

            return default;
        }

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            await new TaskCompletionSource<int>().Task.WaitAsync(cancellationToken);
    }
}
