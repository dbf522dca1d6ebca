using Picodata.Harness.Histories;
using Picodata.Storage;
using Picodata.Unit.Durability;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>A direct statement of <see cref="SpreadLists"/> that reads a list, or appends an element to it.</summary>
internal sealed class ListStatement(long key, long? element)
{
    private SeenList seen = new(key, []);

    public IReadOnlyList<SeenList> Reads => element is null ? [seen] : [];

    public IReadOnlyList<Append> Appends => element is { } added ? [new Append(key, added, seen.List)] : [];

    public WriteResult Run(Transaction transaction)
    {
        (uint space, byte[] primary) =
            (key < SpreadLists.FirstWhole ? SpreadLists.Spread.SpaceId : SpreadLists.Whole, TestTables.Tuple(key));
        if (element is not { } added)
        {
            seen = transaction.TryGet(space, 0, primary, out ReadOnlySpan<byte> found) ? SpreadLists.Read(found) : new SeenList(key, []);
            return default;
        }

        WriteResult locked = transaction.LockRow(space, primary, isShown: true, out ReadOnlySpan<byte> row);
        seen = locked.Outcome == WriteOutcome.Done ? SpreadLists.Read(row) : new SeenList(key, []);
        byte[] longer = TestTables.Tuple([key, seen.List.Count + 1, .. seen.List, added]);
        return locked.Outcome switch
        {
            WriteOutcome.Done => transaction.Update(space, primary, longer),
            WriteOutcome.Gone => transaction.Insert(space, longer),
            _ => locked,
        };
    }
}
