using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using Picodata.Core;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>
/// Which replicaset has which bucket of one table. Immutable. In the home's <c>_schema</c>:
///
/// <c>["pico:shards:SPACE", buckets, [replicaset, ...], [last, owner, last, owner, ...]]</c>: ranges of buckets, each by its last one and the place of its owner in the list. No row: all are at home.
/// No replicasets and no ranges: the table's tier has none that could have rows, and nobody can write any (<see cref="IsUnplaced"/>).
/// Since 0.3.0 a fifth field, <c>true</c>, makes the row a global one. After a move a sixth has an LSN of the home, so that
/// a map which returns to an earlier state is another row.
/// </summary>
internal sealed class ShardMap
{
    private const int GlobalFields = 5;

    private static readonly string Prefix = KeyFamily.BucketMap.Text;

    /// <summary>By the number of buckets. Maps with one owner share these, because each placed table has such a map.</summary>
    private static readonly ConcurrentDictionary<int, ushort[]> Zeros = new();

    private readonly string[] owners;
    private readonly ushort[] ownerOf;

    private ShardMap(string[] owners, ushort[] ownerOf)
    {
        this.owners = owners;
        this.ownerOf = ownerOf;
    }

    /// <summary>Replicasets that have buckets.</summary>
    public IReadOnlyList<string> Owners => owners;

    public int BucketCount => ownerOf.Length;

    /// <summary>The table has no rows, and gets none before its tier has a replicaset for them. Whoever reads may look at home.</summary>
    public bool IsUnplaced { get; private init; }

    /// <summary>Ranges of buckets, from 1 on, each by its last one.</summary>
    public IReadOnlyList<(int Last, string Owner)> Ranges => field ??= owners is [var only] ? [(BucketCount, only)] :
        [.. Enumerable.Range(1, ownerOf.Length).Where(bucket => bucket == ownerOf.Length || ownerOf[bucket] != ownerOf[bucket - 1]).Select(bucket => (bucket, OwnerOf(bucket)))];

    /// <summary>Keys of all maps in <c>_schema</c>.</summary>
    public static KeyRange AllKeys { get; } = SystemSpaces.SchemaKeys(Prefix);

    /// <summary>All buckets are one replicaset's.</summary>
    public static ShardMap Whole(int buckets, string owner) => new([owner], Zeros.GetOrAdd(buckets, static count => new ushort[count]));

    /// <summary>A new table of a tier without a replicaset.</summary>
    public static ShardMap Unplaced(int buckets, string home) => new([home], new ushort[buckets]) { IsUnplaced = true };

    /// <summary>A new table whose buckets go to their owners at once.</summary>
    public static ShardMap Of(IReadOnlyList<BucketRange> ranges) => Whole(ranges[^1].Last, "").With([.. ranges.SelectMany(range => Enumerable.Range(range.First, range.Count).Select(bucket => (bucket, range.Owner)))]);

    /// <summary>Primary key of a table's map.</summary>
    public static byte[] KeyOf(uint spaceId) => SystemSpaces.SchemaKey(SpreadTable.MapKey(spaceId));

    /// <param name="row">A row of <c>_schema</c> within <see cref="AllKeys"/>.</param>
    public static uint SpaceOf(ReadOnlySpan<byte> row)
    {
        var reader = new MsgPackReader(row);
        reader.ReadArrayHead();
        return uint.Parse(reader.ReadStringBytes()[Prefix.Length..], CultureInfo.InvariantCulture);
    }

    public static bool IsGlobal(ReadOnlySpan<byte> row) => new MsgPackReader(row).ReadArrayHead() >= GlobalFields;

    public static ShardMap Read(ReadOnlySpan<byte> row, string home)
    {
        var reader = new MsgPackReader(row);
        reader.ReadArrayHead();
        reader.Skip();
        int buckets = (int)reader.ReadUInt32();
        string[] owners = reader.ReadTexts();
        if (owners.Length <= 1)
            return owners is [var only] ? Whole(buckets, only) : Unplaced(buckets, home);
        var ownerOf = new ushort[buckets];
        int first = 0;
        for (int ranges = reader.ReadArrayHead() / 2; ranges > 0; ranges--)
        {
            int behind = (int)reader.ReadUInt32();
            ownerOf.AsSpan(first, behind - first).Fill((ushort)reader.ReadUInt32());
            first = behind;
        }
        return first == ownerOf.Length ? new ShardMap(owners, ownerOf) : throw new DbException(SqlStates.DataCorrupted, $"the bucket map of table {SpaceOf(row)} ends with bucket {first} of {ownerOf.Length}");
    }

