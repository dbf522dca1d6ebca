using Picodata.Plugins;

namespace Picodata.Cache;

/// <summary>A field of a hash with its bytes, a member of a sorted set with its score, or a member of a set.</summary>
internal readonly record struct Member(byte[] Name, object? Value)
{
    public static Member Of(object?[] row) => new((byte[])row[0]!, row.Length > 1 ? row[1] : null);
}

/// <summary>The members of hashes, of sets or of sorted sets. The three tables have the same key.</summary>
/// <param name="valueColumn">Null for sets.</param>
internal sealed class Members(string type, string? valueColumn)
{
    private const string OfKey = "key = $1 AND db = $2", OfMember = OfKey + " AND slot = $3 AND member = $4";

    private readonly string table = KeyTypes.Tables[type], columns = valueColumn is null ? "member" : $"member, {valueColumn}";

    public static Members OfHashes { get; } = new(KeyTypes.Hash, "value");

    public static Members OfSets { get; } = new(KeyTypes.Set, null);

    public static Members OfSortedSets { get; } = new(KeyTypes.SortedSet, "score");

    public string Type => type;

    /// <summary>Those of the names that are members, with their values.</summary>
    public async ValueTask<Dictionary<byte[], object?>> FindAsync(Keyspace space, Entry entry, IEnumerable<byte[]> names)
    {
        string sql = $"SELECT {columns} FROM {table} WHERE {OfMember}";
        IReadOnlyList<SqlResult> results = entry.Size == 0 ? []
            : await space.RunAsync(names.Distinct(Bytes.Comparer).Select(name => new SqlCommand(sql, Place(entry, name))));
        return results.SelectMany(result => result.Rows).Select(Member.Of).ToDictionary(one => one.Name, one => one.Value, Bytes.Comparer);
    }

    public async ValueTask<IEnumerable<Member>> AllAsync(Keyspace space, Entry entry) =>
        entry.Size == 0
            ? []
            : (await space.QueryAsync($"SELECT {columns} FROM {table} WHERE {OfKey}", entry.Key, entry.Db)).Select(Member.Of);

    /// <summary>The members from a slot on, with the slot of the last one. Members that share this slot are all included.</summary>
    public async ValueTask<(Member[] Members, long LastSlot)> PageAsync(Keyspace space, Entry entry, long slot, long count)
    {
        IReadOnlyList<object?[]> rows = entry.Size == 0 ? [] : await space.QueryAsync(
            $"SELECT {columns}, slot FROM {table} WHERE {OfKey} AND slot >= $3 ORDER BY slot FETCH FIRST $4 ROWS WITH TIES",
            entry.Key, entry.Db, slot, count);
        return ([.. rows.Select(row => Member.Of(row[..^1]))], rows.Count == 0 ? 0 : (long)rows[^1][^1]!);
    }

    /// <summary>Adds a member, or replaces its value.</summary>
    /// <param name="known">From <see cref="FindAsync"/>. It is kept current.</param>
    /// <returns>True for a new member.</returns>
    public bool Put(Keyspace space, Entry entry, Dictionary<byte[], object?> known, Member member)
    {
        bool isNew = !known.ContainsKey(member.Name);
        if (isNew || valueColumn is not null)
        {
            space.Queue(
                isNew ? $"INSERT INTO {table} VALUES ($1, $2, $3, $4{(valueColumn is null ? "" : ", $5")})"
                    : $"UPDATE {table} SET {valueColumn} = $5 WHERE {OfMember}",
                valueColumn is null ? Place(entry, member.Name) : [.. Place(entry, member.Name), member.Value]);
            (entry.Type, entry.Size, known[member.Name]) = (type, entry.Size + (isNew ? 1 : 0), member.Value);
            space.Touch(entry);
        }

        return isNew;
    }

    /// <summary>Removes members that exist, and returns their number.</summary>
    public long Remove(Keyspace space, Entry entry, IEnumerable<byte[]> names)
    {
        long before = entry.Size;
        foreach (byte[] name in names)
        {
            space.Queue($"DELETE FROM {table} WHERE {OfMember}", Place(entry, name));
            entry.Size--;
            space.Touch(entry);
        }

        return before - entry.Size;
    }

    private static object?[] Place(Entry entry, byte[] name) => [entry.Key, entry.Db, Bytes.SlotOf(name), name];
}
