namespace Picodata.Sql;

/// <summary>Recognises queries whose only aggregates are <c>min</c> and <c>max</c> of indexed columns.</summary>
internal static class ExtremeKeys
{
    /// <summary>Returns the order in which each call's value comes first; null when indexes cannot answer the query.</summary>
    public static List<BoundSortKey>? Of(BoundTableSource table, List<BoundExpression> targets, BoundExpression? where)
    {
        List<BoundSortKey?> keys = [];
        foreach (BoundExpression target in targets)
        {
            ExpressionRewriter.Visit(target, node =>
            {
                keys.AddRange(node is BoundAggregate call ? [KeyOf(table, call)] : []);
                return node is not BoundAggregate;
            });
        }

        // A condition can be planned only once.
        BoundExpression[] conditions = [.. new[] { where, table.Policy }.OfType<BoundExpression>()];
        keys = [.. keys.Distinct()];
        return keys.Count == 0 || keys.Contains(null) || (keys.Count > 1 && conditions.Length > 0)
            || conditions.Concat(targets).Any(Conditions.HasSubquery)
            ? null
            : [.. keys.OfType<BoundSortKey>()];
    }

    /// <summary>The conditions of the scan for one key, which skips its NULLs.</summary>
    public static List<BoundExpression> ConditionsOf(BoundTableSource table, BoundSortKey key, BoundExpression? where)
    {
        bool isNullable = table.Table.Columns[((BoundColumn)key.Expression).Column].IsNullable;
        return [.. new[] { where, isNullable ? new BoundIsNull(key.Expression, Negated: true) : null }.OfType<BoundExpression>()];
    }

    private static BoundSortKey? KeyOf(BoundTableSource table, BoundAggregate call) =>
        call is { Function: { Name: "min" or "max", Definition.Stored: null }, Filter: null, Arguments: [BoundColumn column] }
        && ReferenceEquals(column.Range, table.Range)
        && table.Table.Indexes.Any(index => index.IsUsable && index.Parts.Any(part => part.Ordinal == column.Column))
            ? new BoundSortKey(column, Descending: call.Function.Name == "max", NullsFirst: call.Function.Name == "min")
            : null;
}
