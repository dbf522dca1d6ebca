using System.Collections.Concurrent;
using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Execution;

/// <summary>Compiled INSERT into a routed table. Thread-safe.</summary>
/// <param name="rows">Over the routed table's columns.</param>
internal sealed class RoutedInsertShape(RoutedTarget target, InsertedRows rows)
{
    private readonly ConcurrentDictionary<Partition, InsertShape> leaves = new();

    public RoutedTarget Target => target;

    public InsertedRows Rows => rows;

    /// <summary>The INSERT into one leaf. Its source gives the rows of the routed table.</summary>
    public InsertShape Of(Partition leaf) => leaves.GetOrAdd(leaf, static (leaf, shape) => shape.Make(leaf), this);

    private InsertShape Make(Partition leaf)
    {
        NamedColumns columns = target.Of(leaf).Bound!.Columns!;
        IEnumerable<AssignmentShape> assignments = rows.Assignments.Select(one => one with { Value = columns.Over(one.Value, copies: 2) });
        return new InsertShape(target.Of(leaf), rows with
        {
            Source = null,
            Values = target.ValuesOf(leaf),
            Arbiter = rows.Arbiter is null ? null : IndexShapes.InHolder(target.Table.Partition!, rows.Arbiter, leaf),
            Assignments = rows.Action == ConflictAction.Update ? target.AssignmentsOf(leaf, assignments) : [],
            Where = rows.Where is null ? null : columns.Over(rows.Where, copies: 2),
            Returning = Array.ConvertAll(rows.Returning, value => columns.Over(value)),
        });
    }
}

/// <summary>INSERT into a routed table: computes each row, and hands it to the run of its leaf.</summary>
internal sealed class RoutedInsertRun : InsertingRun
{
    private readonly RoutedInsertShape shape;
    private readonly Datum[] row;
    private readonly Dictionary<Partition, Leaf> leaves = [];

    /// <summary>The leaf in which the last row has met a lock. COPY gives that row again, and it must not be computed twice.</summary>
    private Leaf? waiting;

    /// <summary>The leaf of the last row.</summary>
    private Leaf? current;
    private int taken;
    private int? failedAt;

    public RoutedInsertRun(RoutedInsertShape shape, ExecutionContext context)
        : base(shape.Rows, shape.Target.Table, shape.Target.Triggers, context)
    {
        this.shape = shape;
        row = new Datum[shape.Rows.Values.Length];
    }

    public override long AffectedRows => leaves.Values.Sum(leaf => leaf.Run.AffectedRows);

    public override int FailedAt => failedAt ?? taken;

    public override bool HasPending => leaves.Values.Any(leaf => leaf.Run.HasPending);

    public override Task? Insert(Datum[] from)
    {
        Leaf leaf = waiting ?? Route(from);

        // Upserts lock existing rows, and must do so in the statement's order.
        if (shape.Rows.Action != ConflictAction.Fail && !ReferenceEquals(current, leaf) && current?.Run.Complete() is { } earlier)
        {
            return earlier;
        }

        current = leaf;
        long before = leaf.Run.AffectedRows;
        Task? wait = Watched(leaf, static (run, values) => run.Insert(values));
        if (leaf.Run.AffectedRows > before)
        {
            leaf.Places?.Add(taken);
            taken++;
        }

        waiting = wait is null ? null : leaf;
        return wait;
    }

    public override Task? Complete()
    {
        // An error that came after the pending rows was not theirs. Their own is thrown again here.
        failedAt = null;
        return leaves.Values.Select(leaf => Watched(leaf, static (run, _) => run.Complete())).FirstOrDefault(wait => wait is not null);
    }

    private Leaf Route(Datum[] from)
    {
        for (int i = 0; i < row.Length; i++)
        {
            row[i] = shape.Rows.Values[i].Evaluate(from, Context);
        }

        Partition partition = shape.Target.Place(row, Context);
        if (!leaves.TryGetValue(partition, out Leaf? leaf))
        {
            var run = new InsertRun(shape.Of(partition), Context);
            run.ReturnInto(this);
            leaves.Add(partition, leaf = new Leaf(run, Context.Spread is null || shape.Rows.Source is not null ? null : []));
        }

        return leaf;
    }

    /// <summary>A row that was on its way to another replicaset fails during the call for a later one.</summary>
    private Task? Watched(Leaf leaf, Func<InsertRun, Datum[], Task?> step)
    {
        try
        {
            return step(leaf.Run, row);
        }
        catch (DbException) when (leaf.Run.FailedAt < leaf.Places?.Count)
        {
            failedAt = leaf.Places[leaf.Run.FailedAt];
            throw;
        }
    }

    /// <param name="Places">For each of its rows, the place among all rows. Null where no error needs it.</param>
    private sealed record Leaf(InsertRun Run, List<int>? Places);
}
