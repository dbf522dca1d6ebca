using System.Collections.Immutable;
using System.Text.Json.Nodes;
using Picodata.Core;
using Picodata.Sql;
using Picodata.Sql.Parsing;

namespace Picodata.PluginHost;

/// <summary>What each statement does to a <see cref="PluginState"/>, with Picodata's errors. Pure.</summary>
internal static class PluginRules
{
    private const int MostVersions = 2;

    public static PluginRow Get(PluginState state, PluginId id) => state.Find(id) ?? throw new DbException(
        SqlStates.UndefinedObject, $"Plugin `{id}` not found at instance", hint: "CREATE PLUGIN installs it; _pico_plugin lists all");

    public static DbException NoSuchPlugin(PluginId id) => new(SqlStates.UndefinedObject, $"no such plugin `{id}`");

    public static void RequireRoomFor(PluginState state, PluginId id)
    {
        if (!PluginManifest.IsName(id.Name))
        {
            throw new DbException(SqlStates.InvalidName, $"`{id.Name}` cannot be the name of a plugin: use {PluginManifest.NameRule}");
        }

        if (state.Find(id) is not null)
        {
            throw new DbException(SqlStates.DuplicateObject, $"Plugin `{id}` already exists");
        }

        if (state.Plugins.Count(row => row.Id.Name == id.Name) >= MostVersions)
        {
            throw Refused(
                $"too many versions of plugin '{id.Name}', only {MostVersions} versions of the same plugin may exist at the same time",
                "drop the version that is not in use");
        }
    }

    /// <summary>A second version inherits the first one's tiers, configuration and migration context.</summary>
    public static PluginState Create(PluginState state, PluginRow plugin, PluginManifest manifest)
    {
        PluginId id = plugin.Id, former = state.Plugins.FirstOrDefault(row => row.Id.Name == id.Name)?.Id ?? id;
        IEnumerable<PluginConfigRow> Inherit(string entity, JsonObject defaults) =>
            PluginConfig.Rows(id, entity, PluginConfig.Merge(defaults, PluginConfig.Of(state, former, entity)));

        return state with
        {
            Plugins = state.Plugins.Add(plugin),
            Services = state.Services.AddRange(manifest.Services.Select(service =>
                new ServiceRow(id, service.Name, state.FindService(former, service.Name)?.Tiers ?? [], service.Description))),
            Config = state.Config.AddRange(manifest.Services.SelectMany(service => Inherit(service.Name, service.Defaults)))
                .AddRange(Inherit(PluginManifest.MigrationContext, [])),
        };
    }

    /// <summary>Another enabled version is disabled by the same commit.</summary>
    public static PluginState Enable(PluginState state, PluginId id)
    {
        PluginRow plugin = Get(state, id);
        int applied = plugin.Migrations.Count(file => state.Migrations.Any(row => row.Plugin == id.Name && row.File == file));
        return plugin.IsEnabled ? throw Refused($"plugin `{id}` is already enabled", null)
            : applied < plugin.Migrations.Length ? throw Refused(
                $"cannot enable plugin `{id}`: need to apply migrations first (applied {applied}/{plugin.Migrations.Length})",
                $"run ALTER PLUGIN \"{id.Name}\" MIGRATE TO {id.Version}")
            : WithPlugins(state, row => row.Id.Name == id.Name ? row with { IsEnabled = row.Id == id } : row);
    }

    public static PluginState Disable(PluginState state, PluginId id) =>
        WithPlugins(state, row => row.Id == id ? row with { IsEnabled = false } : row);

    public static PluginState Assign(PluginState state, PluginId id, string name, string tier, bool isAdded)
    {
        ServiceRow service = GetService(state, id, name);
        ImmutableArray<string> others = service.Tiers.Remove(tier);
        return state with { Services = state.Services.Replace(service, service with { Tiers = isAdded ? others.Add(tier) : others }) };
    }

    public static ServiceRow GetService(PluginState state, PluginId id, string name) => state.FindService(Get(state, id).Id, name)
        ?? throw new DbException(
            SqlStates.UndefinedObject, $"Service `{name}` for plugin `{id}` not found at instance",
            hint: $"its services are {string.Join(", ", Get(state, id).Services)}");

    public static PluginState Set(PluginState state, PluginId id, IReadOnlyList<PluginSetting> settings)
    {
        foreach (IGrouping<string, PluginSetting> entity in settings.GroupBy(setting => setting.Entity))
        {
            JsonObject values = PluginConfig.Of(state, id, entity.Key);
            if (entity.Key != PluginManifest.MigrationContext)
            {
                RequireKeys(state, id, entity.Key, values, entity);
            }

            foreach (PluginSetting setting in entity)
            {
                values[setting.Key] = PluginConfig.ValueOf(setting.Value);
            }

            ImmutableArray<PluginConfigRow> others = state.Config.RemoveAll(row => row.Plugin == id && row.Entity == entity.Key);
            state = state with { Config = others.AddRange(PluginConfig.Rows(id, entity.Key, values)) };
        }

        return state;
    }

