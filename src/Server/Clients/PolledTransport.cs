using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;

namespace Picodata.Server;

/// <summary>An address at which clients are served by <see cref="SocketPoll"/>.</summary>
internal sealed class ClientEndPoint(IPEndPoint address) : EndPoint
{
    public IPEndPoint Address => address;

    public override string ToString() => address.ToString();
}

/// <summary>Listens at <see cref="ClientEndPoint"/>s for Kestrel; its other addresses are its own sockets' business.</summary>
internal sealed class PolledTransport : IConnectionListenerFactory, IConnectionListenerFactorySelector
{
    /// <summary>What Kestrel is to listen at. Outside of Linux its own sockets serve clients too.</summary>
    public static EndPoint At(IPEndPoint address) => OperatingSystem.IsLinux() ? new ClientEndPoint(address) : address;

    public bool CanBind(EndPoint endpoint) => endpoint is ClientEndPoint;

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        IPEndPoint address = ((ClientEndPoint)endpoint).Address;
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            if (address.Address.Equals(IPAddress.IPv6Any))
            {
                socket.DualMode = true;
            }

            socket.Bind(address);
            socket.Listen(1024);
            return new ValueTask<IConnectionListener>(new Listener(socket));
        }
        catch (SocketException taken) when (taken.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            socket.Dispose();
            throw new AddressInUseException(taken.Message, taken);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private sealed class Listener(Socket socket) : IConnectionListener
    {
        private static readonly TimeSpan ShortagePause = TimeSpan.FromMilliseconds(100);

        public EndPoint EndPoint { get; } = socket.LocalEndPoint!;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            while (true)
            {
                Socket? accepted = null;
                try
                {
                    accepted = await socket.AcceptAsync(cancellationToken).ConfigureAwait(false);
                    accepted.NoDelay = true;
                    return new PolledConnection(accepted);
                }
                catch (Exception over) when (over is ObjectDisposedException or SocketException { SocketErrorCode: SocketError.OperationAborted })
                {
                    return null; // unbound
                }
                catch (SocketException gone) when (gone.SocketErrorCode is SocketError.ConnectionReset or SocketError.ConnectionAborted or SocketError.NotConnected)
                {
                    // the client went before it was accepted
                    accepted?.Dispose();
                }
                catch (Exception failed) when (failed is SocketException or IOException)
                {
                    // the system is short of something, and would refuse again at once
                    accepted?.Dispose();
                    await Task.Delay(ShortagePause, cancellationToken).ConfigureAwait(false);
                }
            }
        }

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default)
        {
            socket.Dispose();
            return ValueTask.CompletedTask;
        }

        public ValueTask DisposeAsync() => UnbindAsync();
    }
}
