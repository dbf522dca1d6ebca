using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>
/// Gives the statements of a rented session the tables and rows that the round's ticket allows (docs/internals/direct.md).
/// A client's own session has no such object.
/// </summary>
internal sealed class DirectAdmission(EvaluationContext evaluation, RoundTransaction round, RoundRefusal refusal, RoundAudit audit)
    : ISpreadAccess
{
    private Run? running;
    private bool hasRunPlan;

    /// <summary>The last plan, if it is the round's first, only reads and calls no stored function. Else null.</summary>
    private CachedPlan? loneQuery;

    /// <summary>True until a round that was placed without a key has used spread rows.</summary>
    private bool mayTravel;

    public RoundDraws Draws { get; } = new(evaluation);

    private IDirectTicket Ticket => running!.Value.Ticket!;

    /// <summary>True when the last plan may send its rows before its end.</summary>
    private bool MayStream => loneQuery is { Keyed.MayStream: true } && round.MayStream;

    /// <summary>Begins a round. It is refused without a lease, and when the sequence of its key may have been restarted.</summary>
    public void Begin(RoundTerms terms, IDirectTicket? ticket, RoundWatch watch, SessionTransaction transaction, uint login)
    {
        bool mayWrite = audit.IsOn || !transaction.Users.AreWritesAudited(login);
        running = new Run(ticket, watch, transaction.Catalog.Catalog.Version, mayWrite);
        mayTravel = terms.MayTravel;
        Draws.Begin(ticket?.Rows, terms.Drawn);
        refusal.Require(
            ticket is null || (ticket.Version is { } version && (terms.Drawn?.LeaseVersion ?? version) == version),
            HomeReason.Unavailable);
    }

    public void End()
    {
        (running, hasRunPlan, loneQuery) = (null, false, null);
        Draws.End();
        audit.Clear();
    }

    /// <summary>Requires that the rights are as current as those of a statement. Without a ticket they may be of any age.</summary>
    public void AdmitRoleChange()
    {
        refusal.Require(running?.Ticket is not null, HomeReason.Command);
        Ticket.Unseal();
    }

    /// <summary>Takes the snapshot of a REPEATABLE READ block at its first query. The transaction must be open.</summary>
    public ValueTask FixMomentAsync(CancellationToken cancel) => round.LacksSnapshot ? round.TakeSnapshotAsync(cancel) : default;

    /// <inheritdoc cref="RoundRefusal.Require"/>
    public void Require(bool holds, HomeReason reason) => refusal.Require(holds, reason);

    /// <summary>Requires that a plan can run at an owner, and that the home has claimed none of its tables.</summary>
    /// <param name="isNested">The statement is one of a function or of a foreign key.</param>
    public void Admit(CachedPlan plan, bool isNested)
    {
        Run run = running!.Value;
        run.Ticket?.Unseal();
        refusal.Require(plan.Keyed is not null, plan.Obstacle?.Reason ?? HomeReason.Unavailable);
        refusal.Require(!plan.Keyed!.Writes || run.MayWrite, HomeReason.Session);
        refusal.Require(!plan.Keyed.UsesHomeTables || run.Ticket?.Rows.IsHome == true, HomeReason.HomeTable);

        // A replica may get new definitions after the statement's columns were described.
        bool isCurrent = isNested || plan.Catalog.Catalog.Version == run.CatalogVersion;
        refusal.Require(isCurrent && HasTables(plan.Keyed), HomeReason.Unavailable);

        refusal.Require(!round.HasLostMoment, HomeReason.OtherRows);
        loneQuery = !hasRunPlan && !isNested && plan is { CallsRoutines: false, Keyed: { Writes: false, Draws: false } } ? plan : null;

        // The limits of a round would end it later, and the work would be done twice.
        refusal.Require(!plan.Keyed.IsLarge || MayStream || (isNested && !plan.Keyed.Writes), HomeReason.TooLong);
        if (!plan.IsBrief || (hasRunPlan && !isNested))
        {
            run.Watch.Start();
        }

        hasRunPlan = true;
        Draws.BeginStatement(plan.Keyed.Counted);
    }

    /// <summary>Call this when a plan has begun at all places. A long query is not repeated for changes that it cannot see.</summary>
    public void NoteBegun(Transaction local) => _ = loneQuery is { IsBrief: false } && Seal(local);

    /// <summary>Returns true when the running query may send its rows now, because no change can make it run again.</summary>
    public bool TrySealForStream(Transaction local) => MayStream && Seal(local);

    /// <summary>Requires that a query has all its rows here. It reads the newest ones, so the round's branches cannot serve it.</summary>
    public void AdmitBeyondView(CachedPlan plan, Datum[] parameters)
    {
        Admit(plan, isNested: true);
        refusal.Require(
            plan.Keyed!.AccessesOf(parameters, evaluation, null).TrueForAll(access => Ticket.Admits(access.Table, access.Bucket)),
            HomeReason.OtherRows);
    }

    /// <summary>Requires that a foreign key's check may lock rows of a table.</summary>
    public void AdmitKeyLocks(TableDef table, bool isParent)
    {
        if (KeyedPlan.StaysAtHome(table) && Ticket.Rows.IsHome)
        {
            return;
        }

        refusal.Require(table.Spread is not null || (isParent && KeyedPlan.IsCopied(table)), HomeReason.HomeTable);
        refusal.Require(
            table.Spread is { } spread ? Ticket.Has(spread, writes: true) : Ticket.HasCopy(table.SpaceId, locksKeys: true),
            HomeReason.Unavailable);
    }

    /// <summary>
    /// Requires that no parent was missed because its commit has yet to arrive here. A parent that was found needs no such check.
    /// </summary>
    /// <param name="bucket">That of all parents that were looked for; null when a coordinator has looked for them.</param>
    public void AdmitMissingParents(TableDef table, int? bucket) => refusal.Require(
        table.Spread is not { } spread ? KeyedPlan.StaysAtHome(table) || Ticket.HasCopy(table.SpaceId, locksKeys: false)
        : bucket is not { } only || !Ticket.IsHere(spread, only) || Ticket.Admits(spread, only),
        HomeReason.Unavailable);

    /// <summary>
    /// Call this before a plan begins at other replicasets. They lack the view of a stable function's caller, so such a function stops
    /// sharing it. A statement would otherwise see rows of two moments.
    /// </summary>
    public List<ShardAccess> AccessesOf(KeyedPlan keyed, Datum[] parameters, Transaction local)
    {
        List<ShardAccess> accesses = keyed.AccessesOf(parameters, evaluation, Draws.DrawnFor(keyed));

        // Another owner would draw new values, and leave a gap.
        if (mayTravel && !Draws.HasOwn && accesses.ConvertAll(Ticket.OtherOwnerOf) is [{ } first, ..] owners && !owners.Contains(null))
        {
            throw refusal.SendTo(first);
        }

        refusal.Require(!keyed.ReadsOnlyHere || accesses.TrueForAll(one => Ticket.IsHere(one.Table, one.Bucket)), HomeReason.OtherRows);
        local.StopSharingView();
        return accesses;
    }

    /// <summary>A table without a map has its rows at the home.</summary>
    public bool IsSpread(uint spaceId) => true;

    public bool IsHere(Transaction local, SpreadTable table, int bucket, bool writes)
    {
        bool isHere = Ticket.Admits(table, bucket);
        mayTravel &= !isHere;
        return isHere;
    }

    public bool IsHereNow(Transaction local, SpreadTable table, int bucket) => Ticket.IsHere(table, bucket);

    public IShardedTransaction Begin(Transaction local, IsolationLevel isolation)
    {
        running!.Value.Watch.Start();
        mayTravel = false;
        return round.Coordinate(isLoneQuery: loneQuery is not null);
    }

    private bool Seal(Transaction local)
    {
        local.OpenView();
        return Ticket.Seal();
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
    private readonly record struct Run(IDirectTicket? Ticket, RoundWatch Watch, long CatalogVersion, bool MayWrite);
}
