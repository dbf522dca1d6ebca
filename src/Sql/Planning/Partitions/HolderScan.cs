namespace Picodata.Sql;

/// <summary>One holder of a routed table as a table of its own. Rewrites the statement's expressions for the holder's columns.</summary>
internal sealed class HolderScan
{
    private readonly BoundTableSource named;
    private readonly Partition partition;

    public HolderScan(BoundTableSource named, Partition holder)
    {
        (this.named, partition, Holder) = (named, named.Table.Partition!, holder);
        TableIndex? index = named.IndexedBy is null ? null
            : IndexShapes.InHolder(partition, named.IndexedBy, holder.IsLeaf ? holder : partition.Leaves.First(leaf => leaf.IsInRoot));
        Source = Binder.TableSource(holder.Table, named.Range.Alias, index);
        Source.Policy = named.Policy is null ? null : BoundConstant.True;
        Bound = holder.IsLeaf ? null : partition.Router.Condition(partition, Source.Range);
    }

    public Partition Holder { get; }

    public BoundTableSource Source { get; }

    /// <summary>Selects the named table's rows among those that are still in the root. Null when the holder has no others.</summary>
    public BoundExpression? Bound { get; }

    /// <summary>True when an expression reads only columns of the routed table that every holder has.</summary>
    public static bool FitsAll(BoundExpression expression, BoundRange range) => !ExpressionRewriter.Any(
        expression, node => node is BoundSubquery || (node is BoundColumn column && column.Range == range && IsComputed(column)));

    /// <summary>The hidden columns of a routed table are not stored in its holders.</summary>
    public static bool IsComputed(BoundColumn column) => column.Range.Columns[column.Column].IsHidden;

    /// <summary>What a column of the routed table is over the holder's columns.</summary>
    public BoundExpression ValueOf(int ordinal) => named.Table.Columns[ordinal] switch
    {
        { IsHidden: false } => Source.Range.ValueOf(partition.OrdinalIn(Holder, ordinal)),
        { Name: ReachedTables.RowKeyColumn } => RowKeys.Of(Holder, Source.Range),
        _ when IsRowId(ordinal) => RowKeys.IdOf(Holder, Source.Range),
        var other => BoundConstant.NullOf(other.Type),
    };

    public BoundExpression Over(BoundExpression expression) => ExpressionRewriter.Rewrite(
        expression, node => node is BoundColumn column && column.Range == named.Range ? ValueOf(column.Column) : null);

    public OrderWish? Over(OrderWish? wish) =>
        wish is null || !wish.Keys.All(key => FitsAll(key.Expression, named.Range))
            ? null
            : wish with { Keys = [.. wish.Keys.Select(key => key with { Expression = Over(key.Expression) })] };

    /// <summary>The conditions of the holder's scan: the bound first, so that no other condition sees a row of another partition.</summary>
    public List<BoundExpression> ConditionsOf(SplitConditions conditions)
    {
        List<BoundExpression> terms = Conditions.Terms(Bound);
        return [.. terms, .. conditions.Below.Select(Over), .. conditions.Above.SelectMany(Implied)];
    }

    /// <summary>Lets the primary index find the row that <c>WHERE CURRENT OF</c> or a <c>ctid</c> names.</summary>
    private IEnumerable<BoundExpression> Implied(BoundExpression condition) =>
        condition is not BoundComparison { Operator: ComparisonOperator.Equal, Left: BoundColumn column, Right: var value }
            || column.Range != named.Range || !Conditions.IsFixedFor(value, named.Range) || value.Type.Kind != column.Type.Kind ? []
        : named.Table.Columns[column.Column].Name == ReachedTables.RowKeyColumn ? RowKeys.KeyEquals(Holder, Source.Range, value)
        : IsRowId(column.Column) ? RowKeys.IdEquals(Holder, Source.Range, value)
        : [];

    private bool IsRowId(int ordinal) => named.Table.Columns[ordinal].IsHidden && named.Table.PrimaryIndex!.Parts[0].Ordinal == ordinal;
}
