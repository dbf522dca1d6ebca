using Microsoft.Extensions.Logging;
using Picodata.Core;

namespace Picodata.Sharding;

/// <summary>
/// The coordinator's streams to one owner. Thread-safe.
///
/// L1 Streams belong to an epoch. When one of them breaks in a call, all are given up and a new epoch begins. Its first stream ends what is left of the earlier ones at the owner.
/// L2 The streams of an epoch lead to one primary. So no branch at an earlier primary is used once the next one serves any.
/// </summary>
internal sealed class OwnerLinks
{
    private const int MostIdle = 512, Attempts = 3;

    /// <summary>No share counts the buffers of an idle stream, so only a few with large ones are kept.</summary>
    private const int SmallBytes = 128 << 10, MostIdleLarge = 8;

    private readonly Lock gate = new();
    private readonly HashSet<BranchLink> open = [];
    private readonly Stack<BranchLink> idle = [];
    private readonly string replicaset;
    private readonly IPeerNetwork network;
    private readonly OwnersOptions options;
    private readonly Handshakes handshakes;
    private long epoch = 1;
    private bool isClosed;

    /// <summary>Where the streams of this epoch lead; null before the first is open.</summary>
    private volatile string? primary;

    /// <param name="isUpgraded">True from the time when no member needs handshakes.</param>
    public OwnerLinks(string replicaset, IPeerNetwork network, OwnersOptions options, IDecisions decisions, Func<bool> isUpgraded, ILogger log) =>
        (this.replicaset, this.network, this.options, handshakes) = (replicaset, network, options, new Handshakes(this, decisions, isUpgraded, log));

    public long Epoch => Volatile.Read(ref epoch);

    /// <summary>A stream for one branch, to be given back by <see cref="Return"/>.</summary>
    public async ValueTask<BranchLink> TakeAsync(CancellationToken cancel)
    {
        for (int attempt = 1; ; attempt++)
        {
            (long of, StreamKind kind) = await handshakes.ShakeAsync(after: 0, cancel).ConfigureAwait(false) is { } shaken
                ? (shaken, StreamKind.AfterHandshake)
                : (Epoch, options.IsOfOwner ? StreamKind.OfOwner : primary is null ? StreamKind.First : StreamKind.Further);
            try
            {
                return TakeIdle() ?? await OpenAsync(of, kind, cancel).ConfigureAwait(false);
            }
            catch (PeerException refused) when (refused.Code == BranchWire.WrongEpoch && attempt < Attempts)
            {
                GiveUp(of);
            }
        }
    }

    /// <summary>A stream that is open and waits for a branch, or null.</summary>
    public BranchLink? TakeIdle()
    {
        // A former primary that has lost its power has closed none of its streams.
        if (primary is { } known && (options.AddressOf(replicaset) ?? known) != known)
            return null;
        lock (gate)
        {
            while (idle.TryPop(out BranchLink? link))
            {
                if (link.IsAlive)
                    return link;
                open.Remove(link);
                link.Close("its primary closed the connection");
            }
            return null;
        }
    }

    /// <summary>The branch is over.</summary>
    public void Return(BranchLink link)
    {
        lock (gate)
        {
            if (link.Epoch == epoch && !link.IsOver && !isClosed && HasRoomFor(link))
            {
                idle.Push(link);
                return;
            }
            open.Remove(link);
        }
        link.Close("the stream is no longer needed");
    }

    /// <summary>Under the lock.</summary>
    private bool HasRoomFor(BranchLink link) => idle.Count < MostIdle && (link.LargestBytes <= SmallBytes
        || (link.LargestBytes <= FrameReader.KeptBuffer && idle.Count(other => other.LargestBytes > SmallBytes) < MostIdleLarge));

    /// <summary>Begins a new epoch, and returns it when the owner has ended the earlier ones.</summary>
    public async ValueTask<long> FenceAsync(CancellationToken cancel)
    {
        if (await handshakes.ShakeAsync(Epoch, cancel).ConfigureAwait(false) is { } shaken)
            return shaken;
        GiveUp(Epoch);
        BranchLink link = await TakeAsync(cancel).ConfigureAwait(false);
        try
        {
            link.Open(BranchCall.Fence);
            await link.CallAsync(cancel).ConfigureAwait(false);
            return link.Epoch;
        }
        finally
        {
            Return(link);
        }
    }

    /// <summary>Ends all streams.</summary>
    public void Close()
    {
        lock (gate)
            isClosed = true;
        GiveUp(Epoch);
    }

    public async ValueTask<BranchLink> OpenAsync(long of, StreamKind kind, CancellationToken cancel)
    {
        string address = options.AddressOf(replicaset) ?? throw new PeerException(PeerFailure.Unreachable, "it has no primary");
        byte[] opening = new BranchOpening(options.Cluster, options.Name, options.Term(), options.Process, of, kind).Encode();
        using var limit = new CancellationTokenSource(BranchWire.Silence, options.Time);
        using var all = CancellationTokenSource.CreateLinkedTokenSource(cancel, limit.Token);
        Stream stream = await network.OpenAsync(address, BranchWire.Service, opening, all.Token).ConfigureAwait(false);
        var link = new BranchLink(stream, of, options.Time, () => options.AddressOf(replicaset) is not { } now || now == address, lost => GiveUp(lost.Epoch))
        {
            Replicaset = replicaset,
            TakesTraces = kind is StreamKind.First or StreamKind.Further or StreamKind.OfOwner || (kind == StreamKind.AfterHandshake && handshakes.TakesTraces),
        };
        lock (gate)
        {
            if (!isClosed && of == epoch && address == (primary ??= address))
            {
                open.Add(link);
                return link;
            }
        }
        link.Close("the stream is no longer needed");
        throw isClosed ? new PeerException(PeerFailure.Unreachable, "the coordinator is stopping") : new PeerException(PeerFailure.Refused, "the connection to its primary is being reopened", BranchWire.WrongEpoch);
    }

    /// <summary>L1, unless this epoch has ended already. Returns the present one.</summary>
    public long GiveUp(long ended)
    {
        BranchLink[] over;
        lock (gate)
        {
            if (ended != epoch)
                return epoch;
            primary = null;
            Volatile.Write(ref epoch, ended + 1);
            over = [.. open];
            open.Clear();
            idle.Clear();
        }
        foreach (BranchLink link in over)
            link.Close("the connection to its primary is being reopened");
        return ended + 1;
    }
}
