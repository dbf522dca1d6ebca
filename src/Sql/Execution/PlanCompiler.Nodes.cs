using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Plans;

namespace Picodata.Sql.Execution;

/// <summary>Nodes that give rows, to sources.</summary>
internal sealed partial class PlanCompiler
{
    private HashSet<int>? slotTrace;

    /// <summary>Compiles a scan's filter and notes the slots that it reads.</summary>
    private Evaluator? ScanFilter(BoundExpression? filter, out HashSet<int> slots)
    {
        HashSet<int>? before = slotTrace;
        slots = slotTrace = [];
        Evaluator? result = Optional(filter);
        slotTrace = before;
        return result;
    }

    private SlotEvaluator Slot(int slot)
    {
        slotTrace?.Add(slot);
        return new SlotEvaluator(slot);
    }

    private ScanShape Scan(TableDef table, uint indexId, IReadOnlyList<int> ordinals, BoundExpression? condition)
    {
        RowDecoder decoder = RowDecoder.ForColumns(table, ordinals);
        var steps = new List<(RowDecoder, Evaluator)>();
        foreach (List<BoundExpression> terms in FilterSteps(condition))
        {
            Evaluator filter = ScanFilter(Conditions.Join(terms), out HashSet<int> slots)!;
            (RowDecoder wanted, decoder) = decoder.Split(slots);
            steps.Add((wanted, filter));
        }

        return new ScanShape(table.SpaceId, indexId, ordinals.Count, [.. steps], decoder);
    }

    /// <summary>The terms of a filter in their order. One that reads a value which must be allocated begins a new step.</summary>
    private static List<List<BoundExpression>> FilterSteps(BoundExpression? condition)
    {
        var steps = new List<List<BoundExpression>>();
        foreach (BoundExpression term in condition is BoundAnd and ? and.Operands : condition is null ? [] : [condition])
        {
            if (steps.Count == 0 || ExpressionRewriter.Any(term, part => part is BoundSlot && !IsBits(part.Type)))
            {
                steps.Add([]);
            }

            steps[^1].Add(term);
        }

        return steps;
    }

    private KeyShape Key(TableDef table, TableIndex index, IReadOnlyList<BoundExpression> values) =>
        new(Expressions(values), TableCodecs.OfKey(table, index)[..values.Count]);

    private Func<ExecutionContext, RowSource> Values(ValuesNode values)
    {
        Evaluator[][] rows = [.. values.Rows.Select(Expressions)];
        int width = values.Columns.Count;
        return context => new ValuesSource(width, rows, context);
    }

    private Func<ExecutionContext, RowSource> PointGet(PointGetNode point)
    {
        ScanShape shape = Scan(point.Table, point.Index.Storage.Id, point.Ordinals, point.Filter);
        KeyShape key = Key(point.Table, point.Index, point.Key);
        int? fetched = FetchedStateOf(point);
        return context => new PointGetSource(shape, key, context) { Fetched = FetchedIn(context, fetched) };
    }

    private Func<ExecutionContext, RowSource> IndexScan(IndexScanNode scan)
    {
        RangeShape? range = scan.Range.IsAll ? null : Range(scan.Table, scan.Index, scan.Range);
        return RangeScan(scan, scan.Index.Storage.Id, range, scan.Descending);
    }

    private Func<ExecutionContext, RowSource> RangeScan(TableScanNode scan, uint indexId, RangeShape? range, bool descending)
    {
        scope.SharesConstants = true;
        ScanShape shape = Scan(scan.Table, indexId, scan.Ordinals, scan.Filter);
        scope.SharesConstants = false;
        NarrowedScan? narrowed = scan.Lookup is null ? null : new NarrowedScan(
            scan.Table.SpaceId, indexId, descending, range is null ? null : new RangeLookupShape(indexId, range),
            Lookup(scan.Table, scan.Lookup), mayStopEarly: reader.Demand == Demand.Few);
        int? fetched = FetchedStateOf(scan);
        bool hasWholeKeys = scan is IndexScanNode { Index.IsUnique: true } unique && unique.Range.Equal.Count + 1 == unique.Index.Parts.Count;
        return context => new IndexScanSource(shape, range, descending, context.Statistics?.Of(scan), context)
        {
            Narrowed = narrowed,
            ReadsKeysForward = !descending || hasWholeKeys,
            Fetched = FetchedIn(context, fetched),
        };
    }

    private LookupShape Lookup(TableDef table, RowLookup lookup) => StackGuard.Checked(lookup) switch
    {
        TermLookup search => new TermLookupShape(search.Key, search.Sign, Expression(search.Operand)),
        RangeLookup range => new RangeLookupShape(range.Index.Storage.Id, Range(table, range.Index, range.Range)),
        _ => new LookupGroupShape(((LookupGroup)lookup).IsUnion, [.. ((LookupGroup)lookup).Parts.Select(part => Lookup(table, part))]),
    };

