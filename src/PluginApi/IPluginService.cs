namespace Picodata.Plugins;

/// <summary>
/// An object that runs on every instance of the tiers that it is assigned to. Each start makes a new one.
/// A callback's token is cancelled after <c>governor_plugin_rpc_timeout</c>. Callbacks that keep this limit never overlap.
/// </summary>
public interface IPluginService
{
    /// <summary>
    /// Registers the service's endpoints and jobs with its <see cref="IServiceContext"/>. An exception fails ALTER PLUGIN ... ENABLE.
    /// At an instance's start it poisons the service instead, and the start is repeated.
    /// </summary>
    Task StartAsync(CancellationToken cancellationToken);

    /// <summary>Runs after the service's jobs and requests have ended, and also after a failed start. An exception is logged.</summary>
    Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>This instance has become its replicaset's primary, or has ceased to be. An exception poisons the service.</summary>
    Task OnPrimaryChangedAsync(bool isPrimary, CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>This instance has become the cluster's Raft leader, or has ceased to be. An exception poisons the service.</summary>
    Task OnClusterLeaderChangedAsync(bool isLeader, CancellationToken cancellationToken) => Task.CompletedTask;
}

/// <summary>A service with a typed configuration.</summary>
public interface IPluginService<in TOptions> : IPluginService
    where TOptions : class
{
    /// <summary>ALTER PLUGIN ... SET has changed the configuration. An exception poisons the service, and undoes nothing.</summary>
    Task OnOptionsChangedAsync(TOptions current, TOptions previous, CancellationToken cancellationToken) => Task.CompletedTask;
}
