using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Storage;
using ExecutionContext = Picodata.Sql.Execution.ExecutionContext;

namespace Picodata.Sql;

/// <summary>How checks of foreign keys reach parents and children, at home and elsewhere. No statement is open before or behind a call.</summary>
public sealed partial class SqlSession
{
    /// <summary>Locks the parents of values; gives those that have none, or null when all have one.</summary>
    /// <param name="areOfChild">They are of the child's types.</param>
    private async ValueTask<List<Datum[]>?> WithoutParentAsync(KeyLink link, List<Datum[]> all, bool areOfChild)
    {
        if (all.Count > BriefKeys)
        {
            await Reach;
            all = IsSpread(link.Parent) && !transaction.Storage!.KeepsView ? await LockManyParentsAsync(link, all, areOfChild).ConfigureAwait(false) : all;
        }

        ExecutionContext context = await BeginByKeyAsync(link.Parent).ConfigureAwait(false);
        await ReachRows;
        List<Datum[]>? missing = null;
        foreach (Datum[] values in all)
        {
            evaluation.ThrowIfCancelled();
            bool isFound;
            while (link.LockParent(areOfChild ? link.ToParent(values, evaluation) : values, context, out isFound) is { } wait)
            {
                await work.WaitLockAsync(wait).ConfigureAwait(false);
                await Reach;
            }

            if (!isFound)
            {
                (missing ??= []).Add(values);
            }
        }

        transaction.EndStatement();
        return missing;
    }

    /// <summary>
    /// Spares a question to another replicaset for each parent: one query finds them, and a second one shows which are still there behind their locks.
    /// Gives the values that this has not proved. Not for a transaction that keeps its view.
    /// </summary>
    private async ValueTask<List<Datum[]>> LockManyParentsAsync(KeyLink link, List<Datum[]> all, bool areOfChild)
    {
        List<Datum[]> wanted = areOfChild ? all.ConvertAll(values => link.ToParent(values, evaluation)) : all;
        var proved = new HashSet<Datum[]>(RowEquality.Instance);
        foreach (KeyCall query in link.Parents.Find(wanted.FindAll(values => !RowEquality.HasNull(values))))
        {
            var locked = new HashSet<Datum[]>((await CollectAsync(query.Planned, query.Parameters).ConfigureAwait(false)).Rows, RowEquality.Instance);
            foreach (Datum[] row in locked)
            {
                evaluation.ThrowIfCancelled();
                while (link.ShareParent(row, transaction.Storage!) is { } wait)
                {
                    await work.WaitLockAsync(wait).ConfigureAwait(false);
                    await Reach;
                }
            }

            proved.UnionWith((await CollectAsync(query.Planned, query.Parameters).ConfigureAwait(false)).Rows.Where(locked.Contains).Select(row => row[..link.Key.Columns.Count]));
        }

        return [.. all.Where((_, i) => !proved.Contains(wanted[i]))];
    }

    /// <summary>
    /// The key's values in a row that the queries give, and that still has them behind its lock; null when there is none.
    /// </summary>
    /// <param name="isBeyondView">The queries read what is committed now, and not the transaction's view.</param>
    private async ValueTask<Datum[]?> FindChildAsync(KeyLink link, IEnumerable<KeyCall> queries, bool isBeyondView)
    {
        foreach (KeyCall query in queries)
        {
            // a row that was gone when it was locked may have another primary key now: it is looked for again, until all that are found were locked before
            var gone = new HashSet<Datum[]>(RowEquality.Instance);
            int known;
            do
            {
                known = gone.Count;
                if (await (isBeyondView ? FindCommittedAsync(link, query, gone) : FindSeenAsync(link, query, gone)).ConfigureAwait(false) is { } values)
                {
                    return values;
                }
            }
            while (gone.Count > known);
        }

        return null;
    }

    private async ValueTask<Datum[]?> FindSeenAsync(KeyLink link, KeyCall query, HashSet<Datum[]> gone)
    {
        await KeepPlacesAsync(link.Child).ConfigureAwait(false);
        ExecutionContext context = KeyContext(transaction.Storage!);
        (_, StatementOutcome outcome) = await StartAsync(query.Planned, query.Parameters, context).ConfigureAwait(false);
        Datum[]? values = await FirstLockedAsync(link, outcome.Rows!, context, gone).ConfigureAwait(false);
        transaction.EndStatement();
        context.End();
        return values;
    }

