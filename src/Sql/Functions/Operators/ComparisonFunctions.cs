using Picodata.Core;

namespace Picodata.Sql.Functions;

/// <summary>Other names that PostgreSQL has for comparisons: <c>int4eq(a, b)</c>, and <c>a ~&lt;~ b</c> for the order of bytes.</summary>
internal static class ComparisonFunctions
{
    private static readonly (string Suffix, string Sign, Predicate<int> Holds)[] Kinds =
    [
        ("eq", "=", order => order == 0), ("ne", "<>", order => order != 0), ("lt", "<", order => order < 0),
        ("le", "<=", order => order <= 0), ("gt", ">", order => order > 0), ("ge", ">=", order => order >= 0),
    ];

    public static void Add(FunctionBuilder builder)
    {
        foreach ((string suffix, _, Predicate<int> holds) in Kinds)
        {
            foreach (SqlType type in new[] { SqlType.Bool, SqlType.Int2, SqlType.Int4, SqlType.Int8, SqlType.Float4, SqlType.Float8 })
            {
                Add(builder, type.Name + suffix, type, holds);
            }

            Add(builder, (suffix is "eq" or "ne" ? "text" : "text_") + suffix, SqlType.Text, holds);
        }
    }

    public static void AddOperators(FunctionBuilder builder)
    {
        foreach ((_, string sign, Predicate<int> holds) in Kinds[2..])
        {
            Add(builder, $"~{sign}~", SqlType.Text, holds);
        }
    }

    private static void Add(FunctionBuilder builder, string name, SqlType type, Predicate<int> holds) =>
        builder.Binary(name, type, type, SqlType.Bool, (a, b) => Datum.Bool(holds(DatumComparer.Compare(a, b))));
}
