namespace Picodata.Cache;

/// <summary>A key of one of the numbered databases.</summary>
internal readonly record struct KeyName(int Db, byte[] Key)
{
    public bool Equals(KeyName other) => Db == other.Db && Bytes.Comparer.Equals(Key, other.Key);

    public override int GetHashCode() => Bytes.Comparer.GetHashCode(Key) + Db;
}

/// <summary>The values of <c>cache.keys.type</c>, which are also the answers of TYPE. No committed row has <see cref="None"/>.</summary>
internal static class KeyTypes
{
    public const string None = "none", String = "string", Hash = "hash", List = "list", Set = "set", SortedSet = "zset";

    /// <summary>The table with the members of each type of collection.</summary>
    public static IReadOnlyDictionary<string, string> Tables { get; } = new Dictionary<string, string>
    {
        [Hash] = "cache.hashes",
        [List] = "cache.lists",
        [Set] = "cache.sets",
        [SortedSet] = "cache.sorted_sets",
    };
}

/// <summary>A row of <c>cache.keys</c> while a batch works on it, or the absence of that row.</summary>
internal sealed class Entry(KeyName name)
{
    public int Db => name.Db;

    public byte[] Key => name.Key;

    public string Type { get; set; } = KeyTypes.None;

    public byte[]? Value { get; set; }

    public long? ExpiresAt { get; set; }

    public long Size { get; set; }

    public long Head { get; set; }

    /// <summary>0 while the key does not exist.</summary>
    public long Version { get; set; }

    /// <summary>The table has something else than these properties.</summary>
    public bool IsChanged { get; set; }

    public bool Exists => Type != KeyTypes.None;
}
