using System.CommandLine;
using System.Text.Json.Nodes;
using Picodata.PluginHost;

namespace Picodata.Server;

/// <summary><c>picodata plugin configure</c>: sets the keys in which a YAML file differs from a plugin's configuration.</summary>
internal static class PluginCommand
{
    public static Command Create()
    {
        var plugin = new Argument<string>("PLUGIN") { Description = "Name of the plugin" };
        var version = new Argument<string>("VERSION") { Description = "Its version" };
        var file = new Argument<string>("FILE") { Description = "YAML file that maps names of services to keys and values" };
        var names = new Option<string?>("--service-names") { HelpName = "A,B", Description = "Change only these services [default: all]" };
        var configure = new Command("configure", "Change a plugin's configuration, in one transaction") { plugin, version, file, names };
        var peer = new PeerOptions(configure, "--service-password-file", "PICODATA_SERVICE_PASSWORD_FILE", defaultSeconds: 20);
        configure.SetAction(async (parsed, cancel) =>
        {
            Dictionary<string, JsonObject> wanted = Read(parsed.GetValue(file)!, parsed.GetValue(names));
            using PgClient cluster = await ClusterSession.OpenAsync(peer.Reach(parsed), cancel);
            try
            {
                Console.Out.WriteLine(await ConfigureAsync(cluster, parsed.GetValue(plugin)!, parsed.GetValue(version)!, wanted, cancel));
                cluster.Notices.ForEach(Console.Error.WriteLine);
                return 0;
            }
            catch (Exception refused) when (refused is PgServerException or IOException)
            {
                throw new ConfigException(refused.Message);
            }
        });
        return new Command("plugin", "Manage plugins") { configure };
    }

    private static Dictionary<string, JsonObject> Read(string file, string? names)
    {
        try
        {
            JsonObject all = YamlValues.ReadMapping(File.ReadAllBytes(file));
            return (names?.Split(',', StringSplitOptions.TrimEntries).Distinct() ?? all.Select(service => service.Key)).ToDictionary(
                name => name,
                name => !all.ContainsKey(name)
                    ? throw new ConfigException($"service {name} from `--service-names` parameter not found in a new config")
                    : all[name] as JsonObject ?? throw new InvalidDataException($"`{name}` must be a mapping of keys to values"));
        }
        catch (Exception wrong) when (wrong is InvalidDataException or IOException or UnauthorizedAccessException)
        {
            throw new ConfigException($"cannot read '{file}': {wrong.Message}");
        }
    }

    private static async Task<string> ConfigureAsync(
        PgClient cluster, string plugin, string version, Dictionary<string, JsonObject> wanted, CancellationToken cancel)
    {
        (string name, string isVersion) = (PgClient.Literal(plugin), $"version = {PgClient.Literal(version)}");
        IReadOnlyList<PgResult> stored = await cluster.QueryAsync(
            $"""
            SELECT services FROM _pico_plugin WHERE name = {name} AND {isVersion};
            SELECT entity, key, value FROM _pico_plugin_config WHERE plugin = {name} AND {isVersion}
            """, cancel);
        JsonArray services = stored[0].Rows is [[{ } list]]
            ? JsonNode.Parse(list)!.AsArray()
            : throw new ConfigException($"no such plugin {plugin}:{version}");
        if (wanted.Keys.Except([.. services.GetValues<string>(), "migration_context"]).FirstOrDefault() is { } unknown)
        {
            throw new ConfigException($"no such service {plugin}.{unknown}");
        }

        (string Service, string Key, JsonNode? Value)[] changes =
        [
            .. wanted.SelectMany(service => service.Value.Select(setting => (Service: service.Key, setting.Key, setting.Value)))
                .Where(setting => !stored[1].Rows.Any(row =>
                    (row[0], row[1]) == (setting.Service, setting.Key)
                        && JsonNode.DeepEquals(JsonNode.Parse(row[2] ?? "null"), setting.Value))),
        ];
        if (changes.Length == 0)
        {
            return $"no values to update for plugin '{plugin}'";
        }

        IEnumerable<string> pairs = changes.Select(change =>
            $"{Quote(change.Service)}.{Quote(change.Key)} = {PgClient.Literal(change.Value?.ToJsonString() ?? "null")}");
        await cluster.QueryAsync($"ALTER PLUGIN {Quote(plugin)} {version} SET {string.Join(", ", pairs)}", cancel);
        return $"new configuration for plugin '{plugin}' successfully applied: "
            + $"[{string.Join(", ", changes.Select(change => $"\"{change.Service}.{change.Key}\""))}]";
    }

    private static string Quote(string name) => $"\"{name.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";
}
