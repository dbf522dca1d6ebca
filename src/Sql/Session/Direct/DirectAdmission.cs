using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;

namespace Picodata.Sql;

/// <summary>
/// Gives a direct statement, and the statements of its functions and foreign keys, the rows and sequence values that its ticket allows
/// (docs/internals/direct.md). A client's own session has no such object.
/// </summary>
internal sealed class DirectAdmission
{
    private (DirectStatement Statement, IDirectTicket Ticket)? running;
    private DrawnValue? given;

    /// <summary>The values that the last statement has drawn here, whatever its outcome.</summary>
    public List<DrawnValue> Drawn { get; } = [];

    /// <summary>Why it has refused something to the last statement; null when it has not.</summary>
    public HomeReason? Refusal { get; private set; }

    /// <summary>Returns false when the ticket does not admit the statement itself.</summary>
    public bool TryBegin(DirectStatement statement, IDirectTicket ticket, Datum[] parameters, EvaluationContext evaluation)
    {
        (running, given, Refusal) = ((statement, ticket), statement.Drawn, null);

        // After a change the sequence may have been restarted.
        return Note(
            HomeReason.Unavailable,
            ticket.Version is { } version && (statement.SequenceOid == 0 || given?.LeaseVersion == version)
                && Admits(statement.Plan.Keyed!, ticket, parameters, evaluation));
    }

    public void End() => running = null;

    /// <summary>True when this replicaset has the rows that a plan reads. Its writes are checked when the direct statement ends.</summary>
    public bool Admits(PlannedStatement planned, CachedPlan plan, Datum[] parameters, EvaluationContext evaluation) => Note(
        plan.Obstacle?.Reason ?? HomeReason.OtherRows,
        running is var (outer, ticket) && plan.Keyed is { } keyed

            // A replica may get new definitions after the statement's columns were described.
            && (!ReferenceEquals(planned, outer.Planned) || plan.Catalog.Catalog.Version == outer.Plan.Catalog.Catalog.Version)
            && ((ReferenceEquals(planned, outer.Planned) && ReferenceEquals(plan, outer.Plan))
                || ((outer.MayWrite || !keyed.Writes) && Admits(keyed, ticket, parameters, evaluation))));

    /// <summary>True when a foreign key's check may lock rows of a table. A parent that is not here is left to the home.</summary>
    public bool AdmitsKeyLocks(TableDef table, bool isParent) => Note(
        HomeReason.OtherRows,
        running is var (_, ticket) && (table.Spread is { } spread
            ? ticket.Has(spread, writes: true)
            : isParent && KeyedPlan.IsCopied(table) && ticket.HasCopy(table.SpaceId, locksKeys: true)));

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
        DrawnValue? value = running is var (_, ticket) && Drawn.Count < KeyedPlan.MostDraws
            ? await DrawAsync(ticket.Rows, sequence).ConfigureAwait(false)
            : null;
        evaluation.RequireHome(when: value is null);
        Drawn.Add(value!.Value);
        return value.Value;
    }

    private bool Note(HomeReason refusal, bool admits)
    {
        Refusal ??= admits ? null : refusal;
        return admits;
    }

    private static bool Admits(KeyedPlan keyed, IDirectTicket ticket, Datum[] parameters, EvaluationContext evaluation)
    {
        bool admits = true;
        foreach (SpreadTable table in keyed.WrittenTables)
        {
            admits &= ticket.Has(table, writes: true);
        }

        foreach (uint table in keyed.GlobalTables)
        {
            admits &= ticket.HasCopy(table, locksKeys: false);
        }

        foreach (KeyedUse use in keyed.Uses)
        {
            admits &= use.IsNewRow
                || (KeyedPlan.BucketOf(use, parameters, evaluation) is { } bucket && ticket.Admits(use.Table.Spread!, bucket));
        }

        return admits;
    }
}
