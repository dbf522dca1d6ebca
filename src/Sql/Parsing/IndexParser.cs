using Picodata.Core;

namespace Picodata.Sql.Parsing;

/// <summary>An exclusion constraint.</summary>
/// <param name="Method">Null without USING.</param>
/// <param name="Operators">One for each item.</param>
public sealed record TableExclusion(string? Method, IReadOnlyList<IndexItem> Items, IReadOnlyList<string> Operators) : TableConstraint
{
    public KeyClauses? Clauses { get; init; }

    public Expr? Where { get; init; }

    public string? WhereText { get; init; }
}

/// <summary>Parses the lists of keys of indexes and constraints.</summary>
internal sealed class IndexParser(SqlParser sql)
{
    public List<IndexItem> ParseItems() => ParseList(sql.ParseIndexItem);

    /// <summary>Continues after the word EXCLUDE.</summary>
    public TableExclusion ParseExclusion()
    {
        string? method = sql.AcceptWord("using") ? sql.Label() : null;
        List<(IndexItem Item, string Operator)> elements = ParseList(ParseElement);
        var exclusion = new TableExclusion(method, [.. elements.Select(one => one.Item)], [.. elements.Select(one => one.Operator)])
        {
            Clauses = sql.ParseKeyClauses(nullsAreEqual: false),
        };
        if (exclusion.Clauses?.Deferral is null or Deferral.None && sql.AcceptWord("where"))
        {
            (Expr where, string text) = sql.ParseCheckBody();
            var clauses = new KeyClauses(exclusion.Clauses?.Include ?? [], NullsAreEqual: false, sql.ParseDeferral());
            exclusion = exclusion with { Where = where, WhereText = text, Clauses = clauses };
        }

        int position = sql.Position;
        if (sql.AcceptWord("not"))
        {
            sql.ExpectWord("valid");
            throw sql.ErrorAt(position, "EXCLUDE constraints cannot be marked NOT VALID", SqlStates.FeatureNotSupported);
        }

        return exclusion;
    }

    private (IndexItem, string) ParseElement()
    {
        IndexItem item = sql.ParseIndexItem();
        sql.ExpectWord("with");
        return (item, sql.OperatorSymbol());
    }

    private List<T> ParseList<T>(Func<T> parseItem)
    {
        var items = new List<T>();
        sql.Expect(TokenKind.LeftParen);
        do
        {
            items.Add(parseItem());
        }
        while (sql.Accept(TokenKind.Comma));
        sql.Expect(TokenKind.RightParen);
        return items;
    }
}
