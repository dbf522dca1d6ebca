using System.Globalization;
using System.Text;
using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Functions;

/// <summary>Functions that read and build JSON.</summary>
internal static class JsonFunctions
{
    internal static void Add(FunctionBuilder builder)
    {
        foreach ((string prefix, SqlType json) in new[] { ("json", SqlType.Json), ("jsonb", SqlType.Jsonb) })
        {
            bool isBinary = json == SqlType.Jsonb;
            AddReading(builder, prefix, json, isBinary);
            AddBuilding(builder, prefix, json, isBinary);
            AddSets(builder, prefix, json, isBinary);
        }

        foreach ((string name, SqlType type) in new[] { ("row_to_json", SqlType.Record), ("array_to_json", SqlType.AnyArray) })
        {
            ScalarFactory write = (types, _) => (a, context) => Datum.Text(Write(types[0], a[0], context, a is [_, { AsBool: true }] ? ",\n " : ","));
            builder.Generic(name, [type], SqlType.Json, write, volatility: Volatility.Stable);
            builder.Generic(name, [type, SqlType.Bool], SqlType.Json, write, volatility: Volatility.Stable);
        }

        builder.Scalar("jsonb_pretty", [SqlType.Jsonb], SqlType.Text, (a, _) => Datum.Text(Pretty(JsonOperators.Parse(a[0]))));
    }

    private static void AddReading(FunctionBuilder builder, string prefix, SqlType json, bool isBinary)
    {
        builder.Generic($"{prefix}_extract_path", [json], json, (_, _) => (a, _) =>
            JsonOperators.AsJson(a[0], JsonOperators.Follow(JsonOperators.Parse(a[0]), a[1..]), isBinary), SqlType.Text);
        builder.Generic($"{prefix}_extract_path_text", [json], SqlType.Text, (_, _) => (a, _) =>
            JsonOperators.AsText(a[0], JsonOperators.Follow(JsonOperators.Parse(a[0]), a[1..]), isBinary), SqlType.Text);
        builder.Unary($"{prefix}_typeof", json, SqlType.Text, a => Datum.Text(JsonOperators.Parse(a).TypeName));
        builder.Unary($"{prefix}_array_length", json, SqlType.Int4, a => JsonOperators.Parse(a) is { Kind: JsonKind.Array } array
            ? Datum.Int(array.Items.Count)
            : throw new DbException(SqlStates.InvalidParameterValue, $"cannot get array length of a {(JsonOperators.Parse(a).Kind == JsonKind.Object ? "non-array" : "scalar")}"));
        builder.Unary($"{prefix}_strip_nulls", json, json, a => Finish(Compact(StripNulls(JsonOperators.Parse(a)), isBinary), isBinary));
    }

    /// <summary>As XML and JSON have it: T between day and time, and minutes in the zone. A date before our era has a blank too, and keeps it.</summary>
    internal static string WithT(string text, bool hasZone)
    {
        if (text.IndexOf(' ') is var blank && (blank < 0 || !char.IsAsciiDigit(text[blank + 1])))
        {
            return text;
        }

        int zone = hasZone ? text.LastIndexOfAny(['+', '-']) : -1;
        string minutes = zone > blank && (zone + 3 == text.Length || text[zone + 3] == ' ') ? text.Insert(zone + 3, ":00") : text;
        return $"{minutes[..blank]}T{minutes[(blank + 1)..]}";
    }

    private static JsonNode StripNulls(JsonNode node)
    {
        StackGuard.Check();
        return node.Kind switch
        {
            JsonKind.Object => new JsonNode
            {
                Kind = JsonKind.Object,
                Members = [.. node.Members.Where(member => member.Value.Kind != JsonKind.Null).Select(member => (member.Key, StripNulls(member.Value)))],
            },
            JsonKind.Array => new JsonNode { Kind = JsonKind.Array, Items = [.. node.Items.Select(StripNulls)] },
            _ => node,
        };
    }

    internal static string Compact(JsonNode node, bool isBinary)
    {
        StackGuard.Check();
        if (isBinary)
        {
            return node.ToNormalText();
        }

        return node.Kind switch
        {
            JsonKind.Object => "{" + string.Join(",", node.Members.Select(member => JsonText.Quote(member.Key) + ":" + Compact(member.Value, false))) + "}",
            JsonKind.Array => "[" + string.Join(",", node.Items.Select(item => Compact(item, false))) + "]",
            JsonKind.String => JsonText.Quote(node.Text),
            JsonKind.Number => node.Text,
            _ => node.ToNormalText(),
        };
    }

