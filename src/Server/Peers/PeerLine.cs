using System.Collections.Concurrent;
using System.Net.Sockets;
using System.Text;
using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Server;

/// <summary>
/// The client's side of one iproto connection: proved, greeted, and then either used for calls side by side or turned into a stream.
/// Thread-safe for calls.
///
/// A cut wire is not told to anybody: TCP repeats what was lost after pauses that double up to two minutes, and those go on when the wire is mended. So
/// nobody waits for TCP: a line that is not greeted within the given patience, or answers nothing for so long though it owes something, is given up.
/// </summary>
internal sealed class PeerLine : IAsyncDisposable
{
    /// <summary>A PostgreSQL or HTTP port waits for its client to speak first.</summary>
    public const string PortHint = "check that this is the iproto port, not the PostgreSQL or HTTP one";

    /// <summary>A line that owes an answer is looked at so many times within the patience; each look asks for a sign of life.</summary>
    private const int Looks = 3;

    private readonly ConcurrentDictionary<ulong, TaskCompletionSource<Answer>> waiting = new();
    private readonly SemaphoreSlim writing = new(1, 1);
    private readonly CancellationTokenSource closing = new();
    private readonly Stream stream;
    private Task listening = Task.CompletedTask;
    private ulong lastSync;
    private long asked;
    private long answers;
    private volatile PeerException? broken;

    private PeerLine(Stream stream)
    {
        this.stream = stream;
    }

    /// <summary>False once the connection has ended: calls fail, a new line is needed.</summary>
    public bool IsUsable => broken is null;

