using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Plans;

namespace Picodata.Sql.Execution;

/// <summary>An aggregate call that is compiled for batches.</summary>
/// <param name="Required">A row counts only if none of these is NULL.</param>
internal sealed record BatchAggregateCall(
    Func<BatchRun, BatchAggregate> NewState, BatchCondition? Filter, BatchExpression[] Required, BatchTraits Traits)
{
    /// <summary>The traits of an aggregate whose states cannot be merged.</summary>
    private static readonly BatchTraits OnOneThread = new(CanFail: true, IsSerial: true);

    /// <param name="readsTable">The references to the input's rows stay valid.</param>
    /// <param name="isStreamed">Groups come in order. The row form then holds one at a time, so only small states are for batches.</param>
    public static bool CanCompile(AggregateCall call, bool readsTable, bool isStreamed)
    {
        if (!IsBuiltIn(call.Function))
        {
            return false;
        }

        bool isSmall = Mergeable(call.Function) is not null
            || call.Function is { Name: "sum" or "avg", ArgumentTypes: [{ Kind: DatumKind.Double }] };
        return isStreamed ? isSmall && !call.Distinct && call.OrderBy.Count == 0 : readsTable || call.OrderBy.Count == 0;
    }

    /// <summary>True for the built-in <c>count</c>, <c>min</c> and <c>max</c>, and <c>sum</c> and <c>avg</c> of exact numbers.</summary>
    public static bool IsExact(ResolvedFunction function) => IsBuiltIn(function) && Mergeable(function) is not null;

    public static BatchAggregateCall Compile(AggregateCall call, BatchInput[] inputs, BatchExpressionCompiler compiler)
    {
        BatchExpression[] arguments = [.. call.Arguments.Select(compiler.Value)];
        BatchSortKey[] order = compiler.Order(call.OrderBy);
        BatchCondition? filter = compiler.Condition(call.Filter);
        Func<BatchExpression[], BatchAggregate>? mergeable = Mergeable(call.Function);
        BatchTraits own = mergeable is null || call.Distinct || order.Length > 0 ? OnOneThread : BatchTraits.Plain;
        BatchTraits traits = own.With([.. arguments, .. order.Select(key => key.Value)]) + (filter?.Traits ?? default);
        return new BatchAggregateCall(NewState, filter, call.Function.IsStrict ? arguments : [], traits);

        BatchAggregate NewState(BatchRun run)
        {
            BatchAggregate state = mergeable?.Invoke(arguments) ?? new FunctionAggregate(call.Function, arguments, run.Context.Evaluation);
            state = order.Length > 0 ? new OrderedAggregate(state, inputs, order, run) : state;
            return call.Distinct ? new DistinctAggregate(state, arguments) : state;
        }
    }

    /// <summary>The aggregates that merge the parts of other instances have the same names, but no OID.</summary>
    private static bool IsBuiltIn(ResolvedFunction function) => function.Definition is { Oid: not 0, Stored: null };

    /// <summary>Makes the states of a function whose result does not depend on the order of its rows. Null for other functions.</summary>
    private static Func<BatchExpression[], BatchAggregate>? Mergeable(ResolvedFunction function)
    {
        SqlType? type = function.ArgumentTypes.Count == 1 ? function.ArgumentTypes[0] : null;
        return function.Name switch
        {
            "count" => _ => new CountAggregate(),
            "sum" or "avg" when type is { IsInteger: true } || type == SqlType.Numeric =>
                arguments => new SumAggregate(arguments[0], function.Name == "avg", function.ResultType.Kind),
            "min" or "max" when type is not null && OperatorTable.IsOrdered(type) =>
                arguments => new ExtremeAggregate(arguments[0], function.Name == "min" ? -1 : 1),
            _ => null,
        };
    }
}
