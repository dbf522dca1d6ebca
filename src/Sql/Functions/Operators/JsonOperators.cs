using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Functions;

/// <summary>Access to members and elements, containment, concatenation and removal of JSON values.</summary>
internal static class JsonOperators
{
    internal static void Add(FunctionBuilder builder)
    {
        SqlType texts = SqlType.ArrayOf(SqlType.Text);
        foreach (SqlType json in new[] { SqlType.Json, SqlType.Jsonb })
        {
            bool isBinary = json == SqlType.Jsonb;
            builder.Binary("->", json, SqlType.Text, json, (a, b) => AsJson(a, Member(a, b.AsText), isBinary));
            builder.Binary("->", json, SqlType.Int8, json, (a, b) => AsJson(a, Element(Parse(a), b.AsInt, isBinary), isBinary));
            builder.Binary("->>", json, SqlType.Text, SqlType.Text, (a, b) => AsText(a, Member(a, b.AsText), isBinary));
            builder.Binary("->>", json, SqlType.Int8, SqlType.Text, (a, b) => AsText(a, Element(Parse(a), b.AsInt, isBinary), isBinary));
            builder.Binary("#>", json, texts, json, (a, b) => AsJson(a, Follow(Parse(a), b.AsArray.Elements), isBinary));
            builder.Binary("#>>", json, texts, SqlType.Text, (a, b) => AsText(a, Follow(Parse(a), b.AsArray.Elements), isBinary));
        }

        AddJsonb(builder, texts);
    }

    private static void AddJsonb(FunctionBuilder builder, SqlType texts)
    {
        SqlType json = SqlType.Jsonb;
        builder.Binary("@>", json, json, SqlType.Bool, (a, b) => Datum.Bool(Contains(Parse(a), b.As<JsonbValue>().Kept, true)));
        builder.Binary("<@", json, json, SqlType.Bool, (a, b) => Datum.Bool(Contains(Parse(b), a.As<JsonbValue>().Kept, true)));
        builder.Binary("?", json, SqlType.Text, SqlType.Bool, (a, b) => Datum.Bool(HasKey(Parse(a), b.AsText)));
        builder.Binary("?|", json, texts, SqlType.Bool, (a, b) =>
        {
            JsonNode node = Parse(a);
            return Datum.Bool(Array.Exists(b.AsArray.Elements, key => !key.IsNull && HasKey(node, key.AsText)));
        });
        builder.Binary("?&", json, texts, SqlType.Bool, (a, b) =>
        {
            JsonNode node = Parse(a);
            return Datum.Bool(Array.TrueForAll(b.AsArray.Elements, key => key.IsNull || HasKey(node, key.AsText)));
        });
        builder.Binary("||", json, json, json, (a, b) => JsonbValue.Of(Concatenate(Parse(a), Parse(b))));
        builder.Binary("-", json, SqlType.Text, json, (a, b) => JsonbValue.Of(Without(Parse(a), [b.AsText])));
        builder.Binary("-", json, SqlType.Int8, json, (a, b) => JsonbValue.Of(WithoutItem(Parse(a), b.AsInt)));
        builder.Binary("-", json, texts, json, (a, b) => JsonbValue.Of(Without(Parse(a), [.. JsonEdits.Flat(b).Where(key => !key.IsNull).Select(key => key.AsText)])));
        JsonEdits.AddOperator(builder);
    }

    /// <summary>The operators as functions, for drivers that take <c>?</c> for a parameter.</summary>
    internal static void AddByName(FunctionBuilder builder)
    {
        var operators = new FunctionBuilder();
        Add(operators);
        foreach (FunctionDef each in operators.Functions.Where(each => each.Name is not ("#>" or "#>>") && each is not { Name: "-", Parameters: [_, { IsArray: true }] }))
        {
            string part = each.Parameters[1] == SqlType.Text ? "object_field" : "array_element";
            string name = each.Name switch
            {
                "->" => part,
                "->>" => part + "_text",
                "@>" => "contains",
                "<@" => "contained",
                "?" => "exists",
                "?|" => "exists_any",
                "?&" => "exists_all",
                "||" => "concat",
                "-" => "delete",
                _ => "delete_path",
            };
            builder.Binary($"{each.Parameters[0].Name}_{name}", each.Parameters[0], each.Parameters[1], each.Result, each.Binary!);
        }
    }

    /// <summary>To jsonb a scalar is an array of one.</summary>
    private static JsonNode? Element(JsonNode node, long index, bool isBinary) => isBinary && !node.IsContainer && index is 0 or -1 ? node : node.Item(index);

    private static JsonNode? Member(in Datum value, string key) => value.Kind == DatumKind.Custom
        ? JsonText.FindMember(value.As<JsonbValue>().Text, key, JsonEscapes.Any)
        : JsonText.FindMember(value.AsText, key, JsonEscapes.Characters);

