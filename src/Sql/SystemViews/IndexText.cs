using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using static Picodata.Sql.SystemViews.Deparser;

namespace Picodata.Sql.SystemViews;

/// <summary>The keys and the predicate of an index as PostgreSQL shows them.</summary>
/// <param name="reader">The session that they are shown to; null for the texts as they are kept.</param>
/// <param name="isPretty">With few parentheses, as psql asks for them.</param>
internal sealed class IndexText(TableDef table, TableIndex index, EvaluationContext? reader, bool isPretty = false)
{
    /// <summary>All keys with their options, without parentheses around.</summary>
    public string Keys => string.Join(", ", index.Keys.Select((key, i) => Column(i) + Options(key)));

    /// <summary>With a blank in front; empty for an index of all rows.</summary>
    public string Where => index.Definition.Predicate is { } text ? " WHERE " + Shown(text) : "";

    /// <summary>A key without its options, or a column of INCLUDE.</summary>
    /// <param name="place">From 0.</param>
    public string Column(int place)
    {
        if (index.Ordinals[place] is >= 0 and var ordinal)
        {
            return Identifier(table.Columns[ordinal].Name);
        }

        string text = index.Keys[place].Text!;
        text = reader is null ? text : ExpressionText.PrintKey(reader.System().Catalog.Shown(text), table, reader, isPretty);
        return !text.StartsWith('(') && text.EndsWith(')') && SqlParser.ParseExpression(text) is FunctionCallExpr ? text : $"({text})";
    }

    private static string Options(IndexKey key) =>
        (key.Collation is null ? "" : " COLLATE " + Identifier(key.Collation)) + (key.OperatorClass is null ? "" : " " + Identifier(key.OperatorClass))
        + (key.Descending ? " DESC" : "") + (key.NullsFirst == key.Descending ? "" : key.NullsFirst ? " NULLS FIRST" : " NULLS LAST");

    private string Shown(string text) => reader is null ? text : ExpressionText.Print(reader.System().Catalog.Shown(text), table, reader, isPretty);
}
