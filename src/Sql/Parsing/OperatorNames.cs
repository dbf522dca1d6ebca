namespace Picodata.Sql.Parsing;

/// <summary>
/// Adds a schema to an operator in a text, changes it, or removes it. In PostgreSQL <c>OPERATOR(s.+)</c> has another precedence than
/// <c>+</c>, so a bare symbol becomes <c>OPERATOR(s."+")</c>. The parser gives that form the precedence of the symbol.
/// </summary>
internal static class OperatorNames
{
    private const string Characters = "+-*/<>=~!@#%^&|`?";

    public static bool IsSymbol(ReadOnlySpan<char> text) => !text.IsEmpty && !text.ContainsAnyExcept(Characters);

    /// <param name="position">Of the symbol or of the word OPERATOR, from 1.</param>
    /// <param name="schema">Null for none.</param>
    public static string Qualify(string text, int position, string? schema, string symbol)
    {
        string before = text[..(position - 1)], rest = text[(position - 1)..];
        (int length, bool keepsPrecedence) = IsSymbol(rest.AsSpan(0, 1)) ? (symbol.Length, true) : Wrapped(rest);
        string qualifier = schema is null ? "" : Identifiers.Quote(schema) + ".";
        string written = !keepsPrecedence ? $"OPERATOR({qualifier}{symbol})"
            : schema is null ? symbol
            : $"OPERATOR({qualifier}\"{symbol}\")";
        return $"{before}{Gap(before[^Math.Min(1, before.Length)..])}{written}{Gap(rest[length..])}{rest[length..]}";

        static string Gap(string neighbor) => neighbor.Length == 0 || char.IsWhiteSpace(neighbor[0]) ? "" : " ";
    }

    private static (int Length, bool IsQuoted) Wrapped(string text)
    {
        var lexer = new Lexer(text);
        (Token last, Token next) = (lexer.Next(), lexer.Next());
        while (next.Kind is not (TokenKind.RightParen or TokenKind.End))
        {
            (last, next) = (next, lexer.Next());
        }

        return (next.End, last.Kind == TokenKind.QuotedWord);
    }
}
