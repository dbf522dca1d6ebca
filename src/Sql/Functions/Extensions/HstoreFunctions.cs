using System.Text.RegularExpressions;
using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Functions;

/// <summary>The extension <c>hstore</c>.</summary>
internal static partial class HstoreFunctions
{
    private static readonly SqlType Hstore = SqlType.Hstore, Text = SqlType.Text, Bool = SqlType.Bool;
    private static readonly SqlType Texts = SqlType.ArrayOf(SqlType.Text);

    /// <summary>Each operator with the name of its function. The left operand is an hstore.</summary>
    private static readonly (string Sign, string Name, SqlType Right, SqlType Result, Func<HstoreValue, Datum, Datum> Body)[] Operators =
    [
        ("->", "fetchval", Text, Text, Fetch),
        ("->", "slice_array", Texts, Texts, (own, keys) =>
            Datum.Array(keys.AsArray with { Elements = Array.ConvertAll(keys.AsArray.Elements, key => Fetch(own, key)) })),
        ("||", "hs_concat", Hstore, Hstore, (own, other) => HstoreValue.Of(PairsOf(other).Concat(own.Pairs))),
        ("?", "exist", Text, Bool, (own, key) => Datum.Bool(own.TryGet(key.AsText, out _))),
        ("?|", "exists_any", Texts, Bool, (own, keys) => Datum.Bool(KeysIn(keys).Any(key => own.TryGet(key, out _)))),
        ("?&", "exists_all", Texts, Bool, (own, keys) => Datum.Bool(KeysIn(keys).All(key => own.TryGet(key, out _)))),
        ("@>", "hs_contains", Hstore, Bool, (own, other) => Datum.Bool(PairsOf(other).All(own.Has))),
        ("<@", "hs_contained", Hstore, Bool, (own, other) => Datum.Bool(own.Pairs.All(other.As<HstoreValue>().Has))),
        ("-", "delete", Text, Hstore, (own, key) => HstoreValue.Of(own.Pairs.Where(pair => pair.Key != key.AsText))),
        ("-", "delete", Texts, Hstore, (own, keys) => HstoreValue.Of(own.Pairs.ExceptBy(KeysIn(keys), pair => pair.Key))),
        ("-", "delete", Hstore, Hstore, (own, other) => HstoreValue.Of(own.Pairs.Where(pair => !other.As<HstoreValue>().Has(pair)))),
    ];

    public static void Add(FunctionBuilder builder)
    {
        foreach ((_, string name, SqlType right, SqlType result, Func<HstoreValue, Datum, Datum> body) in Operators)
        {
            builder.Binary(name, Hstore, right, result, (a, b) => body(a.As<HstoreValue>(), b));
        }

        builder.Scalar("hstore", [Text, Text], Hstore, (a, _) => a[0].IsNull ? Datum.Null : Zip([a[0]], [a[1]]), isStrict: false);
        builder.Scalar("hstore", [Texts, Texts], Hstore, (a, _) => a[0].IsNull ? Datum.Null : OfArrays(a[0], a[1]), isStrict: false);
        builder.Unary("hstore", Texts, Hstore, OfArray);
        builder.Scalar("hstore", [SqlType.Record], Hstore, (a, context) => OfRecord(a[0], context), Volatility.Stable);
        builder.Binary("defined", Hstore, Text, Bool, (a, key) => Datum.Bool(!Fetch(a.As<HstoreValue>(), key).IsNull));
        builder.Binary("slice", Hstore, Texts, Hstore, (a, keys) => HstoreValue.Of(PairsOf(a).IntersectBy(KeysIn(keys), pair => pair.Key)));
        builder.Unary("akeys", Hstore, Texts, a => Datum.Array(DatumArray.Of(Text, [.. Rows(a).Select(row => row[0])])));
        builder.Unary("avals", Hstore, Texts, a => Datum.Array(DatumArray.Of(Text, [.. Rows(a).Select(row => row[1])])));
        builder.Unary("hstore_to_array", Hstore, Texts, a => Datum.Array(Flat(a)));
        builder.Unary("hstore_to_matrix", Hstore, Texts, Matrix);
        builder.Unary("hstore_to_json", Hstore, SqlType.Json, a => Datum.Text(Json(a)));
        builder.Unary("hstore_to_jsonb", Hstore, SqlType.Jsonb, a => JsonbValue.Read(Json(a)));
        builder.Unary("hstore_to_json_loose", Hstore, SqlType.Json, a => Datum.Text(Json(a, isLoose: true)));
        builder.Unary("hstore_to_jsonb_loose", Hstore, SqlType.Jsonb, a => JsonbValue.Read(Json(a, isLoose: true)));
        AddSet("skeys", Text, null, (a, _) => Rows(a[0]).Select(row => row[..1]));
        AddSet("svals", Text, null, (a, _) => Rows(a[0]).Select(row => row[1..]));
        AddSet("each", SqlType.Record, [("key", Text), ("value", Text)], (a, _) => Rows(a[0]));

        void AddSet(string name, SqlType result, (string, SqlType)[]? columns, SetBody rows) => builder.Add(
            new() { Name = name, Kind = FunctionKind.Set, Parameters = [Hstore], Result = result, Columns = columns, Set = rows });
    }

