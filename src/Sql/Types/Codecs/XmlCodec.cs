using System.Buffers;
using System.Text;
using System.Text.RegularExpressions;
using System.Xml;
using Picodata.Core;

namespace Picodata.Sql.Types;

/// <summary>A well-formed XML document or fragment, as it was written.</summary>
internal sealed class XmlValue(string text) : CustomValue
{
    public string Text => text;

    public override SqlType Type => SqlType.Xml;

    public override long Size => 56 + (2L * text.Length);

    public override int CompareTo(CustomValue other) => string.CompareOrdinal(text, ((XmlValue)other).Text);

    public override int Hash() => text.GetHashCode(StringComparison.Ordinal);
}

/// <summary>The text and binary forms are those of text. The check reads no DTD and no external entity.</summary>
internal sealed partial class XmlCodec() : CustomCodec(SqlType.Xml)
{
    internal override bool IsOrdered => false;

    /// <summary>Says what is wrong with a text; null when it is well formed.</summary>
    public static string? FindFault(string text, bool isDocument)
    {
        var settings = new XmlReaderSettings
        {
            ConformanceLevel = isDocument ? ConformanceLevel.Document : ConformanceLevel.Auto,
            DtdProcessing = DtdProcessing.Ignore,
            XmlResolver = null,
        };
        try
        {
            using var reader =
                XmlReader.Create(new StringReader(text), settings, new XmlParserContext(null, new AnyPrefix(), null, default));
            while (reader.Read())
            {
                RunningStatement.ThrowIfCancelled();
            }

            return null;
        }
        catch (XmlException fault)
        {
            return fault.Message;
        }
    }

    public override Datum ParseText(string text, TypeContext context) => FindFault(text, isDocument: false) is { } fault
        ? throw new DbException(SqlStates.InvalidXmlContent, "invalid XML content", fault)
        : Datum.Custom(new XmlValue(text));

    /// <summary>As PostgreSQL does, this leaves out a declaration that says only the default version and an encoding.</summary>
    public override string ToText(in Datum value, TypeContext context) => PlainDeclaration().Replace(value.As<XmlValue>().Text, "", 1);

    public override Datum ParseBinary(ReadOnlySpan<byte> bytes, TypeContext context) => ParseText(context.Encoding.Decode(bytes), context);

    public override void WriteBinary(in Datum value, IBufferWriter<byte> output, TypeContext context) =>
        For(SqlType.Text).WriteBinary(Datum.Text(ToText(value, context)), output, context);

    internal override void WriteStored(in Datum value, IBufferWriter<byte> output) => WriteUtf8(value.As<XmlValue>().Text, output);

    internal override Datum ReadStored(ReadOnlySpan<byte> bytes) => Datum.Custom(new XmlValue(Encoding.UTF8.GetString(bytes)));

    [GeneratedRegex("""\A<\?xml\s+version\s*=\s*["']1\.0["'](\s+encoding\s*=\s*["'][^"']*["'])?\s*\?>\n?""")]
    private static partial Regex PlainDeclaration();

    /// <summary>PostgreSQL accepts prefixes that are not declared.</summary>
    private sealed class AnyPrefix() : XmlNamespaceManager(new NameTable())
    {
        public override string LookupNamespace(string prefix) => base.LookupNamespace(prefix) ?? prefix;
    }
}
