using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using Picodata.Core;

namespace Picodata.Server;

/// <summary>
/// What a client sends, in one piece of memory. It grows while the reader asks for more without taking what is there, so the reader limits it; and goes back
/// to its least size when nothing is left in it.
/// </summary>
internal sealed class PolledInput(PolledConnection connection) : PipeReader
{
    private const int LeastSize = 8 * 1024;

    /// <summary>To this it grows also for a reader that takes everything, when the client sends faster.</summary>
    private const int SwiftSize = 128 * 1024;

    private byte[] bytes = ArrayPool<byte>.Shared.Rent(LeastSize);
    private ReadOnlySequence<byte> given;
    private int start, end, examined;
    private bool isEnded;
    private bool isSwift;
    private int isCancelled;

    /// <summary>Told when there may be something to receive, and when the wait is to end.</summary>
    public Readiness Readable { get; } = new();

    public bool HasUnread => start < end;

    public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return TryRead(out ReadResult result) ? new ValueTask<ReadResult>(result) : WaitAsync(cancellationToken);
    }

    public override bool TryRead(out ReadResult result)
    {
        bool cancelled = isCancelled != 0 && Interlocked.Exchange(ref isCancelled, 0) != 0;
        bool isThere = cancelled || examined < end || isEnded || Receive();
        given = new ReadOnlySequence<byte>(bytes, start, end - start);
        result = new ReadResult(given, cancelled, isEnded);
        return isThere;
    }

    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        long origin = given.GetOffset(given.Start);
        this.examined = start + (int)(given.GetOffset(examined) - origin);
        start += (int)(given.GetOffset(consumed) - origin);
        given = default;
        if (start == end)
        {
            start = end = this.examined = 0;
        }
    }

    public override void CancelPendingRead()
    {
        Interlocked.Exchange(ref isCancelled, 1);
        Readable.Tell();
    }

    public override void Complete(Exception? exception = null)
    {
        // the memory is given back when the connection is closed
    }

    /// <summary>Nobody reads any more.</summary>
    public void Free()
    {
        if (bytes.Length > 0)
        {
            ArrayPool<byte>.Shared.Return(bytes);
            bytes = [];
        }
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<ReadResult> WaitAsync(CancellationToken cancel)
    {
        Shrink();
        await using CancellationTokenRegistration registration = cancel.UnsafeRegister(static self => ((PolledInput)self!).Readable.Tell(), this);
        ReadResult result;
        while (!TryRead(out result))
        {
            // looked at behind the try, which may have taken the mark that the cancelling side found
            cancel.ThrowIfCancellationRequested();
            if (Volatile.Read(ref isCancelled) == 0)
            {
                await Readable.WaitAsync().ConfigureAwait(false);
            }
        }

        return result;
    }

    /// <summary>True when something came, if only the end.</summary>
    private bool Receive()
    {
        while (Readable.Take())
        {
            MakeRoom();
            int room = bytes.Length - end;
            int count = connection.Receive(bytes.AsSpan(end));
            if (count < 0)
            {
                continue;
            }

            isSwift = count == room;
            if (isSwift || connection.IsClosing)
            {
                Readable.Tell(); // there may be more, of which no event tells again
            }

            end += count;
            isEnded = count == 0;
            return true;
        }

        return false;
    }

    private void MakeRoom()
    {
        int unread = end - start;
        bool mustGrow = unread > bytes.Length / 2 || (isSwift && bytes.Length < SwiftSize);
        if (end < bytes.Length && !mustGrow)
        {
            return;
        }

        if (mustGrow)
        {
            Move(ArrayPool<byte>.Shared.Rent(bytes.Length * 2));
        }
        else
        {
            Buffer.BlockCopy(bytes, start, bytes, 0, unread);
        }

        (start, end, examined) = (0, unread, examined - start);
    }

    /// <summary>A client that is silent holds little memory.</summary>
    private void Shrink()
    {
        if (start == end && bytes.Length > 2 * LeastSize)
        {
            Move(ArrayPool<byte>.Shared.Rent(LeastSize));
        }
    }

    private void Move(byte[] target)
    {
        Buffer.BlockCopy(bytes, start, target, 0, end - start);
        ArrayPool<byte>.Shared.Return(bytes);
        bytes = target;
    }
}
