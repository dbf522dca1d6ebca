using Picodata.Core;
using Picodata.Sql.Plans;

namespace Picodata.Sql.Execution;

/// <summary>Statements: writing nodes at the root, queries otherwise.</summary>
internal sealed partial class PlanCompiler
{
    /// <summary>Compiles the root. One of the two results is not null: how to start the writes, or the query.</summary>
    private Func<ExecutionContext, WriteRun>? Write(PlanNode root, out CompiledNode? query)
    {
        StackGuard.Check();
        query = null;
        switch (root)
        {
            case WriteNode { Table.View: not null } write:
                return InsteadOf(write);
            case InsertNode insert:
                return Insert(insert);
            case UpdateNode update:
                return Change(update, update.Source, update.KeySlots, update.Assignments);
            case DeleteNode delete:
                return Change(delete, delete.Source, delete.KeySlots, null);
            case MergeNode merge:
                return Merge(merge);
            case PointUpdateNode update:
                return PointUpdate(update);
            case PointDeleteNode delete:
                return PointDelete(delete);
            case LockRowsNode rows:
                LockRowsShape locks = LockRows(rows);
                return context => new LockRowsRun(locks, context);
            case WithNode with when with.Body is WriteNode or LockRowsNode || with.Tables.Any(table => WithCountOf(table.Plan)):
                return WithWrites(with);
            default:
                reader = (null, Demand.MostlyAll);
                query = Node(root);
                return null;
        }
    }

    /// <summary>Compiles a part of a write, and tells whether it calls a volatile function, also in a subquery.</summary>
    private T Traced<T>(Func<T> compile, out bool isVolatile)
    {
        bool before = scope.IsVolatile;
        scope.IsVolatile = false;
        T compiled = compile();
        isVolatile = scope.IsVolatile;
        scope.IsVolatile |= before;
        return compiled;
    }

    private Evaluator[] Returning(WriteNode node) => Expressions(node.Returning.Select(output => output.Expression));

    private CheckShape[] Checks(WriteNode node) =>
        [.. node.Checks.Select(check => new CheckShape(check.Name, check.Kind, Expression(check.Condition), check.Store?.Table!.Partition))];

    private WriteTarget Target(WriteNode node) =>
        new(node.Table, Checks(node), node.Table.Partition is { } leaf ? new LeafBound(leaf, Route(leaf), null) : null);

    private RoutedTarget RoutedTarget(WriteNode node) => new(node.Table, Checks(node), Route(node.Table.Partition!));

    private PartitionRoute Route(Partition named) => new(named, Expressions(named.RouteKeys()));

    private AssignmentShape[] Assignments(IEnumerable<BoundAssignment> assignments) =>
        [.. assignments.OrderBy(assignment => assignment.Ordinal).Select(assignment => new AssignmentShape(assignment.Ordinal, Expression(assignment.Value)))];

    private Func<ExecutionContext, WriteRun> Insert(InsertNode insert)
    {
        var plain = new InsertedRows(insert.Source is OneRowNode ? null : Node(insert.Source), Expressions(insert.Values));
        InsertedRows rows = Traced(
            () => plain with
            {
                Action = insert.Conflict.Action,
                Arbiter = insert.Conflict.Index,
                Assignments = Assignments(insert.Conflict.Assignments),
                Where = Optional(insert.Conflict.Where),
                Returning = Returning(insert),
            },
            out bool isVolatile);
        return Insert(insert, rows with { MayDefer = rows.Source is not null && !isVolatile });
    }

    private Func<ExecutionContext, WriteRun> Insert(WriteNode node, InsertedRows rows)
    {
        if (node.Table.IsRouted)
        {
            var routed = new RoutedInsertShape(RoutedTarget(node), rows);
            return context => new RoutedInsertRun(routed, context);
        }

        var shape = new InsertShape(Target(node), rows);
        return context => new InsertRun(shape, context);
    }

    /// <summary>A scan of the table gives each row once; with joins above it a row may come up again.</summary>
    private static bool MayRepeat(PlanNode source)
    {
        StackGuard.Check();
        return source switch
        {
            TableScanNode or FragmentNode or PartitionScanNode => false,
            FilterNode or ProjectNode or SortNode or TopNNode or LimitNode or MaterialiseNode => MayRepeat(source.Children[0]),
            _ => true,
        };
    }

    /// <param name="assignments">Null for DELETE.</param>
    private Func<ExecutionContext, WriteRun> Change(
        WriteNode node, PlanNode source, IReadOnlyList<int> keySlots, IReadOnlyList<BoundAssignment>? assignments) =>
        Change(node, new ChangedRowsShape(Node(source), new RowLocator(node.Table, [.. keySlots]), assignments is null, Assignments(assignments ?? []))
        {
            MayRepeat = MayRepeat(source),
            Returning = Returning(node),
            Window = source.Window is { } window ? StateOf(window) : null,
        });

    private Func<ExecutionContext, WriteRun> Change(WriteNode node, ChangedRowsShape rows)
    {
        if (node.Table.IsRouted)
        {
            var routed = new RoutedChangeShape(RoutedTarget(node), rows);
            return context => new RoutedChangeRun(routed, context);
        }

        var shape = new ChangeShape(Target(node), rows);
        return context => new ChangeRun(shape, context);
    }

