using Picodata.Storage.Files;

namespace Picodata.Sql.Commands;

/// <summary>
/// Copies a row of the catalog with some values replaced. All other values keep their bytes, also those that this version does not
/// know.
/// </summary>
internal static class RowEdit
{
    /// <summary>An array with other values at some positions.</summary>
    public static byte[] With(ReadOnlyMemory<byte> array, params (int Field, FieldWriter Value)[] changes)
    {
        var output = new MsgPackWriter();
        var reader = new MsgPackReader(array.Span);
        int count = reader.ReadArrayHead();
        output.WriteArrayHead(count);
        for (int field = 0; field < count; field++)
        {
            ReadOnlySpan<byte> old = reader.ReadRaw();
            if (Array.Find(changes, change => change.Field == field).Value is { } write)
            {
                write(output);
            }
            else
            {
                output.WriteRaw(old);
            }
        }

        return output.ToArray();
    }

    /// <summary>Writes the format of a row of <c>_space</c>, with the strings in its entries changed.</summary>
    /// <param name="change">Is given a key and its string.</param>
    public static FieldWriter Format(ReadOnlyMemory<byte> space, Func<string, string, string> change) => output =>
    {
        const int formatField = 6;
        var reader = new MsgPackReader(new Types.TupleReader(space.Span).Raw(formatField));
        int entries = reader.ReadArrayHead();
        output.WriteArrayHead(entries);
        for (; entries > 0; entries--)
        {
            int keys = reader.ReadMapHead();
            output.WriteMapHead(keys);
            for (; keys > 0; keys--)
            {
                string key = reader.ReadString();
                output.WriteString(key);
                if (reader.PeekKind() == MsgPackKind.String)
                {
                    output.WriteString(change(key, reader.ReadString()));
                }
                else
                {
                    output.WriteRaw(reader.ReadRaw());
                }
            }
        }
    };
}
