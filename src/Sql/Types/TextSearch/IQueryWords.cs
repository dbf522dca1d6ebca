namespace Picodata.Sql.Types;

/// <summary>Normalizes the words of a text search query.</summary>
internal interface IQueryWords
{
    /// <summary>The lexemes of a text, joined by an operator.</summary>
    QueryNode? ToQuery(string text, QueryOperator kind, int weights = 0, bool isPrefix = false);
}
