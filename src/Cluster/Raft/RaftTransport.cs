using System.Collections.Concurrent;
using System.IO.Pipelines;
using System.Net;
using System.Threading.Channels;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;
using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Cluster;

/// <summary>
/// Raft's connections as streams of the service <c>raft</c> of the iproto port, behind the handshake that proves cookie and cluster.
///
/// T1 The opening names the identity that is meant (16 bytes, bin). An instance that has another one now, or none, refuses: what was said to a voter
///    that lost its files is not said to its successor.
/// T2 The queue of connections that wait to be accepted is bounded; an accepted one is the library's until it closes it.
/// Unlike the library's own TCP transport there is no accept loop that a socket's error could end.
/// </summary>
/// <param name="patience">With the opening of a stream.</param>
internal sealed class RaftTransport(RaftEndPoint self, IPeerNetwork network, TimeSpan patience) : IConnectionListenerFactory, IConnectionListener, IConnectionFactory
{
    public const string Service = "raft";

    private readonly Channel<ConnectionContext> accepted = Channel.CreateBounded<ConnectionContext>(64);
    private readonly ConcurrentDictionary<RaftEndPoint, Task<Stream>> streams = new();

    public EndPoint EndPoint => self;

    /// <summary>Gives one incoming stream to the library; completes when the connection is over.</summary>
    public async Task ServeAsync(ReadOnlyMemory<byte> opening, Stream stream, CancellationToken cancel)
    {
        if (ReadOpening(opening) != self.Id)
            throw new PeerException(PeerFailure.Refused, $"{self.Address} is no longer voter {ReadOpening(opening):N}");
        var connection = new StreamConnection(stream, self);
        await using (cancel.Register(connection.Abort))
        {
            if (!accepted.Writer.TryWrite(connection))
                throw new PeerException(PeerFailure.Refused, $"{self.Address}: Raft accepts no connections now");
            await connection.Closed.ConfigureAwait(false);
        }
    }

    /// <remarks>
    /// An election asks every voter and waits for the slowest, so the library's limit must be short. Opening a stream takes five round trips: over a long way that is
    /// more. So the opening goes on when the library has given up, and its next try finds the stream open.
    /// </remarks>
    async ValueTask<ConnectionContext> IConnectionFactory.ConnectAsync(EndPoint endpoint, CancellationToken cancellationToken)
    {
        var peer = (RaftEndPoint)endpoint;
        while (true)
        {
            Task<Stream> opening = OpenedAsync(peer);
            await ((Task)opening).WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
            // whoever takes it out has it
            if (streams.TryRemove(KeyValuePair.Create(peer, opening)))
                return new StreamConnection(await opening.ConfigureAwait(false), peer);
        }
    }

    /// <summary>Opens a stream that the library's next connection to the voter will be; what fails is left to that.</summary>
    public Task ReachAsync(RaftEndPoint peer, CancellationToken cancel) => Timing.QuietAsync(OpenedAsync(peer).WaitAsync(cancel));

    ValueTask<IConnectionListener> IConnectionListenerFactory.BindAsync(EndPoint endpoint, CancellationToken cancellationToken) => new(this);

    async ValueTask<ConnectionContext?> IConnectionListener.AcceptAsync(CancellationToken cancellationToken)
    {
        while (await accepted.Reader.WaitToReadAsync(cancellationToken).ConfigureAwait(false))
        {
            if (accepted.Reader.TryRead(out ConnectionContext? connection))
                return connection;
        }
        return null;
    }

    ValueTask IConnectionListener.UnbindAsync(CancellationToken cancellationToken) => Close();

    ValueTask IAsyncDisposable.DisposeAsync() => Close();

    /// <summary>Nothing is accepted any more; what waits is dropped.</summary>
    public ValueTask Close()
    {
        accepted.Writer.TryComplete();
        while (accepted.Reader.TryRead(out ConnectionContext? waiting))
            waiting.Abort();
        foreach (Task<Stream> opened in streams.Values)
            _ = opened.ContinueWith(static done => done.Result.Dispose(), CancellationToken.None, TaskContinuationOptions.OnlyOnRanToCompletion, TaskScheduler.Default);
        return ValueTask.CompletedTask;
    }

    /// <summary>The stream that is being opened, or was and waits to be taken; what failed while nobody waited is tried anew.</summary>
    private Task<Stream> OpenedAsync(RaftEndPoint peer)
    {
        if (streams.TryGetValue(peer, out Task<Stream>? known) && known.IsFaulted)
            streams.TryRemove(KeyValuePair.Create(peer, known));
        return streams.GetOrAdd(peer, static (to, transport) => Task.Run(() => transport.OpenAsync(to)), this);
    }

    private async Task<Stream> OpenAsync(RaftEndPoint peer)
    {
        var opening = new MsgPackWriter();
        opening.WriteBinary(peer.Id.ToByteArray());
        using var limit = new CancellationTokenSource(patience);
        try
        {
            return await network.OpenAsync(peer.Address, Service, opening.WrittenMemory, limit.Token).ConfigureAwait(false);
        }
        catch (Exception gone) when (gone is PeerException or OperationCanceledException)
        {
            // the library knows a peer that does not answer by an I/O error, and only by that
            throw new IOException(gone.Message, gone);
        }
    }

    private static Guid ReadOpening(ReadOnlyMemory<byte> opening)
    {
        var reader = new MsgPackReader(opening.Span);
        return reader.TryReadBinary(out ReadOnlySpan<byte> id) && id.Length == 16 ? new Guid(id) : throw new PeerException(PeerFailure.Refused, "a Raft stream does not name its target voter");
    }

    /// <summary>One stream as the connection that the library wants.</summary>
    private sealed class StreamConnection : ConnectionContext, IDuplexPipe
    {
        private const int BlockBytes = 64 << 10;

        private readonly TaskCompletionSource closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly CancellationTokenSource over = new();
        private readonly Stream stream;
        private int isClosed;

        public StreamConnection(Stream stream, EndPoint remote)
        {
            this.stream = stream;
            RemoteEndPoint = remote;
            ConnectionClosed = over.Token;
            Transport = this;
            Input = new UnendingReader(PipeReader.Create(stream, new StreamPipeReaderOptions(bufferSize: BlockBytes, leaveOpen: true)));
            Output = PipeWriter.Create(stream, new StreamPipeWriterOptions(minimumBufferSize: BlockBytes, leaveOpen: true));
        }

        public Task Closed => closed.Task;

        public PipeReader Input { get; }

        public PipeWriter Output { get; }

        public override string ConnectionId { get; set; } = "";

        public override IFeatureCollection Features { get; } = new FeatureCollection();

        public override IDictionary<object, object?> Items { get; set; } = new Dictionary<object, object?>();

        public override IDuplexPipe Transport { get; set; }

        public override void Abort(ConnectionAbortedException abortReason) => Close();

        public override void Abort() => Close();

        public override ValueTask DisposeAsync()
        {
            Close();
            return ValueTask.CompletedTask;
        }

        /// <remarks>The pipes' buffers are left to the collector: a read may still be on its way in them.</remarks>
        private void Close()
        {
            if (Interlocked.Exchange(ref isClosed, 1) != 0)
                return;
            over.Cancel();
            stream.Dispose();
            closed.TrySetResult();
        }
    }
}
