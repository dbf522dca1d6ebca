using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Sql.SystemViews;

namespace Picodata.Sql;

// A partition is its root's rows under a condition.
public sealed partial class Binder
{
    /// <summary>What these very names mean, whatever the catalog says.</summary>
    internal IReadOnlyList<(ObjectName Name, TableDef Table)> GivenTables { get; set; } = [];

    /// <summary>Binds a value of FOR VALUES to the type of a part of the key; 42804.</summary>
    internal BoundExpression BindBoundValue(Expr value, SqlType type, int modifier, string key) => CoerceStored(
        BindExpression(value, new ExpressionFrame(new Scope(null), "partition bound")), type, modifier, value.Position,
        $"specified value cannot be cast to type {TypeNames.Display(type)} for column \"{key}\"");

    /// <summary>ALTER TABLE and fragments mean the rows that are stored in a table's own space.</summary>
    private Relation Reached(ObjectName name, Relation relation) =>
        GivenTables.Count > 0 && GivenTables.FirstOrDefault(given => ReferenceEquals(given.Name, name)).Table is { } table ? table
        : RewritesRows || IsFragment ? relation
        : catalog.Reached(relation);

    /// <summary>The rows that a name stands for; null for all of the space. A partitioned table has none of its own.</summary>
    private static BoundExpression? RowsOf(TableDef table, ObjectName name, BoundRange range) => table.Partition switch
    {
        null => null,
        { IsLeaf: false } when name.IsOnly => new BoundConstant(Datum.False, SqlType.Bool),
        var partition => partition.Router.Condition(partition, range),
    };

    /// <summary>0A000 for aliases that would go to other columns than the partition has at their places.</summary>
    private static void CheckAliases(Relation relation, NamedSource source)
    {
        if (source.ColumnAliases.Count > 0 && relation is TableDef { Partition.Order: not null })
        {
            throw Error(
                SqlStates.FeatureNotSupported, $"column aliases are not supported for partition \"{relation.Name}\", whose columns are ordered differently from the partitioned table's",
                source.Position, "put the aliases on a subquery");
        }
    }

    /// <summary>The oid of each row's leaf; null for a range of another table. The hidden indexes of a root read it over the catalog's own definition.</summary>
    private BoundCall? LeafOid(BoundRange range)
    {
        Partition? partition = range.Table?.Partition;
        if (range.Table is null && range.Columns is [var first, ..] && catalog.PartitionOf(catalog.FindRelation(first.TableOid)) is { Parent: null } root
            && range.Columns.SequenceEqual(RangeColumns(root.Table)))
        {
            partition = root;
        }

        return partition?.Router.TableOid(range);
    }

    /// <summary>The CHECK constraints that leaves have beyond the root's, each for the rows of its leaf.</summary>
    private IEnumerable<BoundCheck> ChecksOfLeaves(TableDef table, BoundRange range) =>
        from leaf in table.Partition?.Tree ?? []
        where leaf.IsLeaf
        from check in leaf.Table.Checks
        where table.Checks.All(inherited => inherited.Name != check.Name)
        select new BoundCheck(check.Name, leaf.Over(BindTableExpression(SqlParser.ParseExpression(check.Text), TableSource(leaf.Table).Range, SqlType.Bool), range)) { Leaf = leaf };

    /// <summary>The unique indexes that ON CONFLICT can mean: the keys of each over the range, its name, and the index that does its work.</summary>
    private static IEnumerable<(IndexExpressions Keys, string Name, TableIndex Index)> Arbiters(TableDef table, BoundRange range)
    {
        Partition? partition = table.Partition;
        TableDef named = partition?.Table ?? table;
        foreach (TableIndex index in named.Indexes.Where(index => IndexShapes.IsUnique(index) && (partition is null || !SystemScan.IsHidden(named, index))))
        {
            if (partition?.Parent is null)
            {
                yield return (index.Expressions?.Value.Over(range) ?? new([.. index.Parts.Select(part => range.ValueOf(part.Ordinal))], null), index.Name, index);
            }
            else if (IndexShapes.InRoot(partition, index) is { } working)
            {
                IndexExpressions keys = index.Expressions?.Value.Map(key => partition.Over(key, range))
                    ?? new([.. index.Parts.Select(part => range.ValueOf(partition.RootOrdinal(part.Ordinal)))], null);
                yield return (keys, index.Name, working);
            }
        }
    }
}
