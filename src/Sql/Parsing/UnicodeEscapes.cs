using System.Globalization;
using System.Text;
using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Parsing;

/// <summary>The escapes of <c>U&amp;'..'</c>, <c>U&amp;".."</c> and unistr: <c>\XXXX</c> and <c>\+XXXXXX</c>. Errors are 42601.</summary>
internal static class UnicodeEscapes
{
    /// <summary>The value of a token, which includes its <c>UESCAPE 'c'</c>.</summary>
    public static string OfToken(string sql, in Token token)
    {
        char quote = sql[token.Start + 2];
        int end = sql.IndexOf(quote, token.Start + 3);
        while (end + 1 < token.End && sql[end + 1] == quote)
        {
            end = sql.IndexOf(quote, end + 2);
        }

        string text = LargeText.Replace(sql[(token.Start + 3)..end], new string(quote, 2), quote.ToString());
        try
        {
            return Decode(text, end + 1 < token.End ? sql[token.End - 2] : '\\', isFunction: false);
        }
        catch (DbException error) when (error.SqlState == SqlStates.SyntaxError)
        {
            throw new DbException(error.SqlState, error.Message, hint: error.Hint, position: TextPosition.InCharacters(sql, token.Start + 1));
        }
    }

    /// <param name="isFunction">For unistr, which takes <c>\uXXXX</c> and <c>\UXXXXXXXX</c> too, and gives 22023 for a bad code point.</param>
    public static string Decode(ReadOnlySpan<char> text, char escape, bool isFunction)
    {
        var result = new StringBuilder();
        while (text.IndexOf(escape) is >= 0 and var at)
        {
            RunningStatement.ThrowIfCancelled(result.Length);
            result.Append(text[..at]);
            text = text[(at + 1)..];
            if (text.StartsWith(escape))
            {
                result.Append(escape);
                text = text[1..];
                continue;
            }

            (int from, int to) = text switch
            {
                ['+', ..] => (1, 7),
                ['u', ..] when isFunction => (1, 5),
                ['U', ..] when isFunction => (1, 9),
                _ => (0, 4),
            };
            if (text.Length < to || !int.TryParse(text[from..to], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out int code))
            {
                throw new DbException(SqlStates.SyntaxError, "invalid Unicode escape", hint: "Unicode escapes must be \\XXXX or \\+XXXXXX.");
            }

            if (code is <= 0 or > 0x10FFFF)
            {
                throw new DbException(isFunction ? SqlStates.InvalidParameterValue : SqlStates.SyntaxError, $"invalid Unicode code point: {code:X4}");
            }

            result.Append(code > char.MaxValue ? char.ConvertFromUtf32(code) : ((char)code).ToString());
            text = text[to..];
        }

        string value = result.Append(text).ToString();
        return IsPaired(value) ? value : throw new DbException(SqlStates.SyntaxError, "invalid Unicode surrogate pair");
    }

    /// <summary>False when the text has half a surrogate pair.</summary>
    public static bool IsPaired(ReadOnlySpan<char> text)
    {
        while (text.IndexOfAnyInRange('\uD800', '\uDFFF') is >= 0 and var at)
        {
            if (at + 1 == text.Length || !char.IsSurrogatePair(text[at], text[at + 1]))
            {
                return false;
            }

            text = text[(at + 2)..];
        }

        return true;
    }
}