    private static void AddBuilding(FunctionBuilder builder, string prefix, SqlType json, bool isBinary)
    {
        SqlType texts = SqlType.ArrayOf(SqlType.Text);
        builder.Unary($"{prefix}_object", texts, json, a => OfPairs(Pairs(a.AsArray), isBinary));
        builder.Binary($"{prefix}_object", texts, texts, json, (a, b) => OfPairs(Pairs(JsonEdits.Flat(a), JsonEdits.Flat(b)), isBinary));
        builder.Generic($"to_{prefix}", [SqlType.AnyElement], json, (types, _) => (a, context) => Finish(Write(types[0], a[0], context), isBinary), volatility: Volatility.Stable);
        builder.Generic($"{prefix}_build_array", [], json, (types, _) => (a, context) =>
        {
            var text = new StringBuilder("[");
            for (int i = 0; i < a.Length; i++)
            {
                text.Append(i > 0 ? ", " : "").Append(Write(types[i], a[i], context));
            }

            return Finish(text.Append(']').ToString(), isBinary);
        }, SqlType.Any, isStrict: false, Volatility.Stable);
        builder.Generic($"{prefix}_build_object", [], json, (types, _) => (a, context) => Finish(BuildObject(types, a, context), isBinary), SqlType.Any, isStrict: false, Volatility.Stable);
    }

    internal static Datum Finish(string text, bool isBinary) => isBinary ? JsonbValue.Read(text) : Datum.Text(text);

    private static string BuildObject(IReadOnlyList<SqlType> types, ReadOnlySpan<Datum> arguments, EvaluationContext context)
    {
        if (arguments.Length % 2 != 0)
        {
            throw new DbException(SqlStates.InvalidParameterValue, "argument list must have even number of elements", hint: "The arguments of json_build_object() must consist of alternating keys and values.");
        }

        var text = new StringBuilder("{");
        for (int i = 0; i < arguments.Length; i += 2)
        {
            text.Append(i > 0 ? ", " : "").Append(WriteKey(types[i], arguments[i], context));
            text.Append(" : ").Append(Write(types[i + 1], arguments[i + 1], context));
        }

        return text.Append('}').ToString();
    }

    private static IEnumerable<(Datum Key, Datum Value)> Pairs(DatumArray array) => array.Lengths is [] or [_] or [_, 2] && array.Elements.Length % 2 == 0
        ? array.Elements.Chunk(2).Select(pair => (pair[0], pair[1]))
        : throw new DbException(SqlStates.ArraySubscriptError, "array must have two columns or an even number of elements");

    private static IEnumerable<(Datum Key, Datum Value)> Pairs(Datum[] keys, Datum[] values) =>
        keys.Length == values.Length ? keys.Zip(values) : throw new DbException(SqlStates.ArraySubscriptError, "mismatched array dimensions");

    private static Datum OfPairs(IEnumerable<(Datum Key, Datum Value)> pairs, bool isBinary)
    {
        IEnumerable<string> members = pairs.Select(pair => pair.Key.IsNull
            ? throw NullKey(SqlStates.NullValueNotAllowed)
            : $"{JsonText.Quote(pair.Key.AsText)} : {(pair.Value.IsNull ? "null" : JsonText.Quote(pair.Value.AsText))}");
        return Finish("{" + string.Join(", ", members) + "}", isBinary);
    }

    private static DbException NullKey(string state) => new(state, "null value not allowed for object key");

    /// <summary>A scalar as the quoted key of a member; 22023 for other values.</summary>
    internal static string WriteKey(SqlType type, in Datum key, EvaluationContext context)
    {
        string text = key.IsNull ? throw NullKey(SqlStates.InvalidParameterValue) : Write(type, key, context);
        return key.Kind is DatumKind.Array or DatumKind.Record || type == SqlType.Json || type == SqlType.Jsonb
            ? throw new DbException(SqlStates.InvalidParameterValue, "key value must be scalar, not array, composite, or json")
            : text[0] == '"' ? text : JsonText.Quote(text);
    }

    /// <summary>A value as JSON text: numbers and booleans bare, json as it is, arrays and rows nested, everything else as a string.</summary>
    /// <param name="comma">What stands between the outermost elements or fields.</param>
    internal static string Write(SqlType type, in Datum value, EvaluationContext context, string comma = ",")
    {
        if (value.IsNull)
        {
            return "null";
        }

        switch (value.Kind)
        {
            case DatumKind.Bool:
                return value.AsBool ? "true" : "false";
            case DatumKind.Int when type.IsInteger:
                return value.AsInt.ToString(CultureInfo.InvariantCulture);
            case DatumKind.Numeric or DatumKind.Double:
                string number = TypeCodec.For(type.Kind == value.Kind ? type : RecordCodec.TypeOf(value)).ToText(value, context.Types);
                return char.IsAsciiDigit(number[^1]) ? number : JsonText.Quote(number);
            case DatumKind.Array:
                int next = 0;
                return value.AsArray.Lengths.Length == 0 ? "[]" : WriteDimension(type.Element!, value.AsArray, 0, ref next, context, comma);
            case DatumKind.Record:
                RunningStatement.ThrowIfCancelled();
                return WriteRecord(value, context, comma);
            case DatumKind.Custom when type == SqlType.Jsonb:
                return value.As<JsonbValue>().Text;
            case DatumKind.Custom when type == SqlType.Hstore:
                return HstoreFunctions.Json(value);
            case DatumKind.Text when type == SqlType.Json:
                return value.AsText;
            case DatumKind.Date or DatumKind.Timestamp:
                return JsonText.Quote(WithT(TypeCodec.For(type).ToText(value, context.Types.WithIsoDates()), hasZone: type == SqlType.TimestampTz));
            default:
                return JsonText.Quote(TextFunctions.Printer(type)(value, context));
        }
    }