    /// <summary>Reads in a transaction of its own, which has a new view everywhere, and locks in the session's.</summary>
    private async ValueTask<Datum[]?> FindCommittedAsync(KeyLink link, KeyCall query, HashSet<Datum[]> gone)
    {
        ExecutionContext own = await BeginByKeyAsync(link.Child).ConfigureAwait(false);
        if (!ReferenceEquals(own.Transaction.Schema.Space(link.Child.SpaceId), engine.Database.Schema.Space(link.Child.SpaceId)))
        {
            // the plan is not for the table that others have written
            throw WriteTarget.SerializationFailure();
        }

        CachedPlan plan = PlanOf(query.Planned);
        using Transaction look = engine.Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: true);
        look.BeginStatement();
        SpreadTable[]? spread = plan.SpreadAccesses?.Spread();
        using IShardedTransaction? elsewhere = spread is null ? null : engine.Options.Shards!.Begin(look, IsolationLevel.ReadCommitted);
        ExecutionContext context = KeyContext(look);
        (context.Parameters, context.Fragments, context.Virtual) = (query.Parameters, engine, VirtualContext(plan.Catalog, look));
        if (elsewhere is not null)
        {
            await elsewhere.BeginStatementAsync(plan.SpreadAccesses!.With(spread!, query.Parameters), readsHome: false, work.Token).ConfigureAwait(false);
            context.Spread = new SpreadRows(elsewhere, spread!);
            transaction.WaitsForOwners = true;
        }

        await Reach;
        Datum[]? values = await FirstLockedAsync(link, plan.Plan.Execute(context).Rows!, own, gone).ConfigureAwait(false);
        context.End();
        elsewhere?.EndStatement();
        transaction.AwaitToo(look.ReadLsn);
        transaction.EndStatement();
        return values;
    }

    /// <param name="gone">Gets the rows that are no longer what the query has found.</param>
    private async ValueTask<Datum[]?> FirstLockedAsync(KeyLink link, RowSource rows, ExecutionContext context, HashSet<Datum[]> gone)
    {
        await ReachRows;
        using (rows)
        {
            while (rows.MoveNext())
            {
                Datum[] row = rows.Current.ToArray();
                Datum[]? values;
                while (link.LockChild(row, context, out values) is { } wait)
                {
                    await work.WaitLockAsync(wait).ConfigureAwait(false);
                    await Reach;
                }

                if (values is not null)
                {
                    return values;
                }

                context.Memory.Charge(gone.Add(row) ? StatementMemory.SizeOf(row) : 0);
            }
        }

        return null;
    }

    /// <summary>True when others may have committed rows of the table that the next statement does not see.</summary>
    private bool MayMissRows(TableDef table) =>
        transaction.Storage is { KeepsView: true } current && (!current.SeesAll(table.SpaceId) || (IsSpread(table) && !IsNew(table.Spread!)));

    private bool IsSpread(TableDef table) => table.Spread is not null && engine.Options.Shards is not null && IsSpread(table.SpaceId);

    /// <summary>Begins a statement that reads the newest versions of single rows of a table, which is locked against DDL.</summary>
    private async ValueTask<ExecutionContext> BeginByKeyAsync(TableDef table)
    {
        WaitingTables.RequireRows(table);
        await KeepPlacesAsync(table).ConfigureAwait(false);
        while (true)
        {
            ExecutionContext context = KeyContext(BeginStatement());
            if (!IsSpread(table) || await BeginSpreadAsync(context, SpreadAccesses.ByKey(table, engine.Options.Shards!), [table.Spread!], []).ConfigureAwait(false) is not { } wait)
            {
                return context;
            }

            await work.WaitLockAsync(wait).ConfigureAwait(false);
        }
    }

    /// <summary>The newest version of a row is asked for where the newest map has it. Buckets do not move under the lock of a writer.</summary>
    private async ValueTask KeepPlacesAsync(TableDef table)
    {
        // a trigger may have changed a foreign key
        RefuseInsideDirect(when: direct?.Ticket.Has(table.SpaceId) != true);
        while ((IsSpread(table) || transaction.IsDirect) && transaction.Storage!.LockTable(table.SpaceId, TableLockMode.Write).Wait is { } wait)
        {
            await work.WaitLockAsync(wait).ConfigureAwait(false);
        }
    }
}
