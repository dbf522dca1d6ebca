using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Parsing;
using Picodata.Storage;
using ExecutionContext = Picodata.Sql.Execution.ExecutionContext;

namespace Picodata.Sql;

/// <summary>
/// Keeps foreign keys (docs/internals/foreign-keys.md): behind the writes of a statement come actions and checks, each a statement of its own.
///
/// 1. Who gives a child new values locks their parent FOR KEY SHARE before it commits, and finds it among the newest rows behind that lock.
/// 2. Who takes values from a parent holds that row FOR UPDATE, and looks for children among the rows that are committed behind that lock.
///    So of two such transactions the second sees what the first has done, in every isolation level.
/// 3. A key is made, changed or dropped only while nobody else writes either of its tables.
/// </summary>
public sealed partial class SqlSession
{
    /// <summary>So many parents are found in some microseconds.</summary>
    private const int BriefKeys = 8;

    private readonly Dictionary<uint, KeyLink> keyLinks = [];
    private CatalogState? catalogOfKeyLinks;

    internal DeferredKeys DeferredKeys => field ??= new DeferredKeys(Memory);

    /// <summary>Behind the writes of a statement, whose result is in memory. Ends it, and leaves another open in its place.</summary>
    private async ValueTask KeepKeysAsync(ExecutionContext context)
    {
        List<KeyBatch> batches = context.KeyChanges!.Batches;
        context.KeyChanges = null;
        transaction.EndStatement();
        await KeepKeysAsync(batches).ConfigureAwait(false);
        BeginStatement();
    }

    /// <summary>Actions come first, level by level, so that a check does not find a row that another key is about to delete. No statement is open.</summary>
    private async ValueTask KeepKeysAsync(List<KeyBatch> batches)
    {
        bool hasActed = false;
        for (int start = 0, end = batches.Count; start < end; start = end, end = batches.Count)
        {
            for (int i = start; i < end; i++)
            {
                if (batches[i].Writes)
                {
                    hasActed = true;
                    await ActAsync(batches[i], batches).ConfigureAwait(false);
                }
            }

            for (int i = start; i < end; i++)
            {
                if (batches[i].Action == KeyAction.Restrict)
                {
                    await CheckChildrenAsync(batches[i]).ConfigureAwait(false);
                }
            }
        }

        foreach (KeyBatch batch in batches)
        {
            // an owner keeps no checks for later: a parent that is there stays, and the home looks for one that is not
            if (batch.Action == KeyAction.NoAction && !transaction.IsDirect && DeferredKeys.IsDeferred(batch.Key))
            {
                DeferredKeys.Add(batch, transaction.Stamp);
            }
            else if (batch.Kind == KeyEvent.Referred)
            {
                await CheckParentsAsync(batch, mayHaveChanged: hasActed).ConfigureAwait(false);
            }
            else if (batch.Action is KeyAction.NoAction or KeyAction.SetDefault || (batch.Writes && transaction.Storage!.KeepsView))
            {
                // a default may be the very key that has gone; an action does not reach children that its view lacks
                await CheckChildrenAsync(batch).ConfigureAwait(false);
            }
        }
    }

    /// <summary>At COMMIT all that wait; behind SET CONSTRAINTS those that are no longer deferred.</summary>
    private async ValueTask CheckDeferredKeysAsync(bool isCommit)
    {
        await Reach;
        try
        {
            foreach (KeyBatch batch in DeferredKeys.Take(isCommit, transaction.Stamp))
            {
                await (batch.Kind == KeyEvent.Referred ? CheckParentsAsync(batch, mayHaveChanged: true) : CheckChildrenAsync(batch)).ConfigureAwait(false);
            }
        }
        catch (Exception error) when (isCommit && error is DbException or OperationCanceledException)
        {
            // a COMMIT that fails ends its block
            transaction.Rollback();
            throw;
        }
    }

    /// <summary>CASCADE, SET NULL or SET DEFAULT, as the owner of the child. What that does to further keys is added to <paramref name="batches"/>.</summary>
    private async ValueTask ActAsync(KeyBatch batch, List<KeyBatch> batches)
    {
        if (await LinkAsync(batch).ConfigureAwait(false) is not { } link)
        {
            return;
        }

        using OwnerRights.Scope owner = ownerRights.Assume(CodeOwner.Of(link.Child), Catalog, isMaintenance: false);
        foreach (KeyCall call in link.ByParentValues.Act(batch))
        {
            ExecutionContext context = KeyContext(transaction.Storage!);
            await StartAsync(call.Planned, call.Parameters, context).ConfigureAwait(false);
            transaction.EndStatement();
            context.End();
            if (context.KeyChanges is { } more)
            {
                memory.Charge(more.Bytes);
                batches.AddRange(more.Batches);
            }
        }
    }

