using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>
/// Gives the statements of a rented session the tables, rows and sequence values that the round's ticket allows
/// (docs/internals/direct.md). A client's own session has no such object.
/// </summary>
internal sealed class DirectAdmission(EvaluationContext evaluation) : ISpreadAccess
{
    private Run? running;
    private DrawnValue? given;
    private HomeReason? refusal;
    private int mostDrawn;
    private bool hasRunPlan;

    /// <summary>The values that the round has drawn here, whatever its outcome.</summary>
    public List<DrawnValue> Drawn { get; } = [];

    /// <summary>Why something was refused to the round; null when nothing was.</summary>
    public HomeReason? Refusal => refusal ?? running?.Ticket?.Refusal;

    private IDirectTicket Ticket => running!.Value.Ticket!;

    private RoundTransaction Round => running!.Value.Round;

    /// <summary>Begins a round. It is refused without a lease, and when the sequence of its key may have been restarted.</summary>
    public void Begin(RoundTerms terms, RoundTransaction round, DirectLimits limits, SessionTransaction transaction, uint login)
    {
        running = new Run(terms.Ticket, round, limits, transaction.Catalog.Catalog.Version, transaction.Users.AreWritesAudited(login));
        given = terms.Drawn;
        Require(
            terms.Ticket is null || (terms.Ticket.Version is { } version && (given?.LeaseVersion ?? version) == version),
            HomeReason.Unavailable);
    }

    public void End()
    {
        (running, given, refusal, hasRunPlan) = (null, null, null, false);
        Drawn.Clear();
    }

    /// <summary>Returns the error that leaves the round to the home.</summary>
    public DbException Refuse(HomeReason reason)
    {
        refusal ??= reason;
        return evaluation.LeaveToHome();
    }

    public void Require(bool holds, HomeReason reason)
    {
        if (!holds)
        {
            throw Refuse(reason);
        }
    }

    /// <summary>Runs BEGIN. The round must not have had a transaction.</summary>
    public void BeginBlock(bool isReadOnly)
    {
        Require(Round is { Block: null, HasRows: false }, HomeReason.Command);
        DateTimeOffset start = EvaluationContext.MomentOf(evaluation.TransactionTimestamp);
        Round.Block = new BlockState(evaluation.Chance.NextUuid(), start, isReadOnly);
    }

    /// <summary>Gives the session storage's transaction. A round cannot use rows after the end of its transaction.</summary>
    public Transaction Open(bool inBlock, bool isReadOnly)
    {
        Require(running?.Ticket is not null && !Round.HasRows && inBlock == (Round.Block is not null), HomeReason.Command);
        Transaction? storage = Round.TryOpen(isReadOnly);
        Require(storage is not null, HomeReason.Unavailable);
        return storage!;
    }

    /// <summary>Runs COMMIT, which takes effect after the round.</summary>
    public void NoteCommit() => Round.Commits = true;

    /// <summary>Requires that a plan can run at an owner, and that the home has claimed none of its tables.</summary>
    /// <param name="isNested">The statement is one of a function or of a foreign key.</param>
    public void Admit(CachedPlan plan, bool isNested)
    {
        Run run = running!.Value;
        Require(plan.Keyed is not null, plan.Obstacle?.Reason ?? HomeReason.Unavailable);
        Require(!(plan.Keyed!.Writes && run.AreWritesAudited), HomeReason.Session);

        // A replica may get new definitions after the statement's columns were described.
        Require((isNested || plan.Catalog.Catalog.Version == run.CatalogVersion) && HasTables(plan.Keyed), HomeReason.Unavailable);
        if (!plan.IsBrief || (hasRunPlan && !isNested))
        {
            run.Limits.Watch();
        }

        (hasRunPlan, mostDrawn) = (true, isNested ? mostDrawn : Drawn.Count + KeyedPlan.MostDraws);
    }

