using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Storage;
using ExecutionContext = Picodata.Sql.Execution.ExecutionContext;

namespace Picodata.Sql;

/// <summary>
/// Enforces foreign keys (docs/internals/foreign-keys.md). Actions and checks follow a statement's writes, as statements of their own.
///
/// 1. A transaction that gives a child new values locks their parent FOR KEY SHARE before it commits.
///    With that lock it finds the parent among the newest rows.
/// 2. A transaction that removes values from a parent holds that row FOR UPDATE. With that lock it looks for committed children.
///    So the second of two such transactions sees what the first has done, in every isolation level.
/// 3. A key is created, changed or dropped only while no other transaction writes either of its tables.
/// </summary>
internal sealed class ForeignKeyChecks(
    SessionTransaction transaction, EvaluationContext evaluation, OwnerRights ownerRights, StatementFrame frame,
    StatementRunner runner, DeferredKeys deferred, KeyRows keyRows, RoundRefusal? refusal)
{
    private readonly Dictionary<uint, KeyLink> keyLinks = [];
    private CatalogState? catalogOfKeyLinks;

    /// <summary>Runs after the writes of a statement whose result is in memory. Ends that statement, and leaves a new one open.</summary>
    public async ValueTask KeepKeysAsync(ExecutionContext context)
    {
        List<KeyBatch> batches = context.KeyChanges!.Batches;
        context.KeyChanges = null;
        transaction.EndStatement();
        await KeepKeysAsync(batches).ConfigureAwait(false);
        runner.BeginStatement();
    }

    /// <summary>
    /// Runs the actions first, level by level, so that no check finds a row that another key will delete. No statement is open.
    /// </summary>
    public async ValueTask KeepKeysAsync(List<KeyBatch> batches)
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
            bool isDeferred = batch.Action == KeyAction.NoAction && deferred.IsDeferred(batch.Key);
            if (isDeferred && refusal is null)
            {
                deferred.Add(batch, transaction.Stamp);
                continue;
            }

            try
            {
                await CheckAsync(batch, hasActed).ConfigureAwait(false);
            }
            catch (DbException violation) when (isDeferred && violation.SqlState == SqlStates.ForeignKeyViolation)
            {
                // A rented session defers nothing: a parent that exists stays, and the home handles one that is missing.
                throw refusal!.Refuse(HomeReason.Error);
            }
        }
    }

    /// <summary>Runs all deferred checks at COMMIT. After SET CONSTRAINTS, runs those that are no longer deferred.</summary>
    public async ValueTask CheckDeferredKeysAsync(bool isCommit)
    {
        try
        {
            foreach (KeyBatch batch in await runner.ComputeAsync(() => deferred.Take(isCommit, transaction.Stamp)))
            {
                await (batch.Kind == KeyEvent.Referred ? CheckParentsAsync(batch, mayHaveChanged: true) : CheckChildrenAsync(batch))
                    .ConfigureAwait(false);
            }
        }
        catch (Exception error) when (isCommit && error is DbException or OperationCanceledException)
        {
            // A COMMIT that fails ends its block.
            transaction.Rollback();
            throw;
        }
    }

    /// <summary>SET CONSTRAINTS for the foreign keys of a name; false when there are none.</summary>
    public bool SetKeysMode(ObjectName name, bool isDeferred)
    {
        ForeignKey[] keys =
            [.. transaction.Catalog.Catalog.Relations.OfType<TableDef>().Where(table => (name.Schema ?? table.Schema) == table.Schema)
            .SelectMany(table => table.ForeignKeys).Where(key => key.Name == name.Name)];
        foreach (ForeignKey key in keys)
        {
            if (isDeferred && key.Deferral == Deferral.None)
            {
                throw new DbException(SqlStates.WrongObjectType, $"constraint \"{name.Name}\" is not deferrable", position: name.Position);
            }

            deferred.SetMode(key.Oid, isDeferred, transaction.Stamp);
        }

        return keys.Length > 0;
    }

    /// <summary>
    /// Runs CASCADE, SET NULL or SET DEFAULT as the child's owner. Adds the effects on further keys to <paramref name="batches"/>.
    /// </summary>
    private async ValueTask ActAsync(KeyBatch batch, List<KeyBatch> batches)
    {
        if (await LinkAsync(batch).ConfigureAwait(false) is not { } link)
        {
            return;
        }

        using OwnerRights.Scope owner = ownerRights.Assume(CodeOwner.Of(link.Child), transaction.Catalog, isMaintenance: false);
        foreach (KeyCall call in link.ByParentValues.Act(batch))
        {
            ExecutionContext context = runner.SideContext(transaction.Storage!);
            context.IsKeyAction = true;
            using OpenStatement open = await runner.StartAsync(call.Planned, call.Parameters, context);
            open.Complete();
            if (context.KeyChanges is { } more)
            {
                frame.Memory.Charge(more.Bytes);
                batches.AddRange(more.Batches);
            }
        }
    }

    private ValueTask CheckAsync(KeyBatch batch, bool hasActed)
    {
        if (batch.Kind == KeyEvent.Referred)
        {
            return CheckParentsAsync(batch, mayHaveChanged: hasActed);
        }

        // A default may equal the removed key. An action misses children that its snapshot lacks.
        return batch.Action is KeyAction.NoAction or KeyAction.SetDefault || (batch.Writes && transaction.Storage!.KeepsView)
            ? CheckChildrenAsync(batch)
            : default;
    }

    /// <summary>23503 unless all new values of children have a parent.</summary>
    /// <param name="mayHaveChanged">Children may have changed since. Only those that still have the values count.</param>
    private async ValueTask CheckParentsAsync(KeyBatch batch, bool mayHaveChanged)
    {
        if (await LinkAsync(batch).ConfigureAwait(false) is not { } link
            || await keyRows.WithoutParentAsync(link, batch.Values, areOfChild: true).ConfigureAwait(false) is not { } missing)
        {
            return;
        }

        if ((mayHaveChanged ? await keyRows.FindChildAsync(
            link, link.ByChildValues.Find(missing), isBeyondView: false).ConfigureAwait(false) : missing[0]) is { } orphan)
        {
            throw link.NotPresent(orphan, MayRead(link.Child, link.Key.Columns), evaluation);
        }
    }

    /// <summary>23503 when a child has values that its parent has lost; 40001 when an action could not see that child.</summary>
    private async ValueTask CheckChildrenAsync(KeyBatch batch)
    {
        if (await LinkAsync(batch).ConfigureAwait(false) is not { } link)
        {
            return;
        }

        if (batch.Action is not (KeyAction.Cascade or KeyAction.SetNull)
            && await FindOrphanAsync(link, batch, isBeyondView: false).ConfigureAwait(false) is { } seen)
        {
            throw link.StillReferenced(seen, MayReadParent(link), evaluation);
        }

        if (keyRows.MayMissRows(link.Child) && await FindOrphanAsync(link, batch, isBeyondView: true).ConfigureAwait(false) is { } unseen)
        {
            throw batch.Writes ? WriteTarget.SerializationFailure() : link.StillReferenced(unseen, MayReadParent(link), evaluation);
        }
    }

    /// <summary>
    /// Returns the values of a child whose parent has lost them. Except under RESTRICT, another parent may have them now.
    /// </summary>
    private async ValueTask<Datum[]?> FindOrphanAsync(KeyLink link, KeyBatch batch, bool isBeyondView)
    {
        Datum[]? child = await keyRows.FindChildAsync(link, link.ByParentValues.Find(batch.Values), isBeyondView).ConfigureAwait(false);
        if (child is null || batch.Action == KeyAction.Restrict)
        {
            return child;
        }

        List<Datum[]>? lost = await keyRows.WithoutParentAsync(link, batch.Values, areOfChild: false).ConfigureAwait(false);
        return lost?.Count == batch.Values.Count
            ? child
            : await keyRows.FindChildAsync(link, link.ByParentValues.Find(lost ?? []), isBeyondView).ConfigureAwait(false);
    }

    /// <summary>Returns the current key, with its other table locked against DDL. Null when the transaction has dropped the key.</summary>
    private async ValueTask<KeyLink?> LinkAsync(KeyBatch batch)
    {
        ForeignKey key = batch.Key;
        Transaction current = transaction.Storage!;
        uint other = batch.Kind == KeyEvent.Referred ? key.ParentSpace : key.Space;
        while (current.Schema.Space(other) is not null && current.LockTable(other, TableLockMode.Shared).Wait is { } wait)
        {
            await runner.WaitLockAsync(wait);
        }

        if (transaction.Catalog is var catalog && !ReferenceEquals(catalog, catalogOfKeyLinks))
        {
            catalogOfKeyLinks = catalog;
            keyLinks.Clear();
        }

        return keyLinks.GetValueOrDefault(key.Oid) ?? NewLink(catalog.Catalog, key);
    }

    private KeyLink? NewLink(CatalogSnapshot catalog, ForeignKey key) =>
        catalog.FindTableBySpace(key.Space)?.ForeignKeys.FirstOrDefault(one => one.Id == key.Id) is { } now
            ? keyLinks[key.Oid] = new KeyLink(catalog, now)
            : null;

    private bool MayReadParent(KeyLink link) => MayRead(link.Parent, link.Key.ParentColumns);

    private bool MayRead(TableDef table, IEnumerable<int> ordinals) =>
        KeyLink.MayRead(transaction.Users, ownerRights.Reader, table, ordinals);
}
