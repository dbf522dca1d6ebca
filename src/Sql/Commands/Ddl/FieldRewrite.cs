using Picodata.Sql.Execution;
using Picodata.Sql.Types;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sql.Commands;

/// <summary>Gives some fields of all rows of a table new stored values. No trigger fires and no constraint is checked.</summary>
internal static class FieldRewrite
{
    /// <summary>A spread table comes to the home only if a value changes, and its other replicasets cannot take that.</summary>
    /// <param name="ordinals">In ascending order.</param>
    /// <param name="compute">Writes a row's new values one after the other.</param>
    /// <returns>True if a value has changed.</returns>
    public static bool Run(
        DdlContext context, TableDef table, SpreadRows? spread, int[] ordinals, Action<ReadOnlySpan<byte>, MsgPackWriter> compute)
    {
        var (values, changed, key) = (new MsgPackWriter(), new MsgPackWriter(), new MsgPackWriter());
        var updates = new RowUpdates(context.Transaction, table.SpaceId, spread);
        bool hasChanged = false;
        using IndexCursor cursor = RowsInPlace.Scan(context, table, spread);
        while (cursor.MoveNext())
        {
            context.Evaluation.ThrowIfCancelled();
            values.Clear();
            compute(cursor.Current, values);
            if (!Stores(cursor.Current, ordinals, values.WrittenSpan))
            {
                if (!hasChanged && spread is not null)
                {
                    RowsInPlace.RequireValues(context, table, ordinals);
                }

                hasChanged = true;
                WriteChanged(table, cursor.Current, ordinals, values.WrittenSpan, changed);
                WriteKey(table, cursor.Current, key);
                updates.Add(key.WrittenSpan, changed.WrittenSpan);
            }
        }

        updates.Flush();
        return hasChanged;
    }

    /// <summary>Notes that earlier copies of the rows have outdated values in some fields (<see cref="FieldRewrites"/>).</summary>
    public static void Count(DdlContext context, TableDef table, IEnumerable<int> ordinals)
    {
        TableExtras extras = context.State.ExtrasOf(table.SpaceId);
        var raised = ordinals.ToDictionary(ordinal => ordinal, ordinal => extras.Rewrites.GetValueOrDefault(ordinal) + 1);
        context.PutExtras(table.SpaceId, extras with { Rewrites = extras.Rewrites.SetItems(raised) });
        context.Reload();
    }

    /// <summary>A copy of a tuple with another value in one field, which may lie after its end.</summary>
    public static byte[] WithField(TableDef table, ReadOnlySpan<byte> tuple, int ordinal, ColumnCodec codec, in Core.Datum value)
    {
        var (field, output) = (new MsgPackWriter(32), new MsgPackWriter(tuple.Length + 32));
        codec.Write(value, field);
        WriteChanged(table, tuple, [ordinal], field.WrittenSpan, output);
        return output.ToArray();
    }

    /// <summary>Replaces the output with the tuple's primary key.</summary>
    public static void WriteKey(TableDef table, ReadOnlySpan<byte> tuple, MsgPackWriter output)
    {
        output.Clear();
        output.WriteArrayHead(table.PrimaryIndex!.Parts.Count);
        foreach (IndexPart part in table.PrimaryIndex.Parts)
        {
            output.WriteRaw(table.Columns[part.Ordinal].FieldIn(tuple));
        }
    }

    /// <summary>True when the tuple has the values in their fields already. An absent field counts as nil.</summary>
    public static bool Stores(ReadOnlySpan<byte> tuple, ReadOnlySpan<int> ordinals, ReadOnlySpan<byte> values)
    {
        var stored = new TupleReader(tuple);
        var given = new MsgPackReader(values);
        foreach (int ordinal in ordinals)
        {
            ReadOnlySpan<byte> field = stored.Raw(ordinal), value = given.ReadRaw();
            if (field.IsEmpty ? value is not [0xc0] : !field.SequenceEqual(value))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Replaces the output with the tuple that has the values in their fields.</summary>
    public static void WriteChanged(
        TableDef table, ReadOnlySpan<byte> tuple, ReadOnlySpan<int> ordinals, ReadOnlySpan<byte> values, MsgPackWriter output)
    {
        var old = new MsgPackReader(tuple);
        var given = new MsgPackReader(values);
        int present = old.ReadArrayHead(), count = Math.Max(present, ordinals[^1] + 1);
        output.Clear();
        output.WriteArrayHead(count);
        for (int i = 0; i < count; i++)
        {
            ReadOnlySpan<byte> was = i < present ? old.ReadRaw() : default;
            output.WriteRaw(ordinals.Contains(i) ? given.ReadRaw() : i < present ? was : table.Columns[i].AbsentField);
        }
    }
}
