namespace Picodata.Server;

/// <summary>
/// Keys of the original Picodata for parts that do not exist here. Its files start an instance as long as they ask for nothing
/// that data or safety depend on.
/// </summary>
internal static class OriginalKeys
{
    private static readonly (string Section, ConfigKind Kind, string Names)[] Table =
    [
        ("instance", ConfigKind.Path, "wal_dir memtx.dir vinyl.dir"),
        ("instance.vinyl", ConfigKind.Size, "memory cache max_tuple_size page_size range_size"),
        ("instance.vinyl", ConfigKind.Number, "bloom_fpr run_count_per_level run_size_ratio read_threads write_threads timeout"),
    ];

    public static IReadOnlyList<ConfigParameter> All { get; } =
        [.. Table.SelectMany(row => row.Names.Split(' ').Select(name => new ConfigParameter($"{row.Section}.{name}", row.Kind, null)))];

    /// <summary>Takes these keys out of the values. Gives a warning, or null; <see cref="ConfigException"/> for what cannot be ignored.</summary>
    public static string? Remove(Dictionary<string, ConfigValue> values, string currentDirectory)
    {
        var ignored = new List<string>();
        foreach (ConfigParameter parameter in All)
        {
            if (!values.Remove(parameter.Path, out ConfigValue? value))
            {
                continue;
            }

            string? refusal = (parameter.Path, value.Text) switch
            {
                ("instance.wal_dir" or "instance.memtx.dir", not ".") when Full(value.Text) != Full(values["instance.instance_dir"].Text) =>
                    "logs and snapshots are kept in `instance.instance_dir`, so that a copy of that directory is complete; move the files there and remove this key",
                _ => null,
            };
            ignored.Add(refusal is null ? $"`{parameter.Path}`" : throw new ConfigException($"invalid value '{value.Text}' for `{parameter.Path}`: {refusal}"));
        }

        return ignored.Count == 0 ? null : $"these parameters have no effect here: {string.Join(", ", ignored)}";

        string Full(string path) => Path.TrimEndingDirectorySeparator(Path.GetFullPath(path, currentDirectory));
    }
}