    /// <summary>23503 unless all values that children have got have a parent.</summary>
    /// <param name="mayHaveChanged">Children may have been written again since: then only those count that still have the values.</param>
    private async ValueTask CheckParentsAsync(KeyBatch batch, bool mayHaveChanged)
    {
        if (await LinkAsync(batch).ConfigureAwait(false) is not { } link
            || await WithoutParentAsync(link, batch.Values, areOfChild: true).ConfigureAwait(false) is not { } missing)
        {
            return;
        }

        if ((mayHaveChanged ? await FindChildAsync(link, link.ByChildValues.Find(missing), isBeyondView: false).ConfigureAwait(false) : missing[0]) is { } orphan)
        {
            throw link.NotPresent(orphan, MayRead(link.Child), evaluation);
        }
    }

    /// <summary>23503 when a child has values that its parent has lost; 40001 when an action could not see that child.</summary>
    private async ValueTask CheckChildrenAsync(KeyBatch batch)
    {
        if (await LinkAsync(batch).ConfigureAwait(false) is not { } link)
        {
            return;
        }

        if (batch.Action is not (KeyAction.Cascade or KeyAction.SetNull) && await FindOrphanAsync(link, batch, isBeyondView: false).ConfigureAwait(false) is { } seen)
        {
            throw link.StillReferenced(seen, MayRead(link.Parent), evaluation);
        }

        if (MayMissRows(link.Child) && await FindOrphanAsync(link, batch, isBeyondView: true).ConfigureAwait(false) is { } unseen)
        {
            throw batch.Writes ? WriteTarget.SerializationFailure() : link.StillReferenced(unseen, MayRead(link.Parent), evaluation);
        }
    }

    /// <summary>Values of a child whose parent has lost them. Except under RESTRICT another parent may have them now.</summary>
    private async ValueTask<Datum[]?> FindOrphanAsync(KeyLink link, KeyBatch batch, bool isBeyondView)
    {
        Datum[]? child = await FindChildAsync(link, link.ByParentValues.Find(batch.Values), isBeyondView).ConfigureAwait(false);
        if (child is null || batch.Action == KeyAction.Restrict)
        {
            return child;
        }

        List<Datum[]>? lost = await WithoutParentAsync(link, batch.Values, areOfChild: false).ConfigureAwait(false);
        return lost?.Count == batch.Values.Count ? child : await FindChildAsync(link, link.ByParentValues.Find(lost ?? []), isBeyondView).ConfigureAwait(false);
    }

    /// <summary>The key as it is now, with its other table locked against DDL; null when the transaction has dropped it.</summary>
    private async ValueTask<KeyLink?> LinkAsync(KeyBatch batch)
    {
        ForeignKey key = batch.Key;
        Transaction current = transaction.Storage!;
        uint other = batch.Kind == KeyEvent.Referred ? key.ParentSpace : key.Space;
        while (current.Schema.Space(other) is not null && current.LockTable(other, TableLockMode.Shared).Wait is { } wait)
        {
            await work.WaitLockAsync(wait).ConfigureAwait(false);
        }

        if (Catalog is var catalog && !ReferenceEquals(catalog, catalogOfKeyLinks))
        {
            catalogOfKeyLinks = catalog;
            keyLinks.Clear();
        }

        return keyLinks.GetValueOrDefault(key.Oid) ?? NewLink(catalog.Catalog, key);
    }

    private KeyLink? NewLink(CatalogSnapshot catalog, ForeignKey key) =>
        catalog.FindTableBySpace(key.Space)?.ForeignKeys.FirstOrDefault(one => one.Id == key.Id) is { } now ? keyLinks[key.Oid] = new KeyLink(catalog, now) : null;

    /// <summary>The client's statement keeps its own context, and what is charged to it.</summary>
    private ExecutionContext KeyContext(Transaction current) => new(current, evaluation, new StatementMemory(memory.Limit));

    private bool MayRead(TableDef table) => KeyLink.MayRead(transaction.Users, ownerRights.Reader, table);

    /// <summary>SET CONSTRAINTS for the foreign keys of a name; false when there are none.</summary>
    private bool SetKeysMode(ObjectName name, bool isDeferred)
    {
        ForeignKey[] keys = [.. Catalog.Catalog.Relations.OfType<TableDef>().Where(table => (name.Schema ?? table.Schema) == table.Schema)
            .SelectMany(table => table.ForeignKeys).Where(key => key.Name == name.Name)];
        foreach (ForeignKey key in keys)
        {
            if (isDeferred && key.Deferral == Deferral.None)
            {
                throw new DbException(SqlStates.WrongObjectType, $"constraint \"{name.Name}\" is not deferrable", position: name.Position);
            }

            DeferredKeys.SetMode(key.Oid, isDeferred, transaction.Stamp);
        }

        return keys.Length > 0;
    }

    /// <summary>40001 when a transaction that keeps its view, and with it its catalog, writes a table that has got or lost a child since.</summary>
    private static void RequireKnownKeys(Transaction current, CachedPlan plan)
    {
        foreach (RelationAccess access in plan.Bound.Accesses)
        {
            if (access is { Writes: true, Relation: TableDef { IsSystem: false } table })
            {
                ForeignKeyDdl.RequireKnown(current, table);
            }
        }
    }
}