    private Func<ExecutionContext, WriteRun> PointUpdate(PointUpdateNode update) =>
        Point(update, update.Key, update.Filter, update.Assignments);

    private Func<ExecutionContext, WriteRun> PointDelete(PointDeleteNode delete) => Point(delete, delete.Key, delete.Filter, null);

    private Func<ExecutionContext, WriteRun> Point(
        WriteNode node, IReadOnlyList<BoundExpression> keyValues, BoundExpression? condition, IReadOnlyList<BoundAssignment>? changes)
    {
        HashSet<int>? before = slotTrace;
        HashSet<int> slots = slotTrace = [];
        WriteTarget target = Target(node);
        Evaluator? filter = Optional(condition);
        AssignmentShape[]? assignments = changes is null ? null : Assignments(changes);
        Evaluator[] returning = Returning(node);
        slotTrace = before;
        KeyShape key = Key(node.Table, node.Table.PrimaryIndex!, keyValues);
        var shape = new PointShape(target, key, filter, assignments, RowDecoder.InPlace(node.Table, slots), returning);
        return context => new PointRun(shape, context);
    }

    /// <summary>SKIP LOCKED counts rows that it could lock, so a limit right below it becomes its own.</summary>
    private LockRowsShape LockRows(LockRowsNode rows)
    {
        (PlanNode input, BoundExpression? count, BoundExpression? offset) = (rows.Wait, rows.Input) switch
        {
            (RowLockWait.SkipLocked, LimitNode { TieKeys: null } limit) => (limit.Input, limit.Count, limit.Offset),
            (RowLockWait.SkipLocked, TopNNode top) => (new SortNode(top.Input, top.Keys), top.Count, top.Offset),
            _ => (rows.Input, null, null),
        };
        RowLocator[] targets = [.. rows.Targets.Select(target => new RowLocator(target.Table, [.. target.KeySlots]))];
        return new LockRowsShape(Node(input), targets, rows.Wait, rows.OutputCount, Optional(count), Optional(offset))
        {
            Mode = rows.Mode,
            IsLimited = rows.IsLimited,
        };
    }

    private Func<ExecutionContext, WriteRun> WithWrites(WithNode with)
    {
        var steps = new List<WithWritesRun.Step>();
        foreach (CommonTable table in with.Tables)
        {
            if (table.Plan is var write && WithCountOf(write))
            {
                hasInnerWrites = true;
                Func<ExecutionContext, WriteRun> run = Write(write, out _)!;
                var shape = new CommonTableShape(NextState(), new CompiledNode(write, _ => new EmptySource(write.Columns.Count), [], true, []));
                commonTables[table.Id] = shape;
                steps.Add(new WithWritesRun.Step(shape, run, table.IsRead));
            }
            else
            {
                steps.Add(new WithWritesRun.Step(DefineTable(table), null));
            }
        }

        Func<ExecutionContext, WriteRun>? body = Write(with.Body, out CompiledNode? query);
        int width = with.Body is WriteNode { Returning.Count: 0 } ? 0 : with.Columns.Count;
        return context => new WithWritesRun([.. steps], body, query, width, context);
    }
}

/// <summary>WITH around writes: tables that are read run first, in order; then the body; then the other writes, the last one first, as in PostgreSQL.</summary>
internal sealed class WithWritesRun(
    WithWritesRun.Step[] steps, Func<ExecutionContext, WriteRun>? body, CompiledNode? query, int width, ExecutionContext context) : WriteRun(context, [], width)
{
    /// <param name="Table">The common table.</param>
    /// <param name="Write">How to run it when it writes.</param>
    internal sealed record Step(CommonTableShape Table, Func<ExecutionContext, WriteRun>? Write, bool IsRead = true);

    public override Task? Run()
    {
        StackGuard.Check();
        return Run(steps.Where(step => step.IsRead)) ?? (body is null ? Query() : Body(body(Context))) ?? Run(steps.Where(step => !step.IsRead).Reverse());
    }

    private Task? Run(IEnumerable<Step> some)
    {
        foreach (Step step in some)
        {
            if (step.Write is null)
            {
                Context.States[step.Table.State] = new CommonTableRows(step.Table.Plan!.Open(Context), step.Table.Plan.Width, Context);
                continue;
            }

            WriteRun run = step.Write(Context);
            if ((Context.Statistics is { } statistics ? ExecutablePlan.Measured(run, step.Table.Plan!.Node, statistics) : run.Run()) is { } wait)
            {
                return wait;
            }

            var returned = new ListSource(run.ReturnWidth, run.Returned ?? []);
            Context.States[step.Table.State] = new CommonTableRows(returned, returned.Width, Context);
        }

        return null;
    }

    private Task? Query()
    {
        var kept = new KeptRows(Context);
        using RowSource source = query!.Open(Context);
        kept.ReadAll(source);
        Returned = kept.Rows;
        return null;
    }

    private Task? Body(WriteRun run)
    {
        Task? wait = run.Run();
        AffectedRows = run.AffectedRows;
        Returned = run.Returned;
        return wait;
    }
}
