using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>
/// The stream on which a holder of a lease draws values of sequences at the home (docs/internals/leases.md).
///
/// An ASK frame has one entry for each sequence: the number of values wanted, and what the holder has left of its range.
/// The STATE frame that answers it has that rest while it is current, and else a new range. An empty range is a refusal.
/// A range is its sequence, first value, step, count and version.
/// </summary>
public static class SequenceWire
{
    public const string Service = "sequence";

    /// <summary>The version of this protocol.</summary>
    internal static ReadOnlyMemory<byte> Opening { get; } = new byte[] { 1 };

    internal static void WriteRequest(MsgPackWriter ask, int count, SequenceRange left)
    {
        ask.WriteInt64(count);
        Write(ask, left);
    }

    internal static SequenceRange[] ReadAnswer(ReadOnlySpan<byte> state, int count)
    {
        var reader = new MsgPackReader(state);
        var ranges = new SequenceRange[count];
        for (int i = 0; i < count; i++)
        {
            ranges[i] = Read(ref reader);
        }

        return ranges;
    }

    /// <summary>At the home, until the stream or the reign ends. It answers when no crash or failover can repeat the values.</summary>
    internal static async Task ServeAsync(
        Database database, ReignWork work, ReadOnlyMemory<byte> opening, Stream stream, CancellationToken cancel)
    {
        if (!opening.Span.SequenceEqual(Opening.Span))
        {
            throw new PeerException(PeerFailure.Refused, "the request to open a connection for sequences is not valid in this version");
        }

        var frames = new BranchFrames(stream);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancel, work.Life);
        Func<Task> answer = () => database.WaitReplicatedAsync(Draw(database, frames), ending.Token).AsTask();
        try
        {
            // An answer may be sent on the log's thread.
            while (await SharedThread.LeaveDuring(frames.ReadAsync(ending.Token)) && frames.Kind == BranchCall.Ask)
            {
                await work.RunAsync(answer).ConfigureAwait(false);
                await frames.SendAsync(ending.Token).ConfigureAwait(false);
            }
        }
        catch (Exception ended) when (PeerException.IsLoss(ended))
        {
            // The holder opens another stream, or leaves its statements to the home.
        }
    }

    /// <summary>Writes the answer to the present frame. Returns the commit that must be acknowledged before it is sent.</summary>
    private static long Draw(Database database, BranchFrames frames)
    {
        var ask = new MsgPackReader(frames.Body.Span);
        MsgPackWriter state = frames.Open(BranchCall.State);
        long last = 0;
        while (!ask.AtEnd)
        {
            (SequenceRange range, long number) = TryDraw(database, (int)ask.ReadInt64(), Read(ref ask));
            Write(state, range);
            last = Math.Max(last, number);
        }

#if PLANTED_BUGS
        last = PlantedBugs.GivesUnsyncedValues ? 0 : last;
#endif
        return last;
    }

    private static (SequenceRange Range, long Number) TryDraw(Database database, int count, SequenceRange left)
    {
        try
        {
            return database.NextSequenceRange(count, left);
        }
        catch (DbException)
        {
            return default; // The sequence is exhausted or dropped. The home repeats its statements, and raises the error.
        }
    }

    private static SequenceRange Read(ref MsgPackReader reader) =>
        new(reader.ReadUInt32(), reader.ReadInt64(), reader.ReadInt64(), (int)reader.ReadInt64(), reader.ReadInt64());

    private static void Write(MsgPackWriter writer, SequenceRange range)
    {
        writer.WriteUInt64(range.SequenceId);
        writer.WriteInt64(range.Next);
        writer.WriteInt64(range.Step);
        writer.WriteInt64(range.Count);
        writer.WriteInt64(range.Version);
    }
}
