using System.Buffers;
using System.Text;
using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Sql.Types;

/// <summary>
/// A jsonb value: its normal text, compared by what that means. Version 0.1.0 stored some texts unchecked. They are shown
/// as they were stored; those that are no JSON sort last, by their characters.
/// </summary>
internal sealed class JsonbValue(string text) : CustomValue
{
    /// <summary>The first byte of a value in a sort key. An empty array is lowest only at the top, as in PostgreSQL.</summary>
    private enum Rank : byte { EmptyArray, Null, String, Negative, Zero, Positive, False, True, Array, Object, Invalid }

    private byte[]? sortKey;

    public string Text => text;

    public override SqlType Type => SqlType.Jsonb;

    public override long Size => 56 + (2L * text.Length);

    /// <summary>
    /// The parsed value, for an operand that is compared with many rows. A short one is parsed once, and must not be changed.
    /// </summary>
    public JsonNode Kept => text.Length > 1024 ? Parse() : field ??= Parse();

    /// <summary>Bytes in the order of the values, much smaller than a tree. Unique keys store their hash, so they never change.</summary>
    public byte[] SortKey => sortKey ??= MakeSortKey();

    public static Datum Of(JsonNode node) => Datum.Custom(new JsonbValue(node.ToNormalText()));

    public static Datum Read(string json) => Of(JsonText.Parse(json));

    /// <summary>22P02 for a stored text that is no JSON.</summary>
    public JsonNode Parse() => JsonText.Parse(text, JsonEscapes.Any);

    public override int CompareTo(CustomValue other)
    {
        var right = (JsonbValue)other;
        return text == right.Text ? 0 : SortKey.AsSpan().SequenceCompareTo(right.SortKey);
    }

    public override int Hash()
    {
        var hash = new HashCode();
        hash.AddBytes(SortKey);
        return hash.ToHashCode();
    }

    public override string ToString() => text;

    private byte[] MakeSortKey()
    {
        try
        {
            JsonNode root = Parse();
            var key = new ArrayBufferWriter<byte>();
            Write(root, key);
            return root is { Kind: JsonKind.Array, Items.Count: 0 } ? [(byte)Rank.EmptyArray] : key.WrittenSpan.ToArray();
        }
        catch (DbException error) when (error.SqlState != SqlStates.QueryCanceled)
        {
            return [(byte)Rank.Invalid, .. Encoding.UTF8.GetBytes(text)];
        }
    }

    private static void Write(JsonNode node, ArrayBufferWriter<byte> key)
    {
        StackGuard.Check();
        switch (node.Kind)
        {
            case JsonKind.String:
                WriteString(node.Text, key);
                break;
            case JsonKind.Number:
                WriteNumber(Numeric.Parse(node.Text).TrimScale().ToString(), key);
                break;
            case JsonKind.Array:
                key.Write([(byte)Rank.Array]);
                ArrayCodec.WriteInt(key, node.Items.Count);
                node.Items.ForEach(item => Write(item, key));
                break;
            case JsonKind.Object:
                List<(string Key, JsonNode Value)> members = node.SortedMembers();
                key.Write([(byte)Rank.Object]);
                ArrayCodec.WriteInt(key, members.Count);
                foreach ((string name, JsonNode value) in members)
                {
                    WriteString(name, key);
                    Write(value, key);
                }

                break;
            default:
                key.Write([(byte)(node.Kind == JsonKind.Null ? Rank.Null : node.Bool ? Rank.True : Rank.False)]);
                break;
        }
    }

    private static void WriteString(string value, ArrayBufferWriter<byte> key)
    {
        key.Write([(byte)Rank.String]);
        TypeCodec.WriteUtf8(value, key);
        key.Write([byte.MinValue]);
    }

    /// <summary>The count of digits before the point, then all digits; inverted for a negative number.</summary>
    private static void WriteNumber(string number, ArrayBufferWriter<byte> key)
    {
        int invert = number[0] == '-' ? -1 : 0;
        ReadOnlySpan<char> digits = number.AsSpan().TrimStart('-');
        key.Write([(byte)(invert != 0 ? Rank.Negative : number == "0" ? Rank.Zero : Rank.Positive)]);
        ArrayCodec.WriteInt(key, (digits.Contains('.') ? digits.IndexOf('.') : digits.Length) ^ invert);
        foreach (char digit in digits)
        {
            key.Write([(byte)(digit ^ invert)]);
        }

        key.Write([(byte)invert]);
    }
}

/// <summary>jsonb: the binary form is a version byte 1 and the text.</summary>
internal sealed class JsonbCodec() : CustomCodec(SqlType.Jsonb)
{
    public override Datum ParseText(string text, TypeContext context) => JsonbValue.Read(text);

    public override string ToText(in Datum value, TypeContext context) => value.As<JsonbValue>().Text;

    public override Datum ParseBinary(ReadOnlySpan<byte> bytes, TypeContext context) =>
        bytes is [1, ..] ? ParseText(context.Encoding.Decode(bytes[1..]), context) : throw BadBinary("unsupported jsonb version number");

    public override void WriteBinary(in Datum value, IBufferWriter<byte> output, TypeContext context)
    {
        output.Write([(byte)1]);
        context.Encoding.Write(ToText(value, context), output);
    }
}

/// <summary>jsonb is stored as its text, which is not parsed until its meaning is needed.</summary>
internal sealed class JsonbColumn() : ColumnCodec(SqlType.Jsonb)
{
    public override Datum Read(ref MsgPackReader reader) =>
        reader.TryReadString(out ReadOnlySpan<byte> utf8) ? Datum.Custom(new JsonbValue(Encoding.UTF8.GetString(utf8)))
        : reader.TryReadNil() ? Datum.Null
        : throw Wrong(reader);

    public override void Write(in Datum value, MsgPackWriter output)
    {
        if (value.IsNull)
        {
            output.WriteNil();
            return;
        }

        output.WriteString(value.As<JsonbValue>().Text);
    }
}
