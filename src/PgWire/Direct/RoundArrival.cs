using System.Buffers;

namespace Picodata.PgWire;

/// <summary>
/// Decides how many of a client's bytes its next round may take, and whether to wait for more (docs/internals/direct.md).
/// A round with a long text, a long Bind message or much COPY data needs a place in the <see cref="LargeRoom"/>.
/// Any thread may call <see cref="Expire"/>. All other calls come one after the other.
/// </summary>
/// <param name="wake">Ends the wait for the client's bytes. Null when that is impossible, so only small rounds are waited for.</param>
internal sealed class RoundArrival(LargeRoom room, TimeProvider time, Action? wake)
{
    /// <summary>Room for the messages after a Bind.</summary>
    private const int TailBytes = 256;

    /// <summary>A slower round goes to the session. That counts its memory, keeps its timeouts, and reports the errors of a COPY.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(1);

    private readonly Lock gate = new();

    /// <summary>Not null while a COPY or a large round is waited for.</summary>
    private ITimer? timer;

    private volatile bool isExpired;

    /// <summary>The bytes of the whole messages that a prompted COPY is known to have.</summary>
    private long copied;

    /// <summary>When a COPY began whose client has got the CopyInResponse; null for none. It is a timestamp.</summary>
    public long? PromptedAt { get; set; }

    /// <summary>True when the session has to get a round that would have to be waited for, and a prompted COPY in any case.</summary>
    public bool IsExpired => isExpired || wake is null;

    /// <summary>True while the client has a place. That serves its round and the answer.</summary>
    public bool HasRoom { get; private set; }

    /// <summary>
    /// True when these bytes may be the beginning of a direct round, and end inside a message. The client is still sending then, so it
    /// does not wait for an answer to the earlier messages.
    /// </summary>
    /// <param name="inBlock">They may also end between the messages before an Execute, as the pieces of a long batch can.</param>
    public static bool IsArriving(in ReadOnlySequence<byte> buffer, bool inBlock, int longest = LargeRoom.SmallBytes)
    {
        var reader = new SequenceReader<byte>(buffer);
        bool awaitsExecute = inBlock && !buffer.IsEmpty;
        while (reader.TryRead(out byte type))
        {
            if (!DirectRound.MayHold(type))
            {
                return false;
            }

            if (!reader.TryReadBigEndian(out int length))
            {
                return reader.Consumed < longest;
            }

            long body = (long)length - sizeof(int);
            if (body < 0 || reader.Consumed + body > longest || body > reader.Remaining || type is (byte)'Q' or (byte)'S' or (byte)'H')
            {
                return body > reader.Remaining && reader.Consumed + body <= longest;
            }

            reader.Advance(body);
            awaitsExecute &= type != (byte)'E';
        }

        return awaitsExecute;
    }

    public bool TryTakeRoom() => HasRoom = HasRoom || room.TryTake();

    /// <summary>The most bytes of the round at the beginning of a buffer. It is 0 when a prompted COPY cannot run as a round now.</summary>
    public int LimitOf(in ReadOnlySequence<byte> buffer) =>
        PromptedAt is null && buffer.Length <= LargeRoom.SmallBytes ? LargeRoom.SmallBytes
        : !IsExpired && LeadOf(buffer) is (long bytes, IsWhole: true) && LimitFor(bytes) is { } limit ? limit
        : PromptedAt is null ? LargeRoom.SmallBytes
        : 0;

    /// <summary>True when these bytes hold no round yet, and the client is about to send the rest.</summary>
    public bool AwaitsRest(in ReadOnlySequence<byte> buffer, bool inBlock)
    {
        if (PromptedAt is null && IsArriving(buffer, inBlock))
        {
            return true;
        }

        bool waits = !IsExpired && LeadOf(buffer) is var (bytes, isWhole) && LimitFor(bytes) is { } limit
            && (PromptedAt is null ? IsArriving(buffer, inBlock, limit) : !isWhole);
        lock (gate)
        {
            timer ??= waits ? time.CreateTimer(_ => Expire(), null, LongestWait, Timeout.InfiniteTimeSpan) : null;
            if (isExpired)
            {
                // The session may wait for the rest as long as the client likes.
                GiveRoomBack();
            }

            return waits && !isExpired;
        }
    }

    /// <summary>Leaves the present round to the session, if it is a COPY or a large one. Hitting the wrong round costs only time.</summary>
    public void Expire()
    {
        lock (gate)
        {
            isExpired = true;
            if (timer is null)
            {
                return;
            }
        }

        wake!();
    }

    /// <summary>Call this when a round was answered or left to the session. Returns true when it was a prompted COPY.</summary>
    public bool End()
    {
        GiveRoomBack();
        bool wasPrompted = PromptedAt is not null;
        timer?.Dispose();
        (PromptedAt, copied, timer, isExpired) = (null, 0, null, false);
        return wasPrompted;
    }

    private void GiveRoomBack()
    {
        if (HasRoom)
        {
            HasRoom = false;
            room.GiveBack();
        }
    }

    /// <summary>Null when a round of so many bytes cannot be direct.</summary>
    private int? LimitFor(long bytes) => bytes <= LargeRoom.SmallBytes ? LargeRoom.SmallBytes
        : bytes <= LargeRoom.LargeBytes && TryTakeRoom() ? LargeRoom.LargeBytes
        : null;

    /// <summary>
    /// The bytes that a round needs at least: those up to its first Bind, or to the end of its long Query or its COPY data.
    /// It also tells whether they have arrived. Null when another message comes first.
    /// </summary>
    private (long Bytes, bool IsWhole)? LeadOf(in ReadOnlySequence<byte> buffer)
    {
        var reader = new SequenceReader<byte>(buffer);
        bool isQuery = reader.IsNext((byte)'Q');
        reader.Advance(copied);
        while (reader.TryRead(out byte type) && reader.TryReadBigEndian(out int length))
        {
            (long start, long end) = (reader.Consumed - DirectRound.HeadBytes, reader.Consumed + length - sizeof(int));
            bool isData = isQuery && (char)type is 'd' or 'c', isPreamble = isQuery ? start == 0 : (char)type is 'P' or 'D' or 'C';
            bool isLast = isQuery ? type == 'c' || (isPreamble && end > LargeRoom.SmallBytes && PromptedAt is null) : type == 'B';
            if (length < sizeof(int) || !(isData || isLast || isPreamble))
            {
                return null;
            }

            if (isLast || end > buffer.Length)
            {
                return (end + (isQuery ? 0 : TailBytes), end <= buffer.Length);
            }

            reader.Advance(end - reader.Consumed);
            copied = PromptedAt is null ? 0 : end;
        }

        return (buffer.Length, false);
    }
}
