using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Parsing;
using ExecutionContext = Picodata.Sql.Execution.ExecutionContext;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>
/// Statements over spread tables (docs/internals/sharding.md). The storage's transaction is the home's part as ever; beside it the coordinator holds the parts at other places, from the first statement that needs one.
///
/// 1. A statement begins there behind its table locks and before it reads: so its views are of one moment, and no row moves under it.
/// 2. What may wait for another instance runs on threads of <see cref="WaitingThreads"/>: see <see cref="ReachRows"/>.
/// 3. A table whose definition, or whose place, this transaction itself has changed has its rows at home until the transaction ends: others do not know the new definition yet.
/// </summary>
public sealed partial class SqlSession
{
    /// <summary>Goes on where the open statement may take its time.</summary>
    private StatementThread Reach => new(call?.Thread ?? (transaction.WaitsForOwners || !work.HasSeat ? engine.WaitingThreads : null), mayStay: false, work.Long());

    /// <summary>
    /// Goes on where rows of the open statement may be pulled: to be awaited by whoever pulls, behind every other await, for these may end on any thread.
    /// </summary>
    private StatementThread ReachRows => new(call?.Thread ?? (transaction.WaitsForOwners || work.LacksSeat ? engine.WaitingThreads : null), mayStay: true, work);

    /// <summary>
    /// A transaction of REPEATABLE READ has one moment for all of its life: it takes it everywhere before it reads anything here. To be called in front of whatever begins a transaction and looks at the catalog.
    /// </summary>
    private ValueTask FixMomentAsync()
    {
        if (engine.Options.Shards is not { } shards)
        {
            return ValueTask.CompletedTask;
        }

        transaction.Ensure();
        return transaction.Isolation != IsolationLevel.ReadCommitted && transaction.Elsewhere is null && shards.HasSpread ? FixMomentAsync(shards) : ValueTask.CompletedTask;
    }

    private async ValueTask FixMomentAsync(IShards shards)
    {
        IShardedTransaction elsewhere = transaction.EnsureElsewhere(shards);
        await elsewhere.BeginStatementAsync([], readsHome: true, work.Token).ConfigureAwait(false);
        elsewhere.EndStatement();
    }

    /// <summary>Begins the running statement at the other places that it concerns. Not null: nothing was done, and the statement has to be run again behind that.</summary>
    /// <param name="runsOnce">False for COPY, which runs its plan for each row.</param>
    private ValueTask<Task?> BeginSpreadAsync(ExecutionContext context, CachedPlan plan, Datum[] parameters, bool runsOnce = false)
    {
        context.Spread = null;
        context.Fragments = engine;
        if (plan.SpreadAccesses?.Spread() is not { } spread)
        {
            context.Motion = default;
            return default;
        }

        context.Motion = MotionLimitOf(plan.Statement, parameters);
        return runsOnce && context is { Motion.IsWished: false, Statistics: null } && IsAtHome(plan, parameters)
            ? default
            : BeginSpreadAsync(context, plan.SpreadAccesses, spread, parameters);
    }

    /// <summary>True when the statement concerns one bucket, and the home has that: it needs neither the coordinator nor a thread that may wait.</summary>
    private bool IsAtHome(CachedPlan plan, Datum[] parameters) =>
        plan is { Keyed: { Tables: [var table] } keyed, CallsRoutines: false } && transaction is { Isolation: IsolationLevel.ReadCommitted, HasDdl: false }
        && keyed.BucketOf(parameters, evaluation) is { } bucket && engine.Options.Shards!.IsAtHome(transaction.Storage!, table, bucket, keyed.Writes);

    /// <summary>
    /// Keeps direct statements away from a spread table until the transaction ends: they would not see row locks that only the home has.
    /// Gives what to wait for, or null.
    /// </summary>
    private Task? KeepRowLocksHere(Transaction current, uint spaceId) =>
        engine.Options.Shards?.IsSpread(spaceId) == true ? current.LockTable(spaceId, TableLockMode.RowLocks).Wait : null;

    /// <summary>The same for the tables of locks that owners do not keep. They keep those of a write that is suspended for a function, whatever that takes back.</summary>
    private Task? KeepRowLocksHere(Transaction current, CachedPlan plan)
    {
        IReadOnlyList<RelationAccess> accesses = plan.Bound.Accesses;
        for (int i = 0; i < accesses.Count; i++)
        {
            if (accesses[i] is { Relation: TableDef table, Locks: true }
                && engine.Options.Shards?.IsSpread(table.SpaceId) == true && !DoOwnersKeepLocks(plan) && KeepRowLocksHere(current, table.SpaceId) is { } wait)
            {
                return wait;
            }
        }

        return null;
    }

    /// <summary>True for FOR UPDATE whose locks last to the transaction's end: an owner could not tell which of them a savepoint frees.</summary>
    private bool DoOwnersKeepLocks(CachedPlan plan) => plan.LocksAtOwners && call is null && transaction.LastSavepoint is null && !transaction.HasOlderMembers();

    /// <summary>Behind the run of a statement.</summary>
    private void KeepOwnersLocks(CachedPlan plan, ExecutionContext context)
    {
        if (context.Spread is { } spread && DoOwnersKeepLocks(plan))
        {
            spread.Transaction.KeepLocks();
        }
    }

