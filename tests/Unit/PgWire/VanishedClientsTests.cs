using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Picodata.PgWire;
using Xunit;

namespace Picodata.Unit.PgWire;

/// <summary>The system is told to look after clients that say nothing.</summary>
public sealed class VanishedClientsTests : IConnectionSocketFeature, IDisposable
{
    private readonly TcpListener listener = new(IPAddress.Loopback, 0);
    private readonly TcpClient client = new();

    public VanishedClientsTests()
    {
        listener.Start();
        client.Connect((IPEndPoint)listener.LocalEndpoint);
        Socket = listener.AcceptSocket();
    }

    public Socket Socket { get; }

    public void Dispose()
    {
        Socket.Dispose();
        client.Dispose();
        listener.Dispose();
    }

    [Fact]
    public void A_silent_socket_is_asked_for_a_sign_of_life_within_two_minutes()
    {
        var connection = new DefaultConnectionContext();
        connection.Features.Set<IConnectionSocketFeature>(this);
        VanishedClients.Watch(connection);
        Assert.Equal(1, (int)Socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive)!);
        int silence = Get(SocketOptionName.TcpKeepAliveTime), between = Get(SocketOptionName.TcpKeepAliveInterval), questions = Get(SocketOptionName.TcpKeepAliveRetryCount);
        Assert.InRange(silence + (between * questions), 1, 120);
        Span<byte> unanswered = stackalloc byte[4];
        Socket.GetRawSocketOption((int)SocketOptionLevel.Tcp, 18, unanswered);
        Assert.InRange(BitConverter.ToInt32(unanswered), 1, 120_000);
    }

    private int Get(SocketOptionName option) => (int)Socket.GetSocketOption(SocketOptionLevel.Tcp, option)!;
}
