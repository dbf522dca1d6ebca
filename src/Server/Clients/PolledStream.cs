using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Picodata.Core;

namespace Picodata.Server;

/// <summary>
/// A connection that this instance has dialled for its clients' statements. A reader that had to wait goes on on a polling thread.
/// One reader and one writer at a time; any thread may dispose of it. A broken connection is an <see cref="IOException"/>.
/// </summary>
internal sealed class PolledStream : SocketLikeStream, IPolledSocket
{
    private readonly Readiness readable = new(), writable = new();
    private readonly long number = SocketPoll.Shared.NextNumber();
    private readonly Socket socket;
    private volatile bool isClosing;

    private PolledStream(Socket socket) => this.socket = socket;

    /// <summary>
    /// Tries each address of the host; throws the last <see cref="SocketException"/>.
    /// The runtime does not connect it: its own poll would be woken by each message from then on.
    /// </summary>
    public static async Task<Stream> ConnectAsync(string host, int port, CancellationToken cancel)
    {
        var failure = new SocketException((int)SocketError.HostNotFound);
        foreach (IPAddress address in IPAddress.TryParse(host, out IPAddress? only) ? [only] : await Dns.GetHostAddressesAsync(host, cancel).ConfigureAwait(false))
        {
            try
            {
                return await ConnectAsync(new IPEndPoint(address, port), cancel).ConfigureAwait(false);
            }
            catch (SocketException refused)
            {
                failure = refused;
            }
        }

        throw failure;
    }

    /// <inheritdoc/>
    public void Tell(uint events)
    {
        bool ends = (events & (Epoll.PeerClosed | Epoll.Closed | Epoll.Failed)) != 0;
        if (ends)
        {
            isClosing = true;
        }

        if (ends || (events & Epoll.Writable) != 0)
        {
            writable.Tell();
        }

        if (ends || (events & Epoll.Readable) != 0)
        {
            readable.Tell();
        }
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        // TLS asks for nothing to hear that there is something, and copes when there is not
        while (!buffer.IsEmpty)
        {
            await TakeAsync(readable, cancellationToken).ConfigureAwait(false);
            int count = socket.Receive(buffer.Span, SocketFlags.None, out SocketError error);
            if (HasSucceeded(error))
            {
                if (count == buffer.Length || isClosing)
                {
                    readable.Tell(); // there may be more, of which no event tells again
                }

                return count;
            }
        }

        return 0;
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (true)
        {
            int count = socket.Send(buffer.Span, SocketFlags.None, out SocketError error);
            if ((buffer = buffer[(HasSucceeded(error) ? count : 0)..]).IsEmpty)
            {
                return;
            }

            await TakeAsync(writable, cancellationToken).ConfigureAwait(false);
        }
    }

    protected override void Dispose(bool disposing)
    {
        SocketPoll.Shared.Remove(number);
        socket.Dispose();
        TellLater(readable);
        TellLater(writable);
        base.Dispose(disposing);
    }

    private static async Task<Stream> ConnectAsync(IPEndPoint address, CancellationToken cancel)
    {
        DescriptorReserve.ForPeers.RequireRoom();
        var stream = new PolledStream(new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true, Blocking = false });
        try
        {
            try
            {
                stream.socket.Connect(address);
            }
            catch (SocketException begun) when (begun.SocketErrorCode is SocketError.WouldBlock or SocketError.InProgress)
            {
                // the socket is writable when that has ended
            }

            PgWire.VanishedClients.WatchOutgoing(stream.socket);
            stream.writable.Take();
            SocketPoll.Shared.Add(stream.number, stream, (int)stream.socket.SafeHandle.DangerousGetHandle());
            await stream.TakeAsync(stream.writable, cancel).ConfigureAwait(false);
            return stream.socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.Error) is int and not 0 and var error ? throw new SocketException((int)error) : stream;
        }
        catch
        {
            await stream.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Who cancels or disposes may hold locks.</summary>
    private static void TellLater(Readiness mark) => ThreadPool.UnsafeQueueUserWorkItem(static mark => mark.Tell(), mark, preferLocal: false);

    /// <summary>False when the call would have had to wait.</summary>
    private bool HasSucceeded(SocketError error)
    {
        if (error is SocketError.Success or SocketError.WouldBlock)
        {
            return error == SocketError.Success;
        }

        TellLater(readable); // who reads once more fails once more
        throw new IOException(new SocketException((int)error).Message);
    }

    /// <summary>Ends when another try is worth it. On a closed socket each one is.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    private async ValueTask TakeAsync(Readiness mark, CancellationToken cancel)
    {
        using CancellationTokenRegistration registration = cancel.UnsafeRegister(static mark => TellLater((Readiness)mark!), mark);
        while (true)
        {
            cancel.ThrowIfCancellationRequested();
            if (mark.Take() || socket.SafeHandle.IsClosed)
            {
                return;
            }

            await mark.WaitAsync().ConfigureAwait(false);
        }
    }
}
