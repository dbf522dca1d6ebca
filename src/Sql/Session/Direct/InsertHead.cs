using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>
/// Cuts an INSERT with many rows of literals after its first rows. These are enough to choose where it runs, and planning all rows would
/// cost as much as running them.
/// </summary>
internal static class InsertHead
{
    /// <summary>Characters. The plan of a shorter text is shared with the texts that differ only in their literals.</summary>
    private const int Least = 4096;

    /// <summary>So many rows show whether the statement draws too many values for an owner.</summary>
    private const int Rows = KeyedPlan.MostDraws + 1;

    /// <summary>Null for any other text, and when the first rows have parameters. Throws 42601 as the lexer does.</summary>
    public static string? Of(string sql)
    {
        var lexer = new Lexer(sql);
        if (sql.Length <= Least || lexer.Next().Keyword != Keyword.Insert)
        {
            return null;
        }

        (int depth, int rows, bool isInValues) = (0, 0, false);
        for (Token token = lexer.Next(); token.End <= DirectText.Longest; token = lexer.Next())
        {
            depth += token.Kind switch { TokenKind.LeftParen => 1, TokenKind.RightParen => -1, _ => 0 };
            switch (token.Kind)
            {
                case TokenKind.End or TokenKind.Semicolon or TokenKind.Parameter or TokenKind.Question:
                    return null;
                case TokenKind.RightParen when isInValues && depth == 0 && ++rows == Rows:
                    return sql[..token.End];
                case TokenKind.Word when depth == 0 && (isInValues || token.Keyword is Keyword.Select or Keyword.With):
                    return null;
                default:
                    isInValues |= depth == 0 && token.Keyword == Keyword.Values;
                    break;
            }
        }

        return null;
    }
}
