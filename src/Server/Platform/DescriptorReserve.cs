using System.Net.Sockets;

namespace Picodata.Server;

/// <summary>
/// Keeps file descriptors for the log, checkpoints and the runtime, which ends the process when it cannot open one of its libraries.
/// Linux always assigns the lowest free descriptor. So nothing has to be counted: connections just may not keep the highest numbers.
/// </summary>
internal sealed class DescriptorReserve
{
    /// <summary>The runtime itself needs about so many. No lower number is ever refused.</summary>
    public const int FewestFiles = 256;

    /// <summary>A part is a sixteenth of the limit, and at most this.</summary>
    private const ulong LargestPart = 512;

    private readonly ulong keptParts;

    private DescriptorReserve(ulong keptParts) => this.keptParts = keptParts;

    /// <summary>For connections between instances, in both directions, and for HTTP: a failed probe would restart the instance.</summary>
    public static DescriptorReserve ForPeers { get; } = new(2);

    /// <summary>Clients are refused first, so that the cluster can still connect.</summary>
    public static DescriptorReserve ForClients { get; } = new(3);

    /// <summary>False when the socket must be closed at once.</summary>
    public bool Admits(Socket socket) => Admits((int)socket.SafeHandle.DangerousGetHandle());

    /// <summary>Call this just before a socket is created. Throws the error that the system gives at its limit.</summary>
    public void RequireRoom()
    {
        if (!HasRoom())
        {
            throw new SocketException((int)SocketError.TooManyOpenSockets, "this process is near its limit on open files (ulimit -n)");
        }
    }

    /// <summary>True when the next descriptor would be admitted.</summary>
    public bool HasRoom()
    {
        int next = Posix.open("/dev/null", Posix.ReadOnly | Posix.CloseOnExec, 0);
        return next >= 0 && Posix.close(next) == 0 && Admits(next);
    }

    /// <summary>Reads the limit each time, so that an administrator can raise it with prlimit.</summary>
    private bool Admits(int descriptor) => descriptor < FewestFiles || Posix.OpenFilesLimit() is not { } limit
        || (ulong)descriptor < limit - (keptParts * Math.Min(limit / 16, LargestPart));
}
