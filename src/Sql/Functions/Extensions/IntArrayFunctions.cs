using Picodata.Core;

namespace Picodata.Sql.Functions;

/// <summary>The extension <c>intarray</c>, without its type <c>query_int</c>. An array counts as the list of its elements.</summary>
internal static class IntArrayFunctions
{
    private static readonly SqlType One = SqlType.Int4, Many = SqlType.ArrayOf(SqlType.Int4);

    public static void Add(FunctionBuilder builder)
    {
        builder.Unary("icount", Many, One, Count);
        builder.Unary("intset", One, Many, number => Of([number.AsInt]));
        builder.Unary("sort", Many, Many, a => Sorted(a, "asc"));
        builder.Unary("sort_asc", Many, Many, a => Sorted(a, "asc"));
        builder.Unary("sort_desc", Many, Many, a => Sorted(a, "desc"));
        builder.Binary("sort", Many, SqlType.Text, Many, (a, direction) => Sorted(a, direction.AsText));
        builder.Unary("uniq", Many, Many, a => Of(Numbers(a).Where((number, i) => i == 0 || number != a.AsArray.Elements[i - 1].AsInt)));
        builder.Binary("idx", Many, One, One, IndexOf);
        builder.Binary("subarray", Many, One, Many, (a, start) => Part(Numbers(a), start.AsInt, 0));
        builder.Scalar("subarray", [Many, One, One], Many, (a, _) => Part(Numbers(a[0]), a[1].AsInt, a[2].AsInt));
    }

    public static void AddOperators(FunctionBuilder builder)
    {
        builder.Binary("#", Many, One, One, IndexOf);
        builder.Binary("+", Many, One, Many, (a, b) => Of([.. Numbers(a), b.AsInt]));
        builder.Binary("+", Many, Many, Many, (a, b) => Of([.. Numbers(a), .. Numbers(b)]));
        builder.Binary("-", Many, One, Many, (a, b) => Of(Numbers(a).Where(number => number != b.AsInt)));
        builder.Binary("-", Many, Many, Many, (a, b) => Of(Numbers(a).Except(Numbers(b)).Order()));
        builder.Binary("|", Many, One, Many, (a, b) => Of(Numbers(a).Union([b.AsInt]).Order()));
        builder.Binary("|", Many, Many, Many, (a, b) => Of(Numbers(a).Union(Numbers(b)).Order()));
        builder.Binary("&", Many, Many, Many, (a, b) => Of(Numbers(a).Intersect(Numbers(b)).Order()));
    }

    public static void AddPrefix(FunctionBuilder builder) => builder.Unary("#", Many, One, Count);

    private static long[] Numbers(Datum array) => Array.ConvertAll(ExtensionFunctions.Elements(array), element => element.AsInt);

    private static Datum Of(IEnumerable<long> numbers)
    {
        long[] all = [.. numbers];
        RunningStatement.ThrowIfCancelled();
        RunningStatement.RequireRoom(24L * all.Length);
        return Datum.Array(DatumArray.Of(One, Array.ConvertAll(all, Datum.Int)));
    }

    private static Datum Count(Datum array) => Datum.Int(array.AsArray.Elements.Length);

    private static Datum IndexOf(Datum array, Datum number) => Datum.Int(Array.IndexOf(Numbers(array), number.AsInt) + 1);

    /// <summary>The result keeps the array's dimensions.</summary>
    private static Datum Sorted(Datum array, string direction)
    {
        Datum sorted = Of(direction.ToUpperInvariant() switch
        {
            "ASC" => Numbers(array).Order(),
            "DESC" => Numbers(array).Order().Reverse(),
            _ => throw new DbException(SqlStates.InvalidParameterValue, "second parameter must be \"ASC\" or \"DESC\""),
        });
        return Datum.Array(array.AsArray with { Elements = sorted.AsArray.Elements });
    }

    /// <summary>A negative start or length counts from the end. Length 0 means all the rest.</summary>
    private static Datum Part(long[] numbers, long start, long length)
    {
        start = start > 0 ? start - 1 : start < 0 ? numbers.Length + start : 0;
        long end = length > 0 ? int.CreateSaturating(start) + (long)int.CreateSaturating(length) : numbers.Length + length;
        return Of(numbers.Where((_, i) => i >= start && i < end));
    }
}