    internal static JsonNode Parse(in Datum value) => value.Kind == DatumKind.Custom ? value.As<JsonbValue>().Parse() : JsonText.Parse(value.AsText);

    /// <summary>The found node as JSON: for json its own text, for jsonb the normal form; NULL when there is none.</summary>
    internal static Datum AsJson(in Datum source, JsonNode? node, bool isBinary) =>
        node is null ? Datum.Null : isBinary ? JsonbValue.Of(node) : Datum.Text(source.AsText[node.Source]);

    /// <summary>The found node as text: strings without quotes, JSON null is NULL.</summary>
    internal static Datum AsText(in Datum source, JsonNode? node, bool isBinary) =>
        node is null || node.Kind == JsonKind.Null ? Datum.Null
        : node.Kind == JsonKind.String ? Datum.Text(node.Text)
        : Datum.Text(isBinary ? node.ToNormalText() : source.AsText[node.Source]);

    /// <summary>Goes down keys and positions; null when a step finds nothing. Where a json text repeats a key, the last one counts under which the path goes on.</summary>
    internal static JsonNode? Follow(JsonNode? node, ReadOnlySpan<Datum> path)
    {
        if (node is null || path is not [var step, .. var rest])
        {
            return node;
        }

        StackGuard.Check();
        if (step.IsNull)
        {
            return null;
        }

        for (int i = node.Members.Count - 1; i >= 0; i--)
        {
            if (node.Members[i].Key == step.AsText && Follow(node.Members[i].Value, rest) is { } found)
            {
                return found;
            }
        }

        return node.Kind == JsonKind.Array && long.TryParse(step.AsText, System.Globalization.CultureInfo.InvariantCulture, out long index) ? Follow(node.Item(index), rest) : null;
    }

    private static bool HasKey(JsonNode node, string key) => node.Kind switch
    {
        JsonKind.Object => node.Member(key) is not null,
        JsonKind.Array => node.Items.Exists(item => item.Kind == JsonKind.String && item.Text == key),
        JsonKind.String => node.Text == key,
        _ => false,
    };

    private static bool Contains(JsonNode whole, JsonNode part, bool isTop)
    {
        StackGuard.Check();
        RunningStatement.ThrowIfCancelled();
        if (whole.Kind == JsonKind.Array && part.Kind == JsonKind.Array)
        {
            return part.Items.TrueForAll(wanted => whole.Items.Exists(item => item.Kind == wanted.Kind && Contains(item, wanted, false)));
        }

        if (whole.Kind == JsonKind.Object && part.Kind == JsonKind.Object)
        {
            return part.SortedMembers().TrueForAll(member => whole.Member(member.Key) is { } value && Contains(value, member.Value, false));
        }

        // an array at the top may contain a bare scalar
        return isTop && whole.Kind == JsonKind.Array && part.Kind is not (JsonKind.Object or JsonKind.Array)
            ? whole.Items.Exists(item => item.ValueEquals(part))
            : whole.ValueEquals(part);
    }

    private static JsonNode Concatenate(JsonNode left, JsonNode right)
    {
        if (left.Kind == JsonKind.Object && right.Kind == JsonKind.Object)
        {
            return new JsonNode { Kind = JsonKind.Object, Members = [.. left.Members, .. right.Members] };
        }

        List<JsonNode> first = left.Kind == JsonKind.Array ? left.Items : [left];
        List<JsonNode> second = right.Kind == JsonKind.Array ? right.Items : [right];
        return new JsonNode { Kind = JsonKind.Array, Items = [.. first, .. second] };
    }

    private static JsonNode Without(JsonNode node, HashSet<string> keys) => node.Kind switch
    {
        JsonKind.Object => new JsonNode { Kind = JsonKind.Object, Members = node.Members.FindAll(member => !keys.Contains(member.Key)) },
        JsonKind.Array => new JsonNode { Kind = JsonKind.Array, Items = node.Items.FindAll(item => item.Kind != JsonKind.String || !keys.Contains(item.Text)) },
        _ => throw new DbException(SqlStates.InvalidParameterValue, "cannot delete from scalar"),
    };

    private static JsonNode WithoutItem(JsonNode node, long index)
    {
        if (node.Kind != JsonKind.Array)
        {
            throw new DbException(SqlStates.InvalidParameterValue, node.Kind == JsonKind.Object ? "cannot delete from object using integer index" : "cannot delete from scalar");
        }

        JsonNode? removed = node.Item(index);
        return new JsonNode { Kind = JsonKind.Array, Items = node.Items.FindAll(item => !ReferenceEquals(item, removed)) };
    }
}