    /// <summary>The replicasets that the rows of maps name. It parses no map, because each mark and each snapshot reads them all.</summary>
    public static HashSet<string> OwnersIn(IndexCursor rows)
    {
        var owners = new HashSet<string>(StringComparer.Ordinal);
        HashSet<string>.AlternateLookup<ReadOnlySpan<char>> bySpan = owners.GetAlternateLookup<ReadOnlySpan<char>>();
        Span<char> buffer = stackalloc char[128];
        while (rows.MoveNext())
        {
            var reader = new MsgPackReader(rows.Current);
            reader.ReadArrayHead();
            reader.Skip();
            reader.Skip();
            for (int count = reader.ReadArrayHead(); count > 0; count--)
            {
                ReadOnlySpan<byte> name = reader.ReadStringBytes();
                bySpan.Add(Encoding.UTF8.TryGetChars(name, buffer, out int length) ? buffer[..length] : Encoding.UTF8.GetString(name));
            }
        }
        return owners;
    }

    /// <param name="bucket">From 1.</param>
    public string OwnerOf(int bucket) => owners[ownerOf[bucket - 1]];

    /// <summary>True when the replicaset has the bucket, or every bucket for <see cref="SpreadTable.AllBuckets"/>.</summary>
    public bool IsAt(string owner, int bucket) => !IsUnplaced
        && (bucket == SpreadTable.AllBuckets ? owners is [var only] && only == owner : bucket <= BucketCount && OwnerOf(bucket) == owner);

    /// <summary>Who has the rows that a statement reads.</summary>
    public IReadOnlyList<string> OwnersOf(in ShardAccess access) =>
        access.Bucket == SpreadTable.AllBuckets ? owners : [OwnerOf(access.Bucket)];

    /// <summary>Buckets of a replicaset.</summary>
    public int CountOf(string owner) => Array.IndexOf(owners, owner) is var place and >= 0 ? ownerOf.AsSpan().Count((ushort)place) : 0;

    /// <summary>Estimates the rows of all other replicasets from those of one. Null when that one has no buckets.</summary>
    public long? RowsBeside(string owner, long rows) => CountOf(owner) is > 0 and var own ? rows * (BucketCount - own) / own : null;

    /// <summary>The same as a list, in order.</summary>
    public IReadOnlyList<int> BucketsOf(string owner) => [.. Enumerable.Range(1, BucketCount).Where(bucket => OwnerOf(bucket) == owner)];

    /// <summary>True when both have each bucket at the same replicaset.</summary>
    public bool IsLike(ShardMap other) =>
        ReferenceEquals(this, other) || (ownerOf.Length == other.ownerOf.Length && owners.AsSpan().SequenceEqual(other.owners) && ownerOf.AsSpan().SequenceEqual(other.ownerOf));

    /// <summary>The map after some buckets were moved.</summary>
    public ShardMap With(IReadOnlyCollection<int> buckets, string owner) => With([.. buckets.Select(bucket => (bucket, owner))]);

    /// <summary>The map after each of some buckets has got a new owner.</summary>
    public ShardMap With(IReadOnlyCollection<(int Bucket, string Owner)> buckets)
    {
        string[] now = new string[ownerOf.Length];
        for (int i = 0; i < now.Length; i++)
            now[i] = owners[ownerOf[i]];
        foreach ((int bucket, string owner) in buckets)
            now[bucket - 1] = owner;
        string[] left = [.. now.Distinct().Order(StringComparer.Ordinal)];
        return new ShardMap(left, Array.ConvertAll(now, name => (ushort)Array.IndexOf(left, name)));
    }

    /// <summary>The row of <c>_schema</c>.</summary>
    /// <param name="isGlobal">The home sends it to all replicasets. Every member must run 0.3.0.</param>
    /// <param name="movedAt">The sixth field of a global row; null for none.</param>
    public byte[] ToRow(uint spaceId, bool isGlobal, long? movedAt = null)
    {
        var row = new MsgPackWriter();
        row.WriteArrayHead(!isGlobal ? GlobalFields - 1 : movedAt is null ? GlobalFields : GlobalFields + 1);
        row.WriteRaw(KeyOf(spaceId).AsSpan(1));
        row.WriteInt64(ownerOf.Length);
        row.WriteTexts(IsUnplaced ? [] : owners);
        IReadOnlyList<(int Last, string Owner)> ranges = IsUnplaced ? [] : Ranges;
        row.WriteArrayHead(ranges.Count * 2);
        foreach ((int last, _) in ranges)
        {
            row.WriteInt64(last);
            row.WriteInt64(ownerOf[last - 1]);
        }
        if (isGlobal)
            row.WriteBoolean(true);
        if (isGlobal && movedAt is { } lsn)
            row.WriteInt64(lsn);
        return row.ToArray();
    }
}

