namespace Picodata.Sql.Parsing;

/// <summary>MERGE.</summary>
public sealed partial class SqlParser
{
    private MergeStatement ParseMerge(WithClause? with)
    {
        int position = Position;
        ExpectWord("merge");
        Expect(Keyword.Into);
        ObjectName table = ParseTableName();
        string? alias = ParseDmlAlias();
        Expect(Keyword.Using);
        TableSource source = ParseSource();
        Expect(Keyword.On);
        Expr on = ParseExpr();
        var clauses = new List<MergeClause>();
        do
        {
            clauses.Add(ParseMergeClause(table));
        }
        while (Word == Keyword.When);
        return new MergeStatement(table, alias, source, on, clauses) { Position = position, With = with };
    }

    private MergeClause ParseMergeClause(ObjectName table)
    {
        int position = Position;
        Expect(Keyword.When);
        bool isMatched = !Accept(Keyword.Not);
        ExpectWord("matched");
        var clause = new MergeClause(isMatched, Accept(Keyword.And) ? ParseExpr() : null, MergeAction.Nothing) { Position = position };
        Expect(Keyword.Then);
        if (Accept(Keyword.Do))
        {
            ExpectWord("nothing");
            return clause;
        }

        if (!isMatched)
        {
            return clause with { Action = MergeAction.Insert, Insert = ParseMergeInsert(table) };
        }

        if (Accept(Keyword.Delete))
        {
            return clause with { Action = MergeAction.Delete };
        }

        Expect(Keyword.Update);
        Expect(Keyword.Set);
        return clause with { Action = MergeAction.Update, Set = ParseAssignments() };
    }

    private InsertStatement ParseMergeInsert(ObjectName table)
    {
        int position = Position;
        Expect(Keyword.Insert);
        if (Accept(Keyword.Default))
        {
            Expect(Keyword.Values);
            return new InsertStatement(table, null, [], null) { Position = position };
        }

        List<Identifier> columns = Kind == TokenKind.LeftParen ? ParseWrittenColumns() : [];
        bool? overriding = ParseOverriding();
        Expect(Keyword.Values);
        Expect(TokenKind.LeftParen);
        var row = new List<Expr>();
        do
        {
            row.Add(ParseExpr());
        }
        while (Accept(TokenKind.Comma));
        Expect(TokenKind.RightParen);
        var values = new Query(null, new ValuesBody([row]) { Position = position }, [], null, null, []);
        return new InsertStatement(table, null, columns, values) { Position = position, OverridingSystem = overriding };
    }
}