    private RangeShape Range(TableDef table, TableIndex index, IndexRange range)
    {
        RangeShape.Next? next = null;
        if (range.Equal.Count < index.Parts.Count)
        {
            IndexPart part = index.Parts[range.Equal.Count];
            ColumnDef column = table.Columns[part.Ordinal];
            next = new RangeShape.Next(TableCodecs.Of(column), part.Descending, column.IsNullable, range.MovesNulls);
        }

        BoundShape? Bound(ScanBound? bound) => bound is null ? null : new BoundShape(
            Expression(bound.Value), bound.Inclusive, [.. Expressions(bound.Further).Zip(TableCodecs.OfKey(table, index).Skip(range.Equal.Count + 1))]);
        return new RangeShape(
            Key(table, index, range.Equal), range.In is null ? null : Expressions(range.In), Optional(range.InArray), Bound(range.Lower), Bound(range.Upper), next);
    }

    private Func<ExecutionContext, RowSource> FullScan(FullScanNode scan)
    {
        if (scan.Table.PrimaryIndex is null)
        {
            return _ => new EmptySource(scan.Ordinals.Count);
        }

        return RangeScan(scan, 0, null, false);
    }

    private Func<ExecutionContext, RowSource> FragmentRows(FragmentNode fragment)
    {
        var shape = new FragmentShape(
            [.. fragment.Scans.Select(scan => scan.Table.SpaceId).Distinct()], joinStates?.Brought, fragment.Sql, Expressions(fragment.Parameters.Select(parameter => parameter.Value)), [.. fragment.Parameters.Select(parameter => parameter.Type)],
            [.. fragment.Columns.Select(column => column.Type)], fragment.Order.Count == 0 ? null : new SortOrder(SortKeys(fragment.Order))) { Exchange = fragment.Exchanged.Count == 0 ? null : joinStates?.Exchange, Key = fragment.Key, UsesTimeZone = fragment.UsesTimeZone };
        return context => new FragmentSource(shape, context);
    }

    /// <summary>Where the fragment of the join that is being compiled finds what is brought, and its <see cref="ExchangeRun"/>.</summary>
    private (int Brought, int Exchange)? joinStates;

    private Func<ExecutionContext, RowSource> Together(TogetherNode together)
    {
        CompiledNode[] brought = [.. together.Brought.Select(Node)];
        CompiledNode apart = Node(together.Apart);
        ExchangeShape[] exchanges = [.. together.Exchanges.Select(node => new ExchangeShape(node, Expressions(node.Query.Parameters.Select(parameter => parameter.Value))))];
        (int, int)? outer = joinStates;
        int state = NextState(), exchangeState = NextState();
        joinStates = (state, exchangeState);
        CompiledNode plan = Node(together.Plan);
        joinStates = outer;
        var shape = new TogetherShape([.. together.Tables.Select(table => table.SpaceId)], brought, plan, apart, state, exchanges, exchangeState);
        return context => new TogetherSource(shape, context);
    }

    private Func<ExecutionContext, RowSource> VirtualScan(VirtualScanNode scan)
    {
        readsComputed = true;
        int[] ordinals = [.. scan.Ordinals];
        Evaluator? filter = Optional(scan.Filter);
        ColumnTests? tests = ColumnTests.Of(scan, Expression);
        return context => new VirtualScanSource(scan.Table, ordinals, filter, context) { Tests = tests };
    }

    private SetCall SetCallOf(ResolvedFunction function, IReadOnlyList<BoundExpression> arguments)
    {
        scope.IsVolatile |= function.Volatility == Volatility.Volatile;
        return new SetCall(function, Expressions(arguments));
    }

    private Func<ExecutionContext, RowSource> FunctionScan(FunctionScanNode scan)
    {
        FunctionColumns[] functions = [.. scan.Functions.Select(source => new FunctionColumns(
            source.SetReturning is null ? null : SetCallOf(source.SetReturning, source.Arguments), Optional(source.Scalar), source.Columns.Count))];
        return context => new FunctionScanSource(functions, scan.WithOrdinality, context);
    }

    private Func<ExecutionContext, RowSource> Filter(FilterNode filter)
    {
        CompiledNode input = Node(filter.Input);
        Evaluator condition = Expression(filter.Condition);
        return context => new FilterSource(input.Open(context), condition, context.Statistics?.Of(filter), context);
    }

    private Func<ExecutionContext, RowSource> Project(ProjectNode project)
    {
        CompiledNode input = Node(project.Input);
        scope.SharesConstants = project.Outputs.Any(output => StatementConstant.HasTextQuery(output.Expression));
        Evaluator[] outputs = scope.Outputs = Expressions(project.Outputs.Select(output => output.Expression));
        scope.SharesConstants = false;
        return context => new ProjectSource(input.Open(context), outputs, context);
    }