    public static void AddOperators(FunctionBuilder builder)
    {
        foreach ((string sign, _, SqlType right, SqlType result, Func<HstoreValue, Datum, Datum> body) in Operators)
        {
            builder.Binary(sign, Hstore, right, result, (a, b) => body(a.As<HstoreValue>(), b));
        }
    }

    public static void AddPrefix(FunctionBuilder builder)
    {
        builder.Unary("%%", Hstore, Texts, a => Datum.Array(Flat(a)));
        builder.Unary("%#", Hstore, Texts, Matrix);
    }

    public static IEnumerable<Cast> Casts() =>
    [
        new(Texts, Hstore, CastContext.Explicit, (value, _) => OfArray(value)),
        new(Hstore, SqlType.Json, CastContext.Explicit, (value, _) => Datum.Text(Json(value))),
        new(Hstore, SqlType.Jsonb, CastContext.Explicit, (value, _) => JsonbValue.Read(Json(value))),
    ];

    /// <param name="isLoose">Values that look like numbers, and t and f, are not quoted.</param>
    public static string Json(Datum value, bool isLoose = false) =>
        "{" + string.Join(", ", PairsOf(value).Select(pair => JsonText.Quote(pair.Key) + ": " + pair.Value switch
        {
            null => "null",
            "t" or "f" when isLoose => pair.Value == "t" ? "true" : "false",
            _ => isLoose && JsonNumber().IsMatch(pair.Value) ? pair.Value : JsonText.Quote(pair.Value),
        })) + "}";

    [GeneratedRegex(@"\A-?(?>0|[1-9][0-9]*)(?>\.[0-9]+)?(?>[eE][+-]?[0-9]+)?\z")]
    private static partial Regex JsonNumber();

    private static IReadOnlyList<(string Key, string? Value)> PairsOf(Datum value) => value.As<HstoreValue>().Pairs;

    private static IEnumerable<string> KeysIn(Datum array) => array.AsArray.Elements.Where(key => !key.IsNull).Select(key => key.AsText);

    private static Datum TextOrNull(string? text) => text is null ? Datum.Null : Datum.Text(text);

    private static Datum Fetch(HstoreValue own, Datum key) =>
        !key.IsNull && own.TryGet(key.AsText, out string? value) ? TextOrNull(value) : Datum.Null;

    private static IEnumerable<Datum[]> Rows(Datum value) =>
        PairsOf(value).Select(pair => new[] { Datum.Text(pair.Key), TextOrNull(pair.Value) });

    private static DatumArray Flat(Datum value) => DatumArray.Of(Text, [.. Rows(value).SelectMany(row => row)]);

    private static Datum Matrix(Datum value) =>
        Datum.Array(PairsOf(value).Count is > 0 and var count
            ? Flat(value) with { Lengths = [count, 2], LowerBounds = [1, 1] } : Flat(value));

    private static Datum Zip(IEnumerable<Datum> keys, IEnumerable<Datum> values) => HstoreValue.Of(
        keys.Zip(values, (key, value) => (key.IsNull ? throw HstoreCodec.NullKey() : key.AsText, value.IsNull ? null : value.AsText)));

    private static Datum OfArrays(Datum keys, Datum values) =>
        keys.AsArray.Lengths.Length > 1 || (!values.IsNull && !values.AsArray.Lengths.SequenceEqual(keys.AsArray.Lengths))
            ? throw new DbException(SqlStates.ArraySubscriptError, "the arrays must have one dimension and the same length")
            : Zip(keys.AsArray.Elements, values.IsNull ? new Datum[keys.AsArray.Elements.Length] : values.AsArray.Elements);

    private static Datum OfArray(Datum value) => value.AsArray is { Lengths: [] or [_] or [_, 2], Elements: var all } && all.Length % 2 == 0
        ? Zip(all.Where((_, i) => i % 2 == 0), all.Where((_, i) => i % 2 == 1))
        : throw new DbException(SqlStates.ArraySubscriptError, "array must have two columns or an even number of elements");

    private static Datum OfRecord(Datum record, EvaluationContext context) => HstoreValue.Of(record.AsRecord.Select((field, i) => (
        record.Shape?.Names?[i] ?? $"f{i + 1}",
        field.IsNull ? null : TypeCodec.For(RecordCodec.TypeOf(record, i)).ToText(field, context.Types))));
}
