using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;

namespace Picodata.Server;

/// <summary>
/// Closes the connections that a <see cref="DescriptorReserve"/> does not admit. It does so before it accepts the next one:
/// a middleware would let the accepting loop run ahead and use up the reserve.
/// </summary>
internal sealed class GuardedTransport(IConnectionListenerFactory inner, DescriptorReserve reserve, ILogger log)
    : IConnectionListenerFactory, IConnectionListenerFactorySelector
{
    /// <summary>What a refused client is sent, in the port's protocol.</summary>
    public byte[] Refusal { get; init; } = [];

    public bool CanBind(EndPoint endpoint) => inner is not IConnectionListenerFactorySelector selector || selector.CanBind(endpoint);

    public async ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default) =>
        new Listener(await inner.BindAsync(endpoint, cancellationToken).ConfigureAwait(false), reserve, Refusal, log);

    private sealed class Listener(IConnectionListener inner, DescriptorReserve reserve, byte[] refusal, ILogger log) : IConnectionListener
    {
        private const long MillisecondsBetweenWarnings = 60_000;

        private long nextWarning;

        public EndPoint EndPoint => inner.EndPoint;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            while (await inner.AcceptAsync(cancellationToken).ConfigureAwait(false) is { } connection)
            {
                Socket socket = connection.Features.GetRequiredFeature<IConnectionSocketFeature>().Socket;
                if (reserve.Admits(socket))
                {
                    return connection;
                }

                Warn();
                if (refusal.Length > 0)
                {
                    socket.Send(refusal, SocketFlags.None, out _);
                }

                await connection.DisposeAsync().ConfigureAwait(false);
            }

            return null;
        }

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => inner.UnbindAsync(cancellationToken);

        public ValueTask DisposeAsync() => inner.DisposeAsync();

        private void Warn()
        {
            if (Environment.TickCount64 >= nextWarning)
            {
                nextWarning = Environment.TickCount64 + MillisecondsBetweenWarnings;
                log.LogWarning(
                    "connections to {Address} are refused, because the process is near its limit of {Limit} open files; "
                        + "close connections, or raise the limit (LimitNOFILE, ulimit -n)",
                    EndPoint, Posix.OpenFilesLimit());
            }
        }
    }
}
