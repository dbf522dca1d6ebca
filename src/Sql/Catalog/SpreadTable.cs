using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>
/// A table as the coordinator must know it to find a row's place (docs/internals/sharding.md): fields of the stored tuple, never SQL. Immutable; made anew whenever the catalog is.
/// </summary>
/// <param name="SpaceId">Space.</param>
/// <param name="BucketCount">Buckets of its tier.</param>
/// <param name="KeyFields">Fields of the tuple that make the distribution key, in its order. Empty for a whole table.</param>
/// <param name="PrimaryFields">Fields of the tuple that make the primary key, in its order.</param>
public sealed record SpreadTable(uint SpaceId, int BucketCount, IReadOnlyList<int> KeyFields, IReadOnlyList<int> PrimaryFields)
{
    /// <summary>Stands for every bucket of a table. Real ones count from 1.</summary>
    public const int AllBuckets = 0;

    /// <summary>Places of the distribution key's values in the primary key.</summary>
    public IReadOnlyList<int> KeyInPrimary { get; } = [.. KeyFields.Select(field => PrimaryFields.ToList().IndexOf(field))];

    /// <summary>The primary key of its map in <c>_schema</c>.</summary>
    public ReadOnlyMemory<byte> KeyOfMap { get; } = SystemSpaces.SchemaKey(MapKey(SpaceId));

    /// <summary>For messages.</summary>
    public string Name => Definition?.Name ?? $"{SpaceId}";

    /// <summary>Tier whose replicasets its rows belong to.</summary>
    public string Tier { get; init; } = "";

    /// <inheritdoc cref="TableDef.Replicaset"/>
    public string? Replicaset { get; init; }

    /// <summary>True for a placed table whose keys cannot be checked bucket by bucket. Its buckets are always at one replicaset.</summary>
    public bool IsWhole => KeyFields.Count == 0;

    /// <summary>
    /// The definition that this was made of; null when it is not known. As long as the schema has this very one, the table can be spread; who moves rows has to look behind the table's lock, for
    /// whoever held that may have made a key which keeps the rows together.
    /// </summary>
    public SpaceDef? Definition { get; init; }

    /// <param name="key">A MessagePack array of the <see cref="KeyFields"/>.</param>
    public int BucketOf(ReadOnlySpan<byte> key) => BucketHash.Of(key, [.. Enumerable.Range(0, KeyFields.Count)], BucketCount);

    /// <summary>The places of the distribution key's values in a key of an index. Null when the index lacks one of them.</summary>
    /// <param name="indexFields">The field of each part of the index.</param>
    public int[]? KeyInIndex(IEnumerable<int> indexFields)
    {
        List<int> fields = [.. indexFields];
        int[] places = [.. KeyFields.Select(field => fields.IndexOf(field))];
        return places.Contains(-1) ? null : places;
    }

    /// <summary>True when both tables are placed at one replicaset, or both are spread over one tier.</summary>
    internal bool HasPlacesOf(SpreadTable other) => Replicaset == other.Replicaset && (Replicaset is not null || Tier == other.Tier);

    /// <summary>Null for a table that is not sharded, or has a <see cref="SpreadObstacle"/>.</summary>
    internal static SpreadTable? Of(TableDef table)
    {
        if (!SpreadObstacle.IsSharded(table) || SpreadObstacle.Find(table) is not null)
        {
            return null;
        }

        int[] key = SpreadObstacle.KeepsRowsTogether(table) ? [] : [.. table.Distribution.Columns];
        return new SpreadTable(table.SpaceId, table.BucketCount, key, [.. table.PrimaryIndex!.Parts.Select(part => part.Ordinal)])
        {
            Tier = table.Tier,
            Replicaset = table.Replicaset,
            Definition = table.Space,
        };
    }

    /// <summary>Equal values of the column are written in one way only.</summary>
    internal static bool CanDistribute(ColumnDef column) =>
        column.Type.Kind is DatumKind.Bool or DatumKind.Int or DatumKind.Double or DatumKind.Text or DatumKind.Bytes or DatumKind.Uuid or DatumKind.Date or DatumKind.Time or DatumKind.Timestamp
        || column.Type.Definition is EnumType;

    /// <summary>The replicasets that a map names. There are none while the table's tier has no place for rows yet.</summary>
    /// <param name="map">Its row in <c>_schema</c>: key, number of buckets, replicasets, ranges.</param>
    internal static IReadOnlyList<string> PlacesIn(ReadOnlySpan<byte> map)
    {
        var reader = new MsgPackReader(map);
        reader.ReadArrayHead();
        reader.Skip();
        reader.Skip();
        return reader.ReadTexts();
    }

    /// <summary>Key of the table's map in <c>_schema</c>: which bucket is whose.</summary>
    public static string MapKey(uint spaceId) => $"{KeyFamily.BucketMap.Text}{spaceId}";
}
