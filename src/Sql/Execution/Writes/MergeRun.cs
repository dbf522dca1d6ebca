using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql.Execution;

/// <summary>Compiled MERGE.</summary>
internal sealed record MergeShape(CompiledNode Source, RowLocator Locator, MergeClauseShape[] Clauses);

/// <summary>One compiled WHEN.</summary>
/// <param name="Begin">Gives an <see cref="InsertingRun"/>, a <see cref="ChangingRun"/>, or null for DO NOTHING.</param>
internal sealed record MergeClauseShape(bool IsMatched, Evaluator? Condition, MergeAction Action, Func<ExecutionContext, WriteRun?> Begin);

/// <summary>MERGE: hands each joined row to the first clause that applies. 21000 when a row of the table would be changed twice.</summary>
internal sealed class MergeRun(MergeShape shape, ExecutionContext context) : WriteRun(context, [], 0)
{
    private readonly TupleWriter key = new();
    private readonly Dictionary<uint, FoundKeys> changed = [];

    public override Task? Run()
    {
        WriteRun?[] actions = BeginActions();
        using RowSource source = shape.Source.Open(Context);
        while (source.MoveNext())
        {
            Context.CheckCancelled();
            if (Apply(source.Row, actions) is { } wait)
            {
                return wait;
            }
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

    private Task? Apply(Datum[] row, WriteRun?[] actions)
    {
        TableDef? holder = shape.Locator.WriteKey(row, key);
        bool isMatched = holder is not null;
        int first = Array.FindIndex(shape.Clauses, clause => clause.IsMatched == isMatched && clause.Condition?.Holds(row, Context) != false);
        return (first < 0 ? null : actions[first]) switch
        {
            null => null,
            InsertingRun insert => insert.Insert(row),
            ChangingRun change when IsFirstChange(holder!.SpaceId) => change.ChangeMatched(row),
            _ => throw new DbException(
                SqlStates.CardinalityViolation, "MERGE command cannot affect row a second time", hint: "Ensure that not more than one source row matches any one target row."),
        };
    }

    private bool IsFirstChange(uint space) =>
        (changed.GetValueOrDefault(space) ?? (changed[space] = new FoundKeys(unique: true))).Add(key.Written.ToArray())
        && !Context.Changed.HasOwn(space, key.Written);
}
