using Picodata.Core;

namespace Picodata.Sql;

// A LEFT JOIN that only adds columns waits until the inner joins around it are done, so that those can be put in any order:
//
//   (a LEFT JOIN b) JOIN c   ->   (a JOIN c) LEFT JOIN b
public sealed partial class Planner
{
    /// <param name="where">Terms that hold for the whole tree.</param>
    private BoundSource PostponeLeftJoins(BoundSource source, List<BoundExpression> where)
    {
        StackGuard.Check();
        return source is BoundJoin { Kind: JoinKind.Inner or JoinKind.Cross } join && !IsSpread(join)
            ? JoinBelow(join, PostponeLeftJoins(join.Left, where), PostponeLeftJoins(join.Right, where), where)
            : source;
    }

    private BoundJoin JoinBelow(BoundJoin inner, BoundSource left, BoundSource right, List<BoundExpression> where)
    {
        StackGuard.Check();
        return (left, right) switch
        {
            (BoundJoin first, _) when CanWait(first, right, inner.Condition, where) =>
                new BoundJoin(JoinKind.Left, JoinBelow(inner, first.Left, right, where), first.Right, first.Condition),
            (_, BoundJoin second) when CanWait(second, left, inner.Condition, where) =>
                new BoundJoin(JoinKind.Left, JoinBelow(inner, left, second.Left, where), second.Right, second.Condition),
            _ => new BoundJoin(inner.Kind, left, right, inner.Condition),
        };
    }

    /// <summary>True for a LEFT JOIN of a table that nothing ties to <paramref name="other"/>.</summary>
    private bool CanWait(BoundJoin join, BoundSource other, BoundExpression? on, List<BoundExpression> where)
    {
        if (join is not { Kind: JoinKind.Left, Right: BoundTableSource { Range: var added }, Condition: { } own } || Conditions.IsVolatile(own))
        {
            return false;
        }

        List<BoundRange> others = RangesWithin(other);
        bool isTied = on is not null && Reads(on, added.Equals);
        QueryWalker.VisitSource(other, node => isTied |= node is BoundColumn column && column.Range == added);
        return !isTied && !where.Exists(term => Reads(term, added.Equals) && Reads(term, others.Contains));
    }
}
