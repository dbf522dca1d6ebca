namespace Picodata.Sql.Parsing;

/// <summary>Parses COMMENT ON.</summary>
internal sealed class CommentParser(SqlParser sql)
{
    public CommentStatement Parse()
    {
        int position = sql.Position;
        sql.ExpectWord("comment");
        sql.ExpectWord("on");
        (string kind, ObjectName name, List<TypeName>? types) = ParseObject();
        sql.ExpectWord("is");
        string? text = sql.AcceptWord("null") ? null : sql.StringValue();
        return new CommentStatement(kind, name, text) { Position = position, ArgumentTypes = types };
    }

    private (string Kind, ObjectName Name, List<TypeName>? Types) ParseObject()
    {
        var notations = new NotationParser(sql);
        if (notations.AcceptKind() is { } notation)
        {
            (ObjectName symbol, List<TypeName> operands) = notations.ParseSignature(notation);
            return (notation.Word(), symbol, operands);
        }

        string kind = sql.Label();
        if (kind == "materialized")
        {
            sql.ExpectWord("view");
            kind = "materialized view";
        }

        ObjectName name = sql.ParseAnyName();
        List<TypeName>? types = ObjectKinds.Routine(kind) is { } routine ? sql.ParseSignature(routine)
            : sql.Peek(0).Kind == TokenKind.LeftParen ? sql.ParseInputTypes()
            : null;
        if (sql.AcceptWord("on"))
        {
            if (sql.Peek(1).Keyword != Keyword.Is && sql.Peek(1).Kind != TokenKind.Dot && sql.AcceptWord("domain"))
            {
                kind = $"domain {kind}";
            }

            name = new ObjectName([.. sql.ParseAnyName().Parts, name.Name]) { Position = name.Position };
        }

        return (kind, name, types);
    }
}
