using System.Collections.Concurrent;
using Picodata.Core;

namespace Picodata.Sql.Execution;

/// <summary>
/// A routed table as writes see it. Each leaf is written as a table of its own, with the policies, views and statement triggers of the
/// routed one. A leaf's target is made when a row first reaches it. Thread-safe.
/// </summary>
internal sealed class RoutedTarget
{
    private static readonly Evaluator Null = new ConstantEvaluator(Datum.Null);

    private readonly ConcurrentDictionary<Partition, WriteTarget> leaves = new();
    private readonly ILookup<Partition?, CheckShape> checks;
    private readonly PartitionRoute route;

    public RoutedTarget(TableDef table, CheckShape[] checks, PartitionRoute route)
    {
        (Table, this.route, this.checks) = (table, route, checks.ToLookup(check => check.Leaf));
        Triggers = TableTriggers.Of(table);
    }

    public TableDef Table { get; }

    /// <summary>Fires only those of the statement. Null when no table of the tree has a trigger for these rows.</summary>
    public TableTriggers? Triggers { get; }

    /// <summary>The leaf of a new row; 23514. A leaf that the statement names checks its bounds itself, after its triggers.</summary>
    public Partition Place(Datum[] row, ExecutionContext context) =>
        route.Named.IsLeaf ? route.Named : route.Place(row, context, mayTell: !checks.Contains(null));

    public WriteTarget Of(Partition leaf) => leaves.GetOrAdd(leaf, static (leaf, routed) => routed.Make(leaf), this);

    /// <summary>Computes a new row of a leaf's store from a row of the routed table. Generated columns follow later.</summary>
    public Evaluator[] ValuesOf(Partition leaf)
    {
        NamedColumns columns = Of(leaf).Bound!.Columns!;
        CheckShape? rowId = checks[leaf].FirstOrDefault(check => check.Kind == CheckKind.RowId);
        return
        [
            .. leaf.Store.Columns.Select(column => columns.InNamed(column.Ordinal) is >= 0 and var named ? new SlotEvaluator(named)
                : column.Name == rowId?.Name ? rowId.Condition
                : Null),
        ];
    }

    /// <summary>Gives assignments the ordinals of a leaf's store, and adds its key fields, which every update computes.</summary>
    public AssignmentShape[] AssignmentsOf(Partition leaf, IEnumerable<AssignmentShape> assignments)
    {
        NamedColumns columns = Of(leaf).Bound!.Columns!;
        IEnumerable<AssignmentShape> keyFields = leaf.Store.ComputedIndexes.SelectMany(index => index.Parts)
            .Where(part => leaf.Store.Columns[part.Ordinal].IsKeyField).Select(part => new AssignmentShape(part.Ordinal, Null));
        return
        [
            .. assignments.Select(one => one with { Ordinal = columns.InStore(one.Ordinal) }).Where(one => one.Ordinal >= 0)
                .Concat(keyFields).OrderBy(one => one.Ordinal),
        ];
    }

    private WriteTarget Make(Partition leaf)
    {
        var columns = new NamedColumns(Table, leaf);
        IEnumerable<CheckShape> named = checks[null].Select(check => check with { Condition = columns.Over(check.Condition) });
        return new WriteTarget(
            leaf.Store, [.. named, .. checks[leaf]], new LeafBound(leaf, route, columns), Triggers?.OfLeaf(leaf.Store, columns));
    }
}
