using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>Names the columns of an index.</summary>
internal static class IndexColumnNames
{
    /// <summary>The names that an index's own columns have, and from which its name is made. None comes twice.</summary>
    public static List<string> Of(TableDef table, IEnumerable<IndexKey> keys, IEnumerable<string> included)
    {
        var names = new List<string>();
        foreach (string name in keys.Select(key => key.Text is null ? table.Columns[key.Ordinal].Name : OutputNames.OfIndexKey(
            SqlParser.ParseExpression(key.Text))).Concat(included))
        {
            names.Add(Enumerable.Range(0, names.Count + 1).Select(i => i == 0 ? name : $"{name}{i}").First(free => !names.Contains(free)));
        }

        return names;
    }
}
