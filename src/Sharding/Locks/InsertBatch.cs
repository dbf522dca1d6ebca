using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>A batch of new rows.</summary>
internal sealed class InsertBatch(Transaction home, uint spaceId, IReadOnlyList<ReadOnlyMemory<byte>> tuples) : RowBatch(spaceId, tuples)
{
    protected override bool RepeatsRows => false;

    protected override WriteResult Check(HomeLocks locks, ReadOnlySpan<byte> row) => locks.LockKeys(row, default);

    protected override WriteResult DoAtHome(int number, ReadOnlySpan<byte> row) => home.Insert(SpaceId, row);

    protected override Task<BranchAnswer> SendAsync(Place place, ReadOnlyMemory<byte> page, List<int> numbers)
    {
        place.CountWrites(SpaceId, numbers.Count);
        return place.AskAsync(branch => branch.WriteAllAsync(BranchWrite.Insert, SpaceId, page));
    }
}
