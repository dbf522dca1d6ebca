using Picodata.Core;

namespace Picodata.Sql.Execution;

/// <summary>x [NOT] IN (parameters): the list is hashed once in an execution.</summary>
internal sealed class ParameterSetEvaluator(Evaluator operand, Evaluator[] items, bool negated, int state) : ConditionEvaluator
{
    public override Truth Test(Datum[] row, ExecutionContext context) =>
        ((InSetEvaluator)(context.States[state] ??= Hash(context))).Test(row, context);

    private InSetEvaluator Hash(ExecutionContext context) =>
        new(operand, new ValueSet(Array.ConvertAll(items, item => item.Evaluate([], context))), negated);
}
