using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// The owner's side of <see cref="BranchWire"/>, for one reign of its primary: made when that has begun, before anybody else can write sharded rows, and disposed of before it ends or the database is closed.
/// Thread-safe.
/// </summary>
public sealed class BranchService : IAsyncDisposable
{
    public const string Service = BranchWire.Service, PartProcedure = PartWire.Procedure;

    private readonly Lock gate = new();
    private readonly List<Visit> visits = [];
    private readonly OwnerReign reign;
    private readonly DirectRows? direct;
    private readonly Guid cluster;
    private readonly Func<GlobalPosition, CancellationToken, ValueTask> waitDefinitions;
    private readonly ILogger log;

    /// <summary>The first stream of the present epoch.</summary>
    private BranchOpening? known;

    /// <summary>Completes when the streams of earlier epochs have ended.</summary>
    private Task fence = Task.CompletedTask;

    private bool isShaken, isDisposed;

    /// <param name="cluster">UUID of the cluster.</param>
    /// <param name="waitDefinitions">Completes when the global rows are here as the home had them at a position of its log; throws a <see cref="DbException"/> when nobody can tell in time.</param>
    /// <param name="peers">How to reach the home and other owners; without it there are no direct statements.</param>
    public BranchService(Database database, Guid cluster, Func<GlobalPosition, CancellationToken, ValueTask> waitDefinitions, OwnerPeers? peers, TimeProvider time, ILogger log)
    {
        (this.cluster, this.waitDefinitions, this.log, reign) = (cluster, waitDefinitions, log, new OwnerReign(database, peers, time, log));
        direct = peers?.FailoverTime > TimeSpan.Zero
            ? new DirectRows(reign, new RemoteHome(reign, peers, cluster, log), peers, cluster, log)
            : null;
    }

    /// <summary>At the home, which serves only the branches of direct statements.</summary>
    internal BranchService(Coordinator home, Guid cluster, OwnerPeers peers, ILogger log)
    {
        (this.cluster, waitDefinitions, this.log, reign) = (cluster, static (_, _) => default, log, new OwnerReign(home, peers, log));
        direct = new DirectRows(reign, new LocalHome(home), peers, cluster, log);
    }

    /// <summary>The rows here, for direct statements; null without leases.</summary>
    public IDirectRows? Direct => direct;

    /// <summary>For the plans of direct statements; null without leases.</summary>
    public ISpreadSizes? Sizes => direct?.Others.Sizes;

    /// <summary>Gives the instance's SQL engine, for fragments; null as long as there is none.</summary>
    public Func<IFragments?> Fragments { get; init; } = () => null;

    public BranchCounters Counters { get; init; } = new();

    public PartOptions Parts { get; init; } = new();

    /// <inheritdoc cref="Database.Activity"/>
    public long Activity => reign.Database.Activity;

    /// <summary>True while a cut holds the commits here.</summary>
    public bool IsHeld => reign.Commits.IsHeld;

    /// <summary>Serves one stream until it ends.</summary>
    public async Task ServeAsync(ReadOnlyMemory<byte> opening, Stream stream, CancellationToken cancel)
    {
        BranchOpening asked = BranchOpening.Decode(opening.Span);
        if (asked.Cluster != cluster)
            throw new PeerException(PeerFailure.Refused, $"{asked.Name} belongs to cluster {asked.Cluster}, not to {cluster}");
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var visit = new Visit(ending) { IsOfHome = asked.Kind != StreamKind.OfOwner };
        Task fenced = Admit(asked, visit);
        try
        {
            var frames = new BranchFrames(stream);
            long homeTerm = visit.IsOfHome ? asked.Term : 0;
            ValueTask WaitAsync(long lsn, CancellationToken stop) => waitDefinitions(new GlobalPosition(homeTerm, lsn), stop);
            var serving = new BranchStream(reign, frames, WaitAsync, term => CheckTerm(asked, term), reign.Time, ending)
            {
                Fragments = Fragments,
                Counters = Counters,
                Log = log,
                Parts = Parts,
                Direct = direct,
            };
            await (asked.Kind == StreamKind.Handshake ? ShakeAsync(asked, fenced, frames, serving, ending.Token) : serving.WaitAsync(EndEarlierAsync(fenced, ending.Token)).AsTask()).ConfigureAwait(false);
            await serving.RunAsync().ConfigureAwait(false);
        }
        catch (Exception ended) when (ended is IOException or OperationCanceledException or InvalidDataException or ObjectDisposedException or PeerException or DbException)
        {
            log.LogDebug("a transaction stream from {Coordinator} has ended: {Reason}", asked.Name, ended.Message);
        }
        finally
        {
            lock (gate)
                visits.Remove(visit);
            visit.Ended.SetResult();
        }
    }

