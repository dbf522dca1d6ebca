namespace Picodata.Sql.Parsing;

/// <summary>A literal <c>N'...'</c> has type <c>character</c>, so its trailing blanks do not count.</summary>
internal static class NationalStrings
{
    public static bool Is(string sql, in Token token) => token.Kind == TokenKind.String && sql[token.Start] is 'n' or 'N';

    /// <summary>
    /// Without trailing blanks the literal stays untyped. Its text is the same then, and release 0.2.0 accepted it for a number or a date.
    /// </summary>
    public static Expr Typed(string sql, in Token token, LiteralExpr literal) => Is(sql, token) && literal.Value.AsText.EndsWith(' ')
        ? new CastExpr(literal, new TypeName(new ObjectName(["bpchar"]), [])) { Position = literal.Position }
        : literal;
}
