using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>
/// A batch of updates that may change unique keys. Each step is <c>[key, tuple]</c>. A row that goes to another place takes two steps:
/// <c>[key, nil]</c> where it is, and <c>[nil, tuple]</c> where it goes. Gone says that a step must be done alone.
/// </summary>
internal sealed class UpdateBatch(Transaction home, uint spaceId, IReadOnlyList<ReadOnlyMemory<byte>> steps) : RowBatch(spaceId, steps)
{
    protected override bool RepeatsRows => false;

    /// <summary>An empty key or tuple is written as nil.</summary>
    public static byte[] Step(ReadOnlySpan<byte> key, ReadOnlySpan<byte> tuple)
    {
        ReadOnlySpan<byte> head = [0x92], nil = [0xc0];
        return [.. head, .. key.IsEmpty ? nil : key, .. tuple.IsEmpty ? nil : tuple];
    }

    /// <summary>Takes a step apart.</summary>
    public static BranchWrite Read(ReadOnlySpan<byte> step, out Range key, out Range tuple)
    {
        var reader = new MsgPackReader(step);
        reader.ReadArrayHead();
        (int start, bool isNew) = (reader.Position, reader.NextIsNil);
        reader.Skip();
        (key, tuple) = (start..reader.Position, reader.Position..);
        return isNew ? BranchWrite.Insert : reader.NextIsNil ? BranchWrite.MoveOut : BranchWrite.Update;
    }

    public static RowRouter RouterOf(RowRouter byKey, RowRouter byTuple) => (step, out place) =>
        Read(step, out Range key, out Range tuple) == BranchWrite.Insert ? byTuple(step[tuple], out place) : byKey(step[key], out place);

    /// <remarks>The home would need the old row for its locks.</remarks>
    protected override WriteResult Check(HomeLocks locks, ReadOnlySpan<byte> row) => locks.AreAsked ? new(WriteOutcome.Gone) : default;

    protected override WriteResult DoAtHome(int number, ReadOnlySpan<byte> row) => Read(row, out Range key, out Range tuple) switch
    {
        BranchWrite.Insert => home.Insert(SpaceId, row[tuple]),
        BranchWrite.MoveOut => home.Delete(SpaceId, row[key]),
        _ => home.Update(SpaceId, row[key], row[tuple]),
    };

    protected override Task<BranchAnswer> SendAsync(Place place, ReadOnlyMemory<byte> page, List<int> numbers)
    {
        place.CountWrites(SpaceId, numbers.Count);
        return place.AskAsync(branch => branch.WriteAllAsync(BranchWrite.Update, SpaceId, page));
    }
}
