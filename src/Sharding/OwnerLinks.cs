using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>
/// The coordinator's streams to one owner, and its handshakes there. Thread-safe.
///
/// L1 Streams belong to a handshake. When one of them breaks in a call, or the owner does not know the handshake any more, all are given up, and the next who needs one shakes hands.
/// </summary>
internal sealed class OwnerLinks(string replicaset, IPeerNetwork network, OwnersOptions options, IDecisions decisions, ILogger log)
{
    private const int MostIdle = 512, Attempts = 3;

    private readonly Lock gate = new();
    private readonly SemaphoreSlim shaking = new(1);
    private readonly HashSet<BranchLink> open = [];
    private readonly Stack<BranchLink> idle = [];
    private long begun;
    private long valid;
    private bool isClosed;

    /// <summary>What the owner has said in the last handshake. Streams of earlier ones are given up.</summary>
    private volatile bool takesTraces;

    /// <summary>A stream for one branch, to be given back by <see cref="Return"/>.</summary>
    public async ValueTask<BranchLink> TakeAsync(CancellationToken cancel)
    {
        for (int attempt = 1; ; attempt++)
        {
            long number = await ValidAsync(cancel).ConfigureAwait(false);
            if (TakeIdle() is { } link)
                return link;
            try
            {
                return await OpenAsync(number, isHandshake: false, cancel).ConfigureAwait(false);
            }
            catch (PeerException refused) when (refused.Code == BranchWire.NotShaken && attempt < Attempts)
            {
                GiveUp(number);
            }
        }
    }

    /// <summary>A stream that is open and waits for a branch, or null.</summary>
    public BranchLink? TakeIdle()
    {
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
            if (link.Number == valid && !link.IsOver && !isClosed && idle.Count < MostIdle)
            {
                idle.Push(link);
                return;
            }
            open.Remove(link);
        }
        link.Close("the stream is no longer needed");
    }

    /// <summary>Shakes hands, unless somebody has begun to after this call.</summary>
    public ValueTask<long> SettleAsync(CancellationToken cancel) => ShakeAsync(Volatile.Read(ref begun), cancel);

    /// <summary>Ends all streams.</summary>
    public void Close()
    {
        lock (gate)
            isClosed = true;
        GiveUp(Volatile.Read(ref valid));
    }

    private ValueTask<long> ValidAsync(CancellationToken cancel)
    {
        long number = Volatile.Read(ref valid);
        return number != 0 ? new ValueTask<long>(number) : ShakeAsync(after: 0, cancel);
    }

    /// <summary>Gives the number of a handshake that holds and was begun behind another, 0 standing before all.</summary>
    private async ValueTask<long> ShakeAsync(long after, CancellationToken cancel)
    {
        await shaking.WaitAsync(cancel).ConfigureAwait(false);
        try
        {
            long number = Volatile.Read(ref valid);
            if (number > after)
                return number;
            GiveUp(number);
            number = ++begun;
            BranchLink link = await OpenAsync(number, isHandshake: true, cancel).ConfigureAwait(false);
            try
            {
                await ShakeAsync(link, cancel).ConfigureAwait(false);
            }
            catch
            {
                Forget(link);
                throw;
            }
            Volatile.Write(ref valid, number);
            Return(link);
            return number;
        }
        finally
        {
            shaking.Release();
        }
    }

    private async ValueTask ShakeAsync(BranchLink link, CancellationToken cancel)
    {
        IReadOnlyList<Guid> prepared = await link.PreparedAsync(cancel).ConfigureAwait(false);
        bool[] decided = await Task.WhenAll(prepared.Select(id => decisions.WasDecidedAsync(id, cancel).AsTask())).ConfigureAwait(false);
        MsgPackWriter answer = link.Open(BranchCall.Decided);
        foreach (bool isCommitted in decided)
            answer.WriteBoolean(isCommitted);
        BranchReply done = await link.CallAsync(cancel).ConfigureAwait(false);
        link.TakesTraces = takesTraces = done.First == BranchWire.TakesTraces;
        if (decided.Length > 0)
            log.LogInformation("{Owner} had {Count} prepared transactions, {Committed} of them were committed", replicaset, decided.Length, decided.Count(isCommitted => isCommitted));
    }

    private async ValueTask<BranchLink> OpenAsync(long number, bool isHandshake, CancellationToken cancel)
    {
        string address = options.AddressOf(replicaset) ?? throw new PeerException(PeerFailure.Unreachable, "it has no primary");
        byte[] opening = new BranchOpening(options.Cluster, options.Name, options.Term(), options.Process, number, isHandshake).Encode();
        using var limit = new CancellationTokenSource(BranchWire.Silence, options.Time);
        using var all = CancellationTokenSource.CreateLinkedTokenSource(cancel, limit.Token);
        Stream stream = await network.OpenAsync(address, BranchWire.Service, opening, all.Token).ConfigureAwait(false);
        var link = new BranchLink(stream, number, options.Time, () => options.AddressOf(replicaset) is not { } now || now == address, lost => GiveUp(lost.Number))
        {
            Replicaset = replicaset,
            TakesTraces = !isHandshake && takesTraces,
        };
        lock (gate)
        {
            if (!isClosed)
            {
                open.Add(link);
                return link;
            }
        }
        link.Close("the coordinator is stopping");
        throw new PeerException(PeerFailure.Unreachable, "the coordinator is stopping");
    }

    /// <summary>L1.</summary>
    private void GiveUp(long number)
    {
        BranchLink[] over;
        lock (gate)
        {
            if (number != valid)
                return;
            Volatile.Write(ref valid, 0);
            over = [.. open];
            open.Clear();
            idle.Clear();
        }
        foreach (BranchLink link in over)
            link.Close("the connection to its primary is being reopened");
    }

    private void Forget(BranchLink link)
    {
        lock (gate)
            open.Remove(link);
        link.Close("the handshake failed");
    }
}
