using Picodata.Sql;

namespace Picodata.Unit.Durability;

/// <summary>The accesses of statements that give one integer key.</summary>
internal static class KeyedAccesses
{
    public static ShardAccess ReadOf(this SpreadTable table, long key) =>
        new(table, table.BucketOf(TestTables.Tuple(key)), NeedsView: true);

    public static ShardAccess WriteOf(this SpreadTable table, long key) => table.ReadOf(key) with { NeedsView = false };
}
