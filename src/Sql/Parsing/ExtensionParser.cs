namespace Picodata.Sql.Parsing;

/// <param name="Schema">Null for the first of the search path.</param>
public sealed record CreateExtensionStatement(string Name, bool IfNotExists, string? Schema, string? Version) : Statement
{
    public bool IsCascade { get; init; }
}

/// <summary>Parses CREATE EXTENSION.</summary>
internal sealed class ExtensionParser(SqlParser sql)
{
    public CreateExtensionStatement ParseCreate(int position)
    {
        sql.ExpectWord("extension");
        bool ifNotExists = sql.AcceptIfNotExists();
        var statement = new CreateExtensionStatement(sql.Label(), ifNotExists, null, null) { Position = position };
        sql.AcceptWord("with");
        while (true)
        {
            if (sql.AcceptWord("schema"))
            {
                statement = statement with { Schema = sql.Label() };
            }
            else if (sql.AcceptWord("version"))
            {
                statement = statement with { Version = sql.Peek(0).Kind == TokenKind.String ? sql.StringValue() : sql.Label() };
            }
            else if (sql.AcceptWord("cascade"))
            {
                statement = statement with { IsCascade = true };
            }
            else
            {
                return statement;
            }
        }
    }
}
