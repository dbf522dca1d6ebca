using System.Buffers.Binary;
using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>One transaction that writes in several places, from before its first part is prepared until nobody can ask for it any more. Its state belongs to <see cref="Decisions"/>.</summary>
internal sealed class Decision(Guid id, IReadOnlyList<string> places)
{
    public Guid Id => id;

    /// <summary>The replicasets that have a part, except the decider.</summary>
    public IReadOnlyList<string> Places => places;

    /// <summary>Those that may still have it prepared.</summary>
    public HashSet<string> Owners { get; } = [.. places];

    /// <summary>Set when the coordinator is about to write the decision: from then on <see cref="Outcome"/> tells.</summary>
    public bool IsDeciding { get; set; }

    /// <summary>An owner was told that it will not be committed.</summary>
    public bool IsRefused { get; set; }

    public TaskCompletionSource<bool> Outcome { get; set; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
}

/// <summary>
/// What became of transactions that write in several places: <c>["pico:decided:ID", [replicaset, ...]]</c> in <c>_schema</c> means committed, however far the owners have got.
/// The home has them for the transactions that it coordinates, an owner for the wide blocks that it decides. Thread-safe.
///
/// D1 An answer is given once and for ever: a transaction of which an owner was told "no" is not decided any more, and "yes" is said behind the acknowledgement of the row only.
/// D2 A row goes when every owner has its part in its acknowledged log: then nobody can ask.
/// </summary>
internal sealed class Decisions : IDecisions
{
    private static readonly string Prefix = KeyFamily.Decided.Text;

    private readonly Lock gate = new();
    private readonly Database home;
    private readonly ILogger log;
    private readonly Dictionary<Guid, Decision> known = [];
    private readonly CancellationTokenSource stopped = new();
    private readonly long reign;
    private List<Guid> done = [];
    private Task sweeping = Task.CompletedTask;
    private long last;
    private bool isStopped;

    /// <summary>Takes up the decisions of earlier reigns from their rows.</summary>
    /// <param name="reign">The first half of the names that it gives to transactions.</param>
    public Decisions(Database home, long reign, ILogger log)
    {
        this.home = home;
        this.log = log;
        this.reign = reign;
        StoredIn(home).ForEach(decision => Add(decision));
        if (known.Count > 0)
            _ = ConfirmAsync([.. known.Values], home.AppliedLsn);
    }

    public Database Database => home;

    /// <summary>Owners that may have parts of decided transactions which are not applied.</summary>
    public IReadOnlyCollection<string> Owners
    {
        get
        {
            lock (gate)
                return [.. known.Values.SelectMany(decision => decision.Owners).Distinct()];
        }
    }

    /// <summary>Those that somebody may still ask for.</summary>
    public IReadOnlyList<Decision> All
    {
        get
        {
            lock (gate)
                return [.. known.Values];
        }
    }

    /// <summary>The decisions that have a row, acknowledged or not, each with all its owners.</summary>
    public static List<Decision> StoredIn(Database database) => SchemaRows.Read(database, Prefix).ConvertAll(row => Read(row));

    /// <summary>Begins a transaction's decision, before anything is prepared.</summary>
    public Decision Begin(Guid id, IEnumerable<string> owners)
    {
        lock (gate)
            return Add(new Decision(id, [.. owners]));
    }

    /// <summary>A name that no other transaction has.</summary>
    public Guid NewId()
    {
        Span<byte> id = stackalloc byte[16];
        BinaryPrimitives.WriteInt64BigEndian(id, reign);
        BinaryPrimitives.WriteInt64BigEndian(id[8..], Interlocked.Increment(ref last));
        return new Guid(id, bigEndian: true);
    }

    /// <summary>False when an owner was told already that the transaction will not be committed, or the reign is over. Otherwise owners that ask wait for <see cref="Committed"/>, <see cref="Failed"/> or <see cref="Lost"/>.</summary>
    public bool TryDecide(Decision decision)
    {
        lock (gate)
            return decision.IsDeciding = !decision.IsRefused && !isStopped;
    }

    /// <summary>In a statement of the transaction's own part: adds the row that makes it committed.</summary>
    public static void Write(Decision decision, Transaction part)
    {
        var row = new MsgPackWriter(128);
        row.WriteArrayHead(2);
        row.WriteRaw(SystemSpaces.SchemaKey(Prefix + decision.Id.ToString("N")).AsSpan(1));
        row.WriteTexts(decision.Places);
        if (part.Insert(SystemSpaces.Schema, row.WrittenSpan) is { Outcome: not WriteOutcome.Done } refused)
            throw new DbException(SqlStates.InternalError, $"the commit decision of a transaction could not be written: {refused.Outcome}");
    }

    /// <summary>The row is acknowledged.</summary>
    public void Committed(Decision decision)
    {
        decision.Outcome.TrySetResult(true);
        lock (gate)
            ForgetIfApplied(decision);
    }

