using Picodata.Core;

namespace Picodata.Sql.Parsing;

/// <summary>Clauses of PostgreSQL's grammar that this one lacks. They are refused by name, and not called syntax errors.</summary>
public sealed partial class SqlParser
{
    /// <summary>The words at which the parser stops, the statement's first word (null: any), and the name of what is missing.</summary>
    private static readonly (string Words, string? Verb, string What)[] MissingClauses =
    [
        ("constraint", "alter", "ALTER CONSTRAINT"),
        ("rule", "alter", "ALTER RULE"),
        ("conversion", "alter", "ALTER CONVERSION"),
        ("text search", "alter", "ALTER TEXT SEARCH"),
        ("not of", "alter", "a table OF a type"),
        ("of", "create", "a table OF a type"),
        ("execute", "create", "CREATE TABLE AS EXECUTE"),
        ("tablesample", null, "TABLESAMPLE"),
        ("search depth", null, "SEARCH of a recursive query"),
        ("search breadth", null, "SEARCH of a recursive query"),
        ("cycle", "with", "CYCLE of a recursive query"),
    ];

    /// <summary>The first token of the statement that is being read.</summary>
    private int _verb;

    /// <summary>0A000 when the parser stands at such a clause, else null.</summary>
    private DbException? MissingClause()
    {
        foreach ((string words, string? verb, string what) in MissingClauses)
        {
            if ((verb is null || IsWord(in _tokens[_verb], verb)) && words.Split(' ').Index().All(word => IsWord(in Peek(word.Index), word.Item)))
            {
                return Unsupported(Position, what);
            }
        }

        return null;
    }
}
