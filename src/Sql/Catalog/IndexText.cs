using Picodata.Sql.Parsing;
using static Picodata.Sql.Parsing.Identifiers;

namespace Picodata.Sql;

/// <summary>The keys and the predicate of an index as PostgreSQL shows them, with expressions as they are stored.</summary>
internal class IndexText(TableDef table, TableIndex index)
{
    /// <summary>All keys with their options, without parentheses around.</summary>
    public string Keys => string.Join(", ", index.Keys.Select((key, i) => Column(i) + Options(key)));

    /// <summary>With a blank in front; empty for an index of all rows.</summary>
    public string Where => index.Definition.Predicate is { } text ? " WHERE " + PrintPredicate(text) : "";

    public string Nulls => index.Storage.NullsAreEqual ? " NULLS NOT DISTINCT" : "";

    public string Include => index.Options.Include.Count == 0 ? ""
        : $" INCLUDE ({string.Join(", ", index.Options.Include.Select(ordinal => Quote(table.Columns[ordinal].Name)))})";

    /// <summary>CREATE INDEX from USING on.</summary>
    public string Tail => $"USING {index.Definition.Method} ({Keys}){Include}{Nulls}{With}{Where}";

    /// <summary>As <see cref="Tail"/>, without the parameters, which do not tell two indexes apart.</summary>
    public string Shape => $"USING {index.Definition.Method} ({Keys}){Include}{Nulls}{Where}";

    private string With => index.Options.Parameters.Count == 0 ? "" : " WITH (" + string.Join(", ",
        from parameter in index.Options.Parameters
        let pair = parameter.Split('=', 2)
        select $"{pair[0]}={(Quote(pair[1]) == pair[1] ? pair[1] : $"'{pair[1].Replace("'", "''", StringComparison.Ordinal)}'")}") + ")";

    /// <summary>An exclusion constraint, without its name and deferral.</summary>
    public string Exclusion =>
        $"EXCLUDE USING {index.Definition.Method} "
        + $"({string.Join(", ", index.Keys.Select((key, i) => $"{Column(i)}{Options(key)} WITH {key.Operator}"))}){Include}"
        + (index.Definition.Predicate is { } text ? $" WHERE ({PrintPredicate(text)})" : "");

    /// <summary>A key without its options, or a column of INCLUDE.</summary>
    /// <param name="place">From 0.</param>
    public string Column(int place)
    {
        if (index.Ordinals[place] is >= 0 and var ordinal)
        {
            return Quote(table.Columns[ordinal].Name);
        }

        string text = PrintKey(index.Keys[place].Text!);
        return !text.StartsWith('(') && text.EndsWith(')') && SqlParser.ParseExpression(text) is FunctionCallExpr ? text : $"({text})";
    }

    private static string Options(IndexKey key) =>
        (key.Collation is null ? "" : " COLLATE " + Quote(key.Collation)) + (key.OperatorClass is null ? "" : " " + Quote(key.OperatorClass))
        + (key.Descending ? " DESC" : "") + (key.NullsFirst == key.Descending ? "" : key.NullsFirst ? " NULLS FIRST" : " NULLS LAST");

    protected virtual string PrintKey(string text) => text;

    protected virtual string PrintPredicate(string text) => text;
}
