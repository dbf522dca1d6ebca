using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>
/// A table as the coordinator must know it to find a row's place (docs/internals/sharding.md): fields of the stored tuple, never SQL. Immutable; made anew whenever the catalog is.
/// </summary>
/// <param name="SpaceId">Space.</param>
/// <param name="BucketCount">Buckets of its tier.</param>
/// <param name="KeyFields">Fields of the tuple that make the distribution key, in its order.</param>
/// <param name="PrimaryFields">Fields of the tuple that make the primary key, in its order.</param>
public sealed record SpreadTable(uint SpaceId, int BucketCount, IReadOnlyList<int> KeyFields, IReadOnlyList<int> PrimaryFields)
{
    /// <summary>Places of the distribution key's values in the primary key.</summary>
    public IReadOnlyList<int> KeyInPrimary { get; } = [.. KeyFields.Select(field => PrimaryFields.ToList().IndexOf(field))];

    /// <summary>For messages.</summary>
    public string Name => Definition?.Name ?? $"{SpaceId}";

    /// <summary>Tier whose replicasets its rows belong to.</summary>
    public string Tier { get; init; } = "";

    /// <summary>
    /// The definition that this was made of; null when it is not known. As long as the schema has this very one, the table can be spread; who moves rows has to look behind the table's lock, for
    /// whoever held that may have made a key which keeps the rows together.
    /// </summary>
    public SpaceDef? Definition { get; init; }

    /// <summary>Null for a table that is not sharded, or has a <see cref="SpreadObstacle"/>.</summary>
    internal static SpreadTable? Of(TableDef table) => SpreadObstacle.IsSharded(table) && SpreadObstacle.Find(table) is null
        ? new SpreadTable(table.SpaceId, table.BucketCount, [.. table.Distribution.Columns], [.. table.PrimaryIndex!.Parts.Select(part => part.Ordinal)]) { Tier = table.Tier, Definition = table.Space }
        : null;

    /// <summary>Equal values of the column are written in one way only.</summary>
    internal static bool CanDistribute(ColumnDef column) =>
        column.Type.Kind is DatumKind.Bool or DatumKind.Int or DatumKind.Double or DatumKind.Text or DatumKind.Bytes or DatumKind.Uuid or DatumKind.Date or DatumKind.Time or DatumKind.Timestamp
        || column.Type.Definition is EnumType;

    /// <summary>Key of the row of <c>_schema</c> whose lock is held by whoever makes, changes or drops tables.</summary>
    public static string TablesLock => KeyFamily.LastSpaceId.Text;

    /// <summary>True when a map says where rows are; false when the table's tier has no place for any yet.</summary>
    /// <param name="map">Its row in <c>_schema</c>: key, number of buckets, replicasets, ranges.</param>
    internal static bool HasPlaces(ReadOnlySpan<byte> map)
    {
        var reader = new MsgPackReader(map);
        reader.ReadArrayHead();
        reader.Skip();
        reader.Skip();
        return reader.ReadArrayHead() > 0;
    }

    /// <summary>Key of the table's map in <c>_schema</c>: which bucket is whose.</summary>
    public static string MapKey(uint spaceId) => $"{KeyFamily.BucketMap.Text}{spaceId}";
}
