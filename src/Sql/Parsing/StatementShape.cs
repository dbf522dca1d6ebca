using System.Text;
using Picodata.Core;

namespace Picodata.Sql.Parsing;

/// <summary>What may be shown of a statement to people who must not see the data.</summary>
/// <param name="Operation">Its first word in upper case; <c>SQL</c> when that is none of the usual ones.</param>
/// <param name="Text">
/// The first statement of the text without comments, and with <c>?</c> for each literal. Null unless it reads or writes rows: other statements take secrets and values as bare words too.
/// </param>
public readonly record struct StatementShape(string Operation, string? Text)
{
    private const int LongestText = 2048, LongestWord = 10;

    private static readonly string[] OfRows = ["SELECT", "INSERT", "UPDATE", "DELETE", "MERGE", "WITH", "VALUES", "CALL"];

    private static readonly string[] Others =
    [
        "ABORT", "ALTER", "ANALYZE", "BACKUP", "BEGIN", "CHECKPOINT", "CLOSE", "COMMENT", "COMMIT", "COPY", "CREATE", "DEALLOCATE", "DECLARE", "DISCARD", "DO", "DROP", "END", "EXECUTE", "EXPLAIN",
        "FETCH", "GRANT", "LISTEN", "LOCK", "MOVE", "NOTIFY", "PREPARE", "RELEASE", "RESET", "REVOKE", "ROLLBACK", "SAVEPOINT", "SET", "SHOW", "START", "TABLE", "TRUNCATE", "UNLISTEN", "VACUUM",
    ];

    /// <summary>Never throws, whatever the text is.</summary>
    public static StatementShape Of(string sql)
    {
        string operation = "SQL";
        try
        {
            var lexer = new Lexer(sql);
            Token first = lexer.Next();
            string word = first.Length <= LongestWord ? sql[first.Start..first.End].ToUpperInvariant() : "";
            bool isOfRows = OfRows.Contains(word);
            operation = isOfRows || Others.Contains(word) ? word : operation;

            // where such a string ends depends on the session's settings
            bool isAmbiguous = sql.Contains("\\'", StringComparison.Ordinal);
            return new(operation, isOfRows && !isAmbiguous ? WithoutLiterals(sql, ref lexer, first, LongestText, null) : null);
        }
        catch (DbException)
        {
            return new StatementShape(operation, null);
        }
    }

    /// <summary>The statement at an offset of a text in standard form, with parameters for its literals except column positions.</summary>
    /// <param name="parameters">How many it has already.</param>
    internal static string WithParameters(string sql, int start, int parameters)
    {
        var lexer = new Lexer(sql, Math.Max(0, start));
        Token first = lexer.Next();
        while (first.Kind == TokenKind.Semicolon)
        {
            first = lexer.Next();
        }

        return WithoutLiterals(sql, ref lexer, first, LongestText / 2, parameters);
    }

    /// <param name="parameters">Null for question marks.</param>
    private static string WithoutLiterals(string sql, ref Lexer lexer, Token first, int longest, int? parameters)
    {
        var text = new StringBuilder();
        var positions = default(ColumnPositions);
        int end = first.Start;
        for (Token token = first; token.Kind is not (TokenKind.End or TokenKind.Semicolon); token = lexer.Next())
        {
            bool isPosition = parameters is not null && positions.Take(token, lexer), isLiteral = !isPosition && IsLiteral(token);
            if (text.Length + token.Length > longest && (text.Length >= longest || !isLiteral))
            {
                return text.Append(" ...").ToString();
            }

            text.Append(token.Start > end ? " " : "")
                .Append(!isLiteral ? sql.AsSpan(token.Start, token.Length) : parameters is null ? "?" : $"${++parameters}");
            end = token.End;
        }

        return text.ToString();
    }

    private static bool IsLiteral(Token token) => token.Kind switch
    {
        TokenKind.Integer or TokenKind.Decimal or TokenKind.Float or TokenKind.String or TokenKind.EscapeString or TokenKind.DollarString or TokenKind.BitString => true,
        TokenKind.Word => token.Keyword is Keyword.True or Keyword.False,
        _ => false,
    };
}
