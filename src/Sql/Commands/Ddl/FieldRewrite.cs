using Picodata.Sql.Execution;
using Picodata.Sql.Types;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sql.Commands;

/// <summary>Gives some fields of all rows of a table new stored values. No trigger fires and no constraint is checked.</summary>
internal static class FieldRewrite
{
    /// <param name="ordinals">In ascending order.</param>
    /// <param name="compute">Writes a row's new values one after the other.</param>
    public static void Run(
        DdlContext context, TableDef table, SpreadRows? spread, int[] ordinals, Action<ReadOnlySpan<byte>, MsgPackWriter> compute)
    {
        var (values, changed, key) = (new MsgPackWriter(), new MsgPackWriter(), new MsgPackWriter());
        var updates = new RowUpdates(context.Transaction, table.SpaceId, spread);
        using IndexCursor cursor = RowsInPlace.Scan(context, table, spread);
        while (cursor.MoveNext())
        {
            context.Evaluation.ThrowIfCancelled();
            values.Clear();
            compute(cursor.Current, values);
            if (!TryChange(table, cursor.Current, ordinals, values.WrittenSpan, changed))
            {
                continue;
            }

            key.Clear();
            key.WriteArrayHead(table.PrimaryIndex!.Parts.Count);
            foreach (IndexPart part in table.PrimaryIndex.Parts)
            {
                key.WriteRaw(FieldOf(cursor.Current, table.Columns[part.Ordinal]));
            }

            updates.Add(key.WrittenSpan, changed.WrittenSpan);
        }

        updates.Flush();
    }

    /// <summary>A copy of a tuple with another value in one field, which may lie after its end.</summary>
    public static byte[] WithField(TableDef table, ReadOnlySpan<byte> tuple, int ordinal, ColumnCodec codec, in Core.Datum value)
    {
        var (field, output) = (new MsgPackWriter(32), new MsgPackWriter(tuple.Length + 32));
        codec.Write(value, field);
        TryChange(table, tuple, [ordinal], field.WrittenSpan, output);
        return output.ToArray();
    }

    public static ReadOnlySpan<byte> FieldOf(ReadOnlySpan<byte> tuple, ColumnDef column)
    {
        var reader = new TupleReader(tuple);
        return column.FieldIn(ref reader);
    }

    /// <summary>Writes the tuple with the values. Returns false if it stores them already; an absent field counts as nil.</summary>
    private static bool TryChange(
        TableDef table, ReadOnlySpan<byte> tuple, ReadOnlySpan<int> ordinals, ReadOnlySpan<byte> values, MsgPackWriter output)
    {
        var old = new MsgPackReader(tuple);
        var given = new MsgPackReader(values);
        int present = old.ReadArrayHead(), count = Math.Max(present, ordinals[^1] + 1);
        bool differs = false;
        output.Clear();
        output.WriteArrayHead(count);
        for (int i = 0; i < count; i++)
        {
            ReadOnlySpan<byte> was = i < present ? old.ReadRaw() : [0xc0];
            if (ordinals.Contains(i))
            {
                ReadOnlySpan<byte> now = given.ReadRaw();
                differs |= !now.SequenceEqual(was);
                output.WriteRaw(now);
            }
            else
            {
                output.WriteRaw(i < present ? was : table.Columns[i].AbsentField);
            }
        }

        return differs;
    }
}
