using System.Globalization;
using System.Text.RegularExpressions;
using Picodata.Core;

namespace Picodata.Sql.Types;

/// <summary>macaddr and macaddr8. Text: bytes in hexadecimal, as in <c>08:00:2b:01:02:03</c>.</summary>
internal sealed partial class MacAddressCodec(SqlType type) : PositionCodec(type)
{
    private const int LongestText = 64;

    public static Datum Of(SqlType type, ulong number) => Datum.Custom(new PositionValue(type, number));

    /// <summary>An address of six bytes as one of eight, which has FF FE in its middle.</summary>
    public static ulong Widen(ulong number) => (number >> 24 << 40) | 0xFFFE000000 | (number & 0xFFFFFF);

    public override Datum ParseText(string text, TypeContext context)
    {
        string bare = text.Trim();
        bool isLong = Type == SqlType.MacAddr8;
        if (bare.Length > LongestText || (isLong ? LongForms() : ShortForms()).Match(bare) is not { Success: true } match)
        {
            throw InvalidSyntax(text);
        }

        CaptureCollection bytes = match.Groups["byte"].Captures;
        ulong number =
            bytes.Aggregate(0UL, (high, next) =>
                (high << 8) | byte.Parse(next.ValueSpan, NumberStyles.HexNumber, CultureInfo.InvariantCulture));
        bool hasOneSeparator = !isLong || match.Groups["separator"].Captures.DistinctBy(one => one.Value).Count() <= 1;
        return bytes.Count is 6 or 8 && hasOneSeparator
            ? Of(Type, isLong && bytes.Count == 6 ? Widen(number) : number)
            : throw InvalidSyntax(text);
    }

    public override Datum ParseBinary(ReadOnlySpan<byte> bytes, TypeContext context) => Type == SqlType.MacAddr8 && bytes.Length == 6
        ? Of(Type, Widen(For(SqlType.MacAddr).ParseBinary(bytes, context).As<PositionValue>().Number))
        : base.ParseBinary(bytes, context);

    public override string ToText(in Datum value, TypeContext context)
    {
        string digits = value.As<PositionValue>().Number.ToString($"x{2 * Type.Length}", CultureInfo.InvariantCulture);
        return string.Join(':', digits.Chunk(2).Select(pair => new string(pair)));
    }

    [GeneratedRegex(
        """
        ^( (?<byte>[0-9a-f]{1,2}) (?<s>[:-]) (?<byte>[0-9a-f]{1,2}) (\k<s> (?<byte>[0-9a-f]{1,2})){4}
         | (?<byte>[0-9a-f]{2}){3} [:-]? (?<byte>[0-9a-f]{2}){3}
         | (?<byte>[0-9a-f]{2}){2} (?<s>[.-]) (?<byte>[0-9a-f]{2}){2} \k<s> (?<byte>[0-9a-f]{2}){2} )$
        """,
        RegexOptions.IgnoreCase | RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture)]
    private static partial Regex ShortForms();

    [GeneratedRegex("^((?<byte>[0-9a-f]{2})(?<separator>[:.-])?){6,8}$", RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture)]
    private static partial Regex LongForms();
}
