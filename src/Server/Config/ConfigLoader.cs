using System.Text.RegularExpressions;
using Picodata.PluginHost;
using YamlDotNet.Core;
using YamlDotNet.RepresentationModel;

namespace Picodata.Server;

/// <summary>
/// Collects the values of all parameters in the order of precedence: default, inherited by a copy, file, PICODATA_CONFIG_PARAMETERS,
/// environment, flags, -c. A later source overrides an earlier one; every value remembers its source.
/// </summary>
internal sealed class ConfigLoader
{
    private readonly Dictionary<string, ConfigValue> values = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Dictionary<string, string>> tiers = new(StringComparer.Ordinal);
    private readonly List<string> tierOrder = [];
    private readonly List<string> unknown = [];
    private readonly List<string> warnings = [];
    private readonly Dictionary<string, long> lines = [];
    private ConfigSpelling spelling = null!;
    private string? usedFile;
    private bool fileHasTiers;

    /// <summary>What the operator should hear before the instance starts.</summary>
    public IReadOnlyList<string> Warnings => warnings;

    /// <summary>Tells what an instance inherits in a directory, given its absolute path.</summary>
    public Func<string, Inheritance> Inherit { get; init; } = static _ => Inheritance.None;

    /// <param name="arguments">Values given as flags, by parameter path.</param>
    /// <param name="configFile">--config, or null.</param>
    /// <param name="items">-c items, <c>path=value</c>.</param>
    /// <param name="environment">Reads an environment variable.</param>
    /// <param name="currentDirectory">Where <c>picodata.yaml</c> is looked for.</param>
    public InstanceConfig Load(
        IReadOnlyDictionary<string, string> arguments,
        string? configFile,
        IReadOnlyList<string> items,
        Func<string, string?> environment,
        string currentDirectory)
    {
        spelling = new ConfigSpelling(environment, currentDirectory, warnings.Add);
        LoadFile(configFile ?? Present(environment("PICODATA_CONFIG_FILE")), currentDirectory);
        LoadItems(EnvironmentItems(environment), ConfigSource.EnvironmentItems);
        foreach (ConfigParameter parameter in ConfigParameter.All)
        {
            if (parameter.Environment.FirstOrDefault(name => Present(environment(name)) is not null) is { } variable)
            {
                At($"the variable {variable}", () => Set(parameter, parameter.Path, environment(variable)!, ConfigSource.Environment));
            }

            if (arguments.TryGetValue(parameter.Path, out string? flag))
            {
                Set(parameter, parameter.Path, flag, ConfigSource.Flag);
            }
        }

        if (usedFile is not null && arguments.ContainsKey("cluster.default_replication_factor"))
        {
            throw new ConfigException("option `--init-replication-factor` cannot be used with `--config` simultaneously");
        }

        LoadItems(items.Select(item => (Item: item, Where: "failed parsing --config-parameter value")), ConfigSource.FlagItems);
        return Finish(currentDirectory);
    }

    private static string? Present(string? text) => string.IsNullOrWhiteSpace(text) ? null : text.Trim();

    private static bool IsNull(YamlNode node) => node is YamlScalarNode { Value: null or "" or "null" or "Null" or "NULL" or "~" };

    /// <summary>Puts where a value was written in front of the errors about it.</summary>
    private static void At(string? place, Action read)
    {
        try
        {
            read();
        }
        catch (ConfigException wrong) when (place is not null)
        {
            throw new ConfigException($"error in {place}: {wrong.Message}");
        }
    }

    private string? PlaceOf(YamlNode node, ConfigSource source) => source == ConfigSource.ConfigFile ? $"'{usedFile}' line {node.Start.Line}" : null;

