using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace Picodata.PgWire;

/// <summary>
/// A client whose machine has lost its power or its network says no word of it. The system asks for a sign of life after a minute of silence, or sooner where the machine's settings say so, and closes the socket when none comes;
/// the connection then ends as if the client had closed it, also while its statement runs, and gives back its locks.
/// </summary>
/// <remarks>Connections between instances are watched too: they carry relayed sessions and branches, which hold locks.</remarks>
public static class VanishedClients
{
    /// <summary>Seconds, and the number of questions.</summary>
    private const int Silence = 60, Between = 10, Questions = 3;

    /// <summary>TCP_USER_TIMEOUT: how long what was sent may go without an answer, in milliseconds.</summary>
    private const int UserTimeout = 18, Unanswered = 90_000;

    /// <summary>Does nothing for a connection without a TCP socket.</summary>
    public static void Watch(ConnectionContext connection) =>
        Watch(connection.Features.Get<IConnectionSocketFeature>()?.Socket, limitsSending: true);

    /// <summary>For a socket that this instance has connected. A session that waits for a lock may not read it for long.</summary>
    public static void WatchOutgoing(Socket socket) => Watch(socket, limitsSending: false);

    private static void Watch(Socket? socket, bool limitsSending)
    {
        if (socket is not { ProtocolType: ProtocolType.Tcp })
        {
            return;
        }

        try
        {
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            Lower(socket, SocketOptionName.TcpKeepAliveTime, Silence);
            Lower(socket, SocketOptionName.TcpKeepAliveInterval, Between);
            Lower(socket, SocketOptionName.TcpKeepAliveRetryCount, Questions);
            if (limitsSending && OperatingSystem.IsLinux())
            {
                socket.SetRawSocketOption((int)SocketOptionLevel.Tcp, UserTimeout, BitConverter.GetBytes(Unanswered));
            }
        }
        catch (Exception gone) when (gone is SocketException or ObjectDisposedException)
        {
            // the connection is over already, which it finds out by itself
        }
    }

    private static void Lower(Socket socket, SocketOptionName option, int most)
    {
        if ((int)socket.GetSocketOption(SocketOptionLevel.Tcp, option)! > most)
        {
            socket.SetSocketOption(SocketOptionLevel.Tcp, option, most);
        }
    }
}
