using System.IO.Pipelines;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;

namespace Picodata.Server;

/// <summary>
/// One client's socket. System calls are made by whoever reads or writes, and never wait; <see cref="SocketPoll"/> tells when to try again.
/// One reader and one writer at a time; <see cref="Abort()"/> may come from any thread.
/// </summary>
internal sealed class PolledConnection : ConnectionContext, IDuplexPipe, IConnectionSocketFeature, IPolledSocket
{
    /// <summary>Unread bytes that are thrown away before the socket is closed.</summary>
    private const int LastBytes = 1 << 20;

    private readonly CancellationTokenSource closed = new();
    private readonly Socket socket;
    private readonly PolledInput input;
    private readonly PolledOutput output;
    private readonly long number;
    private int isEndTold;
    private int isDisposed;
    private volatile bool isAborted;
    private volatile bool isClosing;

    /// <param name="socket">Accepted and owned.</param>
    public PolledConnection(Socket socket)
    {
        this.socket = socket;
        socket.Blocking = false;
        input = new PolledInput(this);
        output = new PolledOutput(this);
        LocalEndPoint = socket.LocalEndPoint;
        RemoteEndPoint = socket.RemoteEndPoint;
        ConnectionClosed = closed.Token;
        Transport = this;
        Features.Set<IConnectionSocketFeature>(this);
        number = SocketPoll.Shared.NextNumber();
        ConnectionId = $"{number}";
        SocketPoll.Shared.Add(number, this, (int)socket.SafeHandle.DangerousGetHandle());
    }

    /// <summary>For its options; not to be read or written.</summary>
    public Socket Socket => socket;

    public PipeReader Input => input;

    public PipeWriter Output => output;

    public override string ConnectionId { get; set; }

    public override IFeatureCollection Features { get; } = new FeatureCollection();

    public override IDictionary<object, object?> Items { get; set; } = new Dictionary<object, object?>();

    public override IDuplexPipe Transport { get; set; }

    /// <summary>The client has closed its side, or the connection is broken: its end will not be told again.</summary>
    public bool IsClosing => isClosing;

    /// <summary>Gives the socket away, while nobody reads or writes. Null when it has bytes that were not read, or ends: then it stays.</summary>
    public Socket? TryDetach()
    {
        if (input.HasUnread || isClosing || isAborted)
        {
            return null;
        }

        SocketPoll.Shared.Remove(number, (int)socket.SafeHandle.DangerousGetHandle());
        isDisposed = 1;
        input.Free();
        output.Free();
        return socket;
    }

    /// <inheritdoc/>
    public void Tell(uint events)
    {
        if ((events & (Epoll.PeerClosed | Epoll.Closed | Epoll.Failed)) != 0)
        {
            isClosing = true;
            if (Interlocked.Exchange(ref isEndTold, 1) == 0)
            {
                ThreadPool.UnsafeQueueUserWorkItem(static closed => closed.Cancel(), closed, preferLocal: false);
            }
        }

        if ((events & (Epoll.Writable | Epoll.Closed | Epoll.Failed)) != 0)
        {
            output.Writable.Tell();
        }

        if ((events & ~Epoll.Writable) != 0)
        {
            input.Readable.Tell();
        }
    }

    /// <summary>What has arrived; 0: the client sends nothing more; -1: nothing now.</summary>
    public int Receive(Span<byte> room)
    {
        int count = socket.Receive(room, SocketFlags.None, out SocketError error);
        return error switch
        {
            SocketError.Success => isAborted ? throw new ConnectionAbortedException() : count,
            SocketError.WouldBlock => -1,
            _ => throw Lost(error),
        };
    }

    /// <summary>How much the socket took; -1 when the client has gone.</summary>
    public int Send(ReadOnlySpan<byte> bytes)
    {
        int count = socket.Send(bytes, SocketFlags.None, out SocketError error);
        return error switch
        {
            SocketError.Success => count,
            SocketError.WouldBlock => 0,
            _ => isAborted ? throw new ConnectionAbortedException() : -1,
        };
    }

    public override void Abort(ConnectionAbortedException abortReason) => Abort();

    /// <summary>Whoever reads or writes hears of it by the events that this causes.</summary>
    public override void Abort()
    {
        isAborted = true;
        Shut(SocketShutdown.Both);
    }

    /// <summary>
    /// Closes. What the client has sent and nobody has read is thrown away first: else the system would answer it with a reset, and the client might lose the
    /// last message to it.
    /// </summary>
    public override ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref isDisposed, 1) != 0)
        {
            return ValueTask.CompletedTask;
        }

        SocketPoll.Shared.Remove(number);
        Shut(SocketShutdown.Send);
        Span<byte> rest = stackalloc byte[4096];
        int thrown = 0;
        while (thrown < LastBytes && socket.Receive(rest, SocketFlags.None, out SocketError error) is > 0 and var count && error == SocketError.Success)
        {
            thrown += count;
        }

        socket.Dispose();
        input.Free();
        output.Free();
        return ValueTask.CompletedTask;
    }

    private void Shut(SocketShutdown how)
    {
        try
        {
            socket.Shutdown(how);
        }
        catch (Exception gone) when (gone is SocketException or ObjectDisposedException)
        {
            // it is closed already, from the other side or from this one
        }
    }

    private Exception Lost(SocketError error) => isAborted ? new ConnectionAbortedException() : new ConnectionResetException(new SocketException((int)error).Message);
}
