using System.Buffers;
using System.IO.Pipelines;
using Picodata.Core;

namespace Picodata.Server;

/// <summary>An accepted connection's two pipes as a stream. The pipes are not completed by it. One reader and one writer at a time.</summary>
internal sealed class PipeStream(IDuplexPipe pipes, PeerCounters? counters = null) : SocketLikeStream
{
    /// <summary>May be exchanged while nobody reads or writes.</summary>
    public IDuplexPipe Pipes { get; set; } = pipes;

    /// <summary>
    /// The pipes go on with whoever waits on the thread that serves the socket. That must not be kept: it would not hear that the connection is closed.
    /// </summary>
    public bool IsInline { get; init; }

    /// <summary>The reader does little with each message, and may stay on that thread.</summary>
    public bool ReadsBriefly { get; set; }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (true)
        {
            ValueTask<ReadResult> reading = Pipes.Input.ReadAsync(cancellationToken);
            bool leaves = IsInline && !reading.IsCompleted;
            ReadResult result;
            try
            {
                result = await reading.ConfigureAwait(false);
                leaves &= !ReadsBriefly || result.IsCompleted;
            }
            finally
            {
                if (leaves)
                {
                    await PoolThread.Anew;
                }
            }

            ReadOnlySequence<byte> available = result.Buffer;
            int count = (int)Math.Min(available.Length, buffer.Length);
            available.Slice(0, count).CopyTo(buffer.Span);
            Pipes.Input.AdvanceTo(available.GetPosition(count));
            counters?.Received.Add(count);
            if (count > 0 || result.IsCompleted || buffer.IsEmpty) // TLS asks for nothing to hear that there is something
            {
                return count;
            }
        }
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        counters?.Sent.Add(buffer.Length);
        ValueTask<FlushResult> writing = Pipes.Output.WriteAsync(buffer, cancellationToken);
        bool leaves = IsInline && !writing.IsCompleted;
        try
        {
            if ((await writing.ConfigureAwait(false)).IsCompleted)
            {
                throw new IOException("the peer closed the connection");
            }
        }
        finally
        {
            if (leaves)
            {
                await PoolThread.Anew;
            }
        }
    }
}

/// <summary>
/// The served side of an opened stream: the word that it is open goes out in front of the first byte written or read, so that a service may
/// still refuse until then.
/// </summary>
internal sealed class OpenedStream(Stream inner, byte[] welcome) : SocketLikeStream
{
    private readonly SemaphoreSlim opening = new(1, 1);

    public bool IsOpen { get; private set; }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        await OpenAsync(cancellationToken).ConfigureAwait(false);
        return await inner.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        await OpenAsync(cancellationToken).ConfigureAwait(false);
        await inner.WriteAsync(buffer, cancellationToken).ConfigureAwait(false);
    }

    public override async Task FlushAsync(CancellationToken cancellationToken) => await OpenAsync(cancellationToken).ConfigureAwait(false);

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            opening.Dispose();
        }

        base.Dispose(disposing);
    }

    private async ValueTask OpenAsync(CancellationToken cancel)
    {
        if (IsOpen)
        {
            return;
        }

        await opening.WaitAsync(cancel).ConfigureAwait(false);
        try
        {
            if (!IsOpen)
            {
                await inner.WriteAsync(welcome, cancel).ConfigureAwait(false);
                IsOpen = true;
            }
        }
        finally
        {
            opening.Release();
        }
    }
}
