using System.Text.Json.Nodes;
using Picodata.Core;
using Picodata.Sql;
using Picodata.Sql.Parsing;

namespace Picodata.PluginHost;

/// <summary>
/// One run of a statement about a plugin, at the home's primary (docs/internals/plugins.md).
///
/// 1. It commits once. Whatever it has started before that commit, the instances stop by themselves if the commit never comes.
/// 2. No code of the plugin runs before the seal has allowed the change.
/// </summary>
internal sealed class PluginOperation(
    PluginStatement statement, PluginStore store, ClusterSteps steps, PluginLoader loader, IPluginInstance instance,
    CancellationToken cancel)
{
    private readonly PluginId id = new(statement.Name, statement.Version);
    private readonly PluginState state = store.Read();

    private JsonObject MigrationContext => PluginConfig.Of(state, id, PluginManifest.MigrationContext);

    public async Task RunAsync()
    {
        await RunVerbAsync();
        foreach (string warning in PluginRules.Warnings(store.Read(), statement))
        {
            steps.Warn(warning);
        }
    }

    private Task RunVerbAsync() => statement.Verb switch
    {
        PluginVerb.Create => statement.IsConditional && state.Find(id) is not null ? Task.CompletedTask : CreateAsync(),
        PluginVerb.Drop => statement.IsConditional && state.Find(id) is null ? Task.CompletedTask : DropAsync(),
        PluginVerb.Enable => EnableAsync(),
        PluginVerb.Disable => PluginRules.Get(state, id).IsEnabled
            ? CommitAndSettleAsync(Change(now => PluginRules.Disable(now, id), "disable_plugin", "disabled"))
            : Task.CompletedTask,
        PluginVerb.Migrate => MigrateAsync(),
        PluginVerb.Set => SetAsync(),
        _ => AssignAsync(isAdded: statement.Verb == PluginVerb.AddService),
    };

    private static string TextOf(JsonNode? value) => value is JsonValue scalar ? scalar.ToString() : value?.ToJsonString() ?? "null";

    private async Task CreateAsync()
    {
        PluginRules.RequireRoomFor(state, id);
        string folder = PluginPackage.FolderOf(instance.ShareDirectory, id);
        PluginPackage package = await steps.FindPackageAsync(folder, cancel);
        PluginManifest manifest = ManifestOf(package, folder);
        foreach (string file in manifest.Migrations)
        {
            _ = new MigrationFile(package, file);
        }

        foreach (string file in package.Paths.Except(manifest.Migrations).Where(path => MigrationFile.IsOne(package, path)))
        {
            steps.Warn($"{file} will not run, because the manifest does not list it under `migration`");
        }

        if (package.Paths.FirstOrDefault(path => path.EndsWith(".so", StringComparison.Ordinal)) is { } native)
        {
            throw new DbException(
                SqlStates.FeatureNotSupported, $"Failed to install plugin `{id}`: native libraries such as {native} are not supported",
                hint: "a plugin consists of .NET assemblies; a plugin of the original Picodata must be ported");
        }

        var plugin = new PluginRow(
            id, false, manifest.Description, [.. manifest.Services.Select(service => service.Name)], [.. manifest.Migrations],
            package.Digest);
        PluginChange change = Change(
            now => PluginRules.Create(now, plugin, manifest), "create_plugin", "created", ("digest", package.Digest));
        change = change with { Package = package.Pack() };
        await store.CheckAsync(change, cancel);
        try
        {
            (await loader.LoadAsync(plugin, package, store.CallbackLimit, cancel)).Dispose();
        }
        catch (DbException failed)
        {
            throw new DbException(failed.SqlState, $"Failed to install plugin `{id}`: {failed.Message}", hint: failed.Hint);
        }

        await store.CommitAsync(change, cancel);
    }

    private PluginManifest ManifestOf(PluginPackage package, string folder)
    {
        try
        {
            return PluginManifest.Parse(package.Find(PluginManifest.FileName)!, id);
        }
        catch (InvalidDataException wrong)
        {
            throw new DbException(
                SqlStates.InvalidObjectDefinition,
                $"Error while parsing manifest `{Path.Combine(folder, PluginManifest.FileName)}`, reason: {wrong.Message}");
        }
    }

    private Task EnableAsync()
    {
        (string, string)[] replaced = state.FindEnabled(id.Name) is { } old ? [("replaced_version", old.Id.Version)] : [];
        PluginChange change = Change(now => PluginRules.Enable(now, id), "enable_plugin", "enabled", replaced);
        return StartAndCommitAsync(change, "Failed to enable plugin");
    }

    private Task AssignAsync(bool isAdded)
    {
        (string service, string tier) = (statement.Service, statement.Tier);
        bool isAssigned = PluginRules.GetService(state, id, service).Tiers.Contains(tier);
        if (!isAssigned && !store.HasTier(tier))
        {
            throw new DbException(SqlStates.UndefinedObject, $"tier with name \"{tier}\" not found");
        }

        PluginChange change = Change(
            now => PluginRules.Assign(now, id, service, tier, isAdded), isAdded ? "add_service" : "remove_service",
            isAdded ? $"added service `{service}` to tier `{tier}` for" : $"removed service `{service}` from tier `{tier}` for",
            ("service", service), ("tier", tier));
        return isAssigned == isAdded ? Task.CompletedTask : StartAndCommitAsync(change, "Failed to update topology for plugin");
    }

    private async Task SetAsync()
    {
        PluginRow plugin = state.Find(id) ?? throw PluginRules.NoSuchPlugin(id);
        string keys = string.Join(", ", statement.Settings.Select(setting => $"{setting.Entity}.{setting.Key}"));
        PluginChange change = Change(now => PluginRules.Set(now, id, statement.Settings), "configure_plugin", "configured", ("keys", keys));
        PluginState next = change.Apply(state);
        await store.CheckAsync(change, cancel);
        using (LoadedPlugin code = await loader.LoadAsync(plugin, PackageOf(plugin), store.CallbackLimit, cancel))
        {
            foreach (PluginSetting setting in statement.Settings.Where(setting => setting.Entity == PluginManifest.MigrationContext))
            {
                await ValidateAsync(
                    () => code.Registered.ParameterValidator?.Invoke(setting.Key, TextOf(PluginConfig.ValueOf(setting.Value))),
                    "Callback: Migration context parameter validation error");
            }

            foreach (string service in statement.Settings.Select(setting => setting.Entity).Intersect(plugin.Services))
            {
                await ValidateAsync(
                    () => code.Registered.Definitions[service].NewOptions?.Invoke(PluginConfig.Of(next, id, service).ToJsonString()),
                    "Callback: New configuration validation error");
            }
        }

        await CommitAndSettleAsync(change);
    }

    private async Task MigrateAsync()
    {
        PluginRow plugin = PluginRules.Get(state, id);
        PluginPackage package = PackageOf(plugin);
        int applied = CheckApplied(plugin, package);
        Dictionary<string, MigrationFile> files = plugin.Migrations[applied..].ToDictionary(
            name => name, name => new MigrationFile(package, name));
        if (files.Count == 0)
        {
            return;
        }

        IEnumerable<MigrationRow> rows = files.Select(file => new MigrationRow(id.Name, file.Key, file.Value.Hash));
        PluginChange change = Change(
            now => now with { Migrations = now.Migrations.AddRange(rows) }, "migrate_plugin", "migrated",
            ("files", string.Join(", ", files.Keys)));
        await store.CheckAsync(change, cancel);
        using (LoadedPlugin code = await loader.LoadAsync(plugin, package, store.CallbackLimit, cancel))
        {
            await ValidateAsync(
                () => code.Registered.ContextValidator?.Invoke(
                    MigrationContext.ToDictionary(value => value.Key, value => TextOf(value.Value))),
                $"migration context validation for plugin `{id}` failed");
        }

        await store.CommitAsync(
            change with { Scripts = [.. plugin.Migrations[applied..].Select(name => files[name].Apply(MigrationContext))] }, cancel);
    }

    private async Task DropAsync()
    {
        PluginRow plugin = state.Find(id) ?? throw PluginRules.NoSuchPlugin(id);
        PluginChange change = Change(
            now => PluginRules.Drop(now, id, statement.WithData), "drop_plugin", "dropped",
            ("with_data", statement.WithData ? "true" : "false"));
        await store.CheckAsync(change, cancel);
        if (statement.WithData)
        {
            PluginPackage package = PackageOf(plugin);
            IEnumerable<string> applied = plugin.Migrations.Take(CheckApplied(plugin, package));
            change =
                change with { Scripts = [.. applied.Reverse().Select(name => new MigrationFile(package, name).Revert(MigrationContext))] };
        }

        await store.CommitAsync(change, cancel);
    }

    /// <summary>Compares the applied migrations with the version's files, and returns their number.</summary>
    private int CheckApplied(PluginRow plugin, PluginPackage package)
    {
        int count = PluginRules.CountApplied(state, plugin);
        foreach (MigrationRow applied in state.Migrations.Where(row => row.Plugin == id.Name))
        {
            if (new MigrationFile(package, applied.File).Hash is var hash && hash != applied.Hash)
            {
                string message = "unknown migration files found in manifest migrations "
                    + $"(mismatched hash checksum for {applied.File}, was {applied.Hash}, became {hash})";
                steps.Warn(!store.ChecksMigrationHashes ? message : throw new DbException(
                    SqlStates.ObjectNotInPrerequisiteState, message,
                    hint: "put the change into a new file, or run ALTER SYSTEM SET plugin_check_migration_hash = false"));
            }
        }

        return count;
    }

    /// <param name="failure">The beginning of the message when a service does not start.</param>
    private async Task StartAndCommitAsync(PluginChange change, string failure)
    {
        PluginState next = change.Apply(state);
        await store.CheckAsync(change, cancel);
        bool isCommitted = false;
        try
        {
            if (await steps.TryAsync(next, cancel) is { } error)
            {
                throw new DbException(SqlStates.ExternalRoutineInvocation, $"{failure} `{id}`: {error}", "Nothing was changed.");
            }

            await store.CommitAsync(change, cancel);
            isCommitted = true;
        }
        finally
        {
            await SettleAsync(isCommitted, switches: isCommitted);
        }
    }

    private async Task CommitAndSettleAsync(PluginChange change)
    {
        await store.CommitAsync(change, cancel);
        await SettleAsync(isCommitted: true, switches: false);
    }

    /// <summary>A cancel ends only the waiting. It cannot change the outcome any more.</summary>
    private async Task SettleAsync(bool isCommitted, bool switches)
    {
        Task settled = steps.SettleAsync(state.Generation + (isCommitted ? 1 : 0), switches);
        await settled.WaitAsync(cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!settled.IsCompleted)
        {
            steps.Warn("the change is committed, but not all instances have followed it yet");
        }
    }

    private async Task ValidateAsync(Action validate, string refusal)
    {
        if (await Callback.TryAsync(validate, store.CallbackLimit, instance.Time).WaitAsync(cancel) is { } failure)
        {
            throw new DbException(SqlStates.InvalidParameterValue, $"{refusal}: {Callback.Describe(failure)}");
        }
    }

    private PluginPackage PackageOf(PluginRow plugin) => PluginLoader.Unpack(plugin, store.ReadPackage(id));

    /// <summary>The event names keys of the configuration, and never their values, which may be secrets.</summary>
    private PluginChange Change(Func<PluginState, PluginState> apply, string title, string done, params (string, string)[] fields) =>
        new(statement, apply, new AuditEvent(title, AuditSeverity.High, "admin", $"{done} plugin `{id}`")
        {
            Fields = [("name", id.Name), ("version", id.Version), .. fields],
        });
}