    /// <summary>Requires that a foreign key's check may lock rows of a table.</summary>
    public void AdmitKeyLocks(TableDef table, bool isParent)
    {
        Require(table.Spread is not null || (isParent && KeyedPlan.IsCopied(table)), HomeReason.HomeTable);
        Require(
            table.Spread is { } spread ? Ticket.Has(spread, writes: true) : Ticket.HasCopy(table.SpaceId, locksKeys: true),
            HomeReason.Unavailable);
    }

    /// <summary>The value that a plan's key is going to get from its sequence; null when that is not known.</summary>
    public long? DrawnFor(KeyedPlan keyed) => given is { } key && key.SequenceOid == keyed.SequenceOid ? key.Value : null;

    /// <summary>
    /// A run that may read any bucket is left to the home. So is one in a stable function that shares its caller's view: other owners
    /// would show it newer rows than this one.
    /// </summary>
    public List<ShardAccess> AccessesOf(KeyedPlan keyed, Datum[] parameters, Transaction local)
    {
        Require(!local.SharesView, HomeReason.OtherRows);
        List<ShardAccess>? accesses = keyed.AccessesOf(parameters, evaluation, DrawnFor(keyed));
        Require(accesses is not null, HomeReason.NoKey);
        return accesses!;
    }

    /// <summary>A table without a map has its rows at the home.</summary>
    public bool IsSpread(uint spaceId) => true;

    public bool IsHere(Transaction local, SpreadTable table, int bucket, bool writes) => Ticket.Admits(table, bucket);

    public bool IsHereNow(Transaction local, SpreadTable table, int bucket) => Ticket.IsHere(table, bucket);

    public IShardedTransaction Begin(Transaction local, IsolationLevel isolation)
    {
        running!.Value.Limits.Watch();
        IShardedTransaction? rows = Round.TryCoordinate(evaluation.Chance);
        Require(rows is not null, HomeReason.OtherRows);
        return rows!;
    }

    /// <summary>Runs nextval. It may block for a round trip to the home.</summary>
    public long Draw(SequenceDef sequence)
    {
        if (given is { } key && key.SequenceOid == sequence.Oid)
        {
            given = null;
            return key.Value;
        }

        return DrawNextAsync(sequence).AsTask().GetAwaiter().GetResult().Value;
    }

    /// <summary>Draws the value that the next <see cref="Draw"/> returns, without blocking a thread.</summary>
    public async ValueTask DrawAheadAsync(SequenceDef sequence) => given = await DrawNextAsync(sequence).ConfigureAwait(false);

    /// <summary>Returns null when the home gives no value.</summary>
    public static async ValueTask<DrawnValue?> DrawAsync(IDirectRows rows, SequenceDef sequence) =>
        await rows.DrawAsync(sequence.SequenceId).ConfigureAwait(false) is var (value, version)
            ? new DrawnValue(sequence.Oid, value.Next, version, value.Version)
            : null;

    private async ValueTask<DrawnValue> DrawNextAsync(SequenceDef sequence)
    {
        DrawnValue? value = running?.Ticket is { } ticket && Drawn.Count < mostDrawn
            ? await DrawAsync(ticket.Rows, sequence).ConfigureAwait(false)
            : null;
        evaluation.RequireHome(when: value is null);
        Drawn.Add(value!.Value);
        return value.Value;
    }

    private bool HasTables(KeyedPlan keyed)
    {
        bool has = true;
        foreach (SpreadTable table in keyed.Tables)
        {
            has &= Ticket.Has(table, writes: Array.IndexOf(keyed.WrittenTables, table) >= 0);
        }

        foreach (uint table in keyed.GlobalTables)
        {
            has &= Ticket.HasCopy(table, locksKeys: false);
        }

        return has;
    }

    /// <summary>The running round, and what the session's catalog said at its start.</summary>
    private readonly record struct Run(
        IDirectTicket? Ticket, RoundTransaction Round, DirectLimits Limits, long CatalogVersion, bool AreWritesAudited);
}
