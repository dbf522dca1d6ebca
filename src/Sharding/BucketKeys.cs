using Picodata.Core;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>
/// Where the rows of some buckets of a table are found: their primary keys, by bucket. To collect them takes one look at the whole table, in a view, while everybody writes; after that a move needs no more than its own rows.
///
/// K1 A row of these buckets that is committed has its key here, unless <see cref="IsOver"/>: in the view, or noted when it was written. Keys of rows that are gone may be here too, and keys may be here more than once.
/// <see cref="Note"/> may be called by any thread.
/// </summary>
internal sealed class BucketKeys
{
    /// <summary>Of so many keys at most a table's are collected at a time, and so many are noted.</summary>
    private const int Most = 4_000_000, MostNoted = 1_000_000;

    /// <summary>Keys go in pages of about this length.</summary>
    private const int PageLength = 64 << 10;

    private readonly SpreadTable table;

    /// <summary>By bucket; null for those that are not collected, or have moved.</summary>
    private readonly MsgPackWriter?[] keys;

    /// <summary>Keys are compared, not their hashes: one that was left out would be a row that stays behind.</summary>
    private readonly HashSet<byte[]> noted = new(SameBytes.Instance);
    private IDisposable? kept;
    private bool isOver;

    /// <summary>How many buckets it was made for, and how many keys it has got.</summary>
    private readonly int bucketCount;
    private long keyCount;

    /// <param name="buckets">That are going to move, in their order.</param>
    /// <param name="least">So many of them are collected in any case.</param>
    /// <param name="rows">Of the whole table, roughly.</param>
    public BucketKeys(SpreadTable table, IEnumerable<int> buckets, int least, long rows)
    {
        this.table = table;
        keys = new MsgPackWriter?[table.BucketCount + 1];
        foreach (int bucket in buckets.Distinct().Take((int)Math.Clamp(Most * (long)table.BucketCount / Math.Max(1, rows), least, table.BucketCount)))
            keys[bucket] = new MsgPackWriter(16);
        bucketCount = Math.Max(1, Buckets.Count());
    }

    public SpreadTable Table => table;

    public IEnumerable<int> Buckets => Enumerable.Range(1, table.BucketCount).Where(bucket => keys[bucket] is not null);

    /// <summary>Rows of the whole table, if its other buckets are like these.</summary>
    public long EstimatedRows => Volatile.Read(ref keyCount) * table.BucketCount / bucketCount;

    /// <summary>True when keys may be missing: they have to be collected anew.</summary>
    public bool IsOver => Volatile.Read(ref isOver);

    /// <summary>True when all rows of some buckets can be found by this. Another definition may have noted rows by another key.</summary>
    public bool Covers(SpreadTable other, IReadOnlyCollection<int> buckets) =>
        !IsOver && other.SpaceId == table.SpaceId && ReferenceEquals(other.Definition, table.Definition)
        && buckets.All(bucket => keys[bucket] is not null);

    /// <summary>Adds a row that the view has, if it is of these buckets.</summary>
    public void Add(ReadOnlySpan<byte> row)
    {
        if (keys[BucketHash.Of(row, table.KeyFields, table.BucketCount)] is not { } found)
            return;
        Interlocked.Increment(ref keyCount);
        lock (noted)
            WriteKey(found, table, row);
    }

    /// <summary>Adds a key that the view has.</summary>
    /// <param name="bucket">One of these buckets.</param>
    public void Add(int bucket, ReadOnlySpan<byte> key)
    {
        if (keys[bucket] is not { } found)
            return;
        Interlocked.Increment(ref keyCount);
        lock (noted)
            found.WriteRaw(key);
    }

    /// <summary>Notes a row that is going to be written.</summary>
    public void Note(int bucket, ReadOnlySpan<byte> row)
    {
#if PLANTED_BUGS
        if (PlantedBugs.ForgetsMovingWrites)
            return;
#endif
        if (keys[bucket] is not { } found || IsOver)
            return;
        var key = new MsgPackWriter(32);
        WriteKey(key, table, row);
        lock (noted)
        {
            if (!noted.Add(key.ToArray()))
                return;
            found.WriteRaw(key.WrittenSpan);
            Interlocked.Increment(ref keyCount);
            if (noted.Count >= MostNoted)
                End();
        }
    }

    /// <summary>Takes over the claim that keeps others from writing rows without a note.</summary>
    public void KeepUntilEnd(IDisposable claim)
    {
        lock (noted)
            kept = claim;
        if (IsOver)
            claim.Dispose();
    }

    /// <summary>Nothing is noted any more.</summary>
    public void End()
    {
        Volatile.Write(ref isOver, true);
        lock (noted)
        {
            noted.Clear();
            Array.Clear(keys);
            kept?.Dispose();
        }
    }

    /// <summary>The keys of some buckets, one after the other, in pages. To be called while nobody can write.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> PagesOf(IEnumerable<int> buckets)
    {
        var page = new MsgPackWriter(PageLength);
        foreach (int bucket in buckets)
        {
            page.WriteRaw(keys[bucket]!.WrittenSpan);
            if (page.Length < PageLength)
                continue;
            yield return page.WrittenMemory;
            page = new MsgPackWriter(PageLength);
        }
        if (page.Length > 0)
            yield return page.WrittenMemory;
    }

    /// <summary>Lets go of buckets that have moved: should they have to move again, they are looked for anew.</summary>
    public void Forget(IEnumerable<int> buckets)
    {
        foreach (int bucket in buckets)
            Volatile.Write(ref keys[bucket], null);
    }

    /// <summary>The error of a move whose keys may be incomplete.</summary>
    public static DbException Outdated() => new(
        SqlStates.LockNotAvailable, "the table was changed while the rebalancer was scanning it", hint: "the rebalancer will scan it again");

    /// <summary>Writes the primary key of a row.</summary>
    public static void WriteKey(MsgPackWriter output, SpreadTable table, ReadOnlySpan<byte> row)
    {
        output.WriteArrayHead(table.PrimaryFields.Count);
        foreach (int field in table.PrimaryFields)
        {
            var reader = new MsgPackReader(row);
            reader.ReadArrayHead();
            for (int skipped = 0; skipped < field; skipped++)
                reader.Skip();
            output.WriteRaw(reader.ReadRaw());
        }
    }
}
