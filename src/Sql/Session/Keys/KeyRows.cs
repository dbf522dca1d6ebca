using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Storage;
using ExecutionContext = Picodata.Sql.Execution.ExecutionContext;

namespace Picodata.Sql;

/// <summary>Finds and locks the parents and children of foreign keys, on any replicaset. No statement is open between its calls.</summary>
internal sealed class KeyRows(
    SqlEngine engine, SessionTransaction transaction, EvaluationContext evaluation, SessionWork work, SpreadStatements spread,
    SessionPlans plans, StatementRunner runner, DirectAdmission? direct)
{
    /// <summary>This many parents are found within microseconds.</summary>
    private const int BriefKeys = 8;

    /// <summary>An owner borrows a cut for each query without keys. That costs as much as locking this many parents.</summary>
    private const int KeysWorthCuts = 64;

    private const int KeysAtATime = 1000;

    /// <summary>Locks the parents of the values. Returns the values without a parent, or null when there are none.</summary>
    /// <param name="areOfChild">The values have the child's types.</param>
    public async ValueTask<List<Datum[]>?> WithoutParentAsync(KeyLink link, List<Datum[]> all, bool areOfChild)
    {
        (bool areMany, bool isSpread) = (all.Count > BriefKeys, spread.IsAnySpread(link.ParentHolders));
        bool locksByKeys = areMany && isSpread && link.Indexes.ArePrimary && transaction.AllMembersKnow(ClusterFeature.SharedKeyBatches);
        if (isSpread && !locksByKeys && all.Count > (direct is null ? BriefKeys : KeysWorthCuts) && !transaction.Storage!.KeepsView)
        {
            all = await LockManyParentsAsync(link, all, areOfChild).ConfigureAwait(false);
        }

        WaitingTables.RequireRows(link.Parent);
        List<Datum[]>? few = areMany || !isSpread ? null : areOfChild ? all.ConvertAll(values => link.ToParent(values, evaluation)) : all;
        await KeepPlacesAsync(link.ParentHolders, isParent: true).ConfigureAwait(false);
        int? bucket = few is null ? null : BucketOf(link, few);
        ExecutionContext context = await runner.BeginByKeyAsync(link.ParentHolders, areMany, bucket);
        all = locksByKeys ? await LockByKeysAsync(link, all, areOfChild, context) : all;
        List<Datum[]>? missing = null;
        for (int i = 0; i < all.Count; i++)
        {
            evaluation.ThrowIfCancelled();
            Datum[] wanted = few?[i] ?? (areOfChild ? link.ToParent(all[i], evaluation) : all[i]);
            bool isFound;
            while (link.LockParent(wanted, context, out isFound) is { } wait)
            {
                await runner.WaitLockAsync(wait);
            }

            if (!isFound)
            {
                (missing ??= []).Add(all[i]);
            }
        }

        foreach (TableDef holder in missing is null ? [] : link.ParentHolders)
        {
            direct?.AdmitMissingParents(holder, bucket);
        }

        transaction.EndStatement();
        return missing;
    }

    /// <summary>
    /// Returns the key's values in a row that the queries find and that still has them once it is locked. Null when there is no such row.
    /// </summary>
    /// <param name="isBeyondView">The queries read the newest committed rows instead of the transaction's snapshot.</param>
    public async ValueTask<Datum[]?> FindChildAsync(KeyLink link, IEnumerable<KeyCall> queries, bool isBeyondView)
    {
        foreach (KeyCall query in queries)
        {
            // A row that was gone when it was locked may have a new primary key. The search repeats until it finds no new such row.
            var gone = new HashSet<Datum[]>(RowEquality.Instance);
            int known;
            do
            {
                known = gone.Count;
                if (await (isBeyondView ? FindCommittedAsync(link, query, gone) : FindSeenAsync(link, query, gone)).ConfigureAwait(false)
                    is { } values)
                {
                    return values;
                }
            }
            while (gone.Count > known);
        }

        return null;
    }

    /// <summary>True when others may have committed rows of the table that the next statement does not see.</summary>
    public bool MayMissRows(TableDef table) =>
        transaction.Storage is { KeepsView: true } current && (HasNewLeaves(table)
            || table.Holders.Any(holder => !current.SeesAll(holder.SpaceId) || (spread.IsSpread(holder) && !spread.IsNew(holder.Spread!))));

    /// <summary>True when others have changed which spaces hold a partitioned table's rows since the transaction's snapshot.</summary>
    private bool HasNewLeaves(TableDef table) => table.IsRouted
        && engine.State.Catalog.PartitionOf(table.Oid)?.Holders
            .ExceptBy(table.Holders.Select(one => one.SpaceId), one => one.SpaceId).Any() == true;

    /// <summary>Locks parents by their primary keys, in batches. Returns the values whose parents it has not found.</summary>
    private async ValueTask<List<Datum[]>> LockByKeysAsync(KeyLink link, List<Datum[]> all, bool areOfChild, ExecutionContext context)
    {
        List<Datum[]> rest = [];
        foreach (Datum[][] some in all.Chunk(KeysAtATime))
        {
            evaluation.ThrowIfCancelled();
            Datum[][] wanted = areOfChild ? Array.ConvertAll(some, values => link.ToParent(values, evaluation)) : some;
            bool[] isFound = new bool[some.Length];
            foreach (IGrouping<ParentIndex?, int> share in Enumerable.Range(0, some.Length).GroupBy(i => link.Indexes.For(wanted[i])))
            {
                bool[] areFound = [];
                while (share.Key?.LockAll(share.Select(i => wanted[i]), context, out areFound) is { } wait)
                {
                    await runner.WaitLockAsync(wait);
                }

                foreach ((int i, bool found) in share.Zip(areFound))
                {
                    isFound[i] = found;
                }
            }

            rest.AddRange(some.Where((_, i) => !isFound[i]));
        }

        return rest;
    }

    /// <summary>
    /// The same for any unique key, and for members of 0.2.0: one query finds the parents, and a second one shows which still exist once
    /// they are locked. Returns the values that this has not confirmed. Not for a transaction with a fixed snapshot.
    /// </summary>
    private async ValueTask<List<Datum[]>> LockManyParentsAsync(KeyLink link, List<Datum[]> all, bool areOfChild)
    {
        List<Datum[]> wanted = await runner.ComputeAsync(() => areOfChild ? all.ConvertAll(key => link.ToParent(key, evaluation)) : all);
        var proved = new HashSet<Datum[]>(RowEquality.Instance);
        foreach (KeyCall query in link.Parents.Find(wanted.FindAll(values => !RowEquality.HasNull(values))))
        {
            var locked = new HashSet<Datum[]>(
                (await runner.CollectAsync(query.Planned, query.Parameters).ConfigureAwait(false)).Rows, RowEquality.Instance);
            ExecutionContext context = await runner.BeginByKeyAsync(link.ParentHolders, areMany: true);
            foreach ((uint space, ReadOnlyMemory<byte>[] keys) in locked.Select(link.KeyOfParent).GroupBy(row => row.Space, row => row.Key)
                .SelectMany(same => same.Chunk(KeysAtATime).Select(some => (same.Key, some))))
            {
                evaluation.ThrowIfCancelled();
                while (context.ShareKeys(space, keys) is { } wait)
                {
                    await runner.WaitLockAsync(wait);
                }
            }

            transaction.EndStatement();
            proved.UnionWith((await runner.CollectAsync(query.Planned, query.Parameters).ConfigureAwait(false)).Rows.Where(locked.Contains)
                .Select(row => row[..link.Key.Columns.Count]));
        }

        return [.. all.Where((_, i) => !proved.Contains(wanted[i]))];
    }

    /// <summary>Returns null unless all parents are in one known bucket.</summary>
    private static int? BucketOf(KeyLink link, List<Datum[]> all)
    {
        int? bucket = null;
        foreach (Datum[] values in all)
        {
            if (link.BucketOfParent(values) is not { } next || next != (bucket ??= next))
            {
                return null;
            }
        }

        return bucket;
    }

    private async ValueTask<Datum[]?> FindSeenAsync(KeyLink link, KeyCall query, HashSet<Datum[]> gone)
    {
        await KeepPlacesAsync(link.ChildHolders).ConfigureAwait(false);
        ExecutionContext context = runner.SideContext(transaction.Storage!);
        using OpenStatement open = await runner.StartAsync(query.Planned, query.Parameters, context);
        Datum[]? values = await FirstLockedAsync(link, open.Rows!, context, gone).ConfigureAwait(false);
        open.Complete();
        return values;
    }

    /// <summary>Reads in a separate transaction with a new snapshot, and takes the locks in the session's transaction.</summary>
    private async ValueTask<Datum[]?> FindCommittedAsync(KeyLink link, KeyCall query, HashSet<Datum[]> gone)
    {
        WaitingTables.RequireRows(link.Child);
        await KeepPlacesAsync(link.ChildHolders).ConfigureAwait(false);
        ExecutionContext own = await runner.BeginByKeyAsync(link.ChildHolders);
        if (HasNewLeaves(link.Child) || link.ChildHolders.Any(
            holder => !ReferenceEquals(own.Transaction.Schema.Space(holder.SpaceId), engine.Database.Schema.Space(holder.SpaceId))))
        {
            // The plan does not fit the table that other transactions have written.
            throw WriteTarget.SerializationFailure();
        }

        CachedPlan plan = plans.PlanOf(query.Planned);
        direct?.AdmitBeyondView(plan, query.Parameters);
        using Transaction look = engine.Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: true);
        look.BeginStatement();
        SpreadTable[]? tables = direct is null ? plan.SpreadAccesses?.Spread() : null;
        using IShardedTransaction? elsewhere = tables is null ? null : engine.Options.Shards!.Begin(look, IsolationLevel.ReadCommitted);
        ExecutionContext context = runner.SideContext(look);
        (context.Parameters, context.Fragments) = (query.Parameters, engine.Fragments);
        context.Virtual = plan.Plan.Program.ReadsComputed ? runner.VirtualContext(plan.Catalog, look) : null;
        if (elsewhere is not null)
        {
            await elsewhere.BeginStatementAsync(
                plan.SpreadAccesses!.With(tables!, query.Parameters), readsHome: false, work.Token).ConfigureAwait(false);
            context.Spread = new SpreadRows(elsewhere, tables!);
            transaction.WaitsForOwners = true;
        }

        Datum[]? values;
        using (RowSource rows = await runner.ComputeAsync(() => plan.Plan.Execute(context).Rows!))
        {
            values = await FirstLockedAsync(link, rows, own, gone).ConfigureAwait(false);
        }

        context.End();
        elsewhere?.EndStatement();
        transaction.AwaitToo(look.ReadLsn);
        transaction.EndStatement();
        return values;
    }

    /// <param name="gone">Receives the rows that have changed since the query found them.</param>
    private async ValueTask<Datum[]?> FirstLockedAsync(KeyLink link, RowSource rows, ExecutionContext context, HashSet<Datum[]> gone)
    {
        while (rows.MoveNext())
        {
            Datum[] row = rows.Current.ToArray();
            Datum[]? values;
            while (link.LockChild(row, context, out values) is { } wait)
            {
                await runner.WaitLockAsync(wait);
            }

            if (values is not null)
            {
                return values;
            }

            context.Memory.Charge(gone.Add(row) ? StatementMemory.SizeOf(row) : 0);
        }

        return null;
    }

    /// <summary>
    /// Keeps the buckets of tables in place with a writer's lock, because the newest version of a row is read by the newest map.
    /// </summary>
    private async ValueTask KeepPlacesAsync(IReadOnlyList<TableDef> tables, bool isParent = false)
    {
        for (int i = 0; i < tables.Count; i++)
        {
            direct?.AdmitKeyLocks(tables[i], isParent);
            while (((transaction.IsDirect && !KeyedPlan.StaysAtHome(tables[i])) || spread.IsSpread(tables[i]))
                && transaction.Storage!.LockTable(tables[i].SpaceId, TableLockMode.Write).Wait is { } wait)
            {
                await runner.WaitLockAsync(wait);
            }
        }
    }
}
