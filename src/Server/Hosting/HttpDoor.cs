using System.Text.Encodings.Web;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Picodata.Core;
using Picodata.PluginHost;

namespace Picodata.Server;

/// <summary>
/// The HTTP port: probes and metrics at Picodata's paths, and the other <see cref="HttpRoutes"/>. Open before the instance has recovered or found its cluster, and while a majority is missing: a process that waits
/// is alive, and must not be killed for it.
/// </summary>
internal sealed class HttpDoor(ClusterInstance instance, InstanceMetrics metrics, bool hasProbes)
{
    private const string Good = """{"status":"ok"}""";

    /// <summary>Kestrel would buffer 1 MiB for each connection.</summary>
    private const int MostUnreadBytes = 64 << 10;

    private readonly ConnectionsByAddress<ConnectionContext> connections = new();
    private volatile bool hasStarted;

    /// <summary>Clients are served; false before and behind that.</summary>
    public bool IsServing { get; set; }

    /// <summary>Listens; throws <see cref="ConfigException"/> when the address is taken, or the certificate cannot be used. Disposing of the result closes the port.</summary>
    public async Task<WebApplication> OpenAsync(InstanceConfig config, ILoggerFactory loggers, CancellationToken stop)
    {
        (string Host, int Port) listen = config.HttpListen;
        ServerTls? tls = config.HttpTls is { } files ? new ServerTls(files, instance.Reloading, "HTTPS") : null;
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddSingleton(loggers);
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            kestrel.Listen(ListenAddress.Of(listen.Host, listen.Port), options =>
            {
                options.Protocols = HttpProtocols.Http1;
                options.Use(next => connection => ServeAsync(connection, next));
                tls?.Protect(options);
            });
        });
        var sockets = new SocketTransportFactory(
            Options.Create(new SocketTransportOptions { MaxReadBufferSize = MostUnreadBytes }), loggers);
        builder.Services.AddSingleton<IConnectionListenerFactory>(
            new GuardedTransport(sockets, DescriptorReserve.ForPeers, loggers.CreateLogger("Http")));
        WebApplication door = builder.Build();
        var own = new HttpDispatch(instance.Page, config.WhyNoPage, AnswerAsync, loggers.CreateLogger("Http"));
        door.Run(context => context.Request.Path.StartsWithSegments(PluginRuntime.HttpRoot)
            ? instance.Plugins.Runtime.AnswerHttpAsync(context)
            : own.AnswerAsync(context));
        try
        {
            await door.StartAsync(stop);
            return door;
        }
        catch (IOException taken)
        {
            await door.DisposeAsync();
            throw ListenAddress.Refused(listen, "http", taken);
        }
    }

    private async Task ServeAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        connections.Add(connection, connection.RemoteEndPoint, instance.Sessions.UnprovedConnections)?.Abort();
        try
        {
            await next(connection);
        }
        finally
        {
            connections.Remove(connection);
        }
    }

    private Task AnswerAsync(HttpContext context)
    {
        switch (context.Request.Path.Value)
        {
            case "/metrics":
                return WriteMetricsAsync(context);
            case "/api/v1/health/live" when hasProbes:
                return AnswerAsync(context, null);
            case "/api/v1/health/ready" when hasProbes:
                return AnswerAsync(context, WhyNotReady, instance.Gauges.Trouble);
            case "/api/v1/health/startup" when hasProbes:
                hasStarted |= WhyNotReady is null && instance.Gauges.IsReplicasetReady;
                return AnswerAsync(context, hasStarted ? null : WhyNotReady ?? "the replicaset is still waiting for members: let them start in parallel (StatefulSet: podManagementPolicy: Parallel)");
            default:
                context.Response.StatusCode = 404;
                return Task.CompletedTask;
        }
    }

    private async Task WriteMetricsAsync(HttpContext context)
    {
        context.Response.ContentType = InstanceMetrics.ContentType;
        await metrics.WriteAsync(context.Response.Body, instance.Gauges.Measure, context.RequestAborted);
        await instance.Plugins.Runtime.WriteMetricsAsync(context.Response.Body, context.RequestAborted);
    }

    private string? WhyNotReady => instance.Gauges.WhyNotReady ?? (IsServing ? null : "clients are not served");

    /// <param name="reason">Null: yes.</param>
    /// <param name="trouble">What is not as it should be although the answer is yes.</param>
    private static Task AnswerAsync(HttpContext context, string? reason, string? trouble = null)
    {
        context.Response.StatusCode = reason is null ? 200 : 503;
        context.Response.ContentType = "application/json";
        return context.Response.WriteAsync(
            reason is not null ? $$"""{"status":"not_ready","reason":"{{Escape(reason)}}"}""" : trouble is not null ? $$"""{"status":"ok","trouble":"{{Escape(trouble)}}"}""" : Good);
    }

    private static string Escape(string text) => JsonEncodedText.Encode(text, JavaScriptEncoder.UnsafeRelaxedJsonEscaping).Value;
}
