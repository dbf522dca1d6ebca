using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Backup;

/// <summary>
/// Puts the rows of one sharded table together from sources of different ages. The directories must come first. Used by one thread.
/// </summary>
/// <param name="buckets">The newest map; null if the table is at the home.</param>
/// <param name="current">The replicasets whose directories are given.</param>
/// <param name="sieve">Has the constraints that some source lacks.</param>
internal sealed class SalvagedTable(
    uint id, TableBuckets? buckets, IReadOnlySet<string> current, RowSieve sieve, ReplayedRows result, CancellationToken cancel)
{
    private readonly HashSet<long> rowIds = [];

    /// <summary>How to get rows that are left out.</summary>
    public required string Remedy { get; init; }

    /// <summary>A directory has all rows of these buckets. Older rows of them have moved there, or were deleted.</summary>
    public HashSet<int> Known { get; init; } = [];

    /// <summary>The field of a row id that is not the whole key. A row keeps it when a new distribution key moves the row.</summary>
    public int? RowIdField { get; init; }

    /// <summary>Tests a row against the newest bounds of a partition; null for another table.</summary>
    public Func<ReadOnlySpan<byte>, bool>? IsInBounds { get; init; }

    /// <summary>Adds the rows of one source. Returns what is wrong with them, one finding a line.</summary>
    /// <param name="rows">Names them for people.</param>
    /// <param name="isWanted">Null for all rows.</param>
    public IEnumerable<string> Add(DatabaseImage image, bool isCurrent, string rows, Func<ReadOnlySpan<byte>, bool>? isWanted)
    {
        long unfit = 0, outside = 0, doubtful = 0;
        using IndexCursor cursor = image.OpenCursor(id, KeyRange.All);
        while (cursor.MoveNext())
        {
            cancel.ThrowIfCancellationRequested();
            ReadOnlySpan<byte> row = cursor.Current;
            if (isWanted?.Invoke(row) == false)
            {
                continue;
            }

            bool isComplete = sieve.IsComplete(row);
            int bucket = isComplete ? buckets?.BucketOf(row) ?? 0 : 0;
            if (isComplete && ((!isCurrent && Known.Contains(bucket)) || result.HasKeyOf(id, row) || !TryTakeRowId(row)))
            {
                continue;
            }

            if (IsInBounds?.Invoke(row) == false)
            {
                outside++;
                continue;
            }

            if (!isComplete || !sieve.TryTakeKeys(row))
            {
                unfit++;
                continue;
            }

            result.Add(id, row);
            if (buckets is not null && isCurrent)
            {
                Known.Add(bucket);
            }
            else if (buckets is not null && current.Contains(buckets.Owners[bucket - 1]))
            {
                doubtful++;
            }
        }

        return
        [
            .. Finding(unfit, $"{unfit} {rows}: they violate a NOT NULL or a unique key that was added later. {Remedy}"),
            .. Finding(outside, $"{outside} {rows}: they lie outside of the partition's later bounds. {Remedy}"),
            .. Finding(doubtful, $"later deletions among {doubtful} restored {rows}: their buckets were moving, and are empty elsewhere"),
        ];
    }

    private static string[] Finding(long count, string text) => count > 0 ? [text] : [];

    /// <summary>False for an older version of a row that is there already.</summary>
    private bool TryTakeRowId(ReadOnlySpan<byte> row)
    {
        if (RowIdField is not { } field)
        {
            return true;
        }

        var reader = new MsgPackReader(row);
        reader.ReadArrayHead();
        for (int skipped = 0; skipped < field; skipped++)
        {
            reader.Skip();
        }

        return rowIds.Add(reader.ReadInt64());
    }
}
