using System.Net;
using System.Net.Sockets;

namespace Picodata.Server;

/// <summary>
/// Chooses the ports of the demo's instances. They lie below the kernel's range for outgoing connections, so that no connection
/// takes the port of a killed instance. The kernel's own choice of a free port can also be the same twice in a row.
/// </summary>
internal static class DemoPorts
{
    private const int First = 10_000, Count = 2_000;

    private static int next = Random.Shared.Next(Count);

    /// <summary>Returns a free port of the loopback address that no earlier call has returned.</summary>
    public static int Next()
    {
        for (int attempt = 0; attempt < Count; attempt++)
        {
            int port = First + (Interlocked.Increment(ref next) % Count);
            if (IsFree(port))
            {
                return port;
            }
        }

        throw new IOException($"the demo found no free port on 127.0.0.1 between {First} and {First + Count - 1}");
    }

    private static bool IsFree(int port)
    {
        using var listener = new TcpListener(IPAddress.Loopback, port);
        try
        {
            listener.Start();
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
