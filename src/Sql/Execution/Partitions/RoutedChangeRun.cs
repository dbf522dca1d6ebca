using System.Collections.Concurrent;
using Picodata.Core;

namespace Picodata.Sql.Execution;

/// <summary>Compiled UPDATE or DELETE of a routed table. Thread-safe.</summary>
/// <param name="rows">Over the routed table's columns.</param>
internal sealed class RoutedChangeShape(RoutedTarget target, ChangedRowsShape rows)
{
    private readonly ConcurrentDictionary<Partition, ChangeShape> leaves = new();

    /// <summary>Null unless an assignment or a trigger can give a row the key of another leaf.</summary>
    private readonly RowMover? mover = rows.IsDelete || target.Table.Partition!.IsLeaf
        || (target.Triggers is null && !rows.Assignments.Any(assignment => target.Table.Partition!.IsInKeys(assignment.Ordinal)))
            ? null
            : new RowMover(target);

    public RoutedTarget Target => target;

    public ChangedRowsShape Rows => rows;

    public ChangeShape Of(Partition leaf) => leaves.GetOrAdd(leaf, static (leaf, shape) => shape.Make(leaf), this);

    private ChangeShape Make(Partition leaf)
    {
        NamedColumns columns = target.Of(leaf).Bound!.Columns!;
        ChangedRowsShape own = rows with
        {
            Assignments = rows.IsDelete ? [] : target.AssignmentsOf(leaf, rows.Assignments),
            Returning = Array.ConvertAll(rows.Returning, value => columns.Over(value)),
        };
        return new ChangeShape(target.Of(leaf), own, mover);
    }
}

/// <summary>UPDATE and DELETE of a routed table: hands each found row to the run of its leaf.</summary>
internal sealed class RoutedChangeRun(RoutedChangeShape shape, ExecutionContext context)
    : ChangingRun(shape.Rows, shape.Target.Triggers, context)
{
    private readonly Dictionary<Partition, ChangeRun> leaves = [];

    /// <summary>The runs that may have rows in a batch, in the order of their first such rows.</summary>
    private readonly List<ChangeRun> waiting = [];

    public override long AffectedRows => leaves.Values.Sum(run => run.AffectedRows);

    public override Task? ChangeMatched(Datum[] row, ReadOnlySpan<byte> latest) => RunOf(row)!.ChangeMatched(row, latest);

    public override Task? Take(RowSource source)
    {
        ChangeRun? run = RunOf(source.Row);
        if (run is not null && Context.Spread is not null && !waiting.Contains(run))
        {
            waiting.Add(run);
        }

        return run?.Take(source);
    }

    public override Task? Complete() => CompleteOthers(null);

    private Task? CompleteOthers(ChangeRun? current)
    {
        Task? wait = waiting.Where(run => run != current).Select(run => run.Complete()).FirstOrDefault(wait => wait is not null);
        waiting.RemoveAll(run => run != current);
        return wait;
    }

    private ChangeRun? RunOf(Datum[] row)
    {
        if (shape.Rows.Locator.LeafOf(row) is not { } leaf)
        {
            return null;
        }

        if (!leaves.TryGetValue(leaf, out ChangeRun? run))
        {
            leaves.Add(leaf, run = new ChangeRun(shape.Of(leaf), Context) { Earlier = Context.Spread is null ? null : CompleteOthers });
            run.ReturnInto(this);
        }

        return run;
    }
}