    private static IEnumerable<(string Item, string Where)> EnvironmentItems(Func<string, string?> environment) =>
        (environment("PICODATA_CONFIG_PARAMETERS") ?? "")
            .Split(';', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            .Select(item => (item, "error when parsing PICODATA_CONFIG_PARAMETERS environment variable"));

    private void LoadFile(string? configFile, string currentDirectory)
    {
        string standard = Path.Combine(currentDirectory, "picodata.yaml");
        if (configFile is null)
        {
            if (!File.Exists(standard))
            {
                return;
            }

            configFile = standard;
        }
        else if (File.Exists(standard) && Path.GetFullPath(configFile, currentDirectory) != standard)
        {
            warnings.Add($"both --config '{configFile}' and '{standard}' exist, using '{configFile}'");
        }

        string text;
        try
        {
            text = SavedText.Read(Path.GetFullPath(configFile, currentDirectory));
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            throw new ConfigException($"can't read from '{configFile}': {problem.Message}");
        }

        usedFile = Path.GetFullPath(configFile, currentDirectory);
        ReadYaml(configFile, text);
    }

    private void ReadYaml(string file, string text)
    {
        if (Array.FindIndex(text.Split('\n'), line => Regex.IsMatch(line, @"^ *(\w+:)?\u00A0")) is >= 0 and int pasted)
        {
            throw new ConfigException($"error in '{file}' line {pasted + 1}: the line contains a no-break space, perhaps copied from a web page; YAML needs plain spaces");
        }

        YamlStream stream;
        try
        {
            stream = BoundedYaml.Load(text);
        }
        catch (YamlException problem)
        {
            // the parser blames a tab on the beginning of the section around it
            int tab = problem.Message.Contains("tab as indentation", StringComparison.Ordinal) ? Array.FindIndex(text.Split('\n'), line => line.TrimStart(' ').StartsWith('\t')) + 1 : 0;
            throw new ConfigException(tab > 0
                ? $"error in '{file}' line {tab}: it is indented with a tab; YAML needs spaces"
                : $"error in '{file}' line {problem.Start.Line}, column {problem.Start.Column}: {problem.Message}");
        }

        YamlNode[] documents = [.. stream.Documents.Select(document => document.RootNode).Where(node => !IsNull(node))];
        if (documents.Length > 1)
        {
            throw new ConfigException($"error in '{file}' line {documents[1].Start.Line}: a second document begins here; remove the `---` above it, and write each section once");
        }

        if (documents is [YamlMappingNode root])
        {
            ReadMapping("", root, ConfigSource.ConfigFile);
        }
        else if (documents.Length > 0)
        {
            throw new ConfigException($"error in '{file}': expected a mapping with the sections `cluster` and `instance`");
        }
    }

    private void ReadMapping(string prefix, YamlMappingNode mapping, ConfigSource source)
    {
        foreach ((YamlNode key, YamlNode value) in mapping.Children)
        {
            string name = (key as YamlScalarNode)?.Value ?? "";
            ReadNode(Note(prefix.Length == 0 ? name : prefix + "." + name, key, source), value, source);
        }
    }

    /// <summary>Remembers the line of a key, in case it is unknown.</summary>
    private string Note(string path, YamlNode key, ConfigSource source)
    {
        if (source == ConfigSource.ConfigFile)
        {
            lines[path] = key.Start.Line;
        }

        return path;
    }

    private void ReadNode(string path, YamlNode node, ConfigSource source)
    {
        if (path == "cluster.tier")
        {
            ReadTiers(node, source);
        }
        else if (ConfigParameter.Find(path) is { } parameter)
        {
            At(PlaceOf(node, source), () =>
            {
                if (Scalar(parameter, node) is { } text)
                {
                    Set(parameter, path, text, source, node is YamlScalarNode { Style: ScalarStyle.DoubleQuoted or ScalarStyle.SingleQuoted });
                }
            });
        }
        else if (IsSection(path))
        {
            ReadMapping(path, Section(path, node, source), source);
        }
        else
        {
            unknown.Add(path);
        }
    }

    private static IEnumerable<string> KeysOf(string section) => ConfigParameter.All.Concat(OriginalKeys.All)
        .Where(parameter => parameter.Path.StartsWith(section + ".", StringComparison.Ordinal))
        .Select(parameter => parameter.Path[(section.Length + 1)..].Split('.')[0]);

    private static bool IsSection(string path) => KeysOf(path).Any() || PluginListener.IsSection(path);

    /// <summary>The keys of a section, none when it is empty; refuses a value in its place.</summary>
    private YamlMappingNode Section(string path, YamlNode node, ConfigSource source)
    {
        if (node is YamlMappingNode || IsNull(node))
        {
            return node as YamlMappingNode ?? [];
        }

        string example = path == "cluster.tier" ? "default" : path.StartsWith("cluster.tier.", StringComparison.Ordinal) ? "replication_factor"
            : KeysOf(path).FirstOrDefault(key => key != "enabled") ?? "key";
        throw new ConfigException(
            $"error in {PlaceOf(node, source) ?? "a parameter"}: `{path}` is a section, and '{node}' is a value; "
            + $"expected a mapping: indented lines such as `{example}: ...`, with a space after the colon");
    }

    /// <summary>The text of a value in a file: scalars as they are, lists joined with commas, domain mappings as KEY=VALUE.</summary>
    private static string? Scalar(ConfigParameter parameter, YamlNode node) => node switch
    {
        YamlScalarNode { Style: ScalarStyle.Plain } when IsNull(node) => null,
        YamlScalarNode scalar => scalar.Value,
        YamlSequenceNode list when list.Children.Count < 2 || parameter.Kind is ConfigKind.AddressList or ConfigKind.TextList
            or ConfigKind.FailureDomain =>
            string.Join(',', list.Children.Select(child => child.ToString())),
        YamlMappingNode mapping when parameter.Kind == ConfigKind.FailureDomain =>
            string.Join(',', mapping.Children.Select(child => $"{child.Key}={child.Value}")),
        _ => throw new ConfigException($"invalid value for `{parameter.Path}`: expected a single value, not a mapping or a list"),
    };

    private void ReadTiers(YamlNode node, ConfigSource source)
    {
        tiers.Clear();
        tierOrder.Clear();
        fileHasTiers = true;
        if (Section("cluster.tier", node, source) is not { Children.Count: > 0 } mapping)
        {
            throw new ConfigException("empty `cluster.tier` section which is required to define the initial tiers");
        }

        foreach ((YamlNode key, YamlNode value) in mapping.Children)
        {
            string tier = key.ToString();
            At(PlaceOf(key, source), () => spelling.Read(ConfigParameter.Find("instance.tier")!, "cluster.tier", tier, isQuoted: true));
            var settings = new Dictionary<string, string>(StringComparer.Ordinal);
            foreach ((YamlNode name, YamlNode setting) in Section($"cluster.tier.{tier}", value, source).Children)
            {
                string path = Note($"cluster.tier.{tier}.{name}", name, source);
                if (name.ToString() == "experimental_sharding_implementation")
                {
                    warnings.Add($"`{path}` has no effect here: only one sharding method is supported");
                    continue;
                }

                if (ConfigParameter.OfTier.FirstOrDefault(known => known.Path == name.ToString()) is not { } parameter)
                {
                    unknown.Add(path);
                    continue;
                }

                if (parameter.Kind == ConfigKind.WalMode && setting.ToString() == "none")
                {
                    throw new ConfigException($"invalid value 'none' for `{path}`: a tier without a log would lose acknowledged rows; expected write or fsync");
                }

                At(PlaceOf(setting, source), () =>
                {
                    if (Scalar(parameter, setting) is { } text)
                    {
                        settings[parameter.Path] = spelling.Read(parameter, path, text, isQuoted: false);
                        ConfigText.Check(parameter, path, settings[parameter.Path]);
                    }
                });
            }

            tiers[tier] = settings;
            tierOrder.Add(tier);
        }
    }

    private void LoadItems(IEnumerable<(string Item, string Where)> items, ConfigSource source)
    {
        foreach ((string item, string where) in items)
        {
            int equals = item.IndexOf('=');
            if (equals < 0)
            {
                throw new ConfigException($"{where}: expected '=' after '{item}'");
            }

            string path = item[..equals].Trim();
            YamlStream stream;
            try
            {
                stream = BoundedYaml.Load(item[(equals + 1)..]);
            }
            catch (YamlException problem)
            {
                throw new ConfigException($"{where}: '{item}': {problem.Message}");
            }

            ReadNode(path, stream.Documents.Count > 0 ? stream.Documents[0].RootNode : new YamlScalarNode(""), source);
        }
    }

    private void Set(ConfigParameter parameter, string path, string text, ConfigSource source, bool isQuoted = false)
    {
        text = spelling.Read(parameter, path, text, isQuoted);
        if (text.Length == 0 && path is "instance.name" or "instance.replicaset_name")
        {
            return;
        }

        if (text.Length == 0 && path is "instance.instance_dir" or "instance.backup_dir" or "instance.admin_socket")
        {
            throw new ConfigException($"`{path}` is empty: specify a path, or leave the parameter out");
        }

        ConfigText.Check(parameter, path, text);
        string target = path;
        if (parameter.ReplacedBy is { } present)
        {
            string section = present[..present.LastIndexOf('.')];
            if (values.FirstOrDefault(value => value.Key.StartsWith(section, StringComparison.Ordinal) && value.Value.Source == source && value.Value.Written == value.Key).Key is { } mixed)
            {
                throw new ConfigException($"cannot use both old settings ({path}) and new `{section}` section ({mixed}) simultaneously; please use only one configuration style");
            }

            target = present;
        }
        else if (values.TryGetValue(path, out ConfigValue? other) && other.Source == source && other.Written != path)
        {
            throw new ConfigException($"cannot use both old settings ({other.Written}) and new `{path}` simultaneously; please use only one configuration style");
        }

        if (!values.TryGetValue(target, out ConfigValue? earlier) || earlier.Source <= source)
        {
            values[target] = new ConfigValue(text, source, path);
        }
    }

    private InstanceConfig Finish(string currentDirectory)
    {
        if (unknown.Count > 0)
        {
            throw new ConfigException("unknown parameters: " + string.Join(", ", unknown.Select(path => $"`{path}`{(lines.TryGetValue(path, out long line) ? $" in line {line}" : "")}{Suggestion(path)}")));
        }

        if (usedFile is not null && !values.ContainsKey("cluster.name"))
        {
            throw new ConfigException(
                "empty `cluster.name` parameter which is required to define instance membership: "
                    + "add `name:` to the file's `cluster:` section, or pass --cluster-name");
        }

        Inheritance inherited = Inherit(Path.GetFullPath(values.GetValueOrDefault("instance.instance_dir")?.Text ?? ".", currentDirectory));
        inherited.AddTo(values);
        if (inherited.LeftBehind.Where(item => !values.ContainsKey(item[..item.IndexOf('=')])).ToArray() is { Length: > 0 } left)
        {
            warnings.Add($"the directory is a copy, so it does not inherit these addresses and paths of the original: {string.Join(", ", left)}");
        }

        foreach (ConfigParameter parameter in ConfigParameter.All.Where(parameter => parameter.Default is not null))
        {
            values.TryAdd(parameter.Path, new ConfigValue(parameter.Default!, ConfigSource.Default, parameter.Path));
        }

        if (!fileHasTiers)
        {
            tiers["default"] = new Dictionary<string, string>(StringComparer.Ordinal);
            tierOrder.Add("default");
        }
        else if (values["instance.tier"].Source == ConfigSource.Default)
        {
            values["instance.tier"] = new ConfigValue(tierOrder[0], ConfigSource.Default, "instance.tier");
        }

        if (OriginalKeys.Remove(values, currentDirectory) is { } warning)
        {
            warnings.Add(warning);
        }

        return new InstanceConfig(values, tiers, tierOrder) { ConfigFile = usedFile };
    }

    /// <summary>" (did you mean `x`?)" when a known key of the same section is near enough.</summary>
    private static string Suggestion(string path)
    {
        int dot = path.LastIndexOf('.');
        string section = dot < 0 ? "" : path[..(dot + 1)];
        string name = path[(dot + 1)..];
        IEnumerable<string> candidates = ConfigParameter.All
            .Where(parameter => parameter.ReplacedBy is null && parameter.Path.StartsWith(section, StringComparison.Ordinal))
            .Select(parameter => parameter.Path[section.Length..].Split('.')[0])
            .Concat(name is "instance_id" ? ["name"] : name is "cluster_id" ? ["name"] : name is "replicaset_id" ? ["replicaset_name"] : [])
            .Distinct();
        string? renamed = name switch { "instance_id" or "cluster_id" => "name", "replicaset_id" => "replicaset_name", "data_dir" => "instance_dir", _ => null };
        string? best = renamed ?? NearestName.Among(candidates, name);
        return best is null ? "" : $" (did you mean `{best}`?)";
    }
}

/// <summary>A value with its source and the key under which it was written (an older spelling, perhaps).</summary>
internal sealed record ConfigValue(string Text, ConfigSource Source, string Written);
