using System.Globalization;

namespace Picodata.Cache;

/// <summary>
/// Splits an inline command at blanks. Double quotes allow escapes such as <c>\n</c> and <c>\x41</c>, single ones only <c>\'</c>.
/// </summary>
internal static class InlineWords
{
    private static ReadOnlySpan<byte> Blanks => " \t\r\n\v\f"u8;

    public static List<byte[]> Split(ReadOnlySpan<byte> line)
    {
        var words = new List<byte[]>();
        while (!(line = line.TrimStart(Blanks)).IsEmpty)
        {
            var word = new List<byte>();
            while (line is [var next, .. var rest] && !Blanks.Contains(next))
            {
                if (next is (byte)'"' or (byte)'\'')
                {
                    line = ReadQuoted(rest, next, word);
                    break;
                }

                word.Add(next);
                line = rest;
            }

            words.Add([.. word]);
        }

        return words;
    }

    /// <summary>Returns what follows the closing quote.</summary>
    private static ReadOnlySpan<byte> ReadQuoted(ReadOnlySpan<byte> text, byte quote, List<byte> word)
    {
        while (text is [var next, ..] && next != quote)
        {
            (byte value, int length) = text switch
            {
                [(byte)'\\', (byte)'x', _, _, ..] when quote == '"'
                    && byte.TryParse(text[2..4], NumberStyles.AllowHexSpecifier, null, out byte code) => (code, 4),
                [(byte)'\\', var letter, ..] when quote == '"' || letter == quote =>
                    ("nrtba"u8.IndexOf(letter) is >= 0 and var known ? "\n\r\t\b\a"u8[known] : letter, 2),
                _ => (next, 1),
            };
            word.Add(value);
            text = text[length..];
        }

        return text.IsEmpty || (text.Length > 1 && !Blanks.Contains(text[1]))
            ? throw new ProtocolException("unbalanced quotes in request")
            : text[1..];
    }
}
