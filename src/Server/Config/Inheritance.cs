namespace Picodata.Server;

/// <summary>The settings that a copy of a directory takes from the original (<see cref="DirectoryConfig"/>).</summary>
/// <param name="Values">By the path of the parameter. They rank above the defaults and below all other sources.</param>
/// <param name="LeftBehind">The original's addresses and places, as <c>path=value</c>. Empty after the first start of the copy.</param>
internal sealed record Inheritance(IReadOnlyDictionary<string, string> Values, IReadOnlyList<string> LeftBehind)
{
    public static readonly Inheritance None = new(new Dictionary<string, string>(), []);

    /// <summary>
    /// Parameters and sections that a copy inherits. None of them makes an instance write or connect anywhere. A parameter that is not
    /// listed is never inherited.
    /// </summary>
    private static readonly string[] Inherited =
    [
        "instance.group_access", "instance.backup_signing_key", "instance.backup_encryption_key", "instance.share_dir",
        "instance.boot_timeout", "instance.log.level", "instance.log.format", "instance.traces.sample_ratio", "instance.memtx",
        "instance.client_memory", "instance.iproto.tls", "instance.http.enabled", "instance.http.kubernetes_probes", "instance.http.page",
        "instance.http.table_metrics", "instance.http.tls", "instance.pgproto.enabled", "instance.pgproto.tls", "instance.memory_limit",
    ];

    /// <summary>The catalog in the directory holds these, so they need no mention.</summary>
    private static readonly string[] InCatalog =
        ["cluster", "instance.instance_dir", "instance.name", "instance.replicaset_name", "instance.tier", "instance.failure_domain"];

    /// <param name="original">All settings of the original, with absolute paths.</param>
    /// <param name="directory">The copy. Files inside the original's directory, such as certificates, are taken from here.</param>
    public static Inheritance FromOriginal(IReadOnlyDictionary<string, string> original, string directory)
    {
        string? home = original.GetValueOrDefault("instance.instance_dir");
        Dictionary<string, string> relative = original.ToDictionary(
            pair => pair.Key, pair => (home is null ? null : Inside(home, pair.Key, pair.Value)) ?? pair.Value);
        IEnumerable<string> left = original.Keys.Where(path => !IsIn(Inherited, path) && !IsIn(InCatalog, path));
        return FromKept(relative, directory) with { LeftBehind = [.. left.Select(path => $"{path}={original[path]}")] };
    }

    /// <param name="kept">Paths in it may be relative to the directory.</param>
    public static Inheritance FromKept(IReadOnlyDictionary<string, string> kept, string directory) => new(
        kept.Where(pair => IsIn(Inherited, pair.Key) && ConfigParameter.Find(pair.Key) is not null)
            .ToDictionary(pair => pair.Key, pair => IsPath(pair.Key, pair.Value) ? Path.GetFullPath(pair.Value, directory) : pair.Value),
        []);

    /// <summary>The value relative to a directory, if it is a path inside that directory; otherwise null.</summary>
    public static string? Inside(string directory, string parameter, string text) =>
        IsPath(parameter, text) && text.StartsWith(Path.TrimEndingDirectorySeparator(directory) + '/', StringComparison.Ordinal)
            ? Path.GetRelativePath(directory, text)
            : null;

    /// <summary>Adds the inherited values that no other source overrides.</summary>
    public void AddTo(Dictionary<string, ConfigValue> given)
    {
        foreach ((string path, string text) in Values)
        {
            // an address that is given for a port also opens that port
            if (path.EndsWith(".enabled", StringComparison.Ordinal)
                && given.ContainsKey(path.Replace(".enabled", ".listen", StringComparison.Ordinal)))
            {
                continue;
            }

            if (given.TryAdd(path, new ConfigValue(text, ConfigSource.Inherited, path)))
            {
                Check(path, text);
            }
        }
    }

    private static void Check(string path, string text)
    {
        try
        {
            ConfigText.Check(ConfigParameter.Find(path)!, path, text);
        }
        catch (ConfigException wrong)
        {
            throw new ConfigException(
                $"error in {DirectoryConfig.InheritedName} or {DirectoryConfig.EffectiveName} of the directory: {wrong.Message}");
        }
    }

    private static bool IsPath(string parameter, string text) =>
        text.Length > 0 && ConfigParameter.Find(parameter)?.Kind == ConfigKind.Path;

    private static bool IsIn(string[] sections, string path) =>
        sections.Any(section => path == section || path.StartsWith(section + '.', StringComparison.Ordinal));
}
