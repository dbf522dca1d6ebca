using Picodata.Core;
using Picodata.Sql.Commands;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>Runs LOCK TABLE.</summary>
internal sealed class LockCommand(
    IInstance instance, SessionTransaction transaction, EvaluationContext evaluation, StatementFrame frame, StatementRights rights,
    StatementRunner runner, NamedLocks namedLocks)
{
    /// <summary>Takes no snapshot, so the next query sees everything that was committed before the lock was granted.</summary>
    public async ValueTask<string> RunAsync(LockTableStatement statement)
    {
        if (!transaction.IsInAnyBlock)
        {
            transaction.RequireBlock("LOCK TABLE");
        }

        frame.Settle();
        foreach (ObjectName name in statement.Tables)
        {
            int mark = transaction.Ensure().TableMark;
            while (TryLock(name, statement.Mode, mark) is { } wait)
            {
                // NOWAIT waits for the other replicasets to confirm the lock, and for the rebalancer, but for no client.
                await runner.WaitLockAsync(!statement.NoWait ? wait : transaction.Ensure().WaitForServerAlone(wait)
                    ?? throw new DbException(SqlStates.LockNotAvailable, $"could not obtain lock on relation \"{name.Name}\""));
            }
        }

        return "LOCK TABLE";
    }

    /// <summary>Null when the relation is locked; else what to wait for before the next try.</summary>
    /// <param name="mark">Earlier tries have locked tables since this. The name may mean another table by now.</param>
    private Task? TryLock(ObjectName name, string mode, int mark)
    {
        if (mode != "access share" && transaction.Storage is { KeepsView: true })
        {
            OutdatedRules.RefuseFormerRights(instance, transaction.Catalog);
        }

        RelationAccess[] accesses = [.. RelationsToLock(name)];
        transaction.Ensure().UnlockTablesSince(mark, [.. accesses.SelectMany(access => SpacesOf(access.Relation, mode))]);
        foreach (RelationAccess access in accesses)
        {
            AccessGate gate = rights.GateOf(access);
            if (mode != "row exclusive" || !gate.May(AccessCommand.Insert, AccessObject.Of(access.Relation)))
            {
                gate.Require(mode == "access share" ? AccessCommand.LockForReading : AccessCommand.LockForWriting, access.Relation);
            }

            foreach (uint space in SpacesOf(access.Relation, mode))
            {
                if (transaction.Ensure().LockTable(space, NamedLocks.LockModeOf(mode)).Wait is { } wait)
                {
                    return wait;
                }
            }

            if (!namedLocks.Contains(access.Relation.Oid, mode))
            {
                transaction.Ensure();
                namedLocks.Add(access.Relation.Oid, mode, transaction.Stamp);
            }
        }

        return null;
    }

    /// <summary>A partition is locked at its root. EXCLUSIVE also keeps row locks out, and these are taken where the rows are.</summary>
    private static IEnumerable<uint> SpacesOf(Relation relation, string mode) => relation is not TableDef table ? []
        : (mode == "exclusive" ? table.Holders : []).Prepend(table.Partition?.Root.Table ?? table).Select(one => one.SpaceId).Distinct();

    /// <summary>A table, or a view with all that it reads.</summary>
    private IEnumerable<RelationAccess> RelationsToLock(ObjectName name)
    {
        CatalogSnapshot catalog = transaction.Catalog.Catalog;
        return catalog.Reached(catalog.GetRelation(name.Schema, name.Name, name.Position)) switch
        {
            TableDef table => [new RelationAccess(table, false, false)],
            ViewDef view => new Binder(catalog.OfTexts, FunctionTable.BuiltIn, evaluation)
                .Bind(SqlParser.ParseStatement($"select 1 from {CatalogLoader.Quote(view.Schema)}.{CatalogLoader.Quote(view.Name)}"))
                .Accesses.Where(access => access.Relation is TableDef or ViewDef),
            _ => throw new DbException(SqlStates.WrongObjectType, $"\"{name.Name}\" is not a table", position: name.Position),
        };
    }
}
