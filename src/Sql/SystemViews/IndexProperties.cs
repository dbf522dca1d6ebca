using Picodata.Core;
using Picodata.Sql.Functions;
using static Picodata.Sql.SystemViews.FunctionRegistration;

namespace Picodata.Sql.SystemViews;

/// <summary>What tools ask about an access method, an index or one of its columns. An unknown object or property gives NULL.</summary>
internal static class IndexProperties
{
    public static void Register()
    {
        Add("pg_indexam_has_property", SqlType.Bool, [SqlType.Oid_, SqlType.Text], (arguments, _) =>
            Answer(Method(arguments.Oid(0)) is { } method ? OfMethod(method, Property(arguments)) : null));
        Add("pg_index_has_property", SqlType.Bool, [SqlType.RegClass, SqlType.Text], (arguments, context) =>
            Answer(Find(arguments, context) is null ? null : OfIndex(Property(arguments))));
        Add("pg_index_column_has_property", SqlType.Bool, [SqlType.RegClass, SqlType.Int4, SqlType.Text], (arguments, context) =>
            Answer(Find(arguments, context) is { } index ? OfColumn(index, arguments[1].AsInt, Property(arguments)) : null));
    }

    private static string Property(ReadOnlySpan<Datum> arguments) => arguments[^1].AsText.ToLowerInvariant();

    private static TableIndex? Find(ReadOnlySpan<Datum> arguments, EvaluationContext context) =>
        context.Catalog().FindIndex(arguments.Oid(0)) is (_, TableIndex index) ? index : null;

    private static Datum Answer(bool? value) => value is { } known ? Datum.Bool(known) : Datum.Null;

    private static string? Method(uint oid) => IndexMethods.All.FirstOrDefault(one => one.Oid == oid).Name;

    private static bool? OfMethod(string method, string property) => property switch
    {
        "can_order" or "can_unique" => method == "btree",
        "can_multi_col" => method is not ("hash" or "spgist"),
        "can_include" => method is "btree" or "gist" or "spgist",
        "can_exclude" => false,
        _ => null,
    };

    private static bool? OfIndex(string property) => property switch
    {
        "index_scan" or "backward_scan" => true,
        "clusterable" or "bitmap_scan" => false,
        _ => null,
    };

    private static bool? OfColumn(TableIndex index, long number, string property)
    {
        if (number < 1 || number > index.Ordinals.Count)
        {
            return null;
        }

        bool isKey = number <= index.Keys.Count, isOrdered = index.Definition.Method == "btree";
        return property switch
        {
            "asc" or "desc" => isKey ? isOrdered && index.Keys[(int)number - 1].Descending == (property == "desc") : null,
            "nulls_first" or "nulls_last" => isKey ? isOrdered && index.Keys[(int)number - 1].NullsFirst == (property == "nulls_first") : null,
            "orderable" => isKey && isOrdered,
            "distance_orderable" => false,
            "returnable" => true,
            "search_array" or "search_nulls" => isKey ? true : null,
            _ => null,
        };
    }
}
