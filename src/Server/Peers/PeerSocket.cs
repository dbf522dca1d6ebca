using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging.Abstractions;

namespace Picodata.Server;

/// <summary>
/// A connection that the iproto port has accepted. It begins at <see cref="SocketPoll"/>, and stays there only when it carries clients' statements:
/// a socket can go to the runtime's poll, but never come back from it.
/// </summary>
internal sealed class PeerSocket(ConnectionContext accepted, PeerCounters counters) : IAsyncDisposable
{
    // each hop costs more than most messages; PipeStream makes the one that is needed
    private static readonly SocketConnectionContextFactory Runtime = new(
        new SocketConnectionFactoryOptions { UnsafePreferInlineScheduling = true, WaitForDataBeforeAllocatingBuffer = false }, NullLogger.Instance);

    private ConnectionContext? moved;

    public PipeStream Bytes { get; } = new(accepted.Transport, counters) { IsInline = true };

    /// <summary>A reader may go on on the thread that has its bytes: one that is held is relieved.</summary>
    public bool IsPolled => accepted is PolledConnection && moved is null;

    /// <summary>While nobody reads or writes. Gives what tells of the connection's end from here on.</summary>
    public CancellationToken LeavePoll()
    {
        if (moved is null && (accepted as PolledConnection)?.TryDetach() is { } socket)
        {
            moved = Runtime.Create(socket);
            Bytes.Pipes = moved.Transport;
        }

        return (moved ?? accepted).ConnectionClosed;
    }

    public async ValueTask DisposeAsync()
    {
        await Bytes.Pipes.Output.CompleteAsync().ConfigureAwait(false);
        await Bytes.Pipes.Input.CompleteAsync().ConfigureAwait(false);
        await (moved?.DisposeAsync() ?? default).ConfigureAwait(false);
    }
}
