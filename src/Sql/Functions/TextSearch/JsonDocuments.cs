using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Functions;

/// <summary>Text search in the parts of json and jsonb values.</summary>
internal static class JsonDocuments
{
    public static void Add(FunctionBuilder builder)
    {
        foreach (SqlType json in new[] { SqlType.Json, SqlType.Jsonb })
        {
            AddBoth("to_tsvector", [json], SqlType.TsVector, (by, a) => ToVector(by, a[0], ["string"]));
            AddBoth($"{json.Name}_to_tsvector", [json, SqlType.Jsonb], SqlType.TsVector, (by, a) => ToVector(by, a[0], Kinds(JsonOperators.Parse(a[1]))));
            AddBoth("ts_headline", [json, SqlType.TsQuery], json, Highlight);
            AddBoth("ts_headline", [json, SqlType.TsQuery, SqlType.Text], json, Highlight);
        }

        void AddBoth(string name, SqlType[] parameters, SqlType result, Func<SearchConfiguration, Datum[], Datum> body)
        {
            builder.Scalar(name, [SqlType.RegConfig, .. parameters], result, (a, _) => body(SearchConfiguration.Of(a[0].AsInt), [.. a[1..]]));
            builder.Scalar(name, parameters, result, (a, context) => body(SearchConfiguration.Of(context), [.. a]), Volatility.Stable);
        }
    }

    private static HashSet<string> Kinds(JsonNode filter)
    {
        HashSet<string> kinds = [.. (filter.Kind == JsonKind.Array ? filter.Items : [filter]).Select(item => item.Text.ToLowerInvariant())];
        return kinds.IsSubsetOf(["string", "numeric", "boolean", "key", "all"])
            ? kinds
            : throw new DbException(SqlStates.InvalidParameterValue, "wrong flag in flag array", hint: "Give some of string, numeric, boolean, key and all.");
    }

    private static Datum ToVector(SearchConfiguration by, Datum json, HashSet<string> kinds) =>
        Datum.Custom(by.ToVector(Parts(JsonOperators.Parse(json)).Where(part => kinds.Contains(part.Kind) || kinds.Contains("all")).Select(part => part.Text)));

    private static (string Kind, string Text)[] Parts(JsonNode node)
    {
        StackGuard.Check();
        return node.Kind switch
        {
            JsonKind.String => [("string", node.Text)],
            JsonKind.Number => [("numeric", node.Text)],
            JsonKind.Bool => [("boolean", node.ToNormalText())],
            JsonKind.Object => [.. node.Members.SelectMany(member => Parts(member.Value).Prepend(("key", member.Key)))],
            _ => [.. node.Items.SelectMany(Parts)],
        };
    }

    private static Datum Highlight(SearchConfiguration by, Datum[] arguments)
    {
        HeadlineOptions options = HeadlineOptions.Read(arguments.Length > 2 ? arguments[2].AsText : "");
        bool isBinary = arguments[0].Kind == DatumKind.Custom;
        return JsonFunctions.Finish(JsonFunctions.Compact(Marked(JsonOperators.Parse(arguments[0])), isBinary), isBinary);

        JsonNode Marked(JsonNode node)
        {
            StackGuard.Check();
            return node.Kind switch
            {
                JsonKind.String => JsonNode.OfString(Headline.Of(by, node.Text, arguments[1].As<TsQuery>(), options)),
                JsonKind.Array => JsonNode.OfItems(node.Items.ConvertAll(Marked)),
                JsonKind.Object => JsonNode.OfMembers(node.Members.ConvertAll(member => (member.Key, Marked(member.Value)))),
                _ => node,
            };
        }
    }
}
