using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Functions;

/// <summary>The rows and the column types of a query that a function has run.</summary>
internal sealed record QueryRows(IReadOnlyList<SqlType> Types, IReadOnlyList<Datum[]> Rows);

/// <summary>Runs the query that a function has as its argument, with the caller's rights.</summary>
internal interface IArgumentQueries
{
    /// <summary>Throws 22023 for a text that is not one query.</summary>
    QueryRows Run(string function, string sql);
}

/// <summary>Pivots the rows of a query into <paramref name="columns"/>. Adjacent rows with the same first column make one row.</summary>
internal sealed class Crosstab(IReadOnlyList<RangeColumn> columns, TypeContext context)
{
    /// <summary>
    /// The source has a name, a category and a value. The values fill the columns from the left, whatever their categories are.
    /// </summary>
    public IEnumerable<Datum[]> InOrder(QueryRows source)
    {
        if (source.Rows.Count == 0)
        {
            yield break;
        }

        if (source.Types.Count != 3)
        {
            throw BadSource("The query must return 3 columns: row name, category and value.");
        }

        if (columns.Count < 2 || !IsAlike(columns[0], source.Types[0]) || !columns.Skip(1).All(one => IsAlike(one, source.Types[2])))
        {
            throw new DbException(
                SqlStates.SyntaxError, "invalid return type",
                "The first column must have the type of the row name, and the others that of the value.");
        }

        foreach (List<Datum[]> group in Groups(source))
        {
            var row = new Datum[columns.Count];
            row[0] = Convert(group[0], source, 0, 0);
            for (int i = 1; i < row.Length && i <= group.Count; i++)
            {
                row[i] = Convert(group[i - 1], source, 2, i);
            }

            yield return row;
        }
    }

    /// <summary>The source has a name, any extra columns, a category and a value. Each value goes to the column of its category.</summary>
    public IEnumerable<Datum[]> ByCategories(QueryRows source, QueryRows categories)
    {
        Dictionary<string, int> places = PlacesOf(categories);
        if (source.Rows.Count == 0)
        {
            yield break;
        }

        int leading = source.Types.Count - 2;
        if (leading < 1)
        {
            throw BadSource("The query must return at least 3 columns: row name, category and value.");
        }

        if (places.Count == 0 || columns.Count != leading + places.Count)
        {
            throw new DbException(
                SqlStates.SyntaxError, "invalid return type",
                $"The call defines {columns.Count} columns, for {leading} leading columns and {places.Count} categories.");
        }

        foreach (List<Datum[]> group in Groups(source))
        {
            var row = new Datum[columns.Count];
            for (int i = 0; i < leading; i++)
            {
                row[i] = Convert(group[0], source, i, i);
            }

            foreach (Datum[] given in group)
            {
                if (TextOf(given, source, leading) is { } category && places.TryGetValue(category, out int place))
                {
                    row[leading + place] = Convert(given, source, leading + 1, leading + place);
                }
            }

            yield return row;
        }
    }

    private static DbException BadSource(string detail) =>
        new(SqlStates.InvalidParameterValue, "invalid source data SQL statement", detail);

    private static bool IsAlike(RangeColumn column, SqlType type) => NarrowIntegers.DifferInWidthOnly(column.Type, type);

    private Dictionary<string, int> PlacesOf(QueryRows categories)
    {
        var places = new Dictionary<string, int>(StringComparer.Ordinal);
        foreach (Datum[] row in categories.Rows)
        {
            string name = categories.Types.Count != 1
                ? throw new DbException(SqlStates.SyntaxError, "the query of the categories must return one column")
                : TextOf(row, categories, 0) ?? throw new DbException(SqlStates.SyntaxError, "a category must not be NULL");
            if (!places.TryAdd(name, places.Count))
            {
                throw new DbException(SqlStates.DuplicateObject, $"duplicate category name \"{name}\"");
            }
        }

        return places;
    }

    private IEnumerable<List<Datum[]>> Groups(QueryRows source)
    {
        List<Datum[]> group = [];
        string? name = null;
        foreach (Datum[] row in source.Rows)
        {
            RunningStatement.ThrowIfCancelled();
            string? next = TextOf(row, source, 0);
            if (group.Count > 0 && next != name)
            {
                yield return group;
                group = [];
            }

            group.Add(row);
            name = next;
        }

        yield return group;
    }

    private string? TextOf(Datum[] row, QueryRows of, int column) =>
        row[column].IsNull ? null : TypeCodec.For(of.Types[column]).ToText(row[column], context);

    /// <summary>Values pass through their text forms, as in PostgreSQL.</summary>
    private Datum Convert(Datum[] row, QueryRows source, int from, int to)
    {
        if (TextOf(row, source, from) is not { } text)
        {
            return Datum.Null;
        }

        (SqlType type, int modifier) = (columns[to].Type, columns[to].TypeModifier);
        Datum value = TypeCodec.For(type).ParseText(text, context);
        return modifier < 0 ? value : CastTable.ApplyModifier(type, modifier, value, isExplicit: false);
    }
}
