using Picodata.Core;
using Picodata.Sql.Commands;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Sql.Plans;
using Picodata.Storage;
using ExecutionContext = Picodata.Sql.Execution.ExecutionContext;

namespace Picodata.Sql;

/// <summary>
/// Extends statements to the other replicasets that hold rows of their tables (docs/internals/sharding.md).
/// Storage's transaction is the part here. The coordinator holds the other parts, from the first statement that needs one.
///
/// 1. A statement begins on other replicasets after its table locks and before it reads. So it has one snapshot, and no row moves.
/// 2. A statement that may wait for another instance runs on a thread of its own (<see cref="StatementThreads"/>).
/// 3. Other replicasets do not know a definition that the transaction has changed. A statement for which their own one does not suffice
///    (<see cref="OwnerDefinition"/>) moves the table to the home until the transaction ends. For DDL, see <see cref="RowsInPlace"/>.
/// </summary>
internal sealed class SpreadStatements(
    SqlEngine engine, SessionTransaction transaction, EvaluationContext evaluation, SessionWork work, StatementFrame frame,
    StatementThreads threads, StatementLimits limits, DirectAdmission? direct) : ISpreadStatements
{
    /// <summary>What a statement does with those of its tables that are spread for its transaction.</summary>
    private delegate (List<ShardAccess> Accesses, bool ReadsOthers) Accesses(SpreadTable[] spread);

    /// <summary>True when a statement can leave the rows of an altered table where they are.</summary>
    private delegate bool Suffices(OwnerDefinition known, SpreadTable table);

    public ILocalFragments Fragments => engine.Fragments;

    /// <summary>Null where all rows are here: in a cluster of one replicaset, and for the sessions of a standby.</summary>
    public ISpreadAccess? Access => (ISpreadAccess?)direct ?? engine.Options.Shards;

    /// <summary>False when the transaction needs the coordinator even for this replicaset's own buckets.</summary>
    private bool MayStayHere => direct is not null || transaction is { Isolation: IsolationLevel.ReadCommitted, HasDdl: false };

    public static ReadOnlyMemory<byte> MapKey(uint spaceId) => RowBuilder.Key(SpreadTable.MapKey(spaceId));

    /// <summary>
    /// Takes the snapshot of a REPEATABLE READ transaction on all replicasets, before it reads anything here. Call this before anything
    /// that begins a transaction and looks at the catalog.
    /// </summary>
    public ValueTask FixMomentAsync()
    {
        if (Access is null || !transaction.Ensure().KeepsView)
        {
            return default;
        }

        return direct is not null ? direct.FixMomentAsync(work.Token)
            : engine.Options.Shards is { HasSpread: true } shards && transaction.Elsewhere?.HasViewsForLife != true ? FixMomentAsync(shards)
            : default;
    }

    /// <summary>
    /// Begins the open statement on the other replicasets that it concerns. If the result is not null, nothing was done: the caller waits
    /// for it and runs the statement again.
    /// </summary>
    public ValueTask<Task?> BeginSpreadAsync(ExecutionContext context, CachedPlan plan, Datum[] parameters)
    {
        context.Spread = null;
        context.Fragments = engine.Fragments;
        if ((direct is null ? plan.SpreadAccesses?.Spread() : plan.Keyed!.Tables) is not [_, ..] spread)
        {
            context.Motion = default;
            return default;
        }

        context.Motion = limits.Of(plan, parameters).Motion;
        return context is { Motion.IsWished: false, Statistics: null } && IsHere(plan, parameters)
            ? default
            : BeginSpreadAsync(context, spread, AccessesOf(plan, parameters), SufficesFor(plan));
    }

    /// <summary>The same for a statement without a plan, on those of some tables that are spread.</summary>
    /// <param name="needsView">False when it asks for the newest versions of single rows.</param>
    /// <param name="onlyLocks">It finds rows by their unique keys, and writes none.</param>
    public ValueTask<Task?> BeginSpreadAsync(
        ExecutionContext context, IReadOnlyList<TableDef> tables, bool needsView, bool onlyLocks = false) => BeginSpreadAsync(
            context, [.. tables.Where(table => tables.Count == 1 || IsSpread(table)).Select(table => table.Spread!)],
            spread => ([.. spread.Select(table => new ShardAccess(table, SpreadTable.AllBuckets, needsView))], ReadsOthers: false),
            onlyLocks ? static (known, _) => known.HasKeys : static (_, _) => false);

    private async ValueTask<Task?> BeginSpreadAsync(ExecutionContext context, SpreadTable[] spread, Accesses accessesOf, Suffices suffices)
    {
        Transaction current = transaction.Storage!;
        if (transaction.HasDdl && Array.Find(spread, table => IsNew(table) && HasPlaces(current, table)) is { } made)
        {
            return (await BringHomeAsync(made, dropsRows: false).ConfigureAwait(false)).Wait;
        }

        if (transaction.Isolation != IsolationLevel.ReadCommitted && Array.Exists(spread, table => IsOutdated(current, table)))
        {
            throw new DbException(
                SqlStates.SerializationFailure, "a table was changed since the transaction began to read",
                hint: "run the transaction again");
        }

        if (transaction.HasDdl)
        {
            spread = Array.FindAll(spread, table => HasMap(current, table.SpaceId));
            if (FindUnfit(current, spread, suffices) is { } changed)
            {
                return (await BringHomeAsync(changed, dropsRows: false).ConfigureAwait(false)).Wait;
            }
        }

        if (spread.Length == 0)
        {
            return null;
        }

        transaction.CheckMembers();
        (List<ShardAccess> accesses, bool readsOthers) = accessesOf(spread);
        IShardedTransaction elsewhere = transaction.EnsureElsewhere(Access!);
        await elsewhere.BeginStatementAsync(accesses, readsOthers, work.Token).ConfigureAwait(false);
        transaction.WaitsForOwners = true;
        if (context.Statistics is not null)
        {
            elsewhere.Measure();
        }

        context.Spread = new SpreadRows(elsewhere, spread);
        return null;
    }

    public async ValueTask<(Task Wait, bool HasDropped)> BringHomeAsync(SpreadTable table, bool dropsRows)
    {
        transaction.RollbackStatement();
        Transaction current = frame.BeginStatement();
        WriteResult locked = current.LockTable(table.SpaceId, TableLockMode.Exclusive);
        if (locked.Outcome == WriteOutcome.MustWait)
        {
            transaction.RollbackStatement();
            return (locked.Wait!, false);
        }

        if (!HasMap(current, table.SpaceId))
        {
            transaction.EndStatement();
            return (Task.CompletedTask, false);
        }

        if (IsNew(table))
        {
            SystemWriter.Check(current.Delete(SystemSpaces.Schema, MapKey(table.SpaceId).Span));
            transaction.EndStatement();
            transaction.MarkDdl();
            return (Task.CompletedTask, false);
        }

        // After the table lock and this call, no write that could arrive after the change is on its way to another replicaset.
        transaction.CheckMembers();
        IShardedTransaction elsewhere = transaction.EnsureElsewhere(engine.Options.Shards!);
        await elsewhere.BeginStatementAsync([new ShardAccess(table, default, true)], readsHome: true, work.Token).ConfigureAwait(false);
        transaction.WaitsForOwners = true;
        await threads.Reach;
        bool drops = elsewhere.BringHome(table, dropsRows);
        transaction.EndStatement();
        transaction.MarkDdl();
        return (Task.CompletedTask, drops);
    }

    /// <summary>True when the open statement can lock rows of a bucket without the coordinator. It holds the table's Write lock.</summary>
    public bool CanLockHere(SpreadTable table, int bucket) => MayStayHere && Access!.IsHereNow(transaction.Storage!, table, bucket);

    public bool IsSpread(IShards shards, TableDef table) =>
        table.Spread is not null && shards.IsSpread(table.SpaceId) && HasPlaces(transaction.Storage!, table.Spread);

    public bool IsSpread(TableDef table) => table.Spread is not null && Access is not null && IsSpread(table.SpaceId);

    public bool IsAnySpread(IReadOnlyList<TableDef> tables) => tables is [var only] ? IsSpread(only) : tables.Any(IsSpread);

    /// <summary>The same question for the planner, which may run outside of a transaction.</summary>
    public bool IsSpread(uint spaceId) => Access!.IsSpread(spaceId)
        && (!transaction.HasDdl || transaction.Storage is null || HasMap(transaction.Storage, spaceId));

    /// <summary>True when this transaction has created the table.</summary>
    public bool IsNew(SpreadTable table) => CommittedSpace(table.SpaceId) is null;

    public SpaceDef? CommittedSpace(uint spaceId) => engine.Database.Schema.Space(spaceId);

    public void ExpectOwners() => transaction.WaitsForOwners = true;

    public SpreadRows OpenViews(SpreadTable[] tables)
    {
        if (!transaction.WaitsForOwners)
        {
            throw new LockWaitException(Task.CompletedTask);
        }

        IShardedTransaction elsewhere = transaction.EnsureElsewhere(engine.Options.Shards!);
        ShardAccess[] accesses = Array.ConvertAll(tables, table => new ShardAccess(table, default, NeedsView: true));
        elsewhere.BeginStatementAsync(accesses, readsHome: true, work.Token).AsTask().GetAwaiter().GetResult();
        elsewhere.ConfirmViews(tables);
        return new SpreadRows(elsewhere, tables);
    }

    public PlanNode Distribute(PlanNode plan, BoundStatement bound, CatalogSnapshot catalog) =>
        new PushDown(catalog, IsSpread, engine.Statistics.Whole.RowsOf, transaction.AllMembersKnow)
        {
            KnowDefinitions = catalog.Types.IsSameAs(engine.State.Catalog.Types)
                && !HoldersOf(bound.AllAccesses).Any(table => FindAltered(table.SpaceId) is not null || IsDropped(table)),
            IsCommitted = table => ReferenceEquals(table.Space, CommittedSpace(table.SpaceId)),
            LeastExchanged = engine.Options.LeastExchanged,
        }.Rewrite(plan, bound);

    public IReadOnlyList<TableIndex> IndexesOf(TableDef table) =>
        FindAltered(table.SpaceId) is { } known ? [.. table.Indexes.Where(index => known.HasIndex(index.Storage))] : table.Indexes;

    private async ValueTask FixMomentAsync(IShards shards)
    {
        IShardedTransaction elsewhere = transaction.EnsureElsewhere(shards);
        await elsewhere.BeginStatementAsync([], readsHome: true, work.Token).ConfigureAwait(false);
        elsewhere.EndStatement();
    }

    /// <summary>
    /// True when the statement has one bucket, or placed tables, and these are here.
    /// It then needs no coordinator and no thread that may block.
    /// </summary>
    private bool IsHere(CachedPlan plan, Datum[] parameters)
    {
        // A trigger may change a key. That does not matter for placed tables, which need all their buckets here.
        if (plan.Keyed is not { } keyed || !MayStayHere
            || !(keyed.Tables is [{ Replicaset: not null }, ..] || (keyed.KeepsKeys && !(keyed.Writes && plan.CallsRoutines)))
            || keyed.BucketOf(parameters, evaluation, direct?.Draws.DrawnFor(keyed)) is not { } bucket)
        {
            return false;
        }

        // All maps and rows are read in this one view, so no move can come between them. Elsewhere a ticket sees to that.
        if (direct is null)
        {
            transaction.Storage!.RenewView();
        }

        foreach (SpreadTable table in keyed.Tables)
        {
            if (!Access!.IsHere(transaction.Storage!, table, bucket, keyed.Writes))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>At an owner, a ticket keeps global tables in step with the views. So reading them needs no cut.</summary>
    private Accesses AccessesOf(CachedPlan plan, Datum[] parameters) => spread => direct is null
        ? (plan.SpreadAccesses!.With(spread, parameters), plan.SpreadAccesses.ReadsOthers(spread))
        : (direct.AccessesOf(plan.Keyed!, parameters, transaction.Storage!), plan.Keyed!.UsesHomeTables);

    /// <summary>Rows must not move under a running statement, so one that calls functions counts as a write of all its tables.</summary>
    private Suffices SufficesFor(CachedPlan plan) => (known, table) =>
        !(plan.CallsRoutines || HoldersOf(plan.Bound.AllAccesses.Where(access => access.Writes)).Any(one => one.SpaceId == table.SpaceId))
        || known.TakesRows(transaction.Catalog.Catalog.FindTableBySpace(table.SpaceId)!);

    /// <summary>The first table that has to come to the home for a statement; null when there is none.</summary>
    private SpreadTable? FindUnfit(Transaction current, SpreadTable[] spread, Suffices suffices) => Array.Find(spread, table =>
        IsAltered(current, table) && HasPlaces(current, table)
        && !(FindAltered(table.SpaceId) is { } known && MemberVersions.Know(current, ClusterFeature.SchemaChangesAtOwners)
            && suffices(known, table)));

    /// <summary>Null unless the table is spread, and the transaction has changed its definition.</summary>
    private OwnerDefinition? FindAltered(uint spaceId) =>
        transaction.Storage is { ChangesSchema: true } current && Access is not null && CommittedSpace(spaceId) is { } committed
        && current.Schema.Space(spaceId) is { } own && !ReferenceEquals(own, committed) && IsSpread(spaceId)
            ? new OwnerDefinition(committed, current)
            : null;

    /// <summary>True for a spread table that only an old snapshot still has.</summary>
    private bool IsDropped(TableDef table) => table.Spread is { } spread && IsNew(spread) && IsSpread(table.SpaceId) && !transaction.HasDdl;

    private static IEnumerable<TableDef> HoldersOf(IEnumerable<RelationAccess> accesses) =>
        accesses.Select(access => access.Relation).OfType<TableDef>().SelectMany(table => table.Holders);

    /// <summary>True when other replicasets do not have the definition that the transaction uses.</summary>
    private bool IsAltered(Transaction current, SpreadTable table) =>
        !ReferenceEquals(current.Schema.Space(table.SpaceId), CommittedSpace(table.SpaceId));

    /// <summary>
    /// True when another transaction has changed a table since the snapshot, so that its rows cannot be found. The views still have a
    /// dropped table and a deleted map. But after its own DDL, a transaction goes by the newest map.
    /// </summary>
    private bool IsOutdated(Transaction current, SpreadTable table) => !HasBroughtHome(current, table)
        && ((transaction.HasDdl && !HasMap(current, table.SpaceId))
            || (IsAltered(current, table) && !current.DefinitionsOf(table.SpaceId).Any() && (transaction.HasDdl || !IsNew(table))));

    /// <summary>Neither the view, with the transaction's own writes, nor the newest state has a map of the table.</summary>
    private bool HasBroughtHome(Transaction current, SpreadTable table) => transaction.HasDdl && !HasMap(current, table.SpaceId)
        && !current.TryGet(SystemSpaces.Schema, 0, table.KeyOfMap.Span, out _);

    private static bool HasMap(Transaction current, uint spaceId) => current.TryGetLatest(SystemSpaces.Schema, MapKey(spaceId).Span, out _);

    private static bool HasPlaces(Transaction current, SpreadTable table) =>
        current.TryGetLatest(SystemSpaces.Schema, table.KeyOfMap.Span, out ReadOnlySpan<byte> map) && SpreadTable.PlacesIn(map) is not [];
}
