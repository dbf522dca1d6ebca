using Picodata.Core;
using Picodata.Sql;

namespace Picodata.PluginHost;

/// <summary>Starts and stops single services, and keeps a plugin's code loaded while one of them runs. For one caller at a time.</summary>
internal sealed class ServiceStarter(ServiceSupplies supplies, PluginLoader loader, ServiceTable table)
{
    private readonly Dictionary<(PluginId Id, string Digest), LoadedPlugin> loaded = [];

    public static string ConfigOf(PluginState state, ServiceKey key) => PluginConfig.Of(state, key.Plugin, key.Name).ToJsonString();

    /// <summary>Starts the services side by side, and returns the failures. A service that has failed is stopped again.</summary>
    public async Task<Dictionary<ServiceKey, Exception>> StartAsync(
        IEnumerable<(ServiceKey Key, ServiceHealth Health)> services, PluginState state, TimeSpan limit, CancellationToken cancel)
    {
        var failures = new Dictionary<ServiceKey, Exception>();
        var starts = new List<(RunningService Service, Task<Exception?> Failure)>();
        foreach ((ServiceKey key, ServiceHealth health) in services)
        {
            try
            {
                var service = new RunningService(key, await LoadAsync(state.Find(key.Plugin)!, limit, cancel), health, supplies);
                starts.Add((service, service.StartAsync(ConfigOf(state, key), limit)));
            }
            catch (Exception failure) when (failure is DbException or OperationCanceledException)
            {
                failures.Add(key, failure);
            }
        }

        foreach ((RunningService service, Task<Exception?> start) in starts)
        {
            if (await start is { } failure)
            {
                failures.Add(service.Key, failure);
                await service.StopAsync(limit);
            }
            else
            {
                table.Started = [.. table.Started, service];
            }
        }

        UnloadUnused();
        return failures;
    }

    public async Task StopAsync(RunningService[] services, TimeSpan limit)
    {
        table.Started = [.. table.Started.Except(services)];
        await Task.WhenAll(services.Select(service => service.StopAsync(limit)));
        UnloadUnused();
    }

    private async Task<LoadedPlugin> LoadAsync(PluginRow plugin, TimeSpan limit, CancellationToken cancel)
    {
        if (!loaded.TryGetValue((plugin.Id, plugin.Digest), out LoadedPlugin? code))
        {
            byte[] archive = await supplies.Instance.UseStoreAsync(store => store.ReadPackage(plugin.Id), cancel)
                ?? throw new DbException(SqlStates.CannotConnectNow, "the instance is changing its role");
            code = await loader.LoadAsync(plugin, PluginLoader.Unpack(plugin, archive), limit, cancel);
            loaded.Add((plugin.Id, plugin.Digest), code);
        }

        return code;
    }

    private void UnloadUnused()
    {
        foreach ((PluginId, string) unused in loaded.Keys.Except(table.Started.Select(one => (one.Key.Plugin, one.Key.Digest))).ToArray())
        {
            loaded[unused].Dispose();
            loaded.Remove(unused);
        }
    }
}