    private Func<ExecutionContext, RowSource> ProjectSet(ProjectSetNode project)
    {
        CompiledNode input = Node(project.Input);
        ProjectSetColumn[] items = [.. project.Items.Select(item => new ProjectSetColumn(
            Optional(item.Expression), item.Function is null ? null : SetCallOf(item.Function, item.Arguments)))];
        return context => new ProjectSetSource(input.Open(context), items, context);
    }

    private SortKeyShape[] SortKeys(IEnumerable<BoundSortKey> keys) =>
        [.. keys.Select(key => new SortKeyShape(Expression(key.Expression), key.Descending, key.NullsFirst))];

    private Func<ExecutionContext, RowSource> Sort(SortNode sort)
    {
        CompiledNode input = Node(sort.Input);
        var order = new SortOrder(SortKeys(sort.Keys));
        return context => new SortSource(input.Open(context), order, context);
    }

    private Func<ExecutionContext, RowSource> TopN(TopNNode top)
    {
        CompiledNode input = Node(top.Input);
        var order = new SortOrder(SortKeys(top.Keys));
        Evaluator count = Expression(top.Count);
        Evaluator? offset = Optional(top.Offset);
        return context => new TopNSource(input.Open(context), order, count, offset, context);
    }

    private Func<ExecutionContext, RowSource> Limit(LimitNode limit)
    {
        CompiledNode input = Node(limit.Input);
        Evaluator? count = Optional(limit.Count);
        Evaluator? offset = Optional(limit.Offset);
        Evaluator[]? ties = limit.TieKeys is null ? null : Expressions(limit.TieKeys.Select(key => key.Expression));
        return context => new LimitSource(input.Open(context), count, offset, ties, context);
    }

    private Func<ExecutionContext, RowSource> Distinct(DistinctNode distinct)
    {
        CompiledNode input = Node(distinct.Input);
        return context => new DistinctSource(input.Open(context), context);
    }

    private Func<ExecutionContext, RowSource> DistinctOn(DistinctOnNode distinct)
    {
        CompiledNode input = Node(distinct.Input);
        Evaluator[] keys = Expressions(distinct.Keys);
        return context => new DistinctOnSource(input.Open(context), keys, context);
    }

    private Func<ExecutionContext, RowSource> Materialise(MaterialiseNode materialise)
    {
        CompiledNode input = Node(materialise.Input);
        return context => new MaterialiseSource(input.Open(context), input.IsFixed, context);
    }

    private static bool IsBits(SqlType type) =>
        type.Kind is DatumKind.Int or DatumKind.Bool or DatumKind.Date or DatumKind.Time or DatumKind.Timestamp;

    private AggregateShape AggregateCallOf(AggregateCall call) =>
        new(call.Function, Expressions(call.Arguments), call.Distinct, Optional(call.Filter), SortKeys(call.OrderBy)) { KeyArguments = call.KeyArguments };

    private Func<ExecutionContext, RowSource> Aggregate(AggregateNode aggregate)
    {
        CompiledNode input = Node(aggregate.Input);
        var shape = new AggregationShape(
            Expressions(aggregate.Keys.Select(key => key.Expression)), [.. aggregate.Aggregates.Select(AggregateCallOf)],
            aggregate.Keys.Count == 1 && IsBits(aggregate.Keys[0].Expression.Type),
            aggregate.GroupingSets.Count == 0 ? null : [.. aggregate.GroupingSets.Select(set => set.ToArray())])
        {
            Groupings = [.. aggregate.Groupings.Select(keys => aggregate.GroupingSets.Select(set => GroupingOf(keys, set)).ToArray())],
        };
        return aggregate.Sorted && shape.Keys.Length > 0 && shape.Sets is null
            ? context => new SortedAggregateSource(shape, input.Open(context), context)
            : context => new HashAggregateSource(shape, input.Open(context), context);
    }

    /// <summary>What GROUPING of some keys is for rows of a grouping set.</summary>
    private static Datum GroupingOf(IReadOnlyList<int> keys, IReadOnlyList<int> set) => Datum.Int(keys.Aggregate(0L, (bits, key) => (bits << 1) | (set.Contains(key) ? 0L : 1L)));

    private Func<ExecutionContext, RowSource> Window(WindowNode window)
    {
        CompiledNode input = Node(window.Input);
        WindowShape shape = WindowShape.Of(window, Expression);
        return context => new WindowSource(shape, input.Open(context), context);
    }

