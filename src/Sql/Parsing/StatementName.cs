namespace Picodata.Sql.Parsing;

/// <summary>What <c>pg_stat_statements</c> calls a statement. The text holds no literal and no comment.</summary>
/// <param name="Id">A hash of the text, which is the same at all instances.</param>
public sealed record StatementName(long Id, string Text)
{
    private const ulong HashBasis = 14695981039346656037, HashPrime = 1099511628211;

    /// <summary>Names the statement that begins at an offset, as in <c>SELECT a FROM t WHERE b = $1</c>.</summary>
    /// <param name="parameters">How many it has. Its literals get the next numbers.</param>
    internal static StatementName OfText(string sql, int start, int parameters) =>
        Of(StatementShape.WithParameters(sql, start, parameters));

    /// <summary>Statements that can have secrets as bare words are named by their command tag alone.</summary>
    internal static StatementName Of(Statement statement, string sql, int start, string tag) =>
        StatementKinds.IsData(statement) || statement is CallStatement or ExecuteStatement or CopyStatement
            ? OfText(sql, start, statement.ParameterCount)
            : Of(tag.AsSpan().TrimEnd("0123456789 ") is var words && words.Length == tag.Length ? tag : words.ToString());

    private static StatementName Of(string text)
    {
        ulong hash = HashBasis;
        foreach (char character in text)
        {
            hash = (hash ^ character) * HashPrime;
        }

        return new StatementName((long)hash, text);
    }
}
