using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Sql;

namespace Picodata.PluginHost;

/// <summary>The one way by which a plugin's code enters the process. Thread-safe.</summary>
internal sealed class PluginLoader(IPluginInstance instance)
{
    private readonly Unloader unloader = new(instance.Loggers.CreateLogger("Plugins"), instance.Time);

    /// <summary>Throws <see cref="DbException"/> when the stored files are damaged.</summary>
    public static PluginPackage Unpack(PluginRow plugin, byte[] archive)
    {
        try
        {
            return PluginPackage.Unpack(archive, plugin.Digest);
        }
        catch (Exception damage) when (damage is InvalidDataException or IOException)
        {
            throw new DbException(
                SqlStates.DataCorrupted, $"the stored files of plugin `{plugin.Id}` cannot be used: {damage.Message}",
                hint: "drop the plugin without its data, and create it again");
        }
    }

    /// <summary>Throws <see cref="DbException"/> with the reason.</summary>
    public async Task<LoadedPlugin> LoadAsync(PluginRow plugin, PluginPackage package, TimeSpan limit, CancellationToken cancel)
    {
        if (!await instance.IsIntactAsync(cancel))
        {
            throw new DbException(
                SqlStates.ObjectNotInPrerequisiteState, "no plugin is loaded after an integrity violation",
                hint: "the instance's log and its audit log say what has changed");
        }

        var loaded = new LoadedPlugin(plugin.Id, package, unloader);
        if (await Callback.TryAsync(() => loaded.Configure(plugin.Services), limit, instance.Time) is { } failure)
        {
            instance.Loggers.CreateLogger("Plugins").LogDebug(failure, "plugin {Plugin} cannot be loaded", plugin.Id);
            loaded.Dispose();
            throw new DbException(SqlStates.ExternalRoutineInvocation, Callback.Describe(failure));
        }

        return loaded;
    }
}
