namespace Picodata.Plugins.Testing;

/// <summary>How a <see cref="PluginTestHost"/> runs a plugin.</summary>
public sealed record PluginTestOptions
{
    /// <summary>The plugin's name in its manifest.</summary>
    public required string Name { get; init; }

    /// <summary>The plugin's version in its manifest.</summary>
    public required string Version { get; init; }

    /// <summary>The folder with the manifest, the assemblies and the migrations.</summary>
    public required string Folder { get; init; }

    /// <summary>The server. The default is the variable PICODATA_PROGRAM, or else <c>picodata</c> on the PATH.</summary>
    public string Program { get; init; } = Environment.GetEnvironmentVariable("PICODATA_PROGRAM") ?? "picodata";

    /// <summary>Values that are set before the migration, by keys such as <c>service.key</c> or <c>migration_context.key</c>.</summary>
    public IReadOnlyDictionary<string, string> Settings { get; init; } = new Dictionary<string, string>();

    /// <summary>The services that get a listener on a free port.</summary>
    public IReadOnlyList<string> Listeners { get; init; } = [];
}
