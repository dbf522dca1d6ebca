using Picodata.Core;

namespace Picodata.Sql;

// What a condition says of one column holds for those that are joined to it: a.k = 7 AND a.k = b.k says b.k = 7. With spread tables that tells the one place where the rows of both are.
public sealed partial class Planner
{
    /// <summary>The plan may run as a direct statement, which has to name the distribution key of each table.</summary>
    public bool IsForOwner { get; init; }

    /// <summary>A placed table needs no key, so its owner plans as one replicaset does.</summary>
    private bool IsSpread(BoundSource? source)
    {
        StackGuard.Check();
        return source switch
        {
            BoundTableSource { Table: var table } when spreadTables is null => IsForOwner && table.Spread is { Replicaset: null },
            BoundTableSource { Table: var table } => table.Holders.Any(spreadTables.IsSpread),
            BoundJoin join => IsSpread(join.Left) || IsSpread(join.Right),
            _ => false,
        };
    }

    /// <summary>Adds what follows for inner joins.</summary>
    private void AddImplied(Block block)
    {
        AddListsOfAlternatives(block);
        if (!block.Units.Exists(unit => IsSpread(unit.Table)))
        {
            if (block.Units.Count > 1)
            {
                // no index leads from a joined row into a subquery, but a value does
                block.Terms.AddRange(Implied(block.Terms, block.Terms, column => block.UnitOf.TryGetValue(column.Range, out int unit) && block.Units[unit].Table is null));
            }

            return;
        }

        for (int found = -1; found != block.Terms.Count;)
        {
            found = block.Terms.Count;
            block.Terms.AddRange(Implied(block.Terms, block.Terms, column => block.UnitOf.ContainsKey(column.Range)));
        }
    }

    /// <summary>
    /// <c>(k, n) IN ((1, 2), (3, 4))</c> implies <c>k IN (1, 3)</c>. That list names the places of a distribution key. It also lets an
    /// index serve more alternatives than a union of lookups takes.
    /// </summary>
    private void AddListsOfAlternatives(Block block)
    {
        foreach (BoundOr or in block.Terms.OfType<BoundOr>().ToArray())
        {
            foreach (BoundColumn column in Conditions.Terms(or.Operands[0]).Select(ColumnOfValues).OfType<BoundColumn>().Distinct())
            {
                if (IsUseful(or, column) && Disjunctions.Keep(or, term => column.Equals(ColumnOfValues(term))) is { } kept
                    && Conditions.Terms(kept) is [BoundInList list])
                {
                    block.Terms.Add(list with { Items = [.. list.Items.Distinct()] });
                    CountColumns(block.Terms[^1]);
                }
            }
        }

        bool IsUseful(BoundOr or, BoundColumn column) =>
            block.UnitOf.TryGetValue(column.Range, out int unit) && block.Units[unit].Table is { Table: var table } source
            && ((IsSpread(source) && table.Distribution.Columns.Contains(column.Column))
                || (or.Operands.Count > LookupChoice.MostBranches && table.Indexes.Any(index => index.Parts[0].Ordinal == column.Column)));
    }

    /// <summary>Conditions that some columns equal values, as they follow for others.</summary>
    /// <param name="known">Hold for the rows that are joined.</param>
    /// <param name="joins">Conditions of the join.</param>
    /// <param name="isWanted">Columns that are asked about.</param>
    private List<BoundExpression> Implied(IReadOnlyList<BoundExpression> known, IReadOnlyList<BoundExpression> joins, Func<BoundColumn, bool> isWanted)
    {
        var implied = new List<BoundExpression>();
        foreach (BoundExpression term in known)
        {
            if (ColumnOfValues(term) is not { } column)
            {
                continue;
            }

            foreach (BoundExpression join in joins)
            {
                if (join is not BoundComparison { Operator: ComparisonOperator.Equal, Left: BoundColumn left, Right: BoundColumn right } || left.Type != right.Type
                    || (left.Equals(column) ? right : right.Equals(column) ? left : null) is not { } other || !isWanted(other))
                {
                    continue;
                }

                BoundExpression same = ExpressionRewriter.Rewrite(term, part => column.Equals(part) ? other : null);
                if (!known.Contains(same) && !joins.Contains(same) && !implied.Contains(same))
                {
                    CountColumns(same);
                    implied.Add(same);
                }
            }
        }

        return implied;
    }

    /// <summary>The column that a condition says to be one of some values; else null.</summary>
    private static BoundColumn? ColumnOfValues(BoundExpression term) => term switch
    {
        BoundComparison { Operator: ComparisonOperator.Equal, Left: BoundColumn column, Right: BoundConstant or BoundParameter } => column,
        BoundComparison { Operator: ComparisonOperator.Equal, Left: BoundConstant or BoundParameter, Right: BoundColumn column } => column,
        BoundInList { Negated: false, Operand: BoundColumn column } list when list.Items.All(item => item is BoundConstant or BoundParameter) => column,
        _ => null,
    };
}
