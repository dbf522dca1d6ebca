using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Backup;

/// <summary>
/// Puts the rows of one sharded table together from sources of different ages. The directories must come first. Used by one thread.
/// </summary>
/// <param name="table">The newest definition.</param>
/// <param name="buckets">The newest map; null if the table is at the home.</param>
/// <param name="current">The replicasets whose directories are given.</param>
internal sealed class SalvagedTable(
    SpaceDef table, TableBuckets? buckets, IReadOnlySet<string> current, ReplayedRows result, CancellationToken cancel)
{
    /// <summary>A directory has rows of these buckets. Older rows of them have moved there, or were deleted.</summary>
    private readonly HashSet<int> known = [];

    /// <summary>The values of the unique indexes that some source lacks, by the index's id.</summary>
    private readonly Dictionary<uint, HashSet<string>> keys = [];

    /// <summary>Call this for each source before any rows are added.</summary>
    public void Expect(SpaceDef stored)
    {
        foreach (IndexDef index in table.Indexes.Where(index => index is { Id: > 0, IsUnique: true }))
        {
            if (!stored.Indexes.Any(old => old.IsUnique && old.Parts.SequenceEqual(index.Parts)))
            {
                keys.TryAdd(index.Id, []);
            }
        }
    }

    /// <summary>Adds the rows of one source. Returns what is wrong with them, one finding a line.</summary>
    /// <param name="rows">Names them for people.</param>
    /// <param name="isWanted">Null for all rows.</param>
    public IReadOnlyList<string> Add(DatabaseImage image, bool isCurrent, string rows, Func<ReadOnlySpan<byte>, bool>? isWanted = null)
    {
        long unfit = 0, doubtful = 0;
        using IndexCursor cursor = image.OpenCursor(table.Id, KeyRange.All);
        while (cursor.MoveNext())
        {
            cancel.ThrowIfCancellationRequested();
            ReadOnlySpan<byte> row = cursor.Current;
            if (isWanted?.Invoke(row) == false)
            {
                continue;
            }

            if (!result.Fits(table.Id, row))
            {
                unfit++;
                continue;
            }

            int bucket = buckets?.BucketOf(row) ?? 0;
            if ((!isCurrent && known.Contains(bucket)) || result.HasKeyOf(table.Id, row))
            {
                continue;
            }

            if (!TryTakeKeys(row))
            {
                unfit++;
                continue;
            }

            result.Add(table.Id, row);
            if (isCurrent && buckets is not null)
            {
                known.Add(bucket);
            }
            else if (buckets is not null && current.Contains(buckets.Owners[bucket - 1]))
            {
                doubtful++;
            }
        }

        return
        [
            .. Finding(unfit, $"{unfit} {rows}: they violate a NOT NULL or a unique key that was added later. {Salvage.Remedy}"),
            .. Finding(doubtful, $"deletions among {doubtful} {rows}: their buckets have moved since, and are empty at their new place"),
        ];
    }

    private static string[] Finding(long count, string text) => count > 0 ? [text] : [];

    /// <summary>The stored values of an index's parts; null if the row cannot be a duplicate there.</summary>
    private static string? KeyOf(IndexDef index, ReadOnlySpan<byte> row)
    {
        var key = new MsgPackWriter(32);
        for (int place = 0; place < index.Parts.Count; place++)
        {
            var reader = new MsgPackReader(row);
            bool isAbsent = reader.ReadArrayHead() <= index.Parts[place].Field;
            for (int field = 0; !isAbsent && field < index.Parts[place].Field; field++)
            {
                reader.Skip();
            }

            if ((isAbsent || reader.NextIsNil) && (!index.NullsAreEqual || (place == 0 && index.IsPartial)))
            {
                return null;
            }

            key.WriteRaw(isAbsent ? [0xc0] : reader.ReadRaw());
        }

        return Convert.ToBase64String(key.WrittenSpan);
    }

    private bool TryTakeKeys(ReadOnlySpan<byte> row)
    {
        List<(HashSet<string> Taken, string Key)>? own = null;
        foreach ((uint id, HashSet<string> taken) in keys)
        {
            if (KeyOf(table.Indexes.First(index => index.Id == id), row) is { } key)
            {
                (own ??= []).Add((taken, key));
            }
        }

        bool isFree = own?.Exists(one => one.Taken.Contains(one.Key)) != true;
        if (isFree)
        {
            own?.ForEach(one => one.Taken.Add(one.Key));
        }

        return isFree;
    }
}
