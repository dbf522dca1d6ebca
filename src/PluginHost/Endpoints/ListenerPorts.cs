using System.IO.Pipelines;
using System.Net;
using System.Security.Authentication;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;
using Picodata.Plugins;

namespace Picodata.PluginHost;

/// <summary>The listeners of services. The host owns the sockets, so ports and connections outlive an upgrade. Thread-safe.</summary>
internal sealed class ListenerPorts(IPluginInstance instance, ServiceTable table) : IListenerPorts
{
    private static readonly TimeSpan HandshakeLimit = TimeSpan.FromSeconds(10);

    private readonly Dictionary<(string Plugin, string Service), Port> open = [];
    private readonly ILogger log = instance.Loggers.CreateLogger("Plugins");

    public IListenerLease? Open(string plugin, string service)
    {
        lock (open)
        {
            if (!open.TryGetValue((plugin, service), out Port? port) && instance.Bind(plugin, service) is { } bound)
            {
                open.Add((plugin, service), port = new Port(this, plugin, service, bound));
            }

            port?.Leases += 1;
            return port;
        }
    }

    private async Task AcceptAsync(string plugin, string service, BoundPort port)
    {
        while (await port.Socket.AcceptAsync() is { } accepted)
        {
            _ = Task.Run(() => ServeAsync(plugin, service, port, accepted));
        }
    }

    private async Task ServeAsync(string plugin, string service, BoundPort port, ConnectionContext accepted)
    {
        await using (accepted)
        {
            try
            {
                using var limit = new CancellationTokenSource(HandshakeLimit, instance.Time);
                await using Stream? tls = port.Encrypt is { } encrypt ? await encrypt(accepted, limit.Token) : null;
                var connection = new Connection(accepted, tls);
                while (await TryServeAsync(plugin, service, connection))
                {
                }
            }
            catch (Exception failed) when (failed is IOException or AuthenticationException or OperationCanceledException)
            {
                log.LogDebug(
                    "the TLS handshake of {Address} with {Plugin} failed: {Reason}", accepted.RemoteEndPoint, plugin, failed.Message);
            }
        }
    }

    /// <summary>True when the service's next version is to get the connection.</summary>
    private async Task<bool> TryServeAsync(string plugin, string name, Connection connection)
    {
        if (table.FindServing(plugin, name) is not { Context.ServeConnection: { } serve } service)
        {
            return false;
        }

        if (!service.Requests.TryEnter())
        {
            return true;
        }

        try
        {
            using CancellationTokenRegistration ending = service.Ending.Register(connection.Abort);
            await serve(connection, service.Leaving);
            return connection.TakeHandOver() && service.Leaving.IsCancellationRequested;
        }
        catch (Exception failure)
        {
            LogLevel level = failure is IOException or OperationCanceledException ? LogLevel.Debug : LogLevel.Error;
            log.Log(level, failure, "service {Service} failed to serve {Address}", service.Key, connection.RemoteEndPoint);
            return false;
        }
        finally
        {
            service.Requests.Exit();
        }
    }

    private sealed class Port(ListenerPorts owner, string plugin, string service, BoundPort bound) : IListenerLease
    {
        private int isAccepting;

        /// <summary>Guarded by the owner's lock.</summary>
        public int Leases { get; set; }

        public void BeginAccepting()
        {
            if (Interlocked.Exchange(ref isAccepting, 1) == 0)
            {
                _ = Detached.Run(() => owner.AcceptAsync(plugin, service, bound));
            }
        }

        public void Dispose()
        {
            lock (owner.open)
            {
                if (--Leases == 0)
                {
                    owner.open.Remove((plugin, service));
                    bound.Socket.DisposeAsync().AsTask().Wait();
                }
            }
        }
    }

    private sealed class Connection(ConnectionContext accepted, Stream? tls) : IPluginConnection
    {
        private byte[]? next;

        public PipeReader Input { get; } = tls is null ? accepted.Transport.Input : PipeReader.Create(tls, new(leaveOpen: true));

        public PipeWriter Output { get; } = tls is null ? accepted.Transport.Output : PipeWriter.Create(tls, new(leaveOpen: true));

        public EndPoint? RemoteEndPoint => accepted.RemoteEndPoint;

        public bool IsEncrypted => tls is not null;

        public CancellationToken Closed => accepted.ConnectionClosed;

        public byte[]? HandedOverState { get; private set; }

        public void HandOver(byte[] state) => next = state;

        public void Abort() => accepted.Abort();

        public bool TakeHandOver()
        {
            (HandedOverState, next) = (next, null);
            return HandedOverState is not null;
        }
    }
}
