using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Execution;

/// <summary>Compiled MERGE.</summary>
internal sealed record MergeShape(CompiledNode Source, RowLocator Locator, MergeClauseShape[] Clauses);

/// <summary>One compiled WHEN.</summary>
/// <param name="Begin">Gives an <see cref="InsertingRun"/>, a <see cref="ChangingRun"/>, or null for DO NOTHING.</param>
internal sealed record MergeClauseShape(bool IsMatched, Evaluator? Condition, Func<ExecutionContext, WriteRun?> Begin);

/// <summary>MERGE: hands each joined row to the first clause that applies. 21000 when a row of the table would be changed twice.</summary>
internal sealed class MergeRun(MergeShape shape, ExecutionContext context) : WriteRun(context, [], 0)
{
    private readonly TupleWriter key = new();
    private readonly Dictionary<uint, FoundKeys> changed = [];

    public override Task? Run()
    {
        WriteRun?[] actions = Array.ConvertAll(shape.Clauses, clause => clause.Begin(Context));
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
