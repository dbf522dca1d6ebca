using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>One sharded table as a replicaset stores it.</summary>
/// <param name="Map">The row of its bucket map; empty when it has none.</param>
public sealed record StoredTable(TableShape Shape, ReadOnlyMemory<byte> Map, bool HasRows)
{
    internal HashSet<int> BucketsOf(string replicaset) => Map.IsEmpty ? [] : [.. ShardMap.Read(Map.Span, home: "").BucketsOf(replicaset)];
}

/// <summary>Why the rows of a table at an owner do not fit the home.</summary>
/// <param name="IsStray">The owner has rows of buckets that the home gives to others.</param>
/// <param name="IsMissing">The owner lacks the rows of buckets that the home gives to it.</param>
public sealed record LayoutMisfit(string Text, bool IsStray = false, bool IsMissing = false);

/// <summary>
/// The definitions and bucket maps that a replicaset's rows were stored under. After a recovery from copies, the home and an owner may
/// have those of different times.
/// </summary>
/// <param name="Position">The position in the home's log that they are from.</param>
/// <param name="Reigns">The reigns in the replicaset's own log.</param>
public sealed record StoredLayout(GlobalPosition Position, IReadOnlyList<ReignRow> Reigns, IReadOnlyList<StoredTable> Tables)
{
    public static StoredLayout Of(Database database)
    {
        using DatabaseImage image = database.OpenImage();
        var tables = new List<StoredTable>();
        foreach (SpaceDef space in image.ShardedSpaces().Where(space => space.Primary is not null))
        {
            using IndexCursor map = image.OpenCursor(SystemSpaces.Schema, KeyRange.Prefix(ShardMap.KeyOf(space.Id)));
            byte[] row = map.MoveNext() ? map.Current.ToArray() : [];
            tables.Add(new StoredTable(TableShape.Of(image, space.Id)!, row, database.Statistics(space.Id).Rows > 0));
        }

        IReadOnlyList<ReignRow> reigns = database.Reigns();
        var own = new GlobalPosition(reigns.Count > 0 ? reigns[^1].Term : 0, database.LogLsn);
        return new StoredLayout(database.GlobalPosition() ?? own, reigns, tables);
    }

    public static StoredLayout Decode(ReadOnlySpan<byte> bytes)
    {
        var reader = new MsgPackReader(bytes);
        reader.ReadArrayHead();
        var position = new GlobalPosition(reader.ReadInt64(), reader.ReadInt64());
        return new StoredLayout(position, reader.ReadList(ReadReign), reader.ReadList(ReadTable));
    }

    public byte[] Encode()
    {
        var writer = new MsgPackWriter();
        writer.WriteArrayHead(4);
        writer.WriteInt64(Position.Term);
        writer.WriteInt64(Position.Lsn);
        writer.WriteList(Reigns, reign =>
        {
            writer.WriteArrayHead(2);
            writer.WriteInt64(reign.Term);
            writer.WriteInt64(reign.StartLsn);
        });
        writer.WriteList(Tables, table =>
        {
            writer.WriteArrayHead(3);
            table.Shape.Write(writer);
            writer.WriteBinary(table.Map.Span);
            writer.WriteBoolean(table.HasRows);
        });
        return writer.ToArray();
    }

    /// <summary>Compares this layout, an owner's, with the home's. A table that only one of them has is a commit like any other.</summary>
    /// <param name="isOlder">The home's log has this layout's position.</param>
    /// <param name="getsMaps">False in a cluster with a version before 0.3.0, whose home sends the owners no maps.</param>
    public IEnumerable<LayoutMisfit> MisfitsWith(StoredLayout home, string owner, bool isOlder, bool getsMaps) =>
        Tables.Join(home.Tables, own => own.Shape.Space.Id, other => other.Shape.Space.Id, (own, other) => (own, other))
            .SelectMany(pair => Compare(pair.own, pair.other, owner, isOlder, getsMaps));

    private static ReignRow ReadReign(ref MsgPackReader reader)
    {
        reader.ReadArrayHead();
        return new ReignRow(reader.ReadInt64(), reader.ReadInt64(), Guid.Empty);
    }

    private static StoredTable ReadTable(ref MsgPackReader reader)
    {
        reader.ReadArrayHead();
        return new StoredTable(TableShape.Read(ref reader), reader.ReadBinary().ToArray(), reader.ReadBoolean());
    }

    private static IEnumerable<LayoutMisfit> Compare(StoredTable own, StoredTable home, string owner, bool isOlder, bool getsMaps)
    {
        // The owner is going to apply that TRUNCATE, and all rows since then are later commits.
        if (isOlder && own.Shape.Truncations != home.Shape.Truncations)
        {
            yield break;
        }

        // Rows without a map were stored before the upgrade to 0.3.0.
        string table = $"table {home.Shape.Space.Name}";
        bool isUnknown = own.Map.IsEmpty && (own.HasRows || !getsMaps);
        HashSet<int> wanted = home.BucketsOf(owner), held = isUnknown ? wanted : own.BucketsOf(owner);
        if (wanted.Except(held).Count() is > 0 and var missing)
        {
            yield return new LayoutMisfit(
                $"{table}: the home gives {missing} buckets to {owner}, which lacks all their rows", IsMissing: true);
        }

        if (own.HasRows && held.Except(wanted).Count() is > 0 and var stray)
        {
            yield return new LayoutMisfit($"{table}: {owner} has the rows of {stray} buckets that the home gives to others", IsStray: true);
        }

        (TableShape later, TableShape earlier) = isOlder ? (home.Shape, own.Shape) : (own.Shape, home.Shape);
        string? change = later.ChangeSince(earlier)
            ?? (isOlder && new RowSieve(later.Space, earlier.Space).HasRules ? "it got a NOT NULL or a unique key" : null);
        if (own.HasRows && change is not null)
        {
            yield return new LayoutMisfit($"{table}: the rows at {owner} were stored under another definition; {change}");
        }
    }
}
