using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>Where the running statement reads, and what that costs.</summary>
internal sealed partial class ShardedTransaction
{
    /// <summary>Null as long as nobody wants to know.</summary>
    private SortedDictionary<string, PlaceMeter>? meters;

    public IReadOnlyList<PlaceFigures> Figures => [.. meters?.Values.Select(meter => meter.Figures) ?? []];

    public void Measure() => meters = new SortedDictionary<string, PlaceMeter>(StringComparer.Ordinal);

    private PlaceMeter? MeterOf(string owner)
    {
        if (meters is null)
            return null;
        if (!meters.TryGetValue(owner, out PlaceMeter? meter))
            meters.Add(owner, meter = new PlaceMeter(owner, coordinator.Time));
        return meter;
    }

    private PlaceCursor RowsAt(string owner, Func<IBranch, CancellationToken, ValueTask<BranchRows>> begin) => new(PlaceOf(owner, needsView: true), begin, MeterOf(owner), cancel);

    private Task<byte[]> RowAtAsync(string owner, uint spaceId, uint indexId, byte[] key, bool isLatest)
    {
        PlaceMeter? meter = MeterOf(owner);
        return PlaceOf(owner, needsView: !isLatest).AskAsync(async branch =>
        {
            ValueTask<ReadOnlyMemory<byte>> asked = meter is null ? branch.GetAsync(spaceId, indexId, key, isLatest) : meter.MeasureAsync(() => branch.GetAsync(spaceId, indexId, key, isLatest));
            byte[] row = (await asked.ConfigureAwait(false)).ToArray();
            if (row.Length > 0)
                meter?.CountRow(row.Length);
            return row;
        });
    }

    private IndexCursor AtHome(IndexCursor rows) => MeterOf(coordinator.Here)?.Count(rows) ?? rows;
}
