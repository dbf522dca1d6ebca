using System.Text.Json;
using System.Text.Json.Nodes;
using Picodata.Sql;

namespace Picodata.PluginHost;

/// <summary>Turns the rows of <c>_pico_plugin_config</c> into JSON objects, and back.</summary>
public static class PluginConfig
{
    private static readonly JsonDocumentOptions Strict = new() { AllowDuplicateProperties = false, MaxDepth = 32 };

    /// <summary>The value of ALTER PLUGIN ... SET: JSON if the text is JSON, and a string otherwise.</summary>
    public static JsonNode? ValueOf(string text)
    {
        try
        {
            return JsonNode.Parse(text, documentOptions: Strict);
        }
        catch (JsonException)
        {
            return text;
        }
    }

    internal static JsonObject Of(PluginState state, PluginId id, string entity) => new(state.Config
        .Where(row => row.Plugin == id && row.Entity == entity).Select(row => KeyValuePair.Create(row.Key, JsonNode.Parse(row.Json))));

    internal static IEnumerable<PluginConfigRow> Rows(PluginId id, string entity, JsonObject values) =>
        values.Select(member => new PluginConfigRow(id, entity, member.Key, member.Value?.ToJsonString() ?? "null"));

    /// <summary>An inherited value wins over a default. Maps are merged key by key, and keys of only one side stay.</summary>
    internal static JsonObject Merge(JsonObject defaults, JsonObject inherited)
    {
        var merged = (JsonObject)defaults.DeepClone();
        foreach ((string key, JsonNode? value) in inherited)
        {
            merged[key] = (merged[key], value) is (JsonObject inner, JsonObject old) ? Merge(inner, old) : value?.DeepClone();
        }

        return merged;
    }
}
