using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Execution;

/// <summary>Notes what writes of one table do to the foreign keys on both of its sides, in the statement's <see cref="KeyChanges"/>. Immutable.</summary>
internal sealed class KeyWatch
{
    private readonly Side[] own;
    private readonly Side[] referring;

    /// <summary>The same keys for all leaves, because in PostgreSQL the root's triggers fire for a row that moves.</summary>
    private readonly Side[] referringToRoot;

    private KeyWatch(TableDef table)
    {
        bool? areOff = table.Partition?.AreKeysOff;
        own = [.. table.ForeignKeys.Where(key => !IsOffAtChild(key)).Select(key => new Side(key, table, [.. key.Columns]))];
        Side[] all = [.. table.ReferringKeys.Select(key => new Side(key, table, [.. key.ParentColumns]))];
        referring = Array.FindAll(all, side => !(areOff ?? side.Key.IsOffAtParent));
        referringToRoot = Array.FindAll(all, side => !side.Key.IsOffAtParent);

        bool IsOffAtChild(ForeignKey key) => areOff is { } off && key.Space == table.Partition!.Root.Table.SpaceId ? off : key.IsOffAtChild;
    }

    /// <summary>Null for a table that no foreign key concerns.</summary>
    public static KeyWatch? Of(TableDef table) => table.HasKeys ? new KeyWatch(table) : null;

    /// <param name="row">Its slots are the table's ordinals.</param>
    public void Inserted(Datum[] row, ExecutionContext context)
    {
        foreach (Side side in own)
        {
            var values = new Datum[side.Ordinals.Length];
            for (int i = 0; i < values.Length; i++)
            {
                values[i] = row[side.Ordinals[i]];
            }

            Refers(side.Key, values, context);
        }
    }

    public void Updated(ReadOnlySpan<byte> old, ReadOnlySpan<byte> tuple, ExecutionContext context)
    {
        foreach (Side side in referring)
        {
            if (side.Differ(old, tuple) && side.ValuesOf(old) is var values && !RowEquality.HasNull(values))
            {
                context.NoteKey(side.Key, KeyEvent.Updated, values, side.Key.OnUpdate == KeyAction.Cascade ? side.ValuesOf(tuple) : null);
            }
        }

        foreach (Side side in own)
        {
            if (side.Differ(old, tuple))
            {
                Refers(side.Key, side.ValuesOf(tuple), context);
            }
        }
    }

    /// <summary>Notes a row that comes from another leaf, for the keys that refer to their root.</summary>
    /// <param name="from">Null if that leaf has no keys. None refers to the root then.</param>
    public void MovedFrom(KeyWatch? from, ReadOnlySpan<byte> old, ReadOnlySpan<byte> tuple, ExecutionContext context)
    {
        Side[] sources = from?.referringToRoot ?? [];
        for (int i = 0; i < Math.Min(sources.Length, referringToRoot.Length); i++)
        {
            (Side source, Side target) = (sources[i], referringToRoot[i]);
            if (source.ValuesOf(old) is var values && !RowEquality.HasNull(values))
            {
                ForeignKey key = target.Key;
                context.NoteKey(key, KeyEvent.Updated, values, key.OnUpdate == KeyAction.Cascade ? target.ValuesOf(tuple) : null);
            }
        }
    }

    public void Deleted(ReadOnlySpan<byte> old, ExecutionContext context)
    {
        foreach (Side side in referring)
        {
            if (side.ValuesOf(old) is var values && !RowEquality.HasNull(values))
            {
                context.NoteKey(side.Key, KeyEvent.Deleted, values, null);
            }
        }
    }

    /// <summary>False for values of a child that need no parent.</summary>
    public static bool NeedsParent(ForeignKey key, Datum[] values) => key.IsMatchFull ? !Array.TrueForAll(values, value => value.IsNull) : !RowEquality.HasNull(values);

    private static void Refers(ForeignKey key, Datum[] values, ExecutionContext context)
    {
        if (NeedsParent(key, values))
        {
            context.NoteKey(key, KeyEvent.Referred, values, null);
        }
    }

    /// <summary>The columns that a key has in this table.</summary>
    private sealed record Side(ForeignKey Key, TableDef Table, int[] Ordinals)
    {
        private readonly RowDecoder decoder = RowDecoder.ForColumns(Table, Ordinals);

        public Datum[] ValuesOf(ReadOnlySpan<byte> tuple)
        {
            var values = new Datum[Ordinals.Length];
            decoder.Decode(tuple, values);
            return values;
        }

        /// <summary>By their bytes: 1.0 that becomes 1.00 is passed on to the children, as in PostgreSQL.</summary>
        public bool Differ(ReadOnlySpan<byte> old, ReadOnlySpan<byte> tuple)
        {
            foreach (int ordinal in Ordinals)
            {
                ColumnDef column = Table.Columns[ordinal];
                if (!column.FieldIn(old).SequenceEqual(column.FieldIn(tuple)))
                {
                    return true;
                }
            }

            return false;
        }
    }
}
