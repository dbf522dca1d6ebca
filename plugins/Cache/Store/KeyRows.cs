using Picodata.Plugins;

namespace Picodata.Cache;

/// <summary>The statements over <c>cache.keys</c>. Each handles all keys of a batch.</summary>
internal static class KeyRows
{
    private const string Select =
        "SELECT key, type, value, expires_at, size, head, version FROM cache.keys WHERE key = ANY ($1) AND db = $2";

    private const string Insert = """
        INSERT INTO cache.keys AS k SELECT key, $2, slot, type, value, expires_at, size, head, version FROM ROWS FROM (
            pg_catalog.unnest($1), pg_catalog.unnest($3), pg_catalog.unnest($4), pg_catalog.unnest($5), pg_catalog.unnest($6),
            pg_catalog.unnest($7), pg_catalog.unnest($8), pg_catalog.unnest($9)
        ) AS given (key, slot, type, value, expires_at, size, head, version)
        """;

    private const string OnConflict = """
         ON CONFLICT (db, key) DO UPDATE
        SET value = excluded.value, expires_at = excluded.expires_at, size = excluded.size, head = excluded.head,
            version = excluded.version,
        """;

    private const string Upsert = Insert + OnConflict + " type = excluded.type";

    /// <summary>A collection makes this fail with <see cref="NotAString"/>, because its members would be left behind.</summary>
    private const string Overwrite = Insert + OnConflict + " type = CASE WHEN k.type = 'string' THEN k.type END";

    /// <summary>The violation of NOT NULL.</summary>
    public const string NotAString = "23502";

    /// <summary>The violation of the primary key: another transaction has created a key that was missing.</summary>
    public const string CreatedMeanwhile = "23505";

    public static SqlCommand Read(IGrouping<int, Entry> entries, bool locks) =>
        new(locks ? Select + " ORDER BY key FOR UPDATE" : Select, [KeysOf(entries), entries.Key]);

    public static void Fill(Entry entry, object?[] row) =>
        (entry.Type, entry.Value, entry.ExpiresAt, entry.Size, entry.Head, entry.Version) =
            ((string)row[1]!, (byte[]?)row[2], (long?)row[3], (long)row[4]!, (long)row[5]!, (long)row[6]!);

    /// <summary>Inserts rows for missing keys. Others cannot create these keys until the transaction ends.</summary>
    public static SqlCommand Reserve(IGrouping<int, Entry> entries) => Write(Insert, entries);

    /// <param name="isLocked">False when the rows were not read before.</param>
    public static SqlCommand Save(IGrouping<int, Entry> entries, bool isLocked) => Write(isLocked ? Upsert : Overwrite, entries);

    public static SqlCommand Delete(IGrouping<int, Entry> entries) =>
        new("DELETE FROM cache.keys WHERE key = ANY ($1) AND db = $2", [KeysOf(entries), entries.Key]);

    private static byte[][] KeysOf(IEnumerable<Entry> entries) => [.. entries.Select(entry => entry.Key)];

    /// <summary>The keys are sorted, so that the batches of two instances seldom wait for each other in a circle.</summary>
    private static SqlCommand Write(string sql, IGrouping<int, Entry> group)
    {
        Entry[] all = [.. group];
        Array.Sort(all, static (left, right) => left.Key.AsSpan().SequenceCompareTo(right.Key));
        T[] Column<T>(Converter<Entry, T> field) => Array.ConvertAll(all, field);

        return new SqlCommand(
            sql,
            [
                Column(entry => entry.Key), group.Key, Column(entry => Bytes.SlotOf(entry.Key)), Column(entry => entry.Type),
                Column(entry => entry.Value), Column(entry => entry.ExpiresAt), Column(entry => entry.Size), Column(entry => entry.Head),
                Column(entry => entry.Version),
            ]);
    }
}
