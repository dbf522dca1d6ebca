using System.Text.RegularExpressions;

namespace Picodata.Server;

/// <summary>The port of a plugin's service, from the keys under <c>instance.plugin.PLUGIN.service.SERVICE.listener</c>.</summary>
/// <param name="Tls">Null without TLS.</param>
internal sealed partial record PluginListener(
    string Plugin, string Service, (string Host, int Port) Listen, string Advertise,
    (string Certificate, string Key, string? Ca, string? Password)? Tls)
{
    public const string Section = "instance.plugin.PLUGIN.service.SERVICE.listener";

    /// <summary>Their paths are relative to <see cref="Section"/>.</summary>
    public static IReadOnlyList<ConfigParameter> Parameters { get; } =
    [
        new("enabled", ConfigKind.Bool, "true") { Help = "Give the service a port on this instance" },
        new("listen", ConfigKind.Address, null) { Help = "Address for the service's clients, HOST:PORT" },
        new("advertise", ConfigKind.Address, null) { Help = "Address shown in _pico_peer_address (default: the one listened on)" },
        new("tls.enabled", ConfigKind.Bool, "false") { Help = "Require TLS" },
        new("tls.cert_file", ConfigKind.Path, null) { Help = "Certificate (PEM) presented to clients, with its intermediate certificates" },
        new("tls.key_file", ConfigKind.Path, null) { Help = "Private key (PEM) of that certificate" },
        new("tls.ca_file", ConfigKind.Path, null) { Help = "CA certificates (PEM) that verify client certificates (default: none needed)" },
        new("tls.password_file", ConfigKind.Path, null) { Help = "File with the password of an encrypted key" },
    ];

    /// <summary>Its <c>connection_type</c> in <c>_pico_peer_address</c>.</summary>
    public string Kind => $"{Cluster.InstanceUpdate.PluginKind}{Plugin}.{Service}";

    /// <summary>The parameter that a whole dotted key names; null for any other key.</summary>
    public static ConfigParameter? Find(string path) => KeyPath().Match(path) is { Success: true } match
        && Parameters.FirstOrDefault(parameter => parameter.Path == match.Groups["key"].Value) is { } found
            ? found with { Path = path }
            : null;

    public static bool IsSection(string path) => SectionPath().IsMatch(path);

    /// <summary>The enabled listeners. Throws <see cref="ConfigException"/> when one lacks a key.</summary>
    public static IEnumerable<PluginListener> From(IReadOnlyDictionary<string, ConfigValue> values)
    {
        foreach (Match match in values.Keys.Select(path => KeyPath().Match(path)).Where(match => match.Success)
            .DistinctBy(match => match.Groups["section"].Value))
        {
            string section = match.Groups["section"].Value;
            string? Text(string key) => values.GetValueOrDefault($"{section}.{key}")?.Text;
            string Required(string key) => Text(key) ?? throw new ConfigException($"`{section}.{key}` is missing");

            if (Text("enabled") != "false")
            {
                yield return new PluginListener(
                    match.Groups["plugin"].Value, match.Groups["service"].Value,
                    ConfigText.Address($"{section}.listen", Required("listen")),
                    Text("advertise") ?? Required("listen"),
                    Text("tls.enabled") == "true"
                        ? (Required("tls.cert_file"), Required("tls.key_file"), Text("tls.ca_file"), Text("tls.password_file"))
                        : null);
            }
        }
    }

    [GeneratedRegex(@"^(?<section>instance\.plugin\.(?<plugin>[\w-]+)\.service\.(?<service>[\w-]+)\.listener)\.(?<key>.+)$")]
    private static partial Regex KeyPath();

    [GeneratedRegex(@"^instance\.plugin(\.[\w-]+(\.service(\.[\w-]+(\.listener(\.tls)?)?)?)?)?$")]
    private static partial Regex SectionPath();
}
