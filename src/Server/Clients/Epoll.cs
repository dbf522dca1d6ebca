using System.Runtime.InteropServices;

namespace Picodata.Server;

/// <summary>Linux's epoll, as far as <see cref="SocketPoll"/> needs it. Numbers are equal on x64 and arm64, the layout of an event is not.</summary>
internal static unsafe partial class Epoll
{
    /// <summary>Bytes that hold an event on any architecture.</summary>
    public const int EventSize = 16;

    public const uint Readable = 0x001, Writable = 0x004, Failed = 0x008, Closed = 0x010, PeerClosed = 0x2000, EdgeTriggered = 1u << 31;

    private const int CloseOnExec = 0x80000;
    private const int Add = 1, Delete = 2;

    // struct epoll_event is packed on x64 only
    private static readonly int DataAt = RuntimeInformation.ProcessArchitecture == Architecture.X64 ? 4 : 8;

    /// <summary>A new, empty set.</summary>
    public static int Create() => Checked(epoll_create1(CloseOnExec), "epoll_create1");

    /// <summary>Watches a socket until it is closed; its events carry <paramref name="number"/>.</summary>
    public static void Watch(int set, int socket, uint events, long number)
    {
        byte* watched = stackalloc byte[EventSize];
        *(uint*)watched = events;
        *(long*)(watched + DataAt) = number;
        Checked(epoll_ctl(set, Add, socket, watched), "epoll_ctl");
    }

    /// <summary>Watches a socket no more.</summary>
    public static void Forget(int set, int socket) => Checked(epoll_ctl(set, Delete, socket, null), "epoll_ctl");

    /// <summary>Takes events into memory that the caller gives. Returns their number.</summary>
    /// <param name="sleeps">It waits for the first one.</param>
    public static int Wait(int set, byte* events, int most, bool sleeps)
    {
        int count;
        while ((count = epoll_wait(set, events, most, sleeps ? -1 : 0)) < 0)
        {
            if (Marshal.GetLastPInvokeError() != Posix.Interrupted)
            {
                throw Posix.Error("epoll_wait", "for clients");
            }
        }

        return count;
    }

    /// <summary>One of the events that <see cref="Wait"/> has taken.</summary>
    public static (uint Events, long Number) EventAt(byte* events, int index)
    {
        byte* place = events + (index * (DataAt + sizeof(long)));
        return (*(uint*)place, *(long*)(place + DataAt));
    }

    private static int Checked(int result, string call) => result >= 0 ? result : throw Posix.Error(call, "for clients");

    [LibraryImport("libc", SetLastError = true)]
    private static partial int epoll_create1(int flags);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int epoll_ctl(int set, int operation, int descriptor, byte* watched);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int epoll_wait(int set, byte* events, int most, int milliseconds);
}
