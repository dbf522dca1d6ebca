using System.Collections.Concurrent;
using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Plans;
using Picodata.Storage;
using Picodata.Storage.Files;
using ExecutionContext = Picodata.Sql.Execution.ExecutionContext;

namespace Picodata.Sql;

/// <summary>Plans and runs fragments of statements on this instance's rows, for a coordinator on any instance. Thread-safe.</summary>
internal sealed class FragmentRunner(
    Database database, SqlEngineOptions options, CommittedCatalog committed, EngineParameters parameters, TimeProvider time,
    Func<TableDef, TableStatistics> statisticsOf, PlanBudget budget, Random random) : ILocalFragments, IBudgetedCache
{
    private const int MostFragments = 1000;

    private readonly ConcurrentDictionary<string, FragmentPlan> fragments = new(StringComparer.Ordinal);

    /// <summary>The rows that wait here for other replicasets.</summary>
    public Outboxes Outboxes { get; } = new(options.ClientMemory, random.NextInt64(1L << 62));

    /// <inheritdoc/>
    public IndexCursor Open(Transaction transaction, ReadOnlyMemory<byte> fragment, CancellationToken cancel) =>
        Open(transaction, fragment, slice: null, cancel);

    /// <param name="slice">For a fragment of another instance's session; otherwise null.</param>
    public IndexCursor Open(Transaction transaction, ReadOnlyMemory<byte> fragment, TimeSlice? slice, CancellationToken cancel)
    {
        CatalogState catalog = committed.State;
        Fragment asked = Fragment.Read(fragment.Span, catalog.Catalog);
        MemoryShare share = asked.Exchange is not null
            ? Outboxes.Memory
            : new MemoryShare("this session at one replicaset", options.ClientMemory.Limit / 2, options.ClientMemory);
        var work = new FragmentWork(parameters.StatementMemoryLimit, share, slice, cancel);
        try
        {
            work.Enter();
            return Start(transaction, asked, PlanOf(asked, catalog, transaction.Schema), work, cancel);
        }
        catch
        {
            work.Dispose();
            throw;
        }
    }

    public void Clear() =>
        options.Counters.For(0).Count(SqlEvent.FragmentEvicted, fragments.Keys.Count(key => fragments.TryRemove(key, out _)));

    /// <summary>The plan of a fragment for this instance's rows.</summary>
    public PlanNode PlanFragment(
        CatalogSnapshot catalog, string sql, IReadOnlyList<SqlType> types, IReadOnlyList<SqlType[]> brought,
        IReadOnlyList<ExchangedRelation> exchanged, ISpreadTables? indexes = null)
    {
        var options = new BindOptions
        {
            IsFragment = true,
            Brought =
                [.. brought.Select((columns, i) => BroughtRows.Define(i, columns)), .. exchanged.Select(relation => relation.Define())],
        };
        var binder = new Binder(catalog, FunctionTable.BuiltIn, new EvaluationContext(FragmentSettings.Of(sql)), types, options);
        return binder.Bind(SqlParser.ParseStatement(sql)) is BoundQuery { LockedTables.Count: 0 } bound
            ? new Planner(space => database.Statistics(space).Rows, indexes) { Statistics = statisticsOf }.Plan(bound)
            : throw new DbException(SqlStates.InternalError, "a fragment can only read");
    }

    private IndexCursor Start(Transaction transaction, Fragment asked, ExecutablePlan plan, FragmentWork work, CancellationToken cancel)
    {
        var evaluation = new EvaluationContext(FragmentSettings.Of(asked.Sql)) { Time = time, Cancel = cancel };
        evaluation.SetFeature(parameters.Scratch);
        var context = new ExecutionContext(transaction, evaluation, work.Memory)
        {
            Parameters = asked.Values,
            Virtual = asked is { Brought.Count: 0, Exchange: null } ? null : new VirtualScanContext
            {
                Catalog = committed.State.Catalog,
                Transaction = transaction,
                Cancel = cancel,
                Brought = asked.Brought,
                Exchanged = asked.Exchange is null ? null : new ReceivedRows(asked.Exchange, Outboxes, options.ExchangePeers),
            },
        };
        if (asked.Exchange is { Output: not null } sending)
        {
            return new SendingCursor(plan, context, work, sending, Outboxes);
        }

        return new FragmentCursor(plan.Execute(context).Rows!, [.. plan.Columns.Select(column => column.Type)], context, work);
    }

    private ExecutablePlan PlanOf(Fragment asked, CatalogState catalog, DatabaseSchema seen)
    {
        string key = $"{asked.Sql}\u0002{string.Join(',', asked.Types.Select(type => type.Oid))}";
        foreach (BroughtRows rows in asked.Brought)
        {
            key += $"\u0002{string.Join(',', rows.Types.Select(type => type.Oid))}";
        }

        ExchangedRelation[] exchanged = asked.Exchange is null ? [] : [.. asked.Exchange.Inputs.Select(input => input.Relation)];
        foreach (ExchangedRelation relation in exchanged)
        {
            key += "\u0003" + relation.PlanKey;
        }

        SqlStripe counts = options.Counters.For(0);
        if (fragments.TryGetValue(key, out FragmentPlan? kept) && ReferenceEquals(kept.Catalog, catalog) && kept.Indexes.AreIn(seen))
        {
            counts.Count(SqlEvent.FragmentFound);
            return kept.Plan;
        }

        counts.Count(kept is null ? SqlEvent.FragmentMissed : SqlEvent.FragmentStale);
        long allocated = GC.GetAllocatedBytesForCurrentThread();
        var indexes = new ViewedIndexes(seen);
        ExecutablePlan plan = ExecutablePlan.Compile(
            PlanFragment(catalog.Catalog, asked.Sql, asked.Types, [.. asked.Brought.Select(rows => rows.Types)], exchanged, indexes));
        if (indexes.LacksSome || !budget.TryAdmit(this, key, GC.GetAllocatedBytesForCurrentThread() - allocated))
        {
            return plan;
        }

        if (fragments.Count >= MostFragments)
        {
            Clear();
        }

        counts.Count(SqlEvent.FragmentAdded);
        var made = new FragmentPlan(catalog, plan, indexes);
        if (!fragments.TryAdd(key, made))
        {
            counts.Count(SqlEvent.FragmentEvicted);
            fragments[key] = made;
        }

        return plan;
    }

    private sealed record FragmentPlan(CatalogState Catalog, ExecutablePlan Plan, ViewedIndexes Indexes);

    private sealed class FragmentCursor(RowSource rows, SqlType[] types, ExecutionContext context, FragmentWork work) : IndexCursor
    {
        private readonly MsgPackWriter row = new();

        public override ReadOnlySpan<byte> Current => row.WrittenSpan;

        public override bool MoveNext()
        {
            work.Enter();
            if (!rows.MoveNext())
            {
                return false;
            }

            row.Clear();
            Fragment.WriteRow(rows.Current, types, row);
            return true;
        }

        public override void Dispose()
        {
            rows.Dispose();
            context.End();
            work.Dispose();
        }
    }
}
