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
        public BoundExpression[] KeysOver(BoundRange range) => [.. OwnKeys(partition).Select(key => partition.Over(key, range))];

        /// <summary>Rewrites an expression over the table's own columns for a range that has the root's columns.</summary>
        public BoundExpression Over(BoundExpression expression, BoundRange range) => ExpressionRewriter.Rewrite(
            expression, node => node is BoundColumn column ? range.ValueOf(partition.RootOrdinal(column.Column)) : null);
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
