using System.Buffers;
using System.IO.Pipelines;
using Picodata.Core;

namespace Picodata.Server;

/// <summary>
/// What goes to a client: handed to the socket at once, from the caller's memory where it is given. A caller whose client is too slow waits, and goes on on the pool.
/// </summary>
internal sealed class PolledOutput(PolledConnection connection) : PipeWriter
{
    private const int LeastSize = 4096;

    private byte[] bytes = [];
    private int length;
    private int isCancelled;

    /// <summary>Told when the socket may take more, and when the wait is to end.</summary>
    public Readiness Writable { get; } = new();

    public override bool CanGetUnflushedBytes => true;

    public override long UnflushedBytes => length;

    public override void Advance(int bytes) => length += bytes;

    public override Memory<byte> GetMemory(int sizeHint = 0)
    {
        Reserve(Math.Max(sizeHint, 1));
        return bytes.AsMemory(length);
    }

    public override Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        int count = length;
        length = 0;
        return SendAsync(bytes.AsMemory(0, count), cancellationToken);
    }

    /// <remarks>The source is the caller's again when the call has ended.</remarks>
    public override ValueTask<FlushResult> WriteAsync(ReadOnlyMemory<byte> source, CancellationToken cancellationToken = default)
    {
        if (length == 0)
        {
            return SendAsync(source, cancellationToken);
        }

        source.CopyTo(GetMemory(source.Length));
        length += source.Length;
        return FlushAsync(cancellationToken);
    }

    public override void CancelPendingFlush()
    {
        Interlocked.Exchange(ref isCancelled, 1);
        Writable.Tell();
    }

    public override void Complete(Exception? exception = null)
    {
        // everything is flushed by those who write; the memory is given back when the connection is closed
    }

    /// <summary>Nobody writes any more.</summary>
    public void Free()
    {
        if (bytes.Length > 0)
        {
            ArrayPool<byte>.Shared.Return(bytes);
            bytes = [];
        }
    }

    private ValueTask<FlushResult> SendAsync(ReadOnlyMemory<byte> rest, CancellationToken cancel)
    {
        if (rest.IsEmpty)
        {
            return default;
        }

        int count = connection.Send(rest.Span);
        return count == rest.Length ? default
            : count < 0 ? new ValueTask<FlushResult>(new FlushResult(isCanceled: false, isCompleted: true))
            : SendRestAsync(rest[count..], cancel);
    }

    private async ValueTask<FlushResult> SendRestAsync(ReadOnlyMemory<byte> rest, CancellationToken cancel)
    {
        await using CancellationTokenRegistration registration = cancel.UnsafeRegister(static self => ((PolledOutput)self!).Writable.Tell(), this);
        Writable.Tell(); // the first try is due, whatever was told before
        while (!rest.IsEmpty)
        {
            if (!Writable.Take())
            {
                // looked at behind the try, which may have taken the mark that the cancelling side found
                cancel.ThrowIfCancellationRequested();
                if (Interlocked.Exchange(ref isCancelled, 0) != 0)
                {
                    return new FlushResult(isCanceled: true, isCompleted: false);
                }

                await Writable.WaitAsync().ConfigureAwait(false);
                await PoolThread.Reach;
                continue;
            }

            int count = connection.Send(rest.Span);
            if (count < 0)
            {
                return new FlushResult(isCanceled: false, isCompleted: true);
            }

            if (count > 0)
            {
                rest = rest[count..];
                Writable.Tell(); // worth another try
            }
        }

        return default;
    }

    private void Reserve(int count)
    {
        if (bytes.Length - length >= count)
        {
            return;
        }

        byte[] larger = ArrayPool<byte>.Shared.Rent(Math.Max(length + count, LeastSize));
        bytes.AsSpan(0, length).CopyTo(larger);
        if (bytes.Length > 0)
        {
            ArrayPool<byte>.Shared.Return(bytes);
        }

        bytes = larger;
    }
}
