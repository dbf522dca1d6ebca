using System.Globalization;
using Picodata.Core;
using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>
/// Columns of <see cref="NarrowIntegers"/> that were given a larger value, and are bigint since. Each has a row
/// <c>["sql:wide:&lt;space&gt;:&lt;ordinal&gt;:&lt;n&gt;"]</c> in <c>_schema</c>.
///
/// 1. The row is written by the statement that writes the value: they are committed or undone together.
/// 2. Nobody waits for it. The table is not locked, since rows and indexes stay as they are. Who finds the row locked takes the next n.
/// </summary>
internal static class WidenedColumns
{
    public static string Prefix => CatalogKey.WidenedColumn.Prefix;

    /// <summary>The column that a key stands for.</summary>
    public static (uint Space, int Ordinal) ColumnOf(string key)
    {
        string[] parts = key[Prefix.Length..].Split(':');
        return (uint.Parse(parts[0], CultureInfo.InvariantCulture), int.Parse(parts[1], CultureInfo.InvariantCulture));
    }

    /// <summary>The type that a value of a column may outgrow, in its table or in a partitioned one above; else null.</summary>
    public static SqlType? NarrowTypeOf(TableDef table, int ordinal) => table.Partition is null
        ? (NarrowIntegers.IsNarrow(table.Columns[ordinal].Type) ? table.Columns[ordinal].Type : null)
        : NarrowAmong(table.Partition.Upwards, table.Columns[ordinal]).Select(one => one.Table.Columns[one.Ordinal].Type)
            .MinBy(type => type.Length);

    /// <summary>Widens a column of a table, or of all tables of its tree. False when that was done before.</summary>
    public static bool Add(Transaction transaction, TableDef table, int ordinal) => table.Partition is null
        ? Add(transaction, table.SpaceId, ordinal)
        : NarrowAmong(table.Partition.Root.Tree, table.Columns[ordinal]).Count(one => Add(transaction, one.Table.SpaceId, one.Ordinal)) > 0;

    /// <summary>Widens a column within the open statement. False when that was done before.</summary>
    public static bool Add(Transaction transaction, uint space, int ordinal)
    {
        for (int n = 0; ; n++)
        {
            WriteOutcome outcome = transaction.Insert(SystemSpaces.Schema, RowBuilder.Key($"{Prefix}{space}:{ordinal}:{n}").Span).Outcome;
            if (outcome != WriteOutcome.MustWait)
            {
                return outcome == WriteOutcome.Done;
            }

            transaction.StopWaiting();
        }
    }

    private static IEnumerable<(TableDef Table, int Ordinal)> NarrowAmong(IEnumerable<Partition> partitions, ColumnDef column) =>
        from partition in column is { IsHidden: false, Type.Kind: DatumKind.Int } ? partitions : []
        let ordinal = partition.Table.FindColumn(column.Name)
        where ordinal >= 0 && NarrowIntegers.IsNarrow(partition.Table.Columns[ordinal].Type)
        select (partition.Table, ordinal);
}
