using System.Text;
using Picodata.Core;

namespace Picodata.Sql.Parsing;

/// <summary>
/// Applies PostgreSQL's lexical rules to a text: a number with an exponent is exact, and a name has at most 63 bytes.
/// The text is rewritten once, where it comes in. So the views, defaults and bodies that it defines mean the same in every session.
/// </summary>
internal static class PostgresText
{
    public const int MostNameBytes = 63;

    /// <summary>A longer number keeps its exponent and gets a cast.</summary>
    private const int MostDigits = 400;

    private const int MostDepth = 100;

    /// <summary>Returns the same object if no rule applies, or if the text has an error that the parser will report.</summary>
    /// <param name="cut">Is told of each name that is cut, and of what is left of it.</param>
    public static string ToStandard(string sql, Action<string, string>? cut = null, int depth = 0)
    {
        try
        {
            return depth < MostDepth && MayApply(sql) ? Rewrite(sql, cut, depth) : sql;
        }
        catch (DbException error) when (error.SqlState == SqlStates.SyntaxError)
        {
            return sql;
        }
    }

    /// <summary>The longest beginning of a name with at most so many bytes.</summary>
    public static string Cut(string name, int bytes = MostNameBytes)
    {
        int units = 0;
        foreach (Rune rune in name.EnumerateRunes())
        {
            if ((bytes -= rune.Utf8SequenceLength) < 0)
            {
                return name[..units];
            }

            units += rune.Utf16SequenceLength;
        }

        return name;
    }

    /// <summary>A quick test that needs no tokens.</summary>
    private static bool MayApply(string sql)
    {
        (int word, int quoted) = (0, -1);
        for (int i = 0; i < sql.Length; i++)
        {
            char c = sql[i];
            int bytes = char.IsAscii(c) ? 1 : 3;
            word = bytes > 1 || char.IsAsciiLetterOrDigit(c) || c is '_' or '$' ? word + bytes : 0;
            quoted = c == '"' ? Math.Max(quoted, 0) : quoted < 0 ? quoted : quoted + bytes;
            bool isExponent = c is 'e' or 'E' && i > 0 && sql[i - 1] is '.' or (>= '0' and <= '9');
            if (isExponent || word > MostNameBytes || (c == '"' && quoted > MostNameBytes))
            {
                return true;
            }
        }

        return false;
    }

    private static string Rewrite(string sql, Action<string, string>? cut, int depth)
    {
        StackGuard.Check();
        StringBuilder? standard = null;
        var lexer = new Lexer(sql);
        (int copied, int count, bool isInDo) = (0, 0, false);
        Token previous = default;
        for (Token token = lexer.Next(); token.Kind != TokenKind.End; previous = token, token = lexer.Next())
        {
            RunningStatement.ThrowIfCancelled(++count);
            bool beginsDo = token.Keyword == Keyword.Do && previous.Kind is TokenKind.End or TokenKind.Semicolon;
            isInDo = token.Kind != TokenKind.Semicolon && (isInDo || beginsDo);
            string? replacement = token.Kind switch
            {
                TokenKind.Float => Exact(sql[token.Start..token.End]),
                TokenKind.Word or TokenKind.QuotedWord when token.Length * 3 > MostNameBytes => Shortened(sql, token, cut),
                TokenKind.String or TokenKind.DollarString when isInDo || previous.Keyword == Keyword.As => Body(sql, token, cut, depth),
                _ => null,
            };
            if (replacement is not null)
            {
                // Padding keeps the positions of later errors.
                (standard ??= new StringBuilder()).Append(sql, copied, token.Start - copied).Append(replacement.PadRight(token.Length));
                LargeText.Require(standard.Length);
                copied = token.End;
            }
        }

        return standard?.Append(sql, copied, sql.Length - copied).ToString() ?? sql;
    }

    private static string Exact(string written)
    {
        string digits = Numeric.TryParse(written, out Numeric? number) ? number!.ToString() : "";
        return digits.Length is 0 or > MostDigits ? $"'{written}'::numeric" : digits.Contains('.') ? digits : digits + ".";
    }

    private static string? Shortened(string sql, Token token, Action<string, string>? cut)
    {
        string name = StringLiterals.Word(sql, token), left = Cut(name);
        if (left.Length == name.Length)
        {
            return null;
        }

        cut?.Invoke(name, left);
        return token.Kind == TokenKind.Word ? left : Identifiers.Quote(left);
    }

    private static string? Body(string sql, Token token, Action<string, string>? cut, int depth)
    {
        string body = StringLiterals.Value(sql, token), standard = ToStandard(body, cut, depth + 1);
        if (ReferenceEquals(body, standard))
        {
            return null;
        }

        string tag = token.Kind == TokenKind.DollarString ? sql[token.Start..(sql.IndexOf('$', token.Start + 1) + 1)] : "'";
        return tag + (token.Kind == TokenKind.DollarString ? standard : LargeText.Replace(standard, "'", "''")) + tag;
    }
}
