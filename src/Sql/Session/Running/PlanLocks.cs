using Picodata.Core;
using Picodata.Sql.Commands;
using Picodata.Sql.Execution;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>Takes the table locks of a session's plans.</summary>
internal sealed class PlanLocks(SqlEngine engine, SessionTransaction transaction)
{
    /// <summary>The table that was last found dropped. A statement that cannot get a newer catalog finds it again.</summary>
    private uint dropped;

    /// <summary>As <see cref="LockTables"/>, but frees what only earlier plans have locked: a name may mean another table.</summary>
    /// <param name="unusedSince">Where the locks begin that no run has used. Null before the statement's first attempt.</param>
    public Task? LockForRun(Transaction current, CachedPlan plan, ref int? unusedSince)
    {
        if (unusedSince is { } mark)
        {
            IEnumerable<TableDef> tables = plan.Bound.LockedAccesses.Select(access => access.Relation).OfType<TableDef>();
            current.UnlockTablesSince(mark, tables.Select(table => table.SpaceId).Concat(plan.LockedParents).ToHashSet());
        }

        int held = current.TableMark;
        Task? change = LockTables(current, plan);
        unusedSince = change is null ? null : unusedSince ?? held;
        return change;
    }

    /// <summary>
    /// Locks the plan's tables against DDL until the transaction ends, and then checks that the plan still fits them. Returns null on
    /// success. Otherwise returns what to wait for before the statement is planned again.
    /// </summary>
    public Task? LockTables(Transaction current, CachedPlan plan)
    {
        if (LockRelations(current, plan) is { } wait)
        {
            return wait;
        }

        if (current.HasView && transaction.Isolation == IsolationLevel.ReadCommitted && !engine.IsStandby)
        {
            // The snapshot was opened before the locks, to read the catalog.
            current.RenewView();
        }

        if (current.KeepsView && plan.Catalog.SchemaVersion != engine.Database.Schema.Version)
        {
            RequireKnownKeys(current, plan);
        }

        if (!ReferenceEquals(plan.Catalog, transaction.Catalog) || (current.KeepsView && plan.SpreadAccesses is { IsStale: true }))
        {
            return Task.CompletedTask;
        }

        if (current.KeepsView)
        {
            OutdatedRules.Refuse(engine, plan);
        }

        return null;
    }

    public Task? LockRelations(Transaction current, CachedPlan plan)
    {
        IReadOnlyList<RelationAccess> accesses = plan.Bound.LockedAccesses;
        for (int i = 0; i < accesses.Count; i++)
        {
            if (accesses[i].Relation is not TableDef table)
            {
                continue;
            }

            if (current.Schema.Space(table.SpaceId) is null)
            {
                return Task.CompletedTask;
            }

            // The root is locked by now. A fixed snapshot may still show a partition that was dropped from it.
            if (table.PartitionLink is not null && current.KeepsView && engine.Database.Schema.Space(table.SpaceId) is null)
            {
                RequireKnownKeys(current, plan);
            }

            if (Lock(current, table, accesses[i].Writes ? TableLockMode.Write : TableLockMode.Shared) is { } wait)
            {
                return wait;
            }
        }

        // Other replicasets lock parents in their own copies, where the row locks of this transaction would not stop them.
        foreach (uint parent in plan.LockedParents)
        {
            if (current.LockTable(parent, TableLockMode.LocalRows).Wait is { } wait)
            {
                return wait;
            }
        }

        return null;
    }

    /// <summary>40001 when a transaction with a fixed snapshot writes a table that has gained or lost a child table since then.</summary>
    private static void RequireKnownKeys(Transaction current, CachedPlan plan)
    {
        foreach (RelationAccess access in plan.Bound.AllAccesses)
        {
            if (access is { Writes: true, Relation: TableDef { IsSystem: false } table })
            {
                ForeignKeyDdl.RequireKnown(current, table);
            }
        }
    }

    /// <summary>Returns what to wait for. That is a completed task if the table is dropped, and a new plan may do without it.</summary>
    private Task? Lock(Transaction current, TableDef table, TableLockMode mode)
    {
        try
        {
            return current.LockTable(table.SpaceId, mode).Wait;
        }
        catch (DbException gone) when (gone.SqlState == SqlStates.UndefinedTable)
        {
            (bool isAgain, dropped) = (dropped == table.SpaceId, table.SpaceId);
            return current.KeepsView || isAgain
                ? throw new DbException(SqlStates.UndefinedTable, $"relation \"{table.Name}\" does not exist", "It was dropped meanwhile.")
                : Task.CompletedTask;
        }
    }
}