/// <summary>Maps as transactions see them (S1): always read from their rows, and parsed once. Thread-safe.</summary>
internal sealed class ShardMaps(string home)
{
    private readonly SpaceCache<(byte[] Row, ShardMap Map)> parsed = new();

    /// <summary>The map of a table in the statement's view.</summary>
    public ShardMap Seen(Transaction transaction, SpreadTable table) =>
        Find(transaction, table.SpaceId, table.KeyOfMap.Span) ?? ShardMap.Whole(table.BucketCount, home);

    /// <summary>The same; null when the table has no map.</summary>
    public ShardMap? Find(Transaction transaction, uint spaceId) => Find(transaction, spaceId, ShardMap.KeyOf(spaceId));

    /// <summary>The same, in a transaction of its own.</summary>
    public ShardMap? FindNow(Database database, uint spaceId)
    {
        using Transaction look = database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: true);
        return Find(look, spaceId);
    }

    /// <summary>The newest map of a table, whose Write lock the transaction holds: it stays what it is.</summary>
    public ShardMap Newest(Transaction transaction, SpreadTable table) =>
        transaction.TryGetLatest(SystemSpaces.Schema, table.KeyOfMap.Span, out ReadOnlySpan<byte> row) ? Parse(table.SpaceId, row) : ShardMap.Whole(table.BucketCount, home);

    /// <summary>All replicasets but the home that have rows, in the statement's view.</summary>
    public IReadOnlyCollection<string> Owners(Transaction transaction)
    {
        using IndexCursor rows = transaction.OpenCursor(SystemSpaces.Schema, 0, ShardMap.AllKeys, descending: false);
        return OthersIn(rows);
    }

    /// <summary>The same in an image of the home.</summary>
    public IReadOnlyCollection<string> Owners(DatabaseImage image)
    {
        using IndexCursor rows = image.OpenCursor(SystemSpaces.Schema, ShardMap.AllKeys);
        return OthersIn(rows);
    }

    /// <summary>For each replicaset but the home, the tables of which it has buckets in an image of the home.</summary>
    public ILookup<string, uint> TablesOfOwners(DatabaseImage image)
    {
        var found = new List<(string Owner, uint Table)>();
        using IndexCursor rows = image.OpenCursor(SystemSpaces.Schema, ShardMap.AllKeys);
        while (rows.MoveNext())
        {
            uint table = ShardMap.SpaceOf(rows.Current);
            found.AddRange(Parse(table, rows.Current).Owners.Where(owner => owner != home).Select(owner => (owner, table)));
        }
        return found.ToLookup(entry => entry.Owner, entry => entry.Table);
    }

    /// <summary>Tables with a map.</summary>
    public static IReadOnlyList<uint> Tables(Transaction transaction)
    {
        var tables = new List<uint>();
        using IndexCursor rows = transaction.OpenCursor(SystemSpaces.Schema, 0, ShardMap.AllKeys, descending: false);
        while (rows.MoveNext())
            tables.Add(ShardMap.SpaceOf(rows.Current));
        return tables;
    }

    /// <summary>The map for estimates: the committed one, or the one last read while the table's CREATE is still open.</summary>
    public ShardMap? Recent(Database database, uint spaceId) => database.Schema.Space(spaceId) is not null ? FindNow(database, spaceId)
        : parsed.TryGet(spaceId, out (byte[] Row, ShardMap Map) known) ? known.Map : null;

    private HashSet<string> OthersIn(IndexCursor rows)
    {
        HashSet<string> owners = ShardMap.OwnersIn(rows);
        owners.Remove(home);
        return owners;
    }

    private ShardMap? Find(Transaction transaction, uint spaceId, ReadOnlySpan<byte> key)
    {
        if (!transaction.TryGet(SystemSpaces.Schema, 0, key, out ReadOnlySpan<byte> row))
            return null;
        parsed.SweepIfDue(transaction, static reader => reader.Schema);
        return Parse(spaceId, row);
    }

    private ShardMap Parse(uint spaceId, ReadOnlySpan<byte> row)
    {
        if (parsed.TryGet(spaceId, out (byte[] Row, ShardMap Map) known) && row.SequenceEqual(known.Row))
            return known.Map;
        ShardMap map = ShardMap.Read(row, home);
        parsed.Put(spaceId, (row.ToArray(), map));
        return map;
    }
}
