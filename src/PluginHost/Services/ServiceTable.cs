using Picodata.Sql;

namespace Picodata.PluginHost;

/// <summary>Where requests find the services of this instance. <see cref="LocalServices"/> writes it, and any thread reads it.</summary>
internal sealed class ServiceTable
{
    private volatile PluginState state = PluginState.Empty;
    private volatile RunningService[] started = [], serving = [];

    /// <summary>The committed state that this instance last saw.</summary>
    public PluginState State { get => state; set => state = value; }

    /// <summary>These answer calls. During an upgrade, two versions of a service are here.</summary>
    public RunningService[] Started { get => started; set => started = value; }

    /// <summary>These get HTTP requests and connections, and show their metrics. At most one version of a service is here.</summary>
    public RunningService[] Serving { get => serving; set => serving = value; }

    public RunningService? FindServing(string plugin, string service) =>
        Array.Find(serving, one => one.Key.Plugin.Name == plugin && one.Key.Name == service);
}