    private static string WriteRecord(in Datum record, EvaluationContext context, string comma)
    {
        StackGuard.Check();
        Datum[] fields = record.AsRecord;
        var text = new StringBuilder("{");
        for (int i = 0; i < fields.Length; i++)
        {
            text.Append(i > 0 ? comma : "").Append(record.Shape?.Names is { } names ? JsonText.Quote(names[i]) : $"\"f{i + 1}\"").Append(':').Append(Write(RecordCodec.TypeOf(record, i), fields[i], context));
        }

        return text.Append('}').ToString();
    }

    private static string WriteDimension(SqlType element, DatumArray array, int dimension, ref int next, EvaluationContext context, string comma = ",")
    {
        StackGuard.Check();
        var text = new StringBuilder("[");
        for (int i = 0; i < array.Lengths[dimension]; i++)
        {
            text.Append(i > 0 ? comma : "");
            text.Append(dimension + 1 < array.Lengths.Length
                ? WriteDimension(element, array, dimension + 1, ref next, context)
                : Write(element, array.Elements[next++], context));
        }

        return text.Append(']').ToString();
    }

    private static void AddSets(FunctionBuilder builder, string prefix, SqlType json, bool isBinary)
    {
        builder.Add(Set($"{prefix}_array_elements", json, json, [("value", json)], (source, node) =>
            Items(node).Select(item => new[] { JsonOperators.AsJson(source, item, isBinary) })));
        builder.Add(Set($"{prefix}_array_elements_text", json, SqlType.Text, [("value", SqlType.Text)], (source, node) =>
            Items(node).Select(item => new[] { JsonOperators.AsText(source, item, isBinary) })));
        builder.Add(Set($"{prefix}_object_keys", json, SqlType.Text, null, (_, node) =>
            Members(node, isBinary).Select(member => new[] { Datum.Text(member.Key) })));
        builder.Add(Set($"{prefix}_each", json, SqlType.Record, [("key", SqlType.Text), ("value", json)], (source, node) =>
            Members(node, isBinary).Select(member => new[] { Datum.Text(member.Key), JsonOperators.AsJson(source, member.Value, isBinary) })));
        builder.Add(Set($"{prefix}_each_text", json, SqlType.Record, [("key", SqlType.Text), ("value", SqlType.Text)], (source, node) =>
            Members(node, isBinary).Select(member => new[] { Datum.Text(member.Key), JsonOperators.AsText(source, member.Value, isBinary) })));
    }

    private static FunctionDef Set(
        string name, SqlType parameter, SqlType result, IReadOnlyList<(string, SqlType)>? columns, Func<Datum, JsonNode, IEnumerable<Datum[]>> rows) =>
        new()
        {
            Name = name, Kind = FunctionKind.Set, Parameters = [parameter], Result = result, Columns = columns,
            Set = (arguments, _) => rows(arguments[0], JsonOperators.Parse(arguments[0])),
        };

    private static List<JsonNode> Items(JsonNode node) => node.Kind == JsonKind.Array
        ? node.Items
        : throw new DbException(SqlStates.InvalidParameterValue, $"cannot extract elements from {(node.Kind == JsonKind.Object ? "an object" : "a scalar")}");

    private static IEnumerable<(string Key, JsonNode Value)> Members(JsonNode node, bool isBinary) => node.Kind == JsonKind.Object
        ? isBinary ? node.SortedMembers() : node.Members
        : throw new DbException(SqlStates.InvalidParameterValue, $"cannot deconstruct {(node.Kind == JsonKind.Array ? "an array as an object" : "a scalar")}");

    private static string Pretty(JsonNode node)
    {
        var text = new StringBuilder();
        AppendPretty(text, node, 0);
        return text.ToString();
    }

    private static void AppendPretty(StringBuilder text, JsonNode node, int depth)
    {
        StackGuard.Check();
        if (node.Kind is not (JsonKind.Object or JsonKind.Array))
        {
            text.Append(node.ToNormalText());
            return;
        }

        bool isObject = node.Kind == JsonKind.Object;
        text.Append(isObject ? '{' : '[');
        bool any = false;
        foreach ((string key, JsonNode value) in isObject ? node.SortedMembers() : node.Items.Select(item => ("", item)))
        {
            text.Append(any ? "," : "").Append('\n').Append(' ', (depth + 1) * 4).Append(isObject ? JsonText.Quote(key) + ": " : "");
            AppendPretty(text, value, depth + 1);
            any = true;
        }

        text.Append('\n').Append(' ', depth * 4).Append(isObject ? '}' : ']');
    }
}
