using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>Finds the triggers that a partition inherits.</summary>
internal static class PartitionTriggers
{
    /// <summary>The row triggers that a table inherits.</summary>
    public static IEnumerable<StoredTrigger> Origins(Partition? partition) => (partition?.Parent?.Upwards ?? [])
        .SelectMany(above => above.Table.Triggers).Where(trigger => !trigger.IsInherited && trigger.Kind.HasFlag(TriggerKind.Row));

    /// <summary>How a trigger fires in a partition at or below its table, as <see cref="StoredTrigger.Firing"/>.</summary>
    public static char FiringIn(Partition partition, StoredTrigger origin)
    {
        for (Partition? at = partition; at is not null && at.Table.Oid != origin.RelationOid; at = at.Parent)
        {
            if (CopyIn(at, origin) is { } copy)
            {
                return copy.Firing;
            }
        }

        return origin.Firing;
    }

    public static StoredTrigger? CopyIn(Partition partition, StoredTrigger origin) =>
        partition.Table.Triggers.FirstOrDefault(trigger => trigger.IsInherited && trigger.Name == origin.Name);
}
