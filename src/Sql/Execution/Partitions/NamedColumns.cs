using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Execution;

/// <summary>Converts between the rows of a routed table and those of one leaf's store. Immutable.</summary>
internal sealed class NamedColumns
{
    private readonly Partition holder;

    /// <summary>By the routed table's ordinal the store's; -1 for a hidden column.</summary>
    private readonly int[] inStore;

    /// <summary>The routed table's ordinal of the row id; -1 when it has none, or the store's key cannot give one.</summary>
    private readonly int rowId;

    /// <summary>Gives the routed table's last column, where <c>ctid</c> needs it.</summary>
    private readonly Func<Datum[], Datum>? rowKeyOf;

    public NamedColumns(TableDef named, Partition leaf)
    {
        (Named, holder) = (named, leaf.Holder);
        inStore = [.. named.Columns.Select(column => column.IsHidden ? -1 : named.Partition!.OrdinalIn(holder, column.Ordinal))];
        rowId = RowKeys.IdOrdinal(holder.Table) >= 0 ? RowKeys.IdOrdinal(named) : -1;
        if (RowKeys.LacksRowIds(named))
        {
            TableIndex primary = holder.Table.PrimaryIndex!;
            ColumnCodec[] codecs = TableCodecs.OfKey(holder.Table, primary);
            rowKeyOf = row => RowKeys.Of(leaf.Table.Oid, codecs, [.. primary.Parts.Select(part => row[part.Ordinal])]);
        }
    }

    /// <summary>The routed table.</summary>
    public TableDef Named { get; }

    private int StoreWidth => holder.Table.Columns.Count;

    /// <summary>-1 for a hidden column.</summary>
    public int InStore(int namedOrdinal) => inStore[namedOrdinal];

    /// <summary>-1 for a hidden column.</summary>
    public int InNamed(int storeOrdinal) => storeOrdinal < 0 ? -1 : Array.IndexOf(inStore, storeOrdinal);

    /// <summary>Converts a row of the store. Its values after the store's columns follow those of the routed table.</summary>
    /// <param name="copies">So many rows of the store stand side by side at its beginning.</param>
    public Datum[] ToNamed(Datum[] row, int copies = 1)
    {
        int rest = row.Length - (copies * StoreWidth);
        var named = new Datum[(copies * inStore.Length) + rest];
        for (int copy = 0; copy < copies; copy++)
        {
            for (int i = 0; i < inStore.Length; i++)
            {
                named[(copy * inStore.Length) + i] = inStore[i] < 0 ? Datum.Null : row[(copy * StoreWidth) + inStore[i]];
            }
        }

        if (rowId >= 0 && row[RowKeys.IdOrdinal(holder.Table)] is var key && RowKeys.FitsId(key))
        {
            named[rowId] = RowKeys.IdOf(holder, key);
        }

        if (rowKeyOf is not null)
        {
            named[inStore.Length - 1] = rowKeyOf(row);
        }

        row.AsSpan(^rest).CopyTo(named.AsSpan(^rest));
        return named;
    }

    /// <summary>Makes an expression over rows of the routed table one over rows of the store.</summary>
    /// <param name="copies">As for <see cref="ToNamed"/>.</param>
    public Evaluator Over(Evaluator value, int copies = 1) =>
        value is SlotEvaluator { Slot: var slot } && slot < inStore.Length && inStore[slot] >= 0
            ? new SlotEvaluator(inStore[slot])
            : new Converting(this, value, copies);

    private sealed class Converting(NamedColumns columns, Evaluator value, int copies) : Evaluator
    {
        public override Datum Evaluate(Datum[] row, ExecutionContext context) => value.Evaluate(columns.ToNamed(row, copies), context);
    }
}