    private Func<ExecutionContext, RowSource> HashJoin(HashJoinNode join)
    {
        CompiledNode left = Node(join.Left);
        CompiledNode right = Node(join.Right);
        var shape = new HashJoinShape(
            join.Kind, join.IsNullAware, Expressions(join.LeftKeys), Expressions(join.RightKeys),
            join.RightKeys.Count == 1 && IsBits(join.RightKeys[0].Type) && IsBits(join.LeftKeys[0].Type),
            Optional(join.Residual), right.IsFixed, left.Width, right.Width);
        if (shape.BitsKey && join is { Kind: JoinKind.Inner or JoinKind.Semi, Left: TableScanNode scan, LeftKeys: [BoundSlot key] }
            && join.Estimate.Rows * 2 <= scan.Estimate.Rows)
        {
            shape = shape with { ScanKey = RowDecoder.ForColumns(scan.Table, [scan.Ordinals[key.Slot]]) };
        }

        return context => new HashJoinSource(shape, left.Open(context), right.Open(context), context);
    }

    private Func<ExecutionContext, RowSource> NestedLoop(NestedLoopJoinNode join)
    {
        CompiledNode left = Node(join.Left);
        CellBinding[] bindings = Bindings(join.Bindings);
        CompiledNode right = Inner(join.Right, join.Bindings);
        var shape = new NestedLoopShape(join.Kind, Optional(join.Condition), bindings, left.Width, right.Width);
        return context => new NestedLoopSource(shape, left.Open(context), right.Open(context), context);
    }

    private Func<ExecutionContext, RowSource> IndexLookup(IndexLookupJoinNode join)
    {
        CompiledNode left = Node(join.Left);
        var shape = new IndexLookupShape(
            join.Kind, Scan(join.Table, join.Index.Storage.Id, join.Ordinals, null), Key(join.Table, join.Index, join.Key),
            join.Index.IsUnique && join.Key.Count == join.Index.Parts.Count, Optional(join.Condition), left.Width)
        {
            ReadAhead = PaceFor(reader.Demand),
        };
        return context => new IndexLookupSource(shape, left.Open(context), context);
    }

    private Func<ExecutionContext, RowSource> Append(AppendNode append)
    {
        CompiledNode[] inputs = [.. append.Inputs.Select(Node)];
        return context => new AppendSource(Array.ConvertAll(inputs, input => input.Open(context)));
    }

    private Func<ExecutionContext, RowSource> PartitionScan(PartitionScanNode scan)
    {
        CompiledNode[] inputs = [.. scan.Inputs.Select(Node)];
        var choice = new ChosenInputs(scan, Expressions(scan.Operands));
        SortOrder? order = scan.Order.Count == 0 ? null : new SortOrder(SortKeys(scan.Order));
        return context => new PartitionSource(inputs, choice, order, context);
    }

    private Func<ExecutionContext, RowSource> SetOperation(SetOperationNode operation)
    {
        CompiledNode left = Node(operation.Left);
        CompiledNode right = Node(operation.Right);
        return context => SetOperationSource.Open(operation, left, right, context);
    }

    private CommonTableShape DefineTable(CommonTable table)
    {
        var shape = new CommonTableShape(NextState(), Node(table.Plan), table.IsStreamed);
        commonTables[table.Id] = shape;
        return shape;
    }

    private Func<ExecutionContext, RowSource> With(WithNode with)
    {
        CommonTableShape[] tables = [.. with.Tables.Select(DefineTable)];
        CompiledNode body = Node(with.Body);
        return context =>
        {
            var dependent = new List<CommonTableRows>();
            foreach (CommonTableShape table in tables)
            {
                var rows = new CommonTableRows(table.Plan!.Open(context), table.Plan.Width, context, table.IsStreamed);
                context.States[table.State] = rows;
                if (!table.Plan.IsFixed)
                {
                    dependent.Add(rows);
                }
            }

            return new WithSource(body.Open(context), [.. dependent]);
        };
    }

    private Func<ExecutionContext, RowSource> CteScan(CteScanNode scan)
    {
        CommonTableShape table = commonTables[scan.Id];
        if (table.Plan is null)
        {
            scope.WorkTables.Add(scan.Id);
        }
        else
        {
            scope.Cells.UnionWith(table.Plan.FreeCells);
            scope.WorkTables.UnionWith(table.Plan.WorkTables);
            scope.IsVolatile |= table.Plan.IsVolatile;
            scope.IsRecursive |= table.Plan.IsRecursive;
            scope.LocksPerRow |= table.Plan.LocksPerRow;
        }

        int width = scan.Columns.Count;
        return context => new CommonTableScanSource(table.State, width, context);
    }

    private Func<ExecutionContext, RowSource> RecursiveUnion(RecursiveUnionNode union)
    {
        scope.IsRecursive = true;
        CompiledNode initial = Node(union.Initial);
        var table = new CommonTableShape(NextState(), null);
        commonTables[union.Id] = table;
        CompiledNode step = Inner(union.Step, [], union.Id);
        return context => new RecursiveUnionSource(initial.Open(context), step.Open(context), table.State, union.Distinct, context);
    }
}