    /// <summary>It was not committed, and will not be.</summary>
    public void Failed(Decision decision)
    {
        lock (gate)
            known.Remove(decision.Id);
        decision.Outcome.TrySetResult(false);
    }

    /// <summary>Nobody here knows whether the row survives: the next reign will, or this one if it goes on.</summary>
    public static void Lost(Decision decision)
    {
        decision.Outcome.TrySetException(new DbException(SqlStates.StatementCompletionUnknown, $"the outcome of transaction {decision.Id} is unknown until the replicaset that decides it has a new primary"));
        _ = decision.Outcome.Task.Exception; // nobody may ever ask
    }

    /// <summary>
    /// For a decision that was <see cref="Lost"/>, once this primary's whole log is acknowledged again. Returns whether it has the row.
    /// </summary>
    public bool Recover(Decision decision)
    {
        bool isStored = StoredIn(home).Exists(stored => stored.Id == decision.Id);
        lock (gate)
            decision.Outcome = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        (isStored ? (Action<Decision>)Committed : Failed)(decision);
        return isStored;
    }

    /// <summary>An owner has its part in its acknowledged log.</summary>
    public void Applied(Decision decision, string owner)
    {
        lock (gate)
        {
            if (decision.Owners.Remove(owner))
                ForgetIfApplied(decision);
        }
    }

    public async ValueTask<bool> WasDecidedAsync(Guid transaction, CancellationToken cancel) => await OutcomeOf(transaction, refuses: true)!.WaitAsync(cancel).ConfigureAwait(false);

    /// <summary>Tells whether a transaction was committed; null while it can still go either way.</summary>
    /// <param name="refuses">One that can is not decided any more.</param>
    public Task<bool>? OutcomeOf(Guid transaction, bool refuses)
    {
        lock (gate)
        {
            if (!known.TryGetValue(transaction, out Decision? decision))
                return Task.FromResult(false);
            if (decision.IsDeciding)
                return decision.Outcome.Task;
            return (decision.IsRefused |= refuses) ? Task.FromResult(false) : null;
        }
    }

    /// <summary>From here on nothing is decided. Completes when no row is being deleted any more, and none will be: the next reign finds those that are left.</summary>
    public Task StopAsync()
    {
        Task sweep;
        lock (gate)
            (isStopped, sweep) = (true, sweeping);
        return Task.WhenAll(stopped.CancelAsync(), sweep);
    }

    private static Decision Read(ReadOnlySpan<byte> row)
    {
        var reader = new MsgPackReader(row);
        reader.ReadArrayHead();
        Guid id = Guid.ParseExact(reader.ReadString()[Prefix.Length..], "N");
        return new Decision(id, reader.ReadTexts()) { IsDeciding = true };
    }

    private Decision Add(Decision decision)
    {
        known.Add(decision.Id, decision);
        return decision;
    }

    /// <summary>Rows that were found are decisions when the present in-sync set has them.</summary>
    private async Task ConfirmAsync(IReadOnlyList<Decision> found, long number)
    {
        try
        {
            await home.WaitReplicatedAsync(number, CancellationToken.None).ConfigureAwait(false);
            foreach (Decision decision in found)
                Committed(decision);
        }
        catch (DbException)
        {
            foreach (Decision decision in found)
                Lost(decision);
        }
    }

    private void ForgetIfApplied(Decision decision)
    {
        if (decision.Owners.Count > 0 || decision.Outcome.Task is not { IsCompletedSuccessfully: true, Result: true } || !known.Remove(decision.Id))
            return;
        done.Add(decision.Id);
        if (sweeping.IsCompleted && !isStopped)
            sweeping = SweepAsync();
    }

    /// <summary>Deletes rows until none is left, all that gathered meanwhile in one commit.</summary>
    private async Task SweepAsync()
    {
        await PoolThread.Anew;
        while (true)
        {
            List<Guid> rows;
            lock (gate)
            {
                if (done.Count == 0 || isStopped)
                {
                    sweeping = Task.CompletedTask;
                    return;
                }
                (rows, done) = (done, []);
            }
            try
            {
                await home.WaitDurableAsync(await SchemaRows.DeleteAsync(home, Prefix, rows).ConfigureAwait(false), stopped.Token)
                    .ConfigureAwait(false);
            }
            catch (Exception failure) when (failure is DbException or OperationCanceledException)
            {
                // they go with later ones, or the next reign finds them, and that nobody has such a transaction any more
                log.LogDebug("the records of {Count} commit decisions could not be removed yet: {Reason}", rows.Count, failure.Message);
                lock (gate)
                {
                    done.AddRange(rows);
                    sweeping = Task.CompletedTask;
                    return;
                }
            }
        }
    }
}