    private async ValueTask<Task?> BeginSpreadAsync(ExecutionContext context, SpreadAccesses accesses, SpreadTable[] spread, Datum[] parameters)
    {
        Transaction current = transaction.Storage!;
        if (transaction.HasDdl && Array.Find(spread, table => IsNew(table) && HasPlaces(current, table.SpaceId)) is { } made)
        {
            return await BringHomeAsync(made, dropsRows: false).ConfigureAwait(false);
        }

        if (transaction.Isolation != IsolationLevel.ReadCommitted && Array.Exists(spread, table => IsAltered(current, table) && !IsNew(table)))
        {
            throw new DbException(SqlStates.SerializationFailure, "a table was changed since the transaction began to read, or by the transaction itself", hint: "run the transaction again, in READ COMMITTED if it changes tables");
        }

        if (transaction.HasDdl)
        {
            spread = Array.FindAll(spread, table => HasMap(current, table.SpaceId));
            if (Array.Find(spread, table => IsAltered(current, table) && HasPlaces(current, table.SpaceId)) is { } changed)
            {
                return await BringHomeAsync(changed, dropsRows: false).ConfigureAwait(false);
            }
        }

        if (spread.Length == 0)
        {
            return null;
        }

        transaction.CheckMembers();
        IShardedTransaction elsewhere = transaction.EnsureElsewhere(engine.Options.Shards!);
        await elsewhere.BeginStatementAsync(accesses.With(spread, parameters), accesses.ReadsOthers(spread), work.Token).ConfigureAwait(false);
        transaction.WaitsForOwners = true;
        if (context.Statistics is not null)
        {
            elsewhere.Measure();
        }

        context.Spread = new SpreadRows(elsewhere, spread);
        return null;
    }

    /// <summary>
    /// Makes a table one whose rows are all at home, as a statement of its own; in place of the one that runs, which is to be run (again) behind it. Gives what to wait for before that.
    /// </summary>
    /// <param name="dropsRows">The statement behind it removes all rows: they go at the owners when these learn of that, and need no journey.</param>
    private async ValueTask<Task> BringHomeAsync(SpreadTable table, bool dropsRows)
    {
        transaction.RollbackStatement();
        Transaction current = BeginStatement();
        WriteResult locked = current.LockTable(table.SpaceId, TableLockMode.Exclusive);
        if (locked.Outcome == WriteOutcome.MustWait)
        {
            transaction.RollbackStatement();
            return locked.Wait!;
        }

        if (!HasMap(current, table.SpaceId))
        {
            transaction.EndStatement();
            return Task.CompletedTask;
        }

        if (IsNew(table))
        {
            SystemWriter.Check(current.Delete(SystemSpaces.Schema, MapKey(table.SpaceId).Span));
            transaction.EndStatement();
            transaction.MarkDdl();
            return Task.CompletedTask;
        }

        // behind the lock, and behind the gate, there is nothing left on its way to an owner that could come after the change of the table
        transaction.CheckMembers();
        IShardedTransaction elsewhere = transaction.EnsureElsewhere(engine.Options.Shards!);
        await elsewhere.BeginStatementAsync([new ShardAccess(table, default, true)], readsHome: true, work.Token).ConfigureAwait(false);
        transaction.WaitsForOwners = true;
        await Reach;
        Task? wait = null;
        if (dropsRows && elsewhere.Savepoint() == 0)
        {
            elsewhere.Forget(table);
        }
        else
        {
            wait = elsewhere.BringHome(table);
        }

        if (wait is not null)
        {
            transaction.RollbackStatement();
            return wait;
        }

        transaction.EndStatement();
        transaction.MarkDdl();
        return Task.CompletedTask;
    }

    /// <summary>True when rows of the table may be elsewhere for this transaction.</summary>
    private bool IsSpread(IShards shards, TableDef table) => table.Spread is not null && shards.IsSpread(table.SpaceId) && HasPlaces(transaction.Storage!, table.SpaceId);

    /// <summary>This transaction has made the table.</summary>
    private bool IsNew(SpreadTable table) => engine.Database.Schema.Space(table.SpaceId) is null;

    /// <summary>Owners do not have the definition that the transaction goes by.</summary>
    private bool IsAltered(Transaction current, SpreadTable table) => !ReferenceEquals(current.Schema.Space(table.SpaceId), engine.Database.Schema.Space(table.SpaceId));

    /// <summary>As the planner asks, who knows no transactions.</summary>
    private bool IsSpread(uint spaceId) => engine.Options.Shards!.IsSpread(spaceId) && (!transaction.HasDdl || transaction.Storage is null || HasMap(transaction.Storage, spaceId));

    private static bool HasMap(Transaction current, uint spaceId) => current.TryGetLatest(SystemSpaces.Schema, MapKey(spaceId).Span, out _);

    private static bool HasPlaces(Transaction current, uint spaceId) => current.TryGetLatest(SystemSpaces.Schema, MapKey(spaceId).Span, out ReadOnlySpan<byte> map) && SpreadTable.HasPlaces(map);

    private static ReadOnlyMemory<byte> MapKey(uint spaceId) => RowBuilder.Key(SpreadTable.MapKey(spaceId));
}
