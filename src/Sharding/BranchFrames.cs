using System.Buffers.Binary;
using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>Frames of <see cref="BranchWire"/> over a stream. One thread writes and one reads at a time; what was read is valid until the next frame is asked for.</summary>
internal sealed class BranchFrames
{
    /// <summary>The texts of an error are cut to so many characters, so that it fits into a frame.</summary>
    private const int LongestText = 4 << 20;

    private const int PieceBytes = 256 << 10;

    private readonly MsgPackWriter outgoing = new(1024);
    private readonly Stream stream;
    private readonly FrameReader reader;
    private int last = -1;
    private Task<bool>? ahead;

    /// <summary>The pieces of frames that have come or gone before their frame's end.</summary>
    private int pieces;

    public BranchFrames(Stream stream)
    {
        this.stream = stream;
        reader = new FrameReader(stream, BranchWire.MostBytes, () => Interlocked.Increment(ref pieces));
    }

    public BranchCall Kind => (BranchCall)reader.Kind;

    public ReadOnlyMemory<byte> Body => reader.Body;

    /// <summary>The most bytes that were sent at once, or came in one reply. Both ends keep buffers of about this size.</summary>
    public int LargestBytes { get; private set; }

    /// <summary>Begins a frame behind those that are not sent yet; its body is written next.</summary>
    public MsgPackWriter Open(BranchCall kind)
    {
        Close();
        last = outgoing.Length;
        outgoing.WriteRaw([0, 0, 0, 0, (byte)kind]);
        return outgoing;
    }

    /// <summary>
    /// Drops the last frame and throws 54000 if it is too long. Its reader would end the stream, and with it the branches of all sessions.
    /// </summary>
    public void CheckLength()
    {
        if (last >= 0 && outgoing.Length - last is > BranchWire.MostBytes and var length)
        {
            outgoing.Truncate(last);
            last = -1;
            throw new DbException(
                SqlStates.ProgramLimitExceeded,
                $"a message between replicasets is too long ({length} bytes, at most {BranchWire.MostBytes})",
                hint: "use fewer large values in one row of the result, or in the statement's conditions");
        }
    }

    /// <summary>Sends all frames that were begun.</summary>
    public async ValueTask SendAsync(CancellationToken cancel)
    {
        Close();
        LargestBytes = Math.Max(LargestBytes, outgoing.Length);
        ReadOnlyMemory<byte> rest = outgoing.WrittenMemory;
        for (; rest.Length > PieceBytes; rest = rest[PieceBytes..])
        {
            await stream.WriteAsync(rest[..PieceBytes], cancel).ConfigureAwait(false);
            Interlocked.Increment(ref pieces);
        }
        await stream.WriteAsync(rest, cancel).ConfigureAwait(false);
        await stream.FlushAsync(cancel).ConfigureAwait(false);
        outgoing.Clear();
    }

    /// <summary>
    /// Waits for a read or a send. A large frame may take any time. <see cref="TimeoutException"/> when nothing of it has moved for
    /// <see cref="BranchWire.Silence"/>.
    /// </summary>
    public async ValueTask WaitAsync(Task transfer, TimeProvider time, CancellationToken cancel)
    {
        while (true)
        {
            int before = Volatile.Read(ref pieces);
            try
            {
                await transfer.WaitAsync(BranchWire.Silence, time, cancel).ConfigureAwait(false);
                return;
            }
            catch (TimeoutException) when (Volatile.Read(ref pieces) != before && !transfer.IsFaulted)
            {
                // the link is slow, not silent
            }
        }
    }

    public ValueTask SendAsync(in BranchReply reply, CancellationToken cancel)
    {
        MsgPackWriter body = Open(BranchCall.Done);
        body.WriteInt64(reply.First);
        body.WriteInt64(reply.Second);
        body.WriteInt64(reply.Savepoint);
        body.WriteRaw(reply.Bytes.Span);
        CheckLength();
        return SendAsync(cancel);
    }

    public ValueTask SendAsync(DbException failure, CancellationToken cancel)
    {
        MsgPackWriter body = Open(BranchCall.Failed);
        foreach (string? text in (ReadOnlySpan<string?>)[failure.SqlState, failure.Message, failure.Detail, failure.Hint, failure.TableName, failure.ConstraintName])
        {
            if (text is null)
                body.WriteNil();
            else
                body.WriteString(text.Length > LongestText ? text[..LongestText] : text);
        }

        // Release 0.2.0 neither sends nor reads this field.
        if (failure.DuplicateRow is { Length: <= LongestText } row)
        {
            body.WriteBinary(row);
        }

        return SendAsync(cancel);
    }

    /// <summary>Begins to read the frame that <see cref="ReadAsync"/> is going to give: who waits for something else learns in time that the other side has gone.</summary>
    /// <param name="keepsBody">The present frame is still in use.</param>
    public Task<bool> ReadAhead(bool keepsBody, CancellationToken cancel)
    {
        if (ahead is null && keepsBody)
            reader.KeepBody();
        return ahead ??= reader.ReadAsync(cancel).AsTask();
    }

    /// <summary>Reads the next frame; false at the end of the stream.</summary>
    public ValueTask<bool> ReadAsync(CancellationToken cancel)
    {
        if (ahead is not { } begun)
            return reader.ReadAsync(cancel);
        ahead = null;
        return new ValueTask<bool>(begun);
    }

    /// <summary>What DONE says; the error of FAILED is thrown.</summary>
    public BranchReply Reply()
    {
        LargestBytes = Math.Max(LargestBytes, Body.Length);
        var body = new MsgPackReader(Body.Span);
        if (Kind == BranchCall.Done)
            return new BranchReply(body.ReadInt64(), body.ReadInt64(), body.ReadInt64(), Body[body.Position..]);
        if (Kind != BranchCall.Failed)
            throw new InvalidDataException($"unexpected frame {Kind} of {Body.Length} bytes");
        string? Text(ref MsgPackReader from) => from.TryReadNil() ? null : from.ReadString();
        throw new DbException(Text(ref body)!, Text(ref body)!, Text(ref body), Text(ref body))
        {
            TableName = Text(ref body),
            ConstraintName = Text(ref body),
            DuplicateRow = body.Position < Body.Length ? body.ReadBinary().ToArray() : null,
        };
    }

    private void Close()
    {
        if (last >= 0)
            BinaryPrimitives.WriteInt32LittleEndian(outgoing.Written(last, 4), outgoing.Length - last - 4);
        last = -1;
    }
}
