using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Picodata.Sql;
using Picodata.Sql.Parsing;

namespace Picodata.PluginHost;

/// <summary>The plugin host of one instance, as the server uses it (docs/internals/plugins.md). Thread-safe.</summary>
public sealed class PluginRuntime
{
    /// <summary>The HTTP routes of all plugins are below this path.</summary>
    public const string HttpRoot = PluginRoutes.Root;

    private static readonly TimeSpan MetricsLimit = TimeSpan.FromSeconds(2);

    private readonly IPluginInstance instance;
    private readonly ServiceTable table = new();
    private readonly PluginCoordinator coordinator;
    private readonly StateFollower follower;
    private readonly CallDispatch calls;

    public PluginRuntime(IPluginInstance instance, IPluginCluster cluster)
    {
        this.instance = instance;
        var loader = new PluginLoader(instance);
        coordinator = new PluginCoordinator(instance, cluster, loader);
        calls = new CallDispatch(table, cluster);
        var supplies = new ServiceSupplies(
            instance, cluster, new ListenerPorts(instance, table), caller => new ServiceCalls(caller, cluster, table, calls));
        var services = new LocalServices(supplies, new ServiceStarter(supplies, loader, table), table);
        follower = new StateFollower(instance, cluster, services, table);
    }

    /// <summary>The committed state, about a second old at most.</summary>
    public PluginState State => table.State;

    /// <summary>Starts and stops this instance's services, as long as the instance lives.</summary>
    public Task FollowAsync(CancellationToken cancel) => follower.RunAsync(cancel);

    /// <summary>Stops all services. Call it while they can still run SQL.</summary>
    public Task StopAsync() => follower.StopAsync();

    /// <inheritdoc cref="PluginStatementRunner"/>
    public Task<IReadOnlyList<string>> RunAsync(PluginStatement statement, PluginStore store, CancellationToken cancel) =>
        coordinator.RunAsync(statement, store, cancel);

    public Task<StepAnswer> AnswerAsync(Step step, CancellationToken cancel) => step.Kind switch
    {
        StepKind.Describe or StepKind.Fetch => Task.Run(() => ReadShared(step.Plugin!, step.Kind == StepKind.Fetch), cancel),
        StepKind.Status => coordinator.TellStatusAsync(cancel),
        StepKind.Routes => coordinator.TakeRoutesAsync(step, cancel),
        _ => follower.TakeAsync(step, cancel),
    };

    /// <summary>Answers the call of a service on another instance.</summary>
    public async ValueTask<ReadOnlyMemory<byte>> DispatchAsync(ReadOnlyMemory<byte> call, CancellationToken cancel) =>
        (await calls.AnswerAsync(CallMessage.Decode(call.Span), isLocal: false, cancel)).Encode();

    public Task AnswerHttpAsync(HttpContext context) => new PluginRoutes(table).AnswerAsync(context);

    /// <summary>Appends the metrics of all services. Those of a service that fails or hangs are left out.</summary>
    public async Task WriteMetricsAsync(Stream output, CancellationToken cancel)
    {
        foreach (RunningService service in table.Serving)
        {
            var text = new MemoryStream();
            if (await Callback.TryAsync(late => service.Meters.WriteAsync(text, late), MetricsLimit, instance.Time) is { } failure)
            {
                service.Health.Log.LogWarning(failure, "the metrics of service {Service} are left out", service.Key);
                continue;
            }

            await output.WriteAsync(text.ToArray(), cancel);
        }
    }

    private StepAnswer ReadShared(PluginId id, bool withFiles)
    {
        try
        {
            PluginPackage? package = PluginPackage.ReadFolder(PluginPackage.FolderOf(instance.ShareDirectory, id));
            return new StepAnswer { Digest = package?.Digest, Package = withFiles ? package?.Pack() : null };
        }
        catch (Exception failed) when (failed is IOException or UnauthorizedAccessException or NotSupportedException)
        {
            return new StepAnswer { Error = failed.Message };
        }
    }
}
