using Picodata.Sql.Plans;
using Picodata.Storage;

namespace Picodata.Sql.Execution;

/// <summary>The stored rows of several partitions, one partition after the other.</summary>
/// <param name="inputs">Opened in advance, because only the statement's thread may open a cursor.</param>
internal sealed class PartitionBatches(BatchInput table, Queue<(IndexCursor? Cursor, NodeStatistics? Read)> inputs, BatchWorker worker)
    : BatchSource
{
    private readonly Batch batch = worker.NewBatch();

    /// <summary>
    /// Returns the scans if batches can read them as one table: their fields have the same places and forms, and each is one range.
    /// </summary>
    public static TableScanNode[]? ScansOf(PartitionScanNode node)
    {
        TableScanNode[] scans = [.. node.Inputs.OfType<TableScanNode>()];
        return node.Conditions is not null && scans.Length == node.Inputs.Count && Array.TrueForAll(scans, IsLikeFirst) ? scans : null;

        bool IsLikeFirst(TableScanNode scan) =>
            scan is { Lookup: null } and (FullScanNode or IndexScanNode { Range.IsContiguous: true })
            && scan.Ordinals.SequenceEqual(scans[0].Ordinals)
            && scan.Ordinals.All(ordinal => AreStoredAlike(scan.Table.Columns[ordinal], scans[0].Table.Columns[ordinal]));
    }

    /// <summary>Opens the cursor of a scan; null when its range is empty.</summary>
    /// <param name="range">Null for all rows.</param>
    public static IndexCursor? Open(TableScanNode scan, RangeShape? range, ExecutionContext context)
    {
        (uint index, bool isDescending) = scan is IndexScanNode ranged ? (ranged.Index.Storage.Id, ranged.Descending) : (0, false);
        using IEnumerator<KeyRange>? ranges = range?.Ranges(isDescending, context);
        return ranges?.MoveNext() == false
            ? null
            : context.OpenCursor(scan.Table.SpaceId, index, ranges?.Current ?? KeyRange.All, isDescending);
    }

    public override Batch? Next()
    {
        for (; inputs.TryPeek(out (IndexCursor? Cursor, NodeStatistics? Read) input); inputs.Dequeue())
        {
            worker.CheckCancelled();
            if ((batch.Count = input.Cursor?.ReadRows(batch.Begin(worker).Add(table)) ?? 0) > 0)
            {
                input.Read?.Add(rows: batch.Count);
                return batch;
            }
        }

        return null;
    }

    private static bool AreStoredAlike(ColumnDef one, ColumnDef other) =>
        (one.Type, one.FieldType, one.IsForeign) == (other.Type, other.FieldType, other.IsForeign)
        && one.AbsentField.SequenceEqual(other.AbsentField);
}