    /// <summary>Answers a call of <see cref="PartProcedure"/>. Throws <see cref="PeerException"/> when this reign cannot tell.</summary>
    public ValueTask<ReadOnlyMemory<byte>> AnswerPartAsync(ReadOnlyMemory<byte> arguments) => reign.Desk.AnswerAsync(arguments);

    public async ValueTask DisposeAsync()
    {
        Visit[] open;
        lock (gate)
        {
            isDisposed = true;
            open = [.. visits];
        }
        await Task.WhenAll(EndAsync(open), fence).ConfigureAwait(false);
        await (direct?.DisposeAsync() ?? default).ConfigureAwait(false);
        await reign.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>S5. Gives the fence of the stream's epoch.</summary>
    private Task Admit(BranchOpening asked, Visit visit)
    {
        lock (gate)
        {
            // the database may be closed as soon as this is disposed of
            if (isDisposed)
                throw new PeerException(PeerFailure.Refused, "the instance is no longer primary");
            if (!visit.IsOfHome)
            {
                visits.Add(visit);
                return Task.CompletedTask;
            }
            if (reign.IsHome)
                throw new PeerException(PeerFailure.Refused, "the instance is the primary of the home replicaset");
            if (LaterTerm(asked.Term) is { } later)
                throw Older(asked, later);
            bool isLater = known is null || asked.IsLaterThan(known);
            if (!isLater && asked.Process != known!.Process)
                throw Older(asked, known.Term);
            if (isLater ? !asked.MayBeginEpoch : !asked.IsOfSameEpoch(known!) || (asked.IsOfUpgrade && !isShaken))
                throw new PeerException(PeerFailure.Refused, "the stream is not of the present epoch", BranchWire.WrongEpoch);
            if (isLater)
                (known, isShaken, fence) = (asked, false, FenceAsync(asked, fence, [.. visits.Where(older => older.IsOfHome)]));
            visits.Add(visit);
            return fence;
        }
    }

    /// <summary>The rows of the home tell of a new reign before its coordinator comes himself.</summary>
    private long? LaterTerm(long term) => reign.Database.GlobalPosition() is { } position && position.Term > term ? position.Term : null;

    /// <summary>Before a branch commits, or promises to. The transaction can be run again: the coordinator may be the same in a new reign.</summary>
    private void CheckTerm(BranchOpening asked, long term)
    {
        if (LaterTerm(term) is { } later)
            throw new DbException(SqlStates.SerializationFailure, $"the transaction began in term {term} of the home replicaset, which is now in term {later}", hint: "run the transaction again");
        lock (gate)
        {
            if (asked.Process == known!.Process && term > known.Term)
                known = known with { Term = term };
        }
    }

    private static PeerException Older(BranchOpening asked, long term) =>
        new(PeerFailure.Refused, $"{asked.Name} coordinates in term {asked.Term}, but there is already a coordinator of term {term}");

    private async Task FenceAsync(BranchOpening asked, Task earlier, Visit[] older)
    {
        await PoolThread.Anew;
        await earlier.ConfigureAwait(false);
        await EndAsync(older).ConfigureAwait(false);
        log.LogInformation("{Coordinator} is the transaction coordinator in term {Term}", asked.Name, asked.Term);
    }

    private async ValueTask<bool> EndEarlierAsync(Task fenced, CancellationToken cancel)
    {
        await fenced.WaitAsync(cancel).ConfigureAwait(false);
        await reign.Questions.EndOrphansAsync(cancel).ConfigureAwait(false);
        return true;
    }

    private async Task ShakeAsync(BranchOpening asked, Task fenced, BranchFrames frames, BranchStream serving, CancellationToken cancel)
    {
        await fenced.WaitAsync(cancel).ConfigureAwait(false);
        await Handshakes.ServeAsync(reign, frames, serving, cancel).ConfigureAwait(false);
        lock (gate)
            isShaken = asked.IsOfSameEpoch(known!);
        await frames.SendAsync(Handshakes.Done(), cancel).ConfigureAwait(false);
    }

    private static async Task EndAsync(Visit[] visits)
    {
        foreach (Visit visit in visits)
            await visit.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(visits.Select(visit => visit.Ended.Task)).ConfigureAwait(false);
    }

    /// <summary>One stream that is being served.</summary>
    private sealed class Visit(CancellationTokenSource ending)
    {
        public required bool IsOfHome { get; init; }

        public TaskCompletionSource Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public async Task CancelAsync()
        {
            try
            {
                await ending.CancelAsync().ConfigureAwait(false);
            }
            catch (ObjectDisposedException)
            {
                // it has ended by itself
            }
        }
    }
}
