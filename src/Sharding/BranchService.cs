using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>
/// The owner's side of <see cref="BranchWire"/>, for one reign of its primary: made when that has begun, before anybody else can write sharded rows, and disposed of before it ends or the database is closed.
/// Thread-safe.
/// </summary>
/// <param name="cluster">UUID of the cluster.</param>
/// <param name="waitDefinitions">Completes when the global rows are here as the home had them at an LSN of its log; throws a <see cref="DbException"/> when nobody can tell in time.</param>
public sealed class BranchService(Database database, Guid cluster, Func<long, CancellationToken, ValueTask> waitDefinitions, TimeProvider time, ILogger log) : IAsyncDisposable
{
    public const string Service = BranchWire.Service, PartProcedure = PartWire.Procedure;

    private readonly Lock gate = new();
    private readonly PreparedBranches prepared = new(database, time);
    private readonly List<Visit> visits = [];
    private BranchOpening? known;
    private bool isSettled, isDisposed;
    private PermitClient? permit;

    /// <summary>How to get the home's permit for direct statements; without it there are none.</summary>
    public PermitOptions? Permit
    {
        init
        {
            permit = value is null ? null : new PermitClient(prepared, value, cluster, waitDefinitions, time, log);
            prepared.Wide = value is null ? null : new WideBlocks(prepared, value, log);
        }
    }

    /// <summary>The rows here, for direct statements; null without <see cref="Permit"/>.</summary>
    public IDirectRows? Direct => permit;

    /// <summary>Gives the instance's SQL engine, for fragments; null as long as there is none.</summary>
    public Func<IFragments?> Fragments { get; init; } = () => null;

    public BranchCounters Counters { get; init; } = new();

    public PartOptions Parts { get; init; } = new();

    /// <inheritdoc cref="Database.Activity"/>
    public long Activity => database.Activity;

    /// <summary>Serves one stream until it ends.</summary>
    public async Task ServeAsync(ReadOnlyMemory<byte> opening, Stream stream, CancellationToken cancel)
    {
        BranchOpening asked = BranchOpening.Decode(opening.Span);
        if (asked.Cluster != cluster)
            throw new PeerException(PeerFailure.Refused, $"{asked.Name} belongs to cluster {asked.Cluster}, not to {cluster}");
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var visit = new Visit(ending);
        Visit[] older = Admit(asked, visit);
        try
        {
            var frames = new BranchFrames(stream);
            var serving = new BranchStream(prepared, frames, waitDefinitions, term => CheckTerm(asked, term), time, ending) { Fragments = Fragments, Counters = Counters, Parts = Parts };
            if (asked.IsHandshake)
                await ShakeAsync(asked, older, frames, serving, ending.Token).ConfigureAwait(false);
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

    /// <summary>Answers another owner's call of <see cref="PartProcedure"/>. Throws <see cref="PeerException"/> when this reign cannot tell.</summary>
    public ValueTask<ReadOnlyMemory<byte>> AnswerPartAsync(ReadOnlyMemory<byte> arguments) =>
        prepared.Wide?.AnswerAsync(arguments) ?? throw new PeerException(PeerFailure.Refused, "this instance does not run direct statements");

    public async ValueTask DisposeAsync()
    {
        Visit[] open;
        lock (gate)
        {
            isDisposed = true;
            open = [.. visits];
        }
        await EndAsync(open).ConfigureAwait(false);
        await (permit?.DisposeAsync() ?? default).ConfigureAwait(false);
        await (prepared.Wide?.DisposeAsync() ?? default).ConfigureAwait(false);
        prepared.Leave();
    }

    /// <summary>S5. Gives the visits that a handshake has to end.</summary>
    private Visit[] Admit(BranchOpening asked, Visit visit)
    {
        lock (gate)
        {
            // the database may be closed as soon as this is disposed of
            if (isDisposed)
                throw new PeerException(PeerFailure.Refused, "the instance is no longer primary");
            if (LaterTerm(asked.Term) is { } later)
                throw Older(asked, later);
            if (known is { } last && !(asked.IsLaterThan(last) || (!asked.IsHandshake && asked.Process == last.Process)))
                throw Older(asked, last.Term);
            if (!asked.IsHandshake && (!isSettled || !asked.IsOfSameHandshake(known!)))
                throw new PeerException(PeerFailure.Refused, "a handshake is required first", BranchWire.NotShaken);
            Visit[] older = [];
            if (asked.IsHandshake)
                (older, known, isSettled) = ([.. visits], asked, false);
            visits.Add(visit);
            return older;
        }
    }

    /// <summary>The rows of the home tell of a new reign before its coordinator comes himself.</summary>
    private long? LaterTerm(long term) => database.GlobalPosition() is { } position && position.Term > term ? position.Term : null;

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

    private async Task ShakeAsync(BranchOpening asked, Visit[] older, BranchFrames frames, BranchStream serving, CancellationToken cancel)
    {
        await (permit?.ChangeToAsync(asked.Process) ?? Task.CompletedTask).ConfigureAwait(false);
        await EndAsync(older).ConfigureAwait(false);
        IReadOnlyList<Guid> open = prepared.Open;
        MsgPackWriter question = frames.Open(BranchCall.Prepared);
        foreach (Guid id in open)
            question.WriteBinary(id.ToByteArray());
        await frames.SendAsync(cancel).ConfigureAwait(false);
        if (!await frames.ReadAsync(cancel).ConfigureAwait(false) || frames.Kind != BranchCall.Decided)
            throw new InvalidDataException("the coordinator did not report the outcome of prepared transactions");
        HashSet<Guid> committed = Committed(open, frames.Body.Span);
        await serving.WaitAsync(SettleAsync(committed, cancel)).ConfigureAwait(false);
        log.LogInformation("{Coordinator} is the transaction coordinator in term {Term}; {Committed} of {Count} prepared transactions were committed", asked.Name, asked.Term, committed.Count, open.Count);
        lock (gate)
            isSettled = asked.IsOfSameHandshake(known!);
        await frames.SendAsync(new BranchReply(Traces.IsOn ? BranchWire.TakesTraces : 0, 0, 0, default), cancel).ConfigureAwait(false);
    }

    private async ValueTask<bool> SettleAsync(HashSet<Guid> committed, CancellationToken cancel)
    {
        await prepared.SettleAsync(committed).WaitAsync(cancel).ConfigureAwait(false);
        return true;
    }

    private static HashSet<Guid> Committed(IReadOnlyList<Guid> open, ReadOnlySpan<byte> answers)
    {
        var reader = new MsgPackReader(answers);
        var committed = new HashSet<Guid>();
        foreach (Guid id in open)
        {
            if (reader.ReadBoolean())
                committed.Add(id);
        }
        return committed;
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
