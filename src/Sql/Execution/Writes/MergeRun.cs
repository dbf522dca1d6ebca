using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql.Execution;

/// <summary>Compiled MERGE.</summary>
internal sealed record MergeShape(CompiledNode Source, RowLocator Locator, MergeClauseShape[] Clauses)
{
    /// <summary>The table, if it has one space and the clauses of later rows may be chosen before a row is written. Else null.</summary>
    public uint? BatchedSpace { get; init; }
}

/// <summary>One compiled WHEN.</summary>
/// <param name="Begin">Gives an <see cref="InsertingRun"/>, a <see cref="ChangingRun"/>, or null for DO NOTHING.</param>
internal sealed record MergeClauseShape(bool IsMatched, Evaluator? Condition, MergeAction Action, Func<ExecutionContext, WriteRun?> Begin);

/// <summary>MERGE: hands each joined row to the first clause that applies. 21000 when a row of the table would be changed twice.</summary>
internal sealed class MergeRun(MergeShape shape, ExecutionContext context) : WriteRun(context, [], 0)
{
    private readonly TupleWriter key = new();
    private readonly Dictionary<uint, FoundKeys> changed = [];
    private readonly MergeBatch? batch = !context.CallsRoutines && shape.BatchedSpace is { } space
        && context.Spread?.Find(space) is { } table ? new MergeBatch(table, context) : null;

    public override bool HasPending => batch is { IsEmpty: false };

    public override Task? Run()
    {
        WriteRun?[] actions = BeginActions();
        if ((InOrder(this, run => run.TakeAll(actions), run => run.batch!.Apply()) ?? batch?.Apply()) is { } blocked)
        {
            return blocked;
        }

        AffectedRows = actions.Sum(action => action?.AffectedRows ?? 0);
        return actions.OfType<InsertingRun>().Select(insert => insert.Complete()).FirstOrDefault(wait => wait is not null);
    }

    /// <summary>Statement triggers fire for INSERT, UPDATE and DELETE in this order before the rows, and in reverse after them.</summary>
    private WriteRun?[] BeginActions()
    {
        var actions = new WriteRun?[shape.Clauses.Length];
        int start = Context.PendingTriggers?.OfStatement.Count ?? 0;
        foreach (int i in Enumerable.Range(0, actions.Length).OrderBy(
            i => shape.Clauses[i].Action switch { MergeAction.Insert => 0, MergeAction.Update => 1, _ => 2 }))
        {
            actions[i] = shape.Clauses[i].Begin(Context);
        }

        if (Context.PendingTriggers?.OfStatement is { } after)
        {
            TriggerEvent[] own = [.. after[start..].GroupBy(cause => cause.Event).Reverse().SelectMany(ofKind => ofKind)];
            after.RemoveRange(start, own.Length);
            after.AddRange(own);
        }

        return actions;
    }

    private Task? TakeAll(WriteRun?[] actions)
    {
        using RowSource source = shape.Source.Open(Context);
        Task? wait = null;
        while (wait is null && source.MoveNext())
        {
            Context.CheckCancelled();
            wait = Take(source, actions);
        }

        return wait;
    }

    private Task? Take(RowSource source, WriteRun?[] actions)
    {
        Datum[] row = source.Row;
        TableDef? holder = shape.Locator.WriteKey(row, key);
        bool isMatched = holder is not null;
        int first = Array.FindIndex(shape.Clauses, clause => clause.IsMatched == isMatched && clause.Condition?.Holds(row, Context) != false);
        if (first < 0 || actions[first] is not { } action)
        {
            return null;
        }

        if (action is ChangingRun && !IsFirstChange(holder!.SpaceId))
        {
            throw new DbException(
                SqlStates.CardinalityViolation, "MERGE command cannot affect row a second time",
                hint: "Ensure that not more than one source row matches any one target row.");
        }

        if (batch is null)
        {
            return action is ChangingRun change ? change.ChangeMatched(row, latest: default) : ((InsertingRun)action).Insert(row);
        }

        batch.Add(KeptRows.Take(source), action, shape.Clauses[first].Action == MergeAction.Delete, key.Written);
        return batch.IsFull ? batch.Apply() : null;
    }

    private bool IsFirstChange(uint space) =>
        (changed.GetValueOrDefault(space) ?? (changed[space] = new FoundKeys(unique: true))).Add(key.Written.ToArray())
        && !Context.Changed.HasOwn(space, key.Written);
}
