using Picodata.Core;
using Picodata.Sql.Plans;
using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sql.Execution;

/// <summary>Makes pipelines of nodes that read no outer cells, are not volatile, and have been compiled for rows. One for each plan.</summary>
/// <param name="rowsOf">The ordinary form of a node.</param>
/// <param name="evaluatorOf">That of an expression.</param>
/// <param name="rangeOf">That of a scan's range.</param>
/// <param name="newState">Reserves a slot in <see cref="ExecutionContext.States"/>.</param>
internal sealed class PipelineCompiler(
    Func<PlanNode, CompiledNode> rowsOf, Func<BoundExpression, Evaluator> evaluatorOf, Func<IndexScanNode, RangeShape> rangeOf,
    Func<int> newState)
{
    /// <summary>Stages call each other, and columns are written out where they are used: both have to end somewhere.</summary>
    private const int MostStages = 32, LargestColumn = 256;

    /// <summary>Setting batches up takes about as long as so many rows take one by one.</summary>
    private const int ShortRange = 100;

    private readonly Dictionary<PlanNode, Pipeline?> made = new(ReferenceEqualityComparer.Instance);
    private readonly List<ConstantExpression> constants = [];

    /// <summary>Null for a node that has no form for batches.</summary>
    public Pipeline? Of(PlanNode node)
    {
        if (!made.TryGetValue(node, out Pipeline? pipeline))
        {
            StackGuard.Check();
            made[node] = pipeline = Make(node) is { Stages.Length: <= MostStages } found ? found with { Rows = node.Estimate.Rows } : null;
        }

        return pipeline;
    }

    /// <summary>Null when an aggregate needs the rows one by one, or no table is read in batches.</summary>
    public BatchAggregation? AggregationOf(AggregateNode node)
    {
        bool isSorted = node.Sorted && node.Keys.Count > 0;
        if (node.GroupingSets.Count > 0 || Of(node.Input) is not (({ ReadsTable: true } or { LookedUp.Length: > 0 }) and var rows)
            || !node.Aggregates.All(call => BatchAggregateCall.CanCompile(call, rows.ReadsTable, isSorted)))
        {
            return null;
        }

        Pipeline input = Input(node.Input);
        BatchExpressionCompiler compiler = Over(input.Columns);
        BatchAggregateCall[] calls = [.. node.Aggregates.Select(call => BatchAggregateCall.Compile(call, input.Inputs, compiler))];
        return new BatchAggregation(input, [.. node.Keys.Select(key => compiler.Value(key.Expression))], calls, isSorted);
    }

    /// <summary>Groups by all columns; null when no table is read in batches.</summary>
    public BatchAggregation? AggregationOf(DistinctNode node) =>
        node.Columns.Count > 0 && Of(node.Input) is { ReadsTable: true } && Input(node.Input) is var input ? new BatchAggregation(input, input.Columns, [], IsSorted: false) : null;

    /// <summary>Null unless the rows come from a table: a sort holds references to them.</summary>
    /// <param name="count">Null for all rows.</param>
    public BatchSort? SortOf(PlanNode rows, IReadOnlyList<BoundSortKey> order, BoundExpression? count, BoundExpression? offset)
    {
        if (order.Count == 0 || Of(rows) is not { ReadsTable: true })
        {
            return null;
        }

        Pipeline input = Input(rows);
        BatchExpressionCompiler compiler = Over(input.Columns);
        BatchSortKey[] keys = compiler.Order(order);
        var threshold = new ThresholdCondition(keys[0].Value);
        input = count is null ? input : input.Then(threshold.Traits, _ => (source, _) => new FilteredBatches(source, threshold, null));
        return new BatchSort(input, keys, count is null ? null : evaluatorOf(count), offset is null ? null : evaluatorOf(offset));
    }

    private static (BatchInput Input, BatchExpression[] Columns) Table(TableDef table, IReadOnlyList<int> ordinals)
    {
        var input = new BatchInput([.. ordinals.Select(ordinal => table.Columns[ordinal].Ordinal).Order()]);
        return (input, [.. ordinals.Select(ordinal => new FieldExpression(input, table.Columns[ordinal]))]);
    }

    private static (BatchInput Input, BatchExpression[] Columns) Kept(PlanNode node)
    {
        var input = new BatchInput(null);
        return (input, [.. node.Columns.Select((column, slot) => new KeptExpression(column.Type.Kind, input, slot))]);
    }

    private BatchExpressionCompiler Over(BatchExpression[] slots) => new(slots, evaluatorOf, constants);

    /// <summary>A loop reads its right side only as far as it needs. So that is read at once only where it is a table, and cannot fail.</summary>
    private Pipeline? Make(PlanNode node) => node switch
    {
        TableScanNode { Lookup: not null } => null,
        _ when node.Window is not null || node.Children.Any(input => input.Window is not null) => null,
        FullScanNode { Table.PrimaryIndex: not null } scan => Scan(scan, context => context.OpenCursor(scan.Table.SpaceId, 0, KeyRange.All, false)),
        IndexScanNode { Range.IsContiguous: true } scan => IndexScan(scan),
        PartitionScanNode scan when PartitionBatches.ScansOf(scan) is { } scans => PartitionScan(scan, scans),
        FilterNode filter => Filtered(Input(filter.Input), filter.Condition, filter),
        ProjectNode project => Project(project),
        HashJoinNode { Kind: not (JoinKind.Right or JoinKind.Full) } join => HashJoin(join, join.LeftKeys, join.RightKeys, join.Residual),
        NestedLoopJoinNode { Kind: not (JoinKind.Right or JoinKind.Full), Right: MaterialiseNode, Bindings.Count: 0 } join
            when Of(join.Right) is { ReadsTable: true, Traits.CanFail: false } => HashJoin(join, [], [], join.Condition),
        MaterialiseNode kept when Of(kept.Input) is not null => Input(kept.Input),
        IndexLookupJoinNode join => Lookup(join),
        WindowNode window => Window(window),
        _ => null,
    };

    /// <summary>The pipeline that a node is the end of, or one that begins with its rows.</summary>
    private Pipeline Input(PlanNode node)
    {
        if (Of(node) is { } below)
        {
            return below with { Ends = [.. below.Ends, node] };
        }

        CompiledNode rows = rowsOf(node);
        (BatchInput input, BatchExpression[] columns) = Kept(node);
        return new Pipeline(worker => new RowBatches(input, worker.Run.DisposeAtEnd(rows.Open(worker.Context)), worker), ReadsTable: false, [input], columns)
        {
            Constants = constants,
        };
    }

    private Pipeline IndexScan(IndexScanNode scan)
    {
        RangeShape? range = scan.Range.IsAll ? null : rangeOf(scan);
        BoundExpression?[] bounds = [.. scan.Range.Equal, scan.Range.Lower?.Value, scan.Range.Upper?.Value];
        return Scan(scan, Open) with { IsShort = bounds.All(bound => bound is null or BoundConstant) ? null : IsShort };

        bool IsShort(ExecutionContext context) => (Open(context)?.ReadRows(stackalloc long[ShortRange]) ?? 0) < ShortRange;

        IndexCursor? Open(ExecutionContext context) => PartitionBatches.Open(scan, range, context);
    }

    /// <summary>All conditions are tested in one stage, also where a partition's index has answered some.</summary>
    private Pipeline PartitionScan(PartitionScanNode node, TableScanNode[] scans)
    {
        (BatchInput table, BatchExpression[] columns) = Table(scans[0].Table, scans[0].Ordinals);
        RangeShape?[] ranges = [.. scans.Select(scan => scan is IndexScanNode { Range.IsAll: false } ranged ? rangeOf(ranged) : null)];
        var choice = new ChosenInputs(node, [.. node.Operands.Select(evaluatorOf)]);
        var rows = new Pipeline(Open, ReadsTable: true, [table], columns)
        {
            Rows = node.Estimate.Cost,
            Constants = constants,
            IsShort = IsShort,
        };
        return Conditions.Join(node.Conditions!) is { } filter ? Filtered(rows, filter, node) : rows;

        BatchSource Open(BatchWorker worker)
        {
            ExecutionContext context = worker.Run.Context;
            var inputs = new Queue<(IndexCursor?, NodeStatistics?)>();
            foreach (int place in choice.For(context))
            {
                context.Statistics?.Of(scans[place]).Loops += 1;
                inputs.Enqueue((PartitionBatches.Open(scans[place], ranges[place], context), context.Statistics?.Of(scans[place])));
            }

            return new PartitionBatches(table, inputs, worker);
        }

        bool IsShort(ExecutionContext context)
        {
            Span<long> found = stackalloc long[ShortRange];
            IReadOnlyList<int> places = choice.For(context);
            for (int i = 0; i < places.Count && !found.IsEmpty; i++)
            {
                found = found[(PartitionBatches.Open(scans[places[i]], ranges[places[i]], context)?.ReadRows(found) ?? 0)..];
            }

            return !found.IsEmpty;
        }
    }

    private Pipeline Scan(TableScanNode scan, Func<ExecutionContext, IndexCursor?> open)
    {
        (BatchInput table, BatchExpression[] columns) = Table(scan.Table, scan.Ordinals);

        // the cost of a scan is about the number of rows that it reads
        var rows = new Pipeline(worker => new TableBatches(table, open(worker.Run.Context), worker), ReadsTable: true, [table], columns)
        {
            Rows = scan.Estimate.Cost,
            Constants = constants,
        };
        return scan.Filter is null ? rows : Filtered(rows, scan.Filter, scan);
    }

    /// <summary>The terms before the first one that needs the statement's thread are a stage of their own.</summary>
    private Pipeline Filtered(Pipeline input, BoundExpression filter, PlanNode node)
    {
        BatchExpressionCompiler compiler = Over(input.Columns);
        BatchCondition[] terms = [.. (filter is BoundAnd and ? and.Operands : [filter]).Select(term => compiler.Condition(term)!)];
        int parallel = terms.TakeWhile(term => !term.Traits.IsSerial).Count();
        foreach (BatchCondition[] part in new[] { terms[..parallel], terms[parallel..] }.Where(part => part.Length > 0))
        {
            var condition = new AndCondition(part);
            input = input.Then(condition.Traits, run => (source, _) => new FilteredBatches(source, condition, run.Context.Statistics?.Of(node)));
        }

        return input;
    }

    /// <summary>Takes no stage: a column is computed where it is used.</summary>
    private Pipeline? Project(ProjectNode project)
    {
        Pipeline input = Input(project.Input);
        BatchExpressionCompiler compiler = Over(input.Columns);
        BatchExpression[] columns = [.. project.Outputs.Select(output => compiler.Value(output.Expression))];
        return columns.Any(column => column.Traits.Size > LargestColumn) ? null : input with { Columns = columns };
    }

    /// <summary>Includes the sort below the window. Null unless that sort gets its rows from a table.</summary>
    private Pipeline? Window(WindowNode window)
    {
        BoundExpression[] keys = [.. window.PartitionBy, .. window.OrderBy.Select(key => key.Expression)];
        SortNode? sort = window.Input is SortNode below && below.Keys.Select(key => key.Expression).SequenceEqual(keys) ? below : null;
        PlanNode rows = sort?.Input ?? window.Input;
        if ((sort is null && keys.Length > 0) || keys.Length > ushort.MaxValue || Of(rows) is not { ReadsTable: true })
        {
            return null;
        }

        Pipeline input = Input(rows);
        BatchExpressionCompiler compiler = Over(input.Columns);
        BatchWindowCall[] calls =
            [.. window.Calls.Select(call => BatchWindowCall.Compile(call, WindowCallShape.Of(call, window, evaluatorOf), compiler))];
        return new BatchWindow(input, compiler.Order(sort?.Keys ?? []), window.PartitionBy.Count, calls, sort, newState()).Output();
    }

    private Pipeline Lookup(IndexLookupJoinNode join)
    {
        Pipeline left = Input(join.Left);
        (BatchInput table, BatchExpression[] columns) = Table(join.Table, join.Ordinals);
        BatchExpression[] key = [.. join.Key.Select(Over(left.Columns).Value)];
        ColumnCodec[] codecs = TableCodecs.OfKey(join.Table, join.Index);
        bool isUnique = join.Index.IsUnique && key.Length == join.Index.Parts.Count;

        // a numeric may have more digits than a key can hold
        BatchTraits traits = new BatchTraits(key.Any(part => part.Kind == DatumKind.Numeric)).With(key);
        return Joined(left, join.Kind, join.Condition, traits, new RightSide([table], columns, [join.Table.SpaceId], run =>
            new IndexPartners(run.Context.Transaction.ShareLookups(join.Table.SpaceId, join.Index.Storage.Id, key.Length), table, key, codecs, isUnique)));
    }

    private Pipeline HashJoin(JoinNode join, IReadOnlyList<BoundExpression> leftKeys, IReadOnlyList<BoundExpression> rightKeys, BoundExpression? residual)
    {
        Pipeline left = Input(join.Left) with { IsShort = null }, right = Hashed(join);
        BatchExpression[] probe = [.. leftKeys.Select(Over(left.Columns).Value)], build = [.. rightKeys.Select(Over(right.Columns).Value)];
        for (int i = 0; i < build.Length; i++)
        {
            build[i] = build[i].KeyForm == probe[i].KeyForm ? build[i] : new PlainKeyExpression(build[i]);
        }

        return Joined(left, join.Kind, residual, BatchTraits.Plain.With(probe), new RightSide(right.Inputs, right.Columns, right.LookedUp, run =>
        {
            var partners = new HashedPartners(right.Inputs, probe, build, join is HashJoinNode { IsNullAware: true });
            partners.Fill(new PreparedPipeline(right, run).Open(), run.Tables);
            return partners;
        }));
    }

    /// <summary>
    /// A hash table holds references to stored rows where it can, else the node's rows. A column that is computed
    /// would be so again for each pair, and would not be NULL for a row without partner.
    /// </summary>
    private Pipeline Hashed(JoinNode join)
    {
        if (Of(join.Right) is { ReadsTable: true } rows && rows.Columns.All(column => column is FieldExpression or KeptExpression))
        {
            return Input(join.Right);
        }

        CompiledNode node = rowsOf(join.Right);
        (BatchInput input, BatchExpression[] columns) = Kept(join.Right);
        return new Pipeline(worker => new RowBatches(input, worker.Run.DisposeAtEnd(node.Open(worker.Context)), worker, keepsAll: true), ReadsTable: false, [input], columns)
        {
            Constants = constants,
        };
    }

    private Pipeline Joined(Pipeline left, JoinKind kind, BoundExpression? residual, BatchTraits keys, RightSide right)
    {
        BatchExpression[] both = [.. left.Columns, .. right.Columns];
        BatchCondition? condition = Over(both).Condition(residual);
        bool givesLeftOnly = kind is JoinKind.Semi or JoinKind.Anti;
        Pipeline joined = left.Then(keys + (condition?.Traits ?? default), run =>
        {
            JoinPartners partners = right.Prepare(run);
            return (source, worker) => givesLeftOnly
                ? new MatchedBatches(source, partners, condition, kind == JoinKind.Semi, worker)
                : new JoinedBatches(source, partners, condition, kind == JoinKind.Left, worker);
        });
        joined = joined with { LookedUp = [.. left.LookedUp, .. right.LookedUp] };
        return givesLeftOnly ? joined : joined with { Inputs = [.. left.Inputs, .. right.Inputs], Columns = both };
    }

    private sealed record RightSide(BatchInput[] Inputs, BatchExpression[] Columns, uint[] LookedUp, Func<BatchRun, JoinPartners> Prepare);
}
