using Picodata.Core;
using Picodata.Sql.Plans;

namespace Picodata.Sql.Execution;

/// <summary>
/// The terms of a system view's filter that read one column each. The view asks them before it makes the rows of an object.
/// </summary>
internal sealed class ColumnTests(int width, (int Ordinal, int Slot, Evaluator Term)[] tests)
{
    /// <summary>Returns null when the filter has no such term.</summary>
    public static ColumnTests? Of(VirtualScanNode scan, Func<BoundExpression, Evaluator> compile)
    {
        List<BoundExpression> terms = Conditions.Terms(scan.Filter);
        (int, int, Evaluator)[] tests =
        [
            .. from term in terms
               let slot = SlotOf(term)
               where slot >= 0
               select (scan.Ordinals[slot], slot, compile(term)),
        ];
        return tests.Length == 0 ? null : new ColumnTests(scan.Ordinals.Count, tests);
    }

    /// <summary>The <see cref="VirtualScanContext.MayPass"/> of one scan.</summary>
    public Func<int, Datum, bool> For(ExecutionContext context)
    {
        var row = new Datum[width];
        return (ordinal, value) =>
        {
            bool passes = true;
            foreach ((int tested, int slot, Evaluator term) in tests)
            {
                row[slot] = value;
                passes = passes && (tested != ordinal || term.Holds(row, context));
            }

            return passes;
        };
    }

    /// <summary>The slot that a term compares with known values; -1 for other terms. Such a comparison cannot fail.</summary>
    private static int SlotOf(BoundExpression term) => term switch
    {
        BoundComparison { Left: var left, Right: var right } => IsKnown(right) ? SlotIn(left) : IsKnown(left) ? SlotIn(right) : -1,
        BoundInList list when list.Items.All(IsKnown) => SlotIn(list.Operand),
        BoundQuantified { Comparison: not null } any when IsKnown(any.Array) => SlotIn(any.Left),
        _ => -1,
    };

    private static int SlotIn(BoundExpression value) => Conditions.Bare(value) is BoundSlot slot ? slot.Slot : -1;

    private static bool IsKnown(BoundExpression value) => Conditions.Bare(value) is BoundConstant or BoundParameter or BoundExecParameter;
}
