using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Picodata.Sql;

namespace Picodata.PluginHost;

internal sealed record ManifestService(string Name, string Description, JsonObject Defaults);

/// <summary>A plugin's <c>manifest.yaml</c>, in Picodata's format.</summary>
internal sealed partial record PluginManifest(string Description, IReadOnlyList<ManifestService> Services, IReadOnlyList<string> Migrations)
{
    public const string FileName = "manifest.yaml";

    /// <summary>The entity of the configuration that holds the variables of migrations.</summary>
    public const string MigrationContext = "migration_context";

    public const string NameRule = "letters, digits, `_` and `-`, at most 63";

    /// <summary>Names of plugins and services are parts of paths, of URLs and of dotted keys.</summary>
    public static bool IsName(string text) => Name().IsMatch(text);

    /// <summary>Throws <see cref="InvalidDataException"/> with the reason.</summary>
    public static PluginManifest Parse(byte[] file, PluginId id)
    {
        JsonObject root = YamlValues.ReadMapping(file);
        RequireOnly(root, "name", "version", "description", "services", "migration");
        var named = new PluginId(Text(root, "name"), Text(root, "version"));
        if (named != id)
        {
            throw new InvalidDataException($"plugin name or version should be equal to manifest one, which is {named}");
        }

        var manifest = new PluginManifest(
            Text(root, "description"), [.. List(root, "services", isRequired: true).Select(ServiceOf)],
            [.. List(root, "migration", isRequired: false).Select(file => $"{file}")]);
        RequireDistinct("service", manifest.Services.Select(service => service.Name));
        RequireDistinct("migration", manifest.Migrations);
        return manifest;
    }

    private static ManifestService ServiceOf(JsonNode? node)
    {
        JsonObject service = node as JsonObject ?? throw new InvalidDataException("each of `services` must be a mapping");
        RequireOnly(service, "name", "description", "default_configuration");
        string name = Text(service, "name");
        if (!IsName(name) || name == MigrationContext)
        {
            throw new InvalidDataException($"`{name}` cannot be the name of a service: use {NameRule}, and not `{MigrationContext}`");
        }

        return new ManifestService(name, Text(service, "description"), service["default_configuration"] switch
        {
            null => [],
            JsonObject defaults => defaults,
            _ => throw new InvalidDataException($"`default_configuration` of service `{name}` must be a mapping"),
        });
    }

    private static string Text(JsonObject parent, string key) =>
        parent[key] is JsonValue value ? value.ToString() : throw new InvalidDataException($"missing field `{key}`");

    private static JsonArray List(JsonObject parent, string key, bool isRequired) => parent[key] switch
    {
        JsonArray list => list,
        null when !isRequired || parent.ContainsKey(key) => [],
        null => throw new InvalidDataException($"missing field `{key}`"),
        _ => throw new InvalidDataException($"`{key}` must be a list"),
    };

    private static void RequireOnly(JsonObject parent, params string[] keys)
    {
        if (parent.Select(member => member.Key).Except(keys).FirstOrDefault() is { } unknown)
        {
            throw new InvalidDataException($"unknown field `{unknown}`, expected one of `{string.Join("`, `", keys)}`");
        }
    }

    private static void RequireDistinct(string what, IEnumerable<string> names)
    {
        if (names.CountBy(name => name).FirstOrDefault(counted => counted.Value > 1).Key is { } twice)
        {
            throw new InvalidDataException($"{what} `{twice}` is listed twice");
        }
    }

    [GeneratedRegex(@"\A[A-Za-z0-9_][A-Za-z0-9_-]{0,62}\z")]
    private static partial Regex Name();
}
