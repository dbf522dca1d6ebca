using System.Buffers;
using System.Text;
using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Sql.Types;

/// <summary>A text that keeps its case, and compares without it.</summary>
internal sealed class CitextValue(string text) : CustomValue
{
    public string Text => text;

    public override SqlType Type => SqlType.Citext;

    public override long Size => 80 + (4L * text.Length);

    private string Folded => field ??= CaseFolding.Fold(text);

    public static Datum Of(string text) => Datum.Custom(new CitextValue(text));

    public override int CompareTo(CustomValue other) => DatumComparer.CompareText(Folded, ((CitextValue)other).Folded);

    public override int Hash() => Folded.GetHashCode(StringComparison.Ordinal);

    public override string ToString() => text;
}

/// <summary>The text and binary forms are those of text.</summary>
internal sealed class CitextCodec() : CustomCodec(SqlType.Citext)
{
    /// <summary>Equal values have several stored forms. Their indexes have <see cref="CitextColumn.Collation"/> instead.</summary>
    internal override bool IsIndexable => true;

    public override Datum ParseText(string text, TypeContext context) => CitextValue.Of(text);

    public override string ToText(in Datum value, TypeContext context) => value.As<CitextValue>().Text;

    public override Datum ParseBinary(ReadOnlySpan<byte> bytes, TypeContext context) => CitextValue.Of(context.Encoding.Decode(bytes));

    public override void WriteBinary(in Datum value, IBufferWriter<byte> output, TypeContext context) =>
        output.Write(context.Encoding.Encode(value.As<CitextValue>().Text));
}

/// <summary>Stores a citext as a string.</summary>
internal sealed class CitextColumn() : ColumnCodec(SqlType.Citext)
{
    /// <summary>Tarantool's first collation that ignores case and respects accents.</summary>
    public const uint Collation = 5;

    public override Datum Read(ref MsgPackReader reader) =>
        reader.TryReadString(out ReadOnlySpan<byte> utf8) ? CitextValue.Of(Encoding.UTF8.GetString(utf8))
        : reader.TryReadNil() ? Datum.Null
        : throw Wrong(reader);

    public override void Write(in Datum value, MsgPackWriter output)
    {
        if (value.IsNull)
        {
            output.WriteNil();
            return;
        }

        output.WriteString(value.As<CitextValue>().Text);
    }
}
