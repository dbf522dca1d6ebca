using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using static Picodata.Sql.BindErrors;

namespace Picodata.Sql;

/// <summary>Builds the ranges (named lists of columns) that FROM items and write targets add to a scope.</summary>
internal static class Ranges
{
    public static RangeColumn[] ColumnsOfRelation(Relation relation)
    {
        var columns = new RangeColumn[relation.Columns.Count];
        for (int i = 0; i < columns.Length; i++)
        {
            ColumnDef column = relation.Columns[i];
            columns[i] = new RangeColumn(column.Name, column.Type, column.TypeModifier, column.IsHidden, relation.Oid, (short)(i + 1))
            {
                Collation = relation is VirtualTableDef or TableDef { IsSystem: true } ? Collation.C : column.Collation,
            };
        }

        return columns;
    }

    /// <summary>Returns a query's output column as the column of a range.</summary>
    public static RangeColumn ColumnOfOutput(ResultColumn output, string name) =>
        new(name, output.Type, output.TypeModifier, false, output.TableOid, output.ColumnNumber)
        {
            IsUnnamed = output.IsUnnamed,
            Collation = output.Collation,
        };

    /// <summary>Builds a range with the source's alias and column aliases.</summary>
    public static BoundRange Make(
        TableSource source, string name, IReadOnlyList<RangeColumn> columns, Func<int, BoundExpression?>? records = null)
    {
        string alias = source.Alias ?? name;
        if (source.ColumnAliases.Count == 0)
        {
            return new BoundRange(alias, columns) { RecordSource = records };
        }

        int visible = columns.Count(c => !c.IsHidden);
        if (source.ColumnAliases.Count > visible)
        {
            throw Error(
                SqlStates.InvalidColumnReference,
                $"table \"{alias}\" has {visible} columns available but {source.ColumnAliases.Count} columns specified",
                source.ColumnAliases[visible].Position);
        }

        RangeColumn[] renamed = [.. columns];
        int next = 0;
        for (int i = 0; i < renamed.Length && next < source.ColumnAliases.Count; i++)
        {
            if (!renamed[i].IsHidden)
            {
                renamed[i] = renamed[i] with { Name = source.ColumnAliases[next++].Name };
            }
        }

        return new BoundRange(alias, renamed) { RecordSource = records };
    }

    /// <summary>Returns a table's range under the names that its definitions use, without the aliases of the statement or a view.</summary>
    public static BoundRange OwnNames(TableDef table, BoundRange range) =>
        range.Alias == table.Name && range.Columns.Select(column => column.Name).SequenceEqual(table.Columns.Select(column => column.Name))
            ? range
            : new BoundRange(table.Name, ColumnsOfRelation(table)) { StandsFor = [.. table.Columns.Select((_, i) => range.ValueOf(i))] };

    public static void CollectLeaves(BoundSource? source, List<BoundLeaf> leaves)
    {
        StackGuard.Check();
        if (source is BoundLeaf leaf)
        {
            leaves.Add(leaf);
        }
        else if (source is BoundJoin join)
        {
            CollectLeaves(join.Left, leaves);
            CollectLeaves(join.Right, leaves);
        }
    }
}
