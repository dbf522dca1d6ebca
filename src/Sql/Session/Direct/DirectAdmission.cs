using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>
/// Gives a direct statement, and the statements of its functions and foreign keys, the tables, rows and sequence values that its ticket
/// allows (docs/internals/direct.md). A client's own session has no such object.
/// </summary>
internal sealed class DirectAdmission : ISpreadAccess
{
    private Run? running;
    private DrawnValue? given;
    private HomeReason? refusal;

    /// <summary>The values that the last statement has drawn here, whatever its outcome.</summary>
    public List<DrawnValue> Drawn { get; } = [];

    /// <summary>Why something was refused to the running statement; null when nothing was.</summary>
    public HomeReason? Refusal => refusal ?? running?.Ticket.Refusal;

    private IDirectTicket Ticket => running!.Value.Ticket;

    /// <summary>Returns false when the ticket does not admit the statement itself.</summary>
    public bool TryBegin(Run run)
    {
        (running, given, refusal) = (run, run.Statement.Drawn, null);

        // After a change the sequence may have been restarted.
        return Note(
            HomeReason.Unavailable,
            Ticket.Version is { } version && (run.Statement.SequenceOid == 0 || given?.LeaseVersion == version)
                && HasTables(run.Statement.Plan.Keyed!));
    }

    public void End() => running = null;

    /// <summary>True when a plan can run at an owner, and the home has claimed none of its tables.</summary>
    public bool Admits(PlannedStatement planned, CachedPlan plan) => Note(
        plan.Obstacle?.Reason ?? HomeReason.Unavailable,
        running is { Statement: var outer } && plan.Keyed is { } keyed

            // A replica may get new definitions after the statement's columns were described.
            && (!ReferenceEquals(planned, outer.Planned) || plan.Catalog.Catalog.Version == outer.Plan.Catalog.Catalog.Version)
            && ((ReferenceEquals(planned, outer.Planned) && ReferenceEquals(plan, outer.Plan))
                || ((outer.MayWrite || !keyed.Writes) && HasTables(keyed))));

    /// <summary>True when a foreign key's check may lock rows of a table.</summary>
    public bool AdmitsKeyLocks(TableDef table, bool isParent) => table.Spread is { } spread
        ? Note(HomeReason.Unavailable, running is not null && Ticket.Has(spread, writes: true))
        : Note(HomeReason.HomeTable, isParent && KeyedPlan.IsCopied(table))
            && Note(HomeReason.Unavailable, running is not null && Ticket.HasCopy(table.SpaceId, locksKeys: true));

    /// <summary>The value that a plan's key is going to get from its sequence; null when that is not known.</summary>
    public long? DrawnFor(KeyedPlan keyed) => given is { } key && key.SequenceOid == keyed.SequenceOid ? key.Value : null;

    /// <summary>
    /// A run that may read any bucket is left to the home. So is one in a stable function that shares its caller's view: other owners
    /// would show it newer rows than this one.
    /// </summary>
    public List<ShardAccess> AccessesOf(KeyedPlan keyed, Datum[] parameters, Transaction local)
    {
        EvaluationContext evaluation = running!.Value.Evaluation;
        evaluation.RequireHome(when: !Note(HomeReason.OtherRows, !local.SharesView));
        List<ShardAccess>? accesses = keyed.AccessesOf(parameters, evaluation, DrawnFor(keyed));
        evaluation.RequireHome(when: !Note(HomeReason.NoKey, accesses is not null));
        return accesses!;
    }

    /// <summary>A table without a map has its rows at the home.</summary>
    public bool IsSpread(uint spaceId) => true;

    public bool IsHere(Transaction local, SpreadTable table, int bucket, bool writes) => Ticket.Admits(table, bucket);

    public bool IsHereNow(Transaction local, SpreadTable table, int bucket) => Ticket.IsHere(table, bucket);

    public IShardedTransaction Begin(Transaction local, IsolationLevel isolation)
    {
        Run run = running!.Value;
        run.Limits.ExpectOthers();
        IShardedTransaction? rows = Ticket.Coordinate(local, run.Block?.Id ?? run.Evaluation.Chance.NextUuid(), run.Block?.Parts ?? []);
        run.Evaluation.RequireHome(when: !Note(HomeReason.OtherRows, rows is not null));
        return rows!;
    }

    /// <summary>Runs nextval. It may block for a round trip to the home.</summary>
    public long Draw(SequenceDef sequence, EvaluationContext evaluation)
    {
        if (given is { } key && key.SequenceOid == sequence.Oid)
        {
            given = null;
            return key.Value;
        }

        return DrawNextAsync(sequence, evaluation).AsTask().GetAwaiter().GetResult().Value;
    }

    /// <summary>Draws the value that the next <see cref="Draw"/> returns, without blocking a thread.</summary>
    public async ValueTask DrawAheadAsync(SequenceDef sequence, EvaluationContext evaluation) =>
        given = await DrawNextAsync(sequence, evaluation).ConfigureAwait(false);

    /// <summary>Returns null when the home gives no value.</summary>
    public static async ValueTask<DrawnValue?> DrawAsync(IDirectRows rows, SequenceDef sequence) =>
        await rows.DrawAsync(sequence.SequenceId).ConfigureAwait(false) is var (value, version)
            ? new DrawnValue(sequence.Oid, value.Next, version, value.Version)
            : null;

    private async ValueTask<DrawnValue> DrawNextAsync(SequenceDef sequence, EvaluationContext evaluation)
    {
        DrawnValue? value = running is not null && Drawn.Count < KeyedPlan.MostDraws
            ? await DrawAsync(Ticket.Rows, sequence).ConfigureAwait(false)
            : null;
        evaluation.RequireHome(when: value is null);
        Drawn.Add(value!.Value);
        return value.Value;
    }

    private bool Note(HomeReason reason, bool admits)
    {
        refusal ??= admits ? null : reason;
        return admits;
    }

    private bool HasTables(KeyedPlan keyed)
    {
        bool has = true;
        foreach (SpreadTable table in keyed.WrittenTables)
        {
            has &= Ticket.Has(table, writes: true);
        }

        foreach (uint table in keyed.GlobalTables)
        {
            has &= Ticket.HasCopy(table, locksKeys: false);
        }

        return has;
    }

    /// <summary>One run of a client's statement.</summary>
    /// <param name="Block">Null when the statement is a transaction by itself.</param>
    public readonly record struct Run(
        DirectStatement Statement, IDirectTicket Ticket, BlockState? Block, EvaluationContext Evaluation, DirectLimits Limits);
}
