using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Plugins;

namespace Picodata.PluginHost;

/// <summary>What the host gives to every service of this instance.</summary>
internal sealed record ServiceSupplies(
    IPluginInstance Instance, IPluginCluster Cluster, IListenerPorts Ports, Func<ServiceKey, IServiceCalls> CallsOf);

/// <summary>
/// One life of a service on this instance: start, serve, drain, stop. Only <see cref="LocalServices"/> calls its methods, one at a time.
///
/// 1. It answers calls from its start to its stop. It gets HTTP requests and connections only between serve and drain.
/// 2. No method throws or waits without a limit, whatever the plugin does.
/// </summary>
internal sealed class RunningService
{
    private readonly ServiceSupplies supplies;
    private readonly LoadedPlugin code;
    private readonly ServiceJobs jobs;
    private readonly SessionPool database;
    private readonly CancellationTokenSource leaving = new(), ending = new();
    private ServiceProvider? container;
    private IPluginService? service;
    private IServiceOptions? options;
    private (string Config, bool IsPrimary, bool IsLeader) told;

    public RunningService(ServiceKey key, LoadedPlugin code, ServiceHealth health, ServiceSupplies supplies)
    {
        (Key, Health, this.code, this.supplies) = (key, health, code, supplies);
        jobs = new ServiceJobs(health, Time);
        Context = new ServiceContext(key, supplies.Cluster, supplies.Ports, jobs);
        database = new SessionPool(supplies.Instance, $"plugin {key}");
        Meters = supplies.Instance.NewMeters(key.Plugin.Name, key.Name);
    }

    public ServiceKey Key { get; }

    public ServiceHealth Health { get; }

    public ServiceContext Context { get; }

    public IServiceMeters Meters { get; }

    /// <summary>HTTP requests and connections.</summary>
    public CallsInProgress Requests { get; } = new();

    public CallsInProgress Calls { get; } = new();

    public IServiceProvider Container => container!;

    /// <summary>Asks the handlers of connections to end, or to hand their connections over.</summary>
    public CancellationToken Leaving => leaving.Token;

    /// <summary>Breaks off whatever is still running.</summary>
    public CancellationToken Ending => ending.Token;

    private TimeProvider Time => supplies.Instance.Time;

    /// <summary>Returns null after success. After a failure, call <see cref="StopAsync"/>.</summary>
    public async Task<Exception?> StartAsync(string config, TimeSpan limit)
    {
        InstanceFacts facts = supplies.Cluster.Self;
        told = (config, facts.IsPrimary, facts.IsClusterLeader);
        Health.Tell("start_service", "is starting");
        Health.Heal(ServiceHealth.Callbacks);
        code.Context.Faulted += OnFault;
        return await Callback.TryAsync(cancel => (service = Create(config)).StartAsync(cancel), limit, Time);
    }

    public void BeginServing() => Context.BeginServing();

    public void BeginJobs() => jobs.Begin();

    /// <summary>Tells the service what has changed since it was last told.</summary>
    public async Task FollowAsync(string config, TimeSpan limit)
    {
        InstanceFacts facts = supplies.Cluster.Self;
        ((string Config, bool IsPrimary, bool IsLeader) before, told) = (told, (config, facts.IsPrimary, facts.IsClusterLeader));
        if (config != before.Config && options is not null)
        {
            await TellAsync("OnOptionsChangedAsync", cancel => options.ChangeAsync(service!, config, cancel), limit);
        }

        if (facts.IsPrimary != before.IsPrimary)
        {
            await TellAsync("OnPrimaryChangedAsync", cancel => service!.OnPrimaryChangedAsync(facts.IsPrimary, cancel), limit);
        }

        if (facts.IsClusterLeader != before.IsLeader)
        {
            await TellAsync(
                "OnClusterLeaderChangedAsync", cancel => service!.OnClusterLeaderChangedAsync(facts.IsClusterLeader, cancel), limit);
        }
    }

    /// <summary>Ends the jobs, requests and connections. The service must be out of <see cref="ServiceTable.Serving"/> by then.</summary>
    public async Task DrainAsync(TimeSpan limit)
    {
        if (!leaving.IsCancellationRequested
            && !await Callback.EndsAsync(Task.WhenAll(Requests.CloseAsync(), leaving.CancelAsync(), jobs.CancelAsync(null)), limit, Time))
        {
            Health.Log.LogWarning("service {Service} has jobs or requests that did not end within {Seconds} s", Key, limit.TotalSeconds);
        }
    }

    public async Task StopAsync(TimeSpan limit)
    {
        await DrainAsync(limit);
        Context.Close();
        await Callback.EndsAsync(Calls.CloseAsync(), limit, Time);
        await Callback.EndsAsync(ending.CancelAsync(), Callback.Grace, Time);
        if (await Callback.TryAsync(StopAndDisposeAsync, limit, Time) is { } failure)
        {
            Health.Log.LogError(failure, "StopAsync of service {Service} failed", Key);
        }

        code.Context.Faulted -= OnFault;
        await Callback.TryAsync(Meters.Dispose, limit, Time);
        database.Dispose();
        Health.Tell("stop_service", "has stopped");
    }

    private IPluginService Create(string config)
    {
        ServiceDefinition definition = code.Registered.Definitions[Key.Name];
        IServiceCollection services = new ServiceCollection()
            .AddSingleton<IServiceContext>(Context).AddSingleton<IDatabase>(database).AddSingleton(supplies.CallsOf(Key))
            .AddSingleton(supplies.Instance.Users).AddSingleton<IMeterFactory>(Meters).AddSingleton(Time)
            .AddSingleton<ILoggerFactory>(new ServiceLoggers(supplies.Instance.Loggers, Key))
            .AddSingleton(typeof(ILogger<>), typeof(Logger<>)).AddSingleton(definition.Type);
        foreach (ServiceDescriptor own in code.Registered.Services)
        {
            // Helpers such as AddHttpClient also register loggers and meters, which must not replace the host's.
            if (own.ServiceType != typeof(ILoggerFactory) && own.ServiceType != typeof(IMeterFactory))
            {
                services.Add(own);
            }
        }

        options = definition.NewOptions?.Invoke(config);
        options?.AddTo(services);
        container = services.BuildServiceProvider();
        return (IPluginService)container.GetRequiredService(definition.Type);
    }

    private async Task StopAndDisposeAsync(CancellationToken cancel)
    {
        await using (container)
        {
            await (service?.StopAsync(cancel) ?? Task.CompletedTask);
        }
    }

    private async Task TellAsync(string name, Func<CancellationToken, Task> callback, TimeSpan limit)
    {
        if (await Callback.TryAsync(callback, limit, Time) is { } failure)
        {
            Health.Poison(ServiceHealth.Callbacks, name, failure);
        }
        else
        {
            Health.Heal(ServiceHealth.Callbacks);
        }
    }

    private void OnFault(Exception failure) => Health.Poison(ServiceHealth.Callbacks, "a thread of the plugin", failure);

    /// <summary>Names the service as the category of all its lines. The log shows only what follows a category's last dot.</summary>
    private sealed class ServiceLoggers(ILoggerFactory loggers, ServiceKey key) : ILoggerFactory
    {
        public ILogger CreateLogger(string categoryName) => loggers.CreateLogger($"Plugin.{key.Plugin.Name}/{key.Name}");

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException("a plugin writes to the instance's log");

        public void Dispose()
        {
        }
    }
}
