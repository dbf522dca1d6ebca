using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using Picodata.Plugins;

namespace Picodata.PluginHost;

/// <summary>Collects the server's messages of one round trip, up to ReadyForQuery. Values come in their text form.</summary>
internal sealed class AnswerReader
{
    private const int HeadBytes = 5;

    private string[] names = [];
    private int[] types = [];
    private List<object?[]> rows = [];

    public List<SqlResult> Results { get; } = [];

    public DatabaseException? Error { get; private set; }

    /// <summary>The status of ReadyForQuery; null before it.</summary>
    public char? Status { get; private set; }

    /// <summary>Reads all complete messages, and returns the end of the last one.</summary>
    public SequencePosition Read(ReadOnlySequence<byte> input)
    {
        var reader = new SequenceReader<byte>(input);
        while (Status is null && reader.Remaining >= HeadBytes)
        {
            reader.TryRead(out byte kind);
            reader.TryReadBigEndian(out int length);
            if (!reader.TryReadExact(length - 4, out ReadOnlySequence<byte> body))
            {
                reader.Rewind(HeadBytes);
                break;
            }

            Take((char)kind, body.IsSingleSegment ? body.FirstSpan : body.ToArray());
        }

        return reader.Position;
    }

    private static object ValueOf(ReadOnlySpan<byte> text, int type) => type switch
    {
        TypeOids.Bytea when text.StartsWith("\\x"u8) => Convert.FromHexString(text[2..]),
        TypeOids.Int8 or TypeOids.Int4 or TypeOids.Int2 or TypeOids.Oid when long.TryParse(text, out long whole) => whole,
        TypeOids.Bool => text is [(byte)'t'],
        TypeOids.Float8 or TypeOids.Float4 => double.Parse(text, CultureInfo.InvariantCulture),
        TypeOids.Numeric when decimal.TryParse(text, CultureInfo.InvariantCulture, out decimal exact) => exact,
        TypeOids.Uuid => Guid.Parse(text),
        TypeOids.TimestampTz
            when DateTimeOffset.TryParse(Encoding.UTF8.GetString(text), CultureInfo.InvariantCulture, out DateTimeOffset at)
            => at,
        _ => Encoding.UTF8.GetString(text),
    };

    private static string Terminated(ref ReadOnlySpan<byte> body)
    {
        int length = body.IndexOf((byte)0);
        string text = Encoding.UTF8.GetString(body[..length]);
        body = body[(length + 1)..];
        return text;
    }

    private static DatabaseException ErrorOf(ReadOnlySpan<byte> body)
    {
        var fields = new Dictionary<char, string>();
        while (body[0] != 0)
        {
            string field = Terminated(ref body);
            fields[field[0]] = field[1..];
        }

        return new DatabaseException(fields['C'], fields['M'])
        {
            Detail = fields.GetValueOrDefault('D'),
            Hint = fields.GetValueOrDefault('H'),
        };
    }

    private void Take(char kind, ReadOnlySpan<byte> body)
    {
        switch (kind)
        {
            case 'D':
                rows.Add(RowOf(body[2..]));
                break;
            case 'T':
                Describe(body);
                break;
            case 'C' or 'I':
                ReadOnlySpan<byte> tag = body.TrimEnd((byte)0);
                long count = long.TryParse(tag[(tag.LastIndexOf((byte)' ') + 1)..], out long counted) ? counted : rows.Count;
                Results.Add(new SqlResult(names, rows, count));
                (names, rows) = ([], []);
                break;
            case 'E':
                Error ??= ErrorOf(body);
                break;
            case 'G' or 'H':
                throw new DatabaseException(Core.SqlStates.FeatureNotSupported, "a plugin cannot run COPY with the client");
            case 'Z':
                Status = (char)body[0];
                break;
        }
    }

    private void Describe(ReadOnlySpan<byte> body)
    {
        const int TypeAt = 6, FieldBytes = 18;
        int count = BinaryPrimitives.ReadUInt16BigEndian(body);
        (names, types) = (new string[count], new int[count]);
        body = body[2..];
        for (int i = 0; i < count; i++)
        {
            names[i] = Terminated(ref body);
            types[i] = BinaryPrimitives.ReadInt32BigEndian(body[TypeAt..]);
            body = body[FieldBytes..];
        }
    }

    private object?[] RowOf(ReadOnlySpan<byte> values)
    {
        object?[] row = new object?[types.Length];
        for (int i = 0; i < row.Length; i++)
        {
            int length = BinaryPrimitives.ReadInt32BigEndian(values);
            row[i] = length < 0 ? null : ValueOf(values.Slice(4, length), types[i]);
            values = values[(4 + Math.Max(length, 0))..];
        }

        return row;
    }
}
