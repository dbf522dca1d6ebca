using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace Picodata.Core;

/// <summary>
/// Words of clients as they may stand in a log, on a terminal and in a metric's label: characters that end a line, command a terminal or turn the direction of writing are written as <c>\uXXXX</c>.
/// </summary>
public static class PlainText
{
    /// <summary>C0 and C1, the separators of lines and paragraphs, and the marks of direction (Unicode's Bidi_Control).</summary>
    private static readonly SearchValues<char> Hidden = SearchValues.Create(
        [.. Enumerable.Range(0, 0x20).Concat(Enumerable.Range(0x7F, 0x21)).Select(code => (char)code), '\u061C', '\u200E', '\u200F', '\u2028', '\u2029', .. Enumerable.Range(0x202A, 5).Concat(Enumerable.Range(0x2066, 4)).Select(code => (char)code)]);

    /// <summary>One line, in which nothing is hidden. Inside of JSON it is the same text still.</summary>
    public static string Of(string text)
    {
        int first = text.AsSpan().IndexOfAny(Hidden);
        if (first < 0)
        {
            return text;
        }

        var result = new StringBuilder(text, 0, first, text.Length + 16);
        foreach (char unit in text.AsSpan(first))
        {
            _ = Hidden.Contains(unit) ? result.Append(CultureInfo.InvariantCulture, $"\\u{(int)unit:x4}") : result.Append(unit);
        }

        return result.ToString();
    }

    /// <summary>As <see cref="Of"/>, and different texts stay different: a backslash that looks like the start of an escape is escaped too.</summary>
    public static string Distinct(string text) =>
        Of(text.Contains("\\u", StringComparison.Ordinal) ? Regex.Replace(text, @"\\(?=u[0-9a-f]{4})", @"\u005c") : text);

    /// <summary>As <see cref="Of"/>, with the ends of lines and the tabs of a value that a person reads.</summary>
    public static string ForTerminal(string text) => string.Join('\n', text.Split('\n').Select(line => string.Join('\t', line.Split('\t').Select(Of))));

    /// <summary>Several lines, such as a stack trace, of which each but the first is indented: none can be taken for another entry.</summary>
    public static string Lines(string text) => string.Join("\n   ", text.Split('\n').Select(line => Of(line.TrimEnd('\r'))));
}
