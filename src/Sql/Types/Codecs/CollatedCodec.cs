using System.Buffers;
using System.Text;
using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sql.Types;

/// <summary>A text with the language by which it is compared.</summary>
internal sealed class CollatedText(string text, Collator collator) : CustomValue
{
    public string Text => text;

    public Collator Collator => collator;

    public override SqlType Type => SqlType.Collated;

    public override long Size => 64 + (2L * text.Length);

    /// <summary>0A000 where ICU is not installed.</summary>
    public static Datum Of(string text, string locale) =>
        Datum.Custom(new CollatedText(text, Collator.Find(locale) ?? throw Collation.NotInstalled(locale)));

    public override int CompareTo(CustomValue other) => collator.Compare(text, ((CollatedText)other).Text);

    public override int Hash() => text.GetHashCode(StringComparison.Ordinal);

    public override string ToString() => text;
}

/// <summary>
/// Values travel between replicasets and to temporary files as the locale, a colon and the text. They have no sort key, which would
/// differ between versions of ICU. The text form is the bare text, so that the cast to text removes the language.
/// </summary>
internal sealed class CollatedCodec() : CustomCodec(SqlType.Collated)
{
    public override Datum ParseText(string text, TypeContext context) =>
        throw new DbException(SqlStates.FeatureNotSupported, $"cannot accept a value of type {Type.Name}", hint: "use COLLATE");

    public override string ToText(in Datum value, TypeContext context) => value.As<CollatedText>().Text;

    public override Datum ParseBinary(ReadOnlySpan<byte> bytes, TypeContext context) => bytes.IndexOf((byte)':') is >= 0 and var colon
        ? CollatedText.Of(Encoding.UTF8.GetString(bytes[(colon + 1)..]), Encoding.UTF8.GetString(bytes[..colon]))
        : ParseText("", context);

    public override void WriteBinary(in Datum value, IBufferWriter<byte> output, TypeContext context) =>
        Encoding.UTF8.GetBytes($"{value.As<CollatedText>().Collator.Locale}:{value.As<CollatedText>().Text}", output);
}
