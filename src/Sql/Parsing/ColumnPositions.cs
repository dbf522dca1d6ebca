namespace Picodata.Sql.Parsing;

/// <summary>Finds the integers that name output columns, as in <c>ORDER BY 2</c>. It reads a statement's tokens in order.</summary>
internal struct ColumnPositions
{
    private const int MostDepth = 64;

    /// <summary>Bit n is set while an ORDER BY or GROUP BY list is open inside n brackets.</summary>
    private ulong lists;
    private int depth;
    private Keyword lastWord;
    private bool startsItem;

    /// <summary>Returns true if the token is an integer that forms a whole item of such a list.</summary>
    /// <param name="ahead">A copy of the lexer that has just returned the token.</param>
    public bool Take(Token token, Lexer ahead)
    {
        bool isPosition = startsItem && token.Kind == TokenKind.Integer && EndsItem(ahead.Next());
        Keyword word = token.Kind == TokenKind.Word ? token.Keyword : default;
        ulong level = depth is >= 0 and < MostDepth ? 1UL << depth : 0;
        bool opens = word == Keyword.By && lastWord is Keyword.Order or Keyword.Group;
        lists = opens ? lists | level : EndsList(token) ? lists & ~level : lists;
        startsItem = (opens || token.Kind == TokenKind.Comma) && (lists & level) != 0;
        depth += token.Kind switch
        {
            TokenKind.LeftParen or TokenKind.LeftBracket => 1,
            TokenKind.RightParen or TokenKind.RightBracket => -1,
            _ => 0,
        };
        lastWord = word;
        return isPosition;
    }

    private static bool EndsItem(Token token) => EndsList(token) || token.Kind == TokenKind.Comma
        || token is { Kind: TokenKind.Word, Keyword: Keyword.Asc or Keyword.Desc or Keyword.Nulls or Keyword.Using };

    private static bool EndsList(Token token) => token.Kind switch
    {
        TokenKind.End or TokenKind.Semicolon or TokenKind.RightParen or TokenKind.RightBracket => true,
        TokenKind.Word => token.Keyword is Keyword.Having or Keyword.Window or Keyword.Order or Keyword.Limit or Keyword.Offset
            or Keyword.Fetch or Keyword.For or Keyword.Union or Keyword.Intersect or Keyword.Except or Keyword.On or Keyword.Returning,
        _ => false,
    };
}
