namespace Picodata.Sql;

/// <summary>Lists the spaces that a statement uses when it names tables in trees of partitions.</summary>
internal static class PartitionAccesses
{
    /// <summary>
    /// Adds the root and the holders of each such table. The root's lock guards the definitions of the whole tree.
    /// Privileges are checked only on the named table.
    /// </summary>
    public static IReadOnlyList<RelationAccess> Expand(IReadOnlyList<RelationAccess> accesses) =>
        accesses.Any(access => access.Relation is TableDef { Partition: not null }) ? [.. accesses.SelectMany(Expand)] : accesses;

    /// <summary>Leaves out the holders that are only read. A written one needs its own lock, which keeps its buckets in place.</summary>
    public static IReadOnlyList<RelationAccess> Locked(IReadOnlyList<RelationAccess> all) =>
        [.. all.Where(access => access.Writes || access.Relation is not TableDef { PartitionLink: not null })];

    private static IEnumerable<RelationAccess> Expand(RelationAccess access)
    {
        if (access.Relation is not TableDef { Partition: { } partition } table)
        {
            return [access];
        }

        TableDef root = partition.Root.Table;
        return table.Holders.Where(holder => holder != root).Select(holder => access with { Relation = holder })
            .Prepend(access with { Relation = root, Reads = access.Reads && table.Holders.Contains(root) });
    }
}
