using Picodata.Backup;
using Picodata.Sharding;
using Picodata.Sql;
using Picodata.Sql.Commands;
using Picodata.Sql.Execution;
using Picodata.Storage;

namespace Picodata.Server;

/// <summary>Reads shapes, distribution keys and bucket maps from the rows that a restore has replayed.</summary>
internal sealed class SalvageRules : ISalvageRules
{
    public string? ObstacleOf(DatabaseImage stored, DatabaseImage newest, uint spaceId) =>
        TableShape.Of(newest, spaceId) is { } shape ? shape.ChangeSince(TableShape.Of(stored, spaceId)!) : "it was dropped";

    public int? RowIdFieldOf(SpaceDef table) => table.Primary?.Parts.Count > 1 ? TableShape.RowIdFieldOf(table) : null;

    public Func<uint, Func<ReadOnlySpan<byte>, bool>?> BoundsIn(ReplayedRows rows)
    {
        Func<uint, BoundsSieve?> bounds = PastCatalog.BoundsIn(rows);
        return spaceId => bounds(spaceId) is { } sieve ? sieve.Holds : null;
    }

    public IReadOnlyDictionary<uint, TableBuckets> BucketsOf(ReplayedRows rows)
    {
        IReadOnlyList<SpreadTable> tables = PastCatalog.SpreadTablesOf(rows);
        var found = new Dictionary<uint, TableBuckets>();
        using DatabaseImage image = rows.OpenImage();
        foreach (SpreadTable table in tables)
        {
            if (Settlement.OwnersIn(image, table.SpaceId) is { Count: > 0 } owners)
            {
                var hash = new BucketHash();
                found[table.SpaceId] = new TableBuckets(owners, row => hash.BucketOf(row, table.KeyFields, owners.Count));
            }
        }

        return found;
    }
}
