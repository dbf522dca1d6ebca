using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql.Execution;

/// <summary>
/// A long OR whose branches give values to the same columns, as <c>(a, b) IN ((1, 2), ...)</c> does. The values are hashed once for each
/// execution.
/// </summary>
/// <param name="rows">For each branch, one value for each column.</param>
/// <param name="plain">The OR itself. It tells false from unknown when a NULL is involved.</param>
internal sealed class RowSetEvaluator(int[] slots, Evaluator[][] rows, OrEvaluator plain, int state) : ConditionEvaluator
{
    private const int LeastBranches = 16;

    /// <summary>Returns the slots of the columns and the values of each branch. Null for any other OR, and for a short one.</summary>
    public static (int[] Slots, BoundExpression[][] Rows)? PartsOf(BoundOr or)
    {
        if (or.Operands.Count < LeastBranches || PairsOf(or.Operands[0]) is not { } first)
        {
            return null;
        }

        int[] slots = Array.ConvertAll(first, pair => pair.Slot);
        var rows = new BoundExpression[or.Operands.Count][];
        for (int i = 0; i < rows.Length; i++)
        {
            if (PairsOf(or.Operands[i]) is not { } pairs || !pairs.Select(pair => pair.Slot).SequenceEqual(slots))
            {
                return null;
            }

            rows[i] = Array.ConvertAll(pairs, pair => pair.Value);
        }

        return (slots, rows);
    }

    public override Truth Test(Datum[] row, ExecutionContext context)
    {
        var values = (Values)(context.States[state] ??= Hash(context));
        var key = new Datum[slots.Length];
        for (int i = 0; i < key.Length; i++)
        {
            key[i] = row[slots[i]];
        }

        return RowEquality.HasNull(key) ? plain.Test(row, context)
            : values.Rows.Contains(key) ? Truth.True
            : values.HasNull ? plain.Test(row, context)
            : Truth.False;
    }

    private static (int Slot, BoundExpression Value)[]? PairsOf(BoundExpression branch)
    {
        IReadOnlyList<BoundExpression> terms = branch is BoundAnd and ? and.Operands : [branch];
        var pairs = new (int, BoundExpression)[terms.Count];
        for (int i = 0; i < pairs.Length; i++)
        {
            if (terms[i] is not BoundComparison { Operator: ComparisonOperator.Equal } equal
                || Conditions.Bare(equal.Left) is not BoundSlot { Type.Kind: not (DatumKind.Record or DatumKind.Array) } column
                || Conditions.Bare(equal.Right) is not (BoundConstant or BoundParameter) || equal.Right.Type.Kind != column.Type.Kind)
            {
                return null;
            }

            pairs[i] = (column.Slot, equal.Right);
        }

        return pairs;
    }

    private Values Hash(ExecutionContext context)
    {
        Datum[][] all = Array.ConvertAll(rows, values => Array.ConvertAll(values, value => value.Evaluate([], context)));
        return new Values(new HashSet<Datum[]>(all, RowEquality.Instance), Array.Exists(all, values => RowEquality.HasNull(values)));
    }

    private sealed record Values(HashSet<Datum[]> Rows, bool HasNull);
}
