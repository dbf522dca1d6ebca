using Picodata.Storage.Files;

namespace Picodata.Storage;

/// <summary>
/// The key parts in a row of <c>_index</c>. A part is an array <c>[field, type]</c> or a map. Tarantool reads all parts in the form of
/// the first one, and refuses the whole file if another part differs. Versions up to 0.2.0 mixed the two forms.
/// </summary>
public static class IndexParts
{
    /// <summary>Tarantool refuses a file with an index id from the first number on, or with more parts than the second.</summary>
    public const int MaxIndexes = 128, MaxParts = 255;

    /// <summary>The parts follow space, id, name, type and options.</summary>
    private const int FieldsBeforeParts = 5;

    /// <summary>Returns the row with every part as a map if it mixes the forms, otherwise null.</summary>
    public static byte[]? Unify(ReadOnlySpan<byte> row)
    {
        var reader = new MsgPackReader(row);
        reader.ReadArrayHead();
        for (int field = 0; field < FieldsBeforeParts; field++)
        {
            reader.Skip();
        }

        int count = reader.ReadArrayHead(), maps = 0;
        var unified = new MsgPackWriter(row.Length * 2);
        unified.WriteRaw(row[..reader.Position]);
        for (int part = 0; part < count; part++)
        {
            if (reader.PeekKind() == MsgPackKind.Map)
            {
                maps++;
                unified.WriteRaw(reader.ReadRaw());
            }
            else
            {
                WriteAsMap(unified, reader.ReadRaw());
            }
        }

        unified.WriteRaw(reader.Rest);
        return maps > 0 && maps < count ? unified.ToArray() : null;
    }

    private static void WriteAsMap(MsgPackWriter target, ReadOnlySpan<byte> part)
    {
        var reader = new MsgPackReader(part);
        reader.ReadArrayHead();
        target.WriteMapHead(2);
        target.WriteString("field");
        target.WriteRaw(reader.ReadRaw());
        target.WriteString("type");
        target.WriteRaw(reader.ReadRaw());
    }
}