    /// <summary>The number of the version's migrations that are applied. They must be the beginning of its list.</summary>
    public static int CountApplied(PluginState state, PluginRow plugin)
    {
        string[] applied = [.. state.Migrations.Where(row => row.Plugin == plugin.Id.Name).Select(row => row.File)];
        const string Hint = "a newer version must list all applied migrations first, in their order; an older one needs no MIGRATE TO, "
            + "and only the newer one can be dropped WITH DATA";
        return applied.Length > plugin.Migrations.Length ? throw Refused(
                $"more migrations have already been applied ({applied.Length}) than are in the manifest ({plugin.Migrations.Length})", Hint)
            : plugin.Migrations.Take(applied.Length).Except(applied).FirstOrDefault() is { } unknown
                ? throw Refused($"unknown migration files found in manifest migrations ({unknown})", Hint)
            : applied.Length;
    }

    public static PluginState Drop(PluginState state, PluginId id, bool withData)
    {
        PluginId? enabled = state.FindEnabled(id.Name)?.Id;
        return enabled == id ? throw Refused($"attempt to drop an enabled plugin '{id.Name}'", "disable it first")
            : withData && enabled is not null
                ? throw Refused($"cannot drop the data of plugin '{id.Name}': `{enabled}` is using them", "drop it without WITH DATA")
            : state with
            {
                Plugins = state.Plugins.RemoveAll(row => row.Id == id),
                Services = state.Services.RemoveAll(row => row.Plugin == id),
                Config = state.Config.RemoveAll(row => row.Plugin == id),
                Migrations = state.Migrations.RemoveAll(row => withData && row.Plugin == id.Name),
            };
    }

    /// <summary>What a statement that has led to this state may have been meant to do, and did not.</summary>
    public static IEnumerable<string> Warnings(PluginState state, PluginStatement statement)
    {
        var id = new PluginId(statement.Name, statement.Version);
        PluginRow? left = state.Plugins.FirstOrDefault(row => row.Id.Name == id.Name);
        return statement.Verb switch
        {
            PluginVerb.Enable => state.Services.Where(service => service.Plugin == id && service.Tiers.IsEmpty).Select(service =>
                $"service `{service.Name}` has no tier, and runs nowhere: use ALTER PLUGIN ... ADD SERVICE {service.Name} TO TIER ..."),
            PluginVerb.Drop when state.Migrations.Where(row => row.Plugin == id.Name).Select(row => row.File).Except(left?.Migrations ?? [])
                .ToArray() is [_, ..] files =>
                [$"the migrations {string.Join(", ", files)} stay applied; only a version that has them can be dropped WITH DATA"],
            _ => [],
        };
    }

    /// <summary>Replaces the routes of one instance, and leaves out those that the state or the cluster does not allow.</summary>
    public static IEnumerable<RouteRow> Routes(
        PluginState state, string instance, IEnumerable<RouteRow> reported, IReadOnlyList<ClusterMember> members) =>
        state.Routes.Where(route => route.Instance != instance).Concat(reported).Where(route =>
            members.FirstOrDefault(member => member.Name == route.Instance && !member.IsExpelled) is { } member
            && state.ServicesOf(member.Tier).Any(service => service.Plugin == route.Plugin && service.Name == route.Service));

    private static void RequireKeys(PluginState state, PluginId id, string service, JsonObject values, IEnumerable<PluginSetting> settings)
    {
        string[] unknown = [.. settings.Select(setting => setting.Key).Where(key => !values.ContainsKey(key))];
        if (state.FindService(id, service) is null)
        {
            throw new DbException(SqlStates.UndefinedObject, $"no such service `{id.Name}.{service}:v{id.Version}`");
        }

        if (unknown.Length > 0)
        {
            throw new DbException(
                SqlStates.InvalidParameterValue,
                values.Count == 0
                    ? "Trying to update an empty configuration"
                    : $"Some of configuration keys are unknown ({string.Join(", ", unknown)})",
                hint: values.Count == 0 ? null : $"the service has the keys {string.Join(", ", values.Select(value => value.Key))}");
        }
    }

    private static PluginState WithPlugins(PluginState state, Func<PluginRow, PluginRow> change)
    {
        PluginState next = state with { Plugins = [.. state.Plugins.Select(change)] };
        return next with { Routes = next.Routes.RemoveAll(route => next.Find(route.Plugin) is not { IsEnabled: true }) };
    }

    private static DbException Refused(string message, string? hint) => new(SqlStates.ObjectNotInPrerequisiteState, message, hint: hint);
}
