using System.Text;
using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Parsing;

/// <summary>
/// <c>standard_conforming_strings = off</c>: a backslash escapes in every quoted string. A text is put into the standard form once, where it comes in, so that
/// what is kept of it (plans, views, defaults, bodies) means the same in every session.
/// </summary>
internal static class BackslashStrings
{
    /// <summary>Whether a text has to be rewritten.</summary>
    public static bool AreIn(string sql, ISettingsAccess? settings) => sql.Contains('\\') && settings?.Get("standard_conforming_strings") == "off";

    /// <summary>The text with the same values in standard strings, also in the bodies of functions and of DO. 42601 as from the lexer.</summary>
    /// <param name="depth">Of bodies in bodies.</param>
    public static string ToStandard(string sql, int depth = 0)
    {
        const int mostDepth = 100;
        if (depth > mostDepth)
        {
            throw new Core.DbException(Core.SqlStates.StatementTooComplex, $"bodies of functions are nested deeper than {mostDepth} levels");
        }

        var standard = new StringBuilder(sql.Length);
        var lexer = new Lexer(sql) { HasBackslashEscapes = true };
        (int copied, int count) = (0, 0);
        Token previous = default;
        bool isInDo = false;
        for (Token token = lexer.Next(); token.Kind != TokenKind.End; previous = token, token = lexer.Next())
        {
            Core.RunningStatement.ThrowIfCancelled(++count);
            isInDo = token.Kind != TokenKind.Semicolon && (isInDo || (token.Keyword == Keyword.Do && previous.Kind is TokenKind.End or TokenKind.Semicolon));
            if (token.Kind is TokenKind.String or TokenKind.EscapeString or TokenKind.DollarString && sql.AsSpan(token.Start, token.Length).Contains('\\')
                && Rewritten(sql, token, isBody: isInDo || previous.Keyword == Keyword.As, depth) is { } value)
            {
                string opening = sql[token.Start] is '\'' ? "'" : NationalStrings.Is(sql, token) ? "N'" : " '";
                standard.Append(sql, copied, token.Start - copied).Append(opening)
                    .Append(value.Replace("'", "''", StringComparison.Ordinal)).Append('\'');
                copied = token.End;
            }

            // COPY has strings behind AS too
            token.Keyword = token.Keyword == Keyword.As && IsCopyOption(sql, previous) ? Keyword.None : token.Keyword;
        }

        return standard.Append(sql, copied, sql.Length - copied).ToString();
    }

    private static bool IsCopyOption(string sql, Token word) => word.Kind == TokenKind.Word && StringLiterals.Word(sql, word) is "null" or "delimiter" or "quote" or "escape";

    /// <summary>The value of a string; null when it may stay as it is written.</summary>
    private static string? Rewritten(string sql, Token token, bool isBody, int depth)
    {
        StackGuard.Check();
        bool isPlain = token.Kind == TokenKind.String && sql[token.Start] is not ('u' or 'U');
        if (!isPlain && !isBody)
        {
            return null;
        }

        string value = isPlain ? StringLiterals.Escaped(sql, token) : StringLiterals.Value(sql, token);
        return isBody ? ToStandard(value, depth + 1) : value;
    }
}
