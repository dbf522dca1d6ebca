using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Sql.Routines;

namespace Picodata.Sql.Execution;

// A row fires the triggers of its leaf and of the tables above that. One that UPDATE takes to another leaf is deleted from the one, and inserted into the other.
internal sealed partial class TableTriggers
{
    /// <summary>Null for a table that is in no tree of partitions.</summary>
    private readonly PartitionRoute? route;

    private static bool IsFor(Partition? leaf, StoredTrigger trigger) => leaf is null || leaf.Upwards.Any(partition => partition.Table.Oid == trigger.RelationOid);

    private Partition? LeafOf(Datum[]? row, PendingTriggers pending) => row is null ? null : route?.Find(row, pending.Execution!);

    private bool BeforeInLeaves(TriggerKind kind, Datum[]? old, Datum[]? row, AssignmentShape[] assigned, PendingTriggers pending)
    {
        if (old is null)
        {
            return BeforeInsert(row!, pending);
        }

        Partition from = LeafOf(old, pending)!;
        if (!FireBefore(kind, old, row, assigned, pending, from))
        {
            return false;
        }

        // the write refuses a row that leaves the table
        if (row is null || (LeafOf(row, pending)! is var to && (to == from || !table.Partition!.Holds(to))))
        {
            return true;
        }

        return FireBefore(TriggerKind.Delete, old, null, [], pending, from) && (BeforeInsert(row, pending)
            ? true
            : throw new DbException(SqlStates.FeatureNotSupported, "a BEFORE INSERT trigger that skips a row which UPDATE moves to another partition is not supported"));
    }

    private bool BeforeInsert(Datum[] row, PendingTriggers pending)
    {
        // a trigger may still give its key to a row that is written to a leaf
        Partition named = table.Partition!;
        Partition? leaf = named.IsLeaf ? named : route!.Place(row, pending.Execution!, mayTell: !table.RowSecurity.IsEnabled);
        if (leaf is null)
        {
            return true;
        }

        if (!FireBefore(TriggerKind.Insert, null, row, [], pending, leaf))
        {
            return false;
        }

        if (named.IsLeaf || LeafOf(row, pending) == leaf)
        {
            return true;
        }

        throw leaf.Table.Triggers.Any(trigger => !trigger.IsInherited && trigger.Kind.HasFlag(TriggerKind.Row | TriggerKind.Before | TriggerKind.Insert))
            ? new DbException(SqlStates.CheckViolation, $"new row for relation \"{leaf.Table.Name}\" violates partition constraint")
            : new DbException(
                SqlStates.FeatureNotSupported, "moving row to another partition during a BEFORE FOR EACH ROW trigger is not supported",
                $"Before executing the triggers, the row was to be in partition \"{leaf.Table.Schema}.{leaf.Table.Name}\".");
    }
}
