using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Execution;

/// <summary>Tells where a row that a query has found is stored, from the values of its <see cref="TableDef.RowKey"/>. Immutable.</summary>
/// <param name="slots">Of these values in the query's row.</param>
internal sealed class RowLocator(TableDef table, int[] slots)
{
    /// <summary>Null for a routed table.</summary>
    private readonly ColumnCodec[]? codecs = table.IsRouted ? null : TableCodecs.OfKey(table, table.PrimaryIndex!);

    /// <summary>For a routed table. Null for the row of an outer join that is not there.</summary>
    public Partition? LeafOf(Datum[] row) => row[slots[0]].IsNull ? null : RowKeys.LeafOf(table.Partition!, row[slots[0]].AsBytes);

    /// <summary>Writes the primary key, and returns the table that holds the row. Null when an outer join has found no row.</summary>
    public TableDef? WriteKey(Datum[] row, TupleWriter key)
    {
        if (codecs is null)
        {
            key.Output.Clear();
            key.WriteRaw(row[slots[0]].IsNull ? [] : RowKeys.PrimaryKeyOf(row[slots[0]].AsBytes));
            return LeafOf(row)?.Holder.Table;
        }

        key.Begin(slots.Length);
        for (int i = 0; i < slots.Length; i++)
        {
            if (row[slots[i]].IsNull)
            {
                return null;
            }

            codecs[i].WriteExact(row[slots[i]], key.Output);
        }

        return table;
    }
}
