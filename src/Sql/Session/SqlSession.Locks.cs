using System.Collections.Immutable;
using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.SystemViews;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>LOCK TABLE, and what pg_locks shows of relations.</summary>
public sealed partial class SqlSession
{
    /// <summary>What LOCK TABLE has locked, by PostgreSQL's names: storage has fewer modes. Other sessions read it.</summary>
    private ImmutableList<(uint Oid, string Mode, long Stamp)> namedLocks = [];

    long ISystemAccess.TransactionStamp => transaction.Stamp;

    IReadOnlyCollection<LockEntry> ISystemAccess.Locks =>
    [
        .. engine.Sessions.SelectMany(session => DescribeLocks(Catalog.Catalog, session.ProcessId, session.namedLocks, session.transaction.Storage)),
        .. engine.Named.All.SelectMany(prepared => DescribeLocks(Catalog.Catalog, prepared.HolderId, [], prepared.Holder)),
    ];

    IEnumerable<int> ISystemAccess.BlockersOf(int processId)
    {
        IReadOnlyList<Transaction> blockers =
            engine.Sessions.FirstOrDefault(session => session.ProcessId == processId)?.transaction.Storage?.Blockers() ?? [];
        return engine.Sessions.Where(session => blockers.Contains(session.transaction.Storage)).Select(session => session.ProcessId)
            .Concat(engine.Named.All.Where(prepared => blockers.Contains(prepared.Holder)).Select(_ => 0))
            .Concat(engine.AdvisoryLocks.BlockersOf(processId).Select(holder => Math.Max(holder, 0)))
            .Distinct().Order();
    }

    private static TableLockMode LockModeOf(string name) => name switch
    {
        "access share" or "row share" => TableLockMode.Shared,
        "row exclusive" => TableLockMode.Write,
        "access exclusive" => TableLockMode.Exclusive,
        _ => TableLockMode.ShareWrite,
    };

    /// <summary>Opens no view: the first query behind it sees all that was committed before the lock was granted.</summary>
    private async ValueTask<string> LockTablesAsync(LockTableStatement statement)
    {
        if (!IsInAnyBlock)
        {
            NeedBlock("LOCK TABLE");
        }

        SettleRunning();

        // a permit is nobody's lock: NOWAIT does not fail because of it
        using IDisposable? recalled = statement.NoWait && engine.Options.Shards is { } shards ? await shards.RecallPermitsAsync().ConfigureAwait(false) : null;
        foreach (ObjectName name in statement.Tables)
        {
            while (TryLock(name, statement.Mode) is { } wait)
            {
                if (statement.NoWait)
                {
                    throw new DbException(SqlStates.LockNotAvailable, $"could not obtain lock on relation \"{name.Name}\"");
                }

                await work.WaitLockAsync(wait).ConfigureAwait(false);
            }
        }

        return "LOCK TABLE";
    }

    /// <summary>Null when the relation is locked; else what to wait for before the next try.</summary>
    private Task? TryLock(ObjectName name, string mode)
    {
        foreach (RelationAccess access in RelationsToLock(name))
        {
            AccessGate gate = GateOf(access);
            if (mode != "row exclusive" || !gate.May(AccessCommand.Insert, AccessObject.Of(access.Relation)))
            {
                gate.Require(mode == "access share" ? AccessCommand.LockForReading : AccessCommand.LockForWriting, access.Relation);
            }

            if (access.Relation is TableDef table && transaction.Ensure().LockTable(table.SpaceId, LockModeOf(mode)).Wait is { } wait)
            {
                return wait;
            }

            if (!namedLocks.Exists(held => held.Oid == access.Relation.Oid && held.Mode == mode))
            {
                transaction.Ensure();
                namedLocks = namedLocks.Add((access.Relation.Oid, mode, transaction.Stamp));
            }
        }

        return null;
    }

    /// <summary>A table, or a view with all that it reads.</summary>
    private IEnumerable<RelationAccess> RelationsToLock(ObjectName name)
    {
        CatalogSnapshot catalog = Catalog.Catalog;
        return catalog.Reached(catalog.GetRelation(name.Schema, name.Name, name.Position)) switch
        {
            TableDef table => [new RelationAccess(table, false, false)],
            ViewDef view => new Binder(catalog.OfTexts, FunctionTable.BuiltIn, evaluation)
                .Bind(SqlParser.ParseStatement($"select 1 from {CatalogLoader.Quote(view.Schema)}.{CatalogLoader.Quote(view.Name)}"))
                .Accesses.Where(access => access.Relation is TableDef or ViewDef),
            _ => throw new DbException(SqlStates.WrongObjectType, $"\"{name.Name}\" is not a table", position: name.Position),
        };
    }

    /// <summary>What the session holds for its transaction besides storage's locks goes, from a <see cref="SessionTransaction.Stamp"/> on.</summary>
    private void ReleaseLocksSince(long stamp)
    {
        engine.AdvisoryLocks.ReleaseTransaction(ProcessId, stamp);
        DeferredKeys.RollBack(stamp);
        ForgetDeferredTriggers(stamp);
        while (!namedLocks.IsEmpty && namedLocks[^1].Stamp >= stamp)
        {
            namedLocks = namedLocks.RemoveAt(namedLocks.Count - 1);
        }
    }

    /// <summary>Any thread may ask.</summary>
    private static IEnumerable<LockEntry> DescribeLocks(CatalogSnapshot catalog, int holderId, ImmutableList<(uint Oid, string Mode, long Stamp)> named, Transaction? holder)
    {
        foreach ((uint oid, string mode, _) in named)
        {
            yield return new LockEntry(oid, holderId, string.Concat(mode.Split(' ').Select(word => char.ToUpperInvariant(word[0]) + word[1..])) + "Lock", true);
        }

        foreach ((uint spaceId, TableLockMode mode, bool isGranted) in holder?.TableLocks() ?? [])
        {
            if (mode != TableLockMode.RowLocks && catalog.FindTableBySpace(spaceId) is { } table && !named.Exists(held => held.Oid == table.Oid && LockModeOf(held.Mode) == mode))
            {
                string name = mode switch
                {
                    TableLockMode.Shared => "AccessShareLock",
                    TableLockMode.Write => "RowExclusiveLock",
                    TableLockMode.ShareWrite => "ShareRowExclusiveLock",
                    _ => "AccessExclusiveLock",
                };
                yield return new LockEntry(table.Oid, holderId, name, isGranted);
            }
        }
    }
}