    /// <summary>Connects, proves who it is, compares the cluster. Throws <see cref="PeerException"/>.</summary>
    /// <param name="isPolled">It is going to carry clients' statements: <see cref="SocketPoll"/> serves it, at both ends.</param>
    public static async Task<PeerLine> ConnectAsync(string address, PeerProof proof, PeerIdentity identity, TimeSpan patience, CancellationToken cancel, bool isPolled = false)
    {
        PeerLine? line = null;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(patience);
        try
        {
            Stream dialled = await DialAsync(address, isPolled, limit.Token).ConfigureAwait(false);
            line = new PeerLine(proof.Tls is null ? dialled : await proof.Tls.ConnectAsync(dialled, address, limit.Token).ConfigureAwait(false));
            await line.IntroduceAsync(proof.Password, identity, isPolled, limit.Token).ConfigureAwait(false);
            return line;
        }
        catch (Exception failed)
        {
            if (line is not null)
            {
                await line.DisposeAsync().ConfigureAwait(false);
            }

            bool isSilent = failed is OperationCanceledException && !cancel.IsCancellationRequested;
            throw failed is SocketException or IOException || isSilent
                ? new PeerException(PeerFailure.Unreachable, $"{address} cannot be reached: {(isSilent ? $"no greeting within {patience.TotalSeconds:0.#} s; {PortHint}" : failed is EndOfStreamException ? "it closed the connection" : failed.Message)}", cause: failed)
                : failed;
        }
    }

    /// <summary>From now on answers are matched with calls. Not for a line that becomes a stream.</summary>
    public void Listen(TimeSpan patience) => listening = Task.WhenAll(Task.Run(ListenAsync), Task.Run(() => WatchAsync(patience)));

    public async ValueTask<ReadOnlyMemory<byte>> CallAsync(string procedure, ReadOnlyMemory<byte> arguments, CancellationToken cancel)
    {
        var answer = new TaskCompletionSource<Answer>(TaskCreationOptions.RunContinuationsAsynchronously);
        ulong sync = Interlocked.Increment(ref lastSync);
        waiting[sync] = answer;
        try
        {
            if (broken is { } gone)
            {
                throw gone;
            }

            await SendAsync(Request(Iproto.Call, sync, procedure, arguments), cancel).ConfigureAwait(false);
            return ValueOf(await answer.Task.WaitAsync(cancel).ConfigureAwait(false));
        }
        catch (IOException lost)
        {
            throw new PeerException(PeerFailure.Unknown, lost.Message, cause: lost);
        }
        finally
        {
            waiting.TryRemove(sync, out _);
        }
    }

    /// <summary>Asks for a service; the line's stream is the service's afterwards, and this object is done.</summary>
    public async ValueTask<Stream> OpenAsync(string service, ReadOnlyMemory<byte> opening, CancellationToken cancel)
    {
        var arguments = new MsgPackWriter();
        arguments.WriteArrayHead(2);
        arguments.WriteString(service);
        arguments.WriteRaw(opening.Span);
        await AskAsync(Request(Iproto.Call, ++lastSync, ".proc_open", arguments.WrittenMemory), cancel).ConfigureAwait(false);
        return stream;
    }

    public async ValueTask DisposeAsync()
    {
        broken ??= new PeerException(PeerFailure.Unreachable, "the connection was closed");
        await closing.CancelAsync().ConfigureAwait(false);
        await stream.DisposeAsync().ConfigureAwait(false);
        await listening.ConfigureAwait(false);
        closing.Dispose();
    }

    private static async Task<Stream> DialAsync(string address, bool isPolled, CancellationToken cancel)
    {
        int colon = address.LastIndexOf(':');
        if (colon <= 0 || !int.TryParse(address.AsSpan(colon + 1), out int port))
        {
            throw new PeerException(PeerFailure.Unreachable, $"\"{address}\" is not an address (HOST:PORT)");
        }

        string host = address[..colon].Trim('[', ']');
        if (isPolled && OperatingSystem.IsLinux())
        {
            return await PolledStream.ConnectAsync(host, port, cancel).ConfigureAwait(false);
        }

        DescriptorReserve.ForPeers.RequireRoom();
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(host, port, cancel).ConfigureAwait(false);
            PgWire.VanishedClients.WatchOutgoing(socket);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private async Task IntroduceAsync(string? password, PeerIdentity identity, bool isPolled, CancellationToken cancel)
    {
        byte[] greeting = new byte[Iproto.GreetingSize];
        await stream.ReadExactlyAsync(greeting, cancel).ConfigureAwait(false);
        if (password is not null)
        {
            await ProveAsync(Iproto.Scramble(password, Iproto.SaltOf(greeting)), cancel).ConfigureAwait(false);
        }

        var hello = new MsgPackWriter();
        hello.WriteArrayHead(3);
        hello.WriteString(identity.ClusterName);
        hello.WriteString(identity.ClusterUuid == Guid.Empty ? "" : identity.ClusterUuid.ToString("D"));
        hello.WriteBoolean(isPolled);
        await AskAsync(Request(Iproto.Call, ++lastSync, ".proc_hello", hello.WrittenMemory), cancel).ConfigureAwait(false);
    }

    private Task ProveAsync(byte[] scramble, CancellationToken cancel) => AskAsync(Iproto.Frame(Iproto.Auth, ++lastSync, body =>
    {
        body.WriteMapHead(2);
        body.WriteUInt64(Iproto.UserName);
        body.WriteString(Iproto.ServiceUser);
        body.WriteUInt64(Iproto.Tuple);
        body.WriteArrayHead(2);
        body.WriteString("chap-sha1");
        body.WriteStringHead(scramble.Length);
        body.WriteRaw(scramble);
    }), cancel);

    /// <summary>One request and its answer, before anybody listens.</summary>
    private async Task AskAsync(byte[] request, CancellationToken cancel)
    {
        await stream.WriteAsync(request, cancel).ConfigureAwait(false);
        byte[] frame = await Iproto.ReadFrameAsync(stream, cancel).ConfigureAwait(false) ?? throw new EndOfStreamException("the peer closed the connection");
        ValueOf(Answer.Of(frame));
    }

    private async Task ListenAsync()
    {
        string reason = "the peer closed the connection";
        try
        {
            while (await Iproto.ReadFrameAsync(stream, closing.Token).ConfigureAwait(false) is { } frame)
            {
                Answer answer = Answer.Of(frame);
                Interlocked.Increment(ref answers);
                if (waiting.TryRemove(answer.Sync, out TaskCompletionSource<Answer>? call))
                {
                    call.SetResult(answer);
                }
            }
        }
        catch (Exception ended) when (ended is IOException or OperationCanceledException or ObjectDisposedException or SocketException)
        {
            reason = ended.Message;
        }

        PeerException over = broken ??= new PeerException(PeerFailure.Unreachable, reason);
        foreach (ulong sync in waiting.Keys)
        {
            if (waiting.TryRemove(sync, out TaskCompletionSource<Answer>? call))
            {
                call.TrySetException(new PeerException(PeerFailure.Unknown, over.Message));
            }
        }
    }

    /// <summary>Gives the line up when it is silent for too long although it owes answers, be it to callers that wait no more.</summary>
    private async Task WatchAsync(TimeSpan patience)
    {
        using var look = new PeriodicTimer(patience / Looks);
        (long before, int silent) = (0, 0);
        try
        {
            while (broken is null && await look.WaitForNextTickAsync(closing.Token).ConfigureAwait(false))
            {
                long answered = Volatile.Read(ref answers);
                silent = answered == Volatile.Read(ref asked) || answered != before ? 0 : silent + 1;
                before = answered;
                if (silent > Looks)
                {
                    broken ??= new PeerException(PeerFailure.Unreachable, $"the peer has not answered for {patience.TotalSeconds:0.#} s");
                    await stream.DisposeAsync().ConfigureAwait(false);
                }
                else if (silent > 0)
                {
                    // a long call is no dead line: the sign of life is answered beside it. Not waited for: a full line takes nothing
                    _ = PingAsync();
                }
            }
        }
        catch (OperationCanceledException)
        {
            // disposed of
        }
    }

    private async Task PingAsync()
    {
        try
        {
            await SendAsync(Iproto.Frame(Iproto.Ping, Interlocked.Increment(ref lastSync), static body => body.WriteMapHead(0)), closing.Token).ConfigureAwait(false);
        }
        catch (Exception ended) when (ended is IOException or OperationCanceledException or ObjectDisposedException)
        {
            // whoever reads the line finds out
        }
    }

    private async Task SendAsync(byte[] frame, CancellationToken cancel)
    {
        await writing.WaitAsync(cancel).ConfigureAwait(false);
        try
        {
            // a frame that was begun must be ended: cancelling in the middle would garble the line
            Interlocked.Increment(ref asked);
            await stream.WriteAsync(frame, closing.Token).ConfigureAwait(false);
        }
        finally
        {
            writing.Release();
        }
    }

    private static byte[] Request(uint type, ulong sync, string procedure, ReadOnlyMemory<byte> arguments) => Iproto.Frame(type, sync, body =>
    {
        body.WriteMapHead(2);
        body.WriteUInt64(Iproto.Function);
        body.WriteString(procedure);
        body.WriteUInt64(Iproto.Tuple);
        body.WriteRaw(arguments.Span);
    });

    private static ReadOnlyMemory<byte> ValueOf(Answer answer) => (answer.Type & Iproto.ErrorBit) == 0
        ? answer.Value
        : throw new PeerException(PeerFailure.Refused, answer.Error, (int)(answer.Type & ~Iproto.ErrorBit));

    private sealed record Answer(uint Type, ulong Sync, ReadOnlyMemory<byte> Value, string Error)
    {
        public static Answer Of(byte[] frame)
        {
            IprotoMessage message = IprotoMessage.Parse(frame);
            ReadOnlyMemory<byte> value = default;
            if (!message.Data.IsEmpty)
            {
                var reader = new MsgPackReader(message.Data);
                value = reader.ReadArrayHead() == 0 ? default : reader.ReadRaw().ToArray();
            }

            return new Answer(message.Type, message.Sync, value, Encoding.UTF8.GetString(message.Error));
        }
    }
}
