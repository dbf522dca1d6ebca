using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Parsing;
using Picodata.Sql.SystemViews;
using Picodata.Sql.Types;

namespace Picodata.Sql.Commands;

/// <summary>Checks the rows that a new partition concerns. The partition is in its tree already.</summary>
internal static class PartitionBounds
{
    /// <summary>23514 when the DEFAULT partition beside a new one has a row that would belong to that.</summary>
    public static void CheckDefault(DdlContext context, Partition added)
    {
        if (added.Parent!.Finder.Default is not { } rest || rest == added)
        {
            return;
        }

        foreach (Partition holder in rest.Leaves.Select(leaf => leaf.Holder).Distinct())
        {
            PartitionContent.Restriction within = PartitionContent.Within(added, holder);
            if (!IsProved(context, holder.Table, range => new BoundNot(within(range)!))
                && PartitionContent.HasRow(context, holder.Table, within))
            {
                throw Violation(
                    rest, $"updated partition constraint for default partition \"{rest.Table.Name}\" would be violated by some row");
            }
        }
    }

    /// <summary>23514 when a space that an attached table brings has a row outside of the table's bounds.</summary>
    public static void CheckRows(DdlContext context, Partition attached, Partition holder)
    {
        PartitionContent.Restriction within = PartitionContent.Within(attached, holder);
        if (!IsProved(context, holder.Table, within)
            && PartitionContent.HasRow(context, holder.Table, range => new BoundIsBool(within(range)!, true, Negated: true)))
        {
            Partition named = holder.IsLeaf ? holder : attached;
            throw Violation(named, $"partition constraint of relation \"{named.Table.Name}\" is violated by some row");
        }
    }

    /// <summary>Widens the tree's integer columns that values of an attached table do not fit.</summary>
    public static void WidenColumns(DdlContext context, Partition attached, TableDef holder)
    {
        TableDef parent = attached.Parent!.Reached;
        foreach (ColumnDef column in SystemScan.ColumnsOf(attached.Parent.Table))
        {
            if (WidenedColumns.NarrowTypeOf(parent, column.Ordinal) is not { } narrow
                || holder.Columns[holder.FindColumn(column.Name)].Type.Length <= narrow.Length)
            {
                continue;
            }

            long most = (1L << ((narrow.Length * 8) - 1)) - 1;
            Expr beyond = SqlParser.ParseExpression($"{Identifiers.Quote(column.Name)} NOT BETWEEN {-most - 1} AND {most}");
            if (PartitionContent.HasRow(context, holder, null, beyond) && WidenedColumns.Add(context.Transaction, parent, column.Ordinal))
            {
                context.Evaluation.ColumnWidened?.Invoke(parent, column.Ordinal);
            }
        }
    }

    /// <summary>True when the valid CHECK constraints of a table imply a condition, so that no row has to be read.</summary>
    private static bool IsProved(DdlContext context, TableDef table, PartitionContent.Restriction wanted)
    {
        BoundRange range = Binder.TableSource(table).Range;
        var terms = new List<BoundExpression>();
        foreach (CheckDef check in table.Checks.Where(check => !check.IsNotValid))
        {
            Expr condition = SqlParser.ParseExpression(check.Text);
            Conditions.Split(context.BinderOfTexts().BindTableExpression(condition, range, SqlType.Bool), terms);
        }

        // A CHECK also passes when it is NULL. These terms cannot be NULL.
        List<BoundExpression> known = terms.FindAll(term => !ExpressionRewriter.Any(term, part => part switch
        {
            BoundColumn column => table.Columns[column.Column].IsNullable,
            BoundConstant constant => constant.Value.IsNull,
            _ => part is not (BoundComparison or BoundInList or BoundAnd or BoundOr or BoundNot or BoundRelabel),
        }));
        return known.Count > 0 && Implication.Holds(known, wanted(range)!);
    }

    private static DbException Violation(Partition partition, string message) => new(SqlStates.CheckViolation, message)
    {
        SchemaName = partition.Table.Schema,
        TableName = partition.Table.Name,
    };
}
