using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>
/// The call by which a holder of a lease draws values of a sequence at the home (docs/internals/leases.md).
///
/// The arguments are the number of waiting statements, and what the holder has left of its range. The answer is that rest while it
/// is current, and else a new range. A range is its sequence, first value, step, count and version.
/// </summary>
public static class SequenceWire
{
    public const string Procedure = ".proc_sequence_range";

    private const int RangeFields = 5;

    /// <summary>Returns null when the home does not answer, or the sequence has no more values.</summary>
    internal static async Task<SequenceRange?> AskAsync(OwnerPeers peers, int count, SequenceRange left, CancellationToken cancel)
    {
        var arguments = new MsgPackWriter(64);
        arguments.WriteArrayHead(1 + RangeFields);
        arguments.WriteInt64(count);
        Write(arguments, left);
        try
        {
            return peers.HomeAddress() is { } address
                ? ReadAnswer(await peers.Network.CallAsync(address, Procedure, arguments.WrittenMemory, cancel).AsTask().WaitAsync(cancel)
                    .ConfigureAwait(false))
                : null;
        }
        catch (Exception lost) when (PeerException.IsLoss(lost))
        {
            return null;
        }
    }

    /// <summary>At the home. Answers when no crash or failover can give the values out again.</summary>
    internal static async Task<ReadOnlyMemory<byte>> AnswerAsync(
        Database database, ReadOnlyMemory<byte> arguments, CancellationToken cancel)
    {
        (SequenceRange range, long number) = Draw(database, new MsgPackReader(arguments.Span));
#if PLANTED_BUGS
        number = PlantedBugs.GivesUnsyncedValues ? 0 : number;
#endif
        await database.WaitDurableAsync(number, cancel).ConfigureAwait(false);
        var answer = new MsgPackWriter(64);
        answer.WriteArrayHead(RangeFields);
        Write(answer, range);
        return answer.WrittenMemory;
    }

    private static (SequenceRange Range, long Number) Draw(Database database, MsgPackReader arguments)
    {
        arguments.ReadArrayHead();
        return database.NextSequenceRange((int)arguments.ReadInt64(), Read(ref arguments));
    }

    private static SequenceRange ReadAnswer(ReadOnlyMemory<byte> answer)
    {
        var reader = new MsgPackReader(answer.Span);
        reader.ReadArrayHead();
        return Read(ref reader);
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
