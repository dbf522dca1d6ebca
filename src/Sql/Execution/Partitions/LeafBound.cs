using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Execution;

/// <summary>Keeps the rows that a statement writes into a leaf within its bounds. Rows are those of its store. Immutable.</summary>
/// <param name="columns">Null when the statement names the store itself.</param>
internal sealed class LeafBound(Partition leaf, PartitionRoute route, NamedColumns? columns)
{
    public NamedColumns? Columns => columns;

    /// <summary>False when the statement names the leaf, so that nothing else has compared its rows with the bounds.</summary>
    public bool IsRouted => route.Named != leaf;

    public bool Holds(Datum[] row, ExecutionContext context) => route.Find(columns?.ToNamed(row) ?? row, context) == leaf;

    /// <summary>0A000 when ON CONFLICT DO UPDATE has given a row the key of another leaf.</summary>
    public void RequireAfterConflict(Datum[] row, ExecutionContext context)
    {
        if (!Holds(row, context))
        {
            throw new DbException(
                SqlStates.FeatureNotSupported, "invalid ON UPDATE specification",
                "The result tuple would appear in a different partition than the original tuple.");
        }
    }

    /// <summary>Refuses a row that BEFORE INSERT triggers have taken out of the leaf to which it was routed.</summary>
    public void RequireAfterTriggers(Datum[] row, ExecutionContext context)
    {
        if (!IsRouted || Holds(row, context))
        {
            return;
        }

        const TriggerKind changing = TriggerKind.Row | TriggerKind.Before | TriggerKind.Insert;
        throw leaf.Table.Triggers.Any(trigger => !trigger.IsInherited && trigger.Kind.HasFlag(changing))
            ? PartitionRoute.Outside(leaf.Table, null)
            : new DbException(
                SqlStates.FeatureNotSupported, "moving row to another partition during a BEFORE FOR EACH ROW trigger is not supported",
                $"Before executing the triggers, the row was to be in partition \"{leaf.Table.Schema}.{leaf.Table.Name}\".");
    }

    /// <summary>The leaf's own index for which an index of its store works; null when it has none.</summary>
    public (TableDef Leaf, TableIndex Index)? OwnIndex(TableIndex stored) =>
        leaf.IsInRoot && ClientView.IndexesOf(leaf.Table).FirstOrDefault(index => IndexShapes.InRoot(leaf, index) == stored) is { } own
            ? (leaf.Table, own)
            : null;
}
