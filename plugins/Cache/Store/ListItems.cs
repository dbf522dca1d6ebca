namespace Picodata.Cache;

/// <summary>The items of one list. Item <c>i</c> is the row at the position <c>head + i</c>.</summary>
internal readonly struct ListItems(Keyspace space, Entry entry)
{
    private const string Between = "key = $1 AND db = $2 AND position >= $3 AND position < $4";

    public long Size => entry.Size;

    public async ValueTask<List<byte[]>> ReadAsync(long first, long count) => count == 0 ? [] :
    [
        .. (await space.QueryAsync($"SELECT value FROM cache.lists WHERE {Between} ORDER BY position", Place(first, count)))
            .Select(row => (byte[])row[0]!),
    ];

    public void Push(IEnumerable<byte[]> values, bool atHead)
    {
        foreach (byte[] value in values)
        {
            long position = atHead ? --entry.Head : entry.Head + entry.Size;
            space.Queue("INSERT INTO cache.lists VALUES ($1, $2, $3, $4)", entry.Key, entry.Db, position, value);
            (entry.Type, entry.Size) = (KeyTypes.List, entry.Size + 1);
            space.Touch(entry);
        }
    }

    /// <summary>Returns the items in the order in which they leave.</summary>
    public async ValueTask<List<byte[]>> PopAsync(long count, bool atHead)
    {
        count = Math.Min(count, Size);
        List<byte[]> items = await ReadAsync(atHead ? 0 : Size - count, count);
        Cut(count, atHead);
        items.Reverse(0, atHead ? 0 : items.Count);
        return items;
    }

    public void Set(long index, byte[] value)
    {
        space.Queue($"UPDATE cache.lists SET value = $5 WHERE {Between}", [.. Place(index, 1), value]);
        space.Touch(entry);
    }

    /// <summary>Removes items at one end.</summary>
    public void Cut(long count, bool atHead)
    {
        if (count > 0)
        {
            space.Queue($"DELETE FROM cache.lists WHERE {Between}", Place(atHead ? 0 : Size - count, count));
            (entry.Head, entry.Size) = (entry.Head + (atHead ? count : 0), entry.Size - count);
            space.Touch(entry);
        }
    }

    /// <summary>Gives the list other items, and keeps its expiry. The common beginning or the common end is not written again.</summary>
    public void Replace(List<byte[]> old, List<byte[]> next)
    {
        static int Common(IEnumerable<byte[]> left, IEnumerable<byte[]> right) =>
            left.Zip(right, Bytes.Comparer.Equals).TakeWhile(isSame => isSame).Count();

        (int start, int end) = (Common(old, next), Common(Enumerable.Reverse(old), Enumerable.Reverse(next)));
        long? expiresAt = entry.ExpiresAt;
        bool atHead = end > start;
        Cut(old.Count - Math.Max(start, end), atHead);
        Push(atHead ? next.SkipLast(end).Reverse() : next.Skip(start), atHead);
        entry.ExpiresAt = entry.Exists ? expiresAt : null;
    }

    private object?[] Place(long first, long count) => [entry.Key, entry.Db, entry.Head + first, entry.Head + first + count];
}
