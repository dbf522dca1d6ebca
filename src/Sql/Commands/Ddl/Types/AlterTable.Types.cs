using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql.Commands;

// What types of users mean for the columns of a table.
internal sealed partial class AlterTable
{
    /// <summary>Drops a column whose type goes, and what depends on it. A table that is partitioned by it goes too. It takes no right on the table.</summary>
    public static void DropColumn(DdlContext context, TableDef table, string column)
    {
        Partition? root = context.Catalog.PartitionOf(table)?.Root;
        if (root?.Tree.FirstOrDefault(partition => PartitionAlter.IsInKey(partition.Table, column)) is { } keyed)
        {
            DropDdl.Cascade(context, keyed.Table);
            return;
        }

        PartitionDdl.Lock(context, table);
        foreach (TableDef one in root?.Tree.Reverse().Select(partition => partition.Table) ?? [table])
        {
            RunOn(context, one, new DropColumnAction(column, false, true));
        }
    }

    /// <summary>Declares a column with a domain, or without one, when its values have their new type; 23502 or 23514 when one is not of the domain.</summary>
    private void ChangeDomain(int ordinal, SqlType declared)
    {
        Reload();
        ColumnDef column = table.Columns[ordinal];
        if (DomainType.IsIn(declared) || (column.Domain is not null && NarrowIntegers.IsNarrow(declared)))
        {
            DomainDdl.CheckValues(context, table, column.Name, declared, CodeOwner.Of(table));
        }

        if (column.Domain is not null || UserType.Of(declared) is DomainType)
        {
            context.PutTable(table, table.Name, Changed(ordinal, old => old.WithDeclaredType(declared)));
        }
    }
}
