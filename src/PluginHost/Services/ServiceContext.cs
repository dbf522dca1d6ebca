using System.Collections.Concurrent;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Template;
using Picodata.Plugins;

namespace Picodata.PluginHost;

/// <summary>Opens the ports of services. Two versions of a service share one.</summary>
internal interface IListenerPorts
{
    /// <summary>Null when the service has no listener here. The port stays open until all results are disposed of.</summary>
    IListenerLease? Open(string plugin, string service);
}

internal interface IListenerLease : IDisposable
{
    /// <summary>Until then, clients wait in the socket's backlog.</summary>
    void BeginAccepting();
}

/// <summary>The endpoints and jobs that one service has registered. Thread-safe.</summary>
internal sealed class ServiceContext(ServiceKey key, IPluginCluster cluster, IListenerPorts ports, ServiceJobs jobs) : IServiceContext
{
    private readonly ConcurrentDictionary<string, Func<ServiceCall, CancellationToken, Task<byte[]>>> calls = new(StringComparer.Ordinal);
    private readonly ConcurrentQueue<(string Method, TemplateMatcher Path, RequestDelegate Answer)> routes = [];
    private readonly Lock gate = new();
    private IListenerLease? lease;
    private bool isServing, isClosed;

    public string Plugin => key.Plugin.Name;

    public string Version => key.Plugin.Version;

    public string Service => key.Name;

    public InstanceFacts Instance => cluster.Self;

    /// <summary>Null unless the service listens.</summary>
    public Func<IPluginConnection, CancellationToken, Task>? ServeConnection { get; private set; }

    public void MapCall(string path, Func<ServiceCall, CancellationToken, Task<byte[]>> answer)
    {
        if (!path.StartsWith('/'))
        {
            throw new ArgumentException(
                path.Length == 0 ? "RPC route path cannot be empty" : $"RPC route path must start with '/', got '{path}'");
        }

        if (calls.GetOrAdd(path, answer) != answer)
        {
            throw new InvalidOperationException($"RPC endpoint `{Plugin}.{Service}{path}` is already registered with a different handler");
        }
    }

    public void MapHttp(string method, string template, RequestDelegate answer)
    {
        RouteTemplate parsed = TemplateParser.Parse(template);
        if (parsed.Parameters.Any(parameter => parameter.InlineConstraints.Any() || parameter.DefaultValue is not null))
        {
            throw new ArgumentException($"the route '{template}' has a constraint or a default, which are not supported");
        }

        routes.Enqueue((method, new TemplateMatcher(parsed, []), answer));
    }

    public bool Listen(Func<IPluginConnection, CancellationToken, Task> serve)
    {
        lock (gate)
        {
            if (isClosed || lease is not null)
            {
                throw new InvalidOperationException($"service {key} {(isClosed ? "has stopped" : "is already listening")}");
            }

            (lease, ServeConnection) = (ports.Open(Plugin, Service), serve);
            if (isServing)
            {
                lease?.BeginAccepting();
            }

            return lease is not null;
        }
    }

    public void StartJob(string name, Func<CancellationToken, Task> work) => jobs.Start(name, work);

    public Task CancelJobsAsync(string name, CancellationToken cancellationToken) => jobs.CancelAsync(name).WaitAsync(cancellationToken);

    public Func<ServiceCall, CancellationToken, Task<byte[]>>? FindCall(string path) => calls.GetValueOrDefault(path);

    /// <summary>The routes whose templates match, in the order of their registration.</summary>
    public IEnumerable<(string Method, RouteValueDictionary Values, RequestDelegate Answer)> Match(PathString path) => routes
        .Select(route => (route.Method, Values: new RouteValueDictionary(), route.Answer, route.Path))
        .Where(route => route.Path.TryMatch(path, route.Values)).Select(route => (route.Method, route.Values, route.Answer));

    public void BeginServing()
    {
        lock (gate)
        {
            isServing = true;
            lease?.BeginAccepting();
        }
    }

    public void Close()
    {
        lock (gate)
        {
            isClosed = true;
            lease?.Dispose();
            lease = null;
        }
    }
}
