using System.Collections.Immutable;

namespace Picodata.Sql;

/// <summary>One version of a plugin.</summary>
public sealed record PluginId(string Name, string Version)
{
    public override string ToString() => $"{Name}:{Version}";
}

/// <summary>A row of <c>_pico_plugin</c>.</summary>
/// <param name="Digest">Identifies its files. A version that is dropped and created again can have other files.</param>
public sealed record PluginRow(
    PluginId Id, bool IsEnabled, string Description, ImmutableArray<string> Services, ImmutableArray<string> Migrations, string Digest);

/// <summary>A row of <c>_pico_service</c>.</summary>
public sealed record ServiceRow(PluginId Plugin, string Name, ImmutableArray<string> Tiers, string Description);

/// <summary>A row of <c>_pico_plugin_config</c>. The entity is a service, or the migration context.</summary>
public sealed record PluginConfigRow(PluginId Plugin, string Entity, string Key, string Json);

/// <summary>A row of <c>_pico_plugin_migration</c>. Applied migrations belong to a plugin's name, not to a version.</summary>
public sealed record MigrationRow(string Plugin, string File, string Hash);

/// <summary>A row of <c>_pico_service_route</c>.</summary>
public sealed record RouteRow(PluginId Plugin, string Service, string Instance, bool IsPoisoned);

/// <summary>The system tables of plugins at one point in time.</summary>
/// <param name="Generation">Counts the committed statements about plugins. A change of routes does not count.</param>
public sealed record PluginState(
    long Generation, ImmutableArray<PluginRow> Plugins, ImmutableArray<ServiceRow> Services, ImmutableArray<PluginConfigRow> Config,
    ImmutableArray<MigrationRow> Migrations, ImmutableArray<RouteRow> Routes)
{
    public static PluginState Empty { get; } = new(0, [], [], [], [], []);

    public PluginRow? Find(PluginId id) => Plugins.FirstOrDefault(row => row.Id == id);

    /// <summary>At most one version of a name is enabled.</summary>
    public PluginRow? FindEnabled(string name) => Plugins.FirstOrDefault(row => row.IsEnabled && row.Id.Name == name);

    public ServiceRow? FindService(PluginId id, string name) => Services.FirstOrDefault(row => row.Plugin == id && row.Name == name);

    /// <summary>The services that the instances of a tier must run.</summary>
    public IEnumerable<ServiceRow> ServicesOf(string tier) =>
        Services.Where(row => row.Tiers.Contains(tier) && Find(row.Plugin) is { IsEnabled: true });
}
