using Picodata.Core;

namespace Picodata.Sql;

/// <summary>
/// Gives a <see cref="Partition"/> the members that need its bound key. Each is computed when it is first needed. Two threads may both
/// compute it, with equal results.
/// </summary>
internal static class BoundPartition
{
    extension(Partition partition)
    {
        /// <summary>Of a table that has a parent.</summary>
        public PartitionBound Bound =>
            Of(partition).Bound ??= PartitionBound.Decode(partition.Table.PartitionLink!.Bound, partition.Parent!.KeyTypes);

        /// <summary>Of a partitioned table.</summary>
        public IReadOnlyList<SqlType> KeyTypes => Of(partition).KeyTypes ??= [.. OwnKeys(partition).Select(key => key.Type)];

        /// <summary>Of a partitioned table.</summary>
        public PartitionFinder Finder => Of(partition).Finder ??= new PartitionFinder(partition.Children);

        /// <summary>The same for all tables of a tree.</summary>
        public PartitionRouter Router => Of(partition.Root).Router ??= new PartitionRouter(partition.Root);

        /// <summary>The partition key over a range that has the root's columns.</summary>
        public BoundExpression[] KeysOver(BoundRange range) =>
        [
            .. OwnKeys(partition).Select(key => ExpressionRewriter.Rewrite(
                key, node => node is BoundColumn column ? range.ValueOf(partition.RootOrdinal(column.Column)) : null)),
        ];

        /// <summary>Shows a range of the table with the root's columns. The root's hidden columns are NULL in it.</summary>
        public BoundRange AsRoot(BoundRange range)
        {
            IReadOnlyList<ColumnDef> columns = partition.Root.Table.Columns;
            return partition.Parent is null ? range : new BoundRange(range.Alias, Ranges.ColumnsOfRelation(partition.Root.Table))
            {
                StandsFor = [.. columns.Select(column =>
                    partition.OwnOrdinal(column.Ordinal) is >= 0 and var own ? range.ValueOf(own) : BoundConstant.NullOf(column.Type))],
            };
        }

        /// <summary>The partition keys of the whole tree over a row of this table, whose slots are its ordinals.</summary>
        public BoundExpression[] RouteKeys() =>
            partition.Router.Keys(column => new BoundSlot(partition.OwnOrdinal(column.Column), column.Type));

        /// <summary>True when a partition key of the tree reads a column of this table.</summary>
        public bool IsInKeys(int ordinal) =>
            partition.RouteKeys().Any(key => ExpressionRewriter.Any(key, node => node is BoundSlot slot && slot.Slot == ordinal));
    }

    private static Form Of(Partition partition) => (Form)(partition.BoundForm ??= new Form());

    private static IReadOnlyList<BoundExpression> OwnKeys(Partition partition) =>
        Of(partition).Keys ??= IndexExpressions.Bind(partition.Catalog, partition.Table, partition.Table.PartitionKey!).Keys;

    private sealed class Form
    {
        public IReadOnlyList<BoundExpression>? Keys { get; set; }

        public IReadOnlyList<SqlType>? KeyTypes { get; set; }

        public PartitionBound? Bound { get; set; }

        public PartitionFinder? Finder { get; set; }

        public PartitionRouter? Router { get; set; }
    }
}
