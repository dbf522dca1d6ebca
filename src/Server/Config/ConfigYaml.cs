using Picodata.PluginHost;
using YamlDotNet.Core;
using YamlDotNet.RepresentationModel;

namespace Picodata.Server;

/// <summary>An instance's configuration as a file that <c>run --config</c> accepts: what was given by whatever source, not the defaults. Passwords are no parameters, so there are none.</summary>
internal static class ConfigYaml
{
    /// <param name="edit">Gives the text to write for a parameter's path and value, or null to leave it out.</param>
    public static string Of(InstanceConfig config, Func<string, string, string?>? edit = null)
    {
        var root = new YamlMappingNode();
        foreach ((string path, string text, ConfigSource source) in config.Values)
        {
            bool isWanted = source != ConfigSource.Default || path == "cluster.name" || (edit is not null && path == "instance.instance_dir");
            if (isWanted && (edit is null ? text : edit(path, text)) is { } written)
            {
                Place(root, path.Split('.'), written);
            }
        }

        bool namesTiers = config.HasTiers || config.TierSettings.Keys.Any(tier => tier != "default");
        foreach ((string tier, Dictionary<string, string> settings) in config.TierSettings.Where(_ => namesTiers))
        {
            Section(Section(Section(root, "cluster"), "tier"), tier);
            foreach ((string key, string text) in settings)
            {
                Place(root, ["cluster", "tier", tier, key], text);
            }
        }

        return Save(root);
    }

    /// <summary>A file with just these values.</summary>
    public static string Of(IEnumerable<(string Path, string Text)> values)
    {
        var root = new YamlMappingNode();
        foreach ((string path, string text) in values)
        {
            Place(root, path.Split('.'), text);
        }

        return Save(root);
    }

    /// <summary>The single values of such a file by their dotted paths. Throws <see cref="ConfigException"/> if it is not YAML.</summary>
    public static IReadOnlyDictionary<string, string> Flatten(string text)
    {
        YamlStream stream;
        try
        {
            stream = BoundedYaml.Load(text);
        }
        catch (Exception wrong) when (wrong is YamlException or InvalidOperationException)
        {
            throw new ConfigException(wrong.Message);
        }

        var found = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (YamlDocument document in stream.Documents)
        {
            Collect("", document.RootNode, found);
        }

        return found;
    }

    private static void Collect(string path, YamlNode node, Dictionary<string, string> found)
    {
        if (node is YamlMappingNode section)
        {
            foreach ((YamlNode key, YamlNode value) in section.Children)
            {
                Collect(path.Length == 0 ? $"{key}" : $"{path}.{key}", value, found);
            }
        }
        else if (node is YamlScalarNode { Value: { } text } && path.Length > 0)
        {
            found[path] = text;
        }
    }

    private static string Save(YamlMappingNode root)
    {
        using var writer = new StringWriter { NewLine = "\n" };
        new YamlStream(new YamlDocument(root)).Save(writer, assignAnchors: false);
        return writer.ToString();
    }

    private static void Place(YamlMappingNode root, string[] path, string text)
    {
        YamlMappingNode section = path[..^1].Aggregate(root, Section);
        section.Add(path[^1], new YamlScalarNode(text) { Style = ScalarStyle.DoubleQuoted });
    }

    private static YamlMappingNode Section(YamlMappingNode parent, string name)
    {
        if (parent.Children.TryGetValue(name, out YamlNode? known))
        {
            return (YamlMappingNode)known;
        }

        var section = new YamlMappingNode();
        parent.Add(name, section);
        return section;
    }
}
