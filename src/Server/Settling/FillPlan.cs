using Picodata.Backup;
using Picodata.Sharding;
using Picodata.Storage;

namespace Picodata.Server;

/// <summary>Some lost buckets of one table, and where their rows come from.</summary>
/// <param name="IsEarlier">From the whole cluster at an earlier point in time, not from the end of the replicaset's own archive.</param>
/// <param name="Obstacle">Why the rows do not fit the table any more; null when they do.</param>
internal sealed record FillShare(LostTable Table, HashSet<int> Buckets, long Rows, bool IsEarlier, string? Obstacle)
{
    /// <summary>Further rows, which violate a NOT NULL or a unique key that was added later.</summary>
    public long Unfit { get; init; }
}

/// <summary>
/// Finds the rows of each lost bucket in backup and archive (docs/internals/settling.md, "Which rows"). Used by one thread.
/// </summary>
internal sealed class FillPlan(LostPart part, string name, Guid uuid) : IDisposable
{
    private ReplayedRows? definitions;
    private ReplayedRows? cluster;

    /// <summary>The home's maps and definitions at the earlier point.</summary>
    private ReplayedRows Definitions => definitions ??= part.LoadCluster(withRows: false);

    /// <summary>All rows at that point. It is loaded only when a bucket needs it.</summary>
    private ReplayedRows Cluster => cluster ??= part.LoadCluster(withRows: true);

    /// <summary>False when the name meant another replicaset at that point, or none.</summary>
    private bool IsAtPoint =>
        part.Point.Parts?.Any(other => other.Uuid == uuid) ?? part.Point.Manifest.Parts.Any(other => other.Uuid == uuid);

    /// <summary>Each bucket of each table is in exactly one share.</summary>
    public List<FillShare> Divide(IReadOnlyList<LostTable> tables) =>
        [.. tables.SelectMany(Divide).Where(share => share.Buckets.Count > 0)];

    /// <summary>Copies of a share's stored rows, by their buckets.</summary>
    public Dictionary<int, List<byte[]>> RowsOf(FillShare share)
    {
        Dictionary<int, List<byte[]>> rows = [];
        if (share.Rows == 0)
        {
            return rows;
        }

        using DatabaseImage image = share.IsEarlier ? Cluster.OpenImage() : part.OpenImage();
        RowSieve sieve = SieveOf(image, share.Table);
        using IndexCursor cursor = image.OpenCursor(share.Table.SpaceId, KeyRange.All);
        while (cursor.MoveNext())
        {
            ReadOnlySpan<byte> row = cursor.Current;
            if (sieve.IsComplete(row) && sieve.TryTakeKeys(row)
                && share.Table.BucketOf(row) is var bucket && share.Buckets.Contains(bucket))
            {
                (rows.GetValueOrDefault(bucket) ?? (rows[bucket] = [])).Add(row.ToArray());
            }
        }

        return rows;
    }

    public void Dispose()
    {
        definitions?.Dispose();
        cluster?.Dispose();
    }

    /// <summary>Rows that do not fit the table at all cannot be compared by its keys, so they all pass.</summary>
    private static RowSieve SieveOf(DatabaseImage image, LostTable table) =>
        TableShape.Of(image, table.SpaceId) is { } earlier && table.Shape.ChangeSince(earlier) is null
            ? new RowSieve(table.Shape.Space, earlier.Space)
            : new RowSieve(table.Shape.Space);

    private static Found Count(DatabaseImage image, LostTable table)
    {
        if (TableShape.Of(image, table.SpaceId) is not { } earlier)
        {
            return new Found([], null);
        }

        // the fields of another primary key may be missing in these rows
        string? change = table.Shape.ChangeSince(earlier) ?? (table.HoldsRows ? null : "its rows have moved into its partitions");
        if (!table.Shape.Key.SequenceEqual(earlier.Key))
        {
            return new Found(table.Buckets.ToDictionary(bucket => bucket, _ => (0L, 0L)), change);
        }

        Dictionary<int, (long Fit, long Unfit)> rows = [];
        RowSieve sieve = SieveOf(image, table);
        using IndexCursor cursor = image.OpenCursor(table.SpaceId, KeyRange.All);
        while (cursor.MoveNext())
        {
            int bucket = table.BucketOf(cursor.Current);
            (long fit, long unfit) = rows.GetValueOrDefault(bucket);
            rows[bucket] = sieve.IsComplete(cursor.Current) && sieve.TryTakeKeys(cursor.Current) ? (fit + 1, unfit) : (fit, unfit + 1);
        }

        return new Found(rows, change);
    }

    private static FillShare Share(LostTable table, IEnumerable<int> buckets, Found found, bool isEarlier)
    {
        HashSet<int> own = [.. buckets];
        string? obstacle = own.Any(found.Rows.ContainsKey) ? found.Change : null;
        return new FillShare(table, own, own.Sum(bucket => found.Rows.GetValueOrDefault(bucket).Fit), isEarlier, obstacle)
        {
            Unfit = obstacle is null ? own.Sum(bucket => found.Rows.GetValueOrDefault(bucket).Unfit) : 0,
        };
    }

    private IEnumerable<FillShare> Divide(LostTable table)
    {
        using DatabaseImage end = part.OpenImage(), home = Definitions.OpenImage();
        if (end.Schema.Space(table.SpaceId) is null && home.Schema.Space(table.SpaceId) is null)
        {
            const string Newer = "it was created or restored after the time that the source reaches";
            return [new FillShare(table, [.. table.Buckets], 0, false, table.HoldsRows ? Newer : null)];
        }

        Found found = Count(end, table);

        // The replicaset's own copy of the map is as new as its rows. Versions before 0.3.0 sent it none.
        DatabaseImage? maps = Settlement.OwnersIn(end, table.SpaceId).Count > 0 ? end : IsAtPoint ? home : null;
        HashSet<int> own = [.. found.Rows.Keys, .. maps is null ? [] : Settlement.BucketsIn(maps, table.SpaceId, name)];
        if (table.KeyFields.Count == 0)
        {
            // Rows of two moments could break the keys of a whole table, and it may have been on its way at either.
            own = Settlement.BucketsIn(end, table.SpaceId, name).Count == table.BucketCount ? [.. table.Buckets] : [];
        }

        int[] others = home.Schema.Space(table.SpaceId) is null ? [] : [.. table.Buckets.Except(own)];
        FillShare first = Share(table, table.Buckets.Except(others), found, isEarlier: false);
        if (others.Length == 0)
        {
            return [first];
        }

        using DatabaseImage all = Cluster.OpenImage();
        return [first, Share(table, others, Count(all, table), isEarlier: true)];
    }

    /// <summary>The rows of a table in each bucket that has any.</summary>
    /// <param name="Change">Why none of them fits the table any more; null when they do.</param>
    private sealed record Found(Dictionary<int, (long Fit, long Unfit)> Rows, string? Change);
}
