using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Execution;

/// <summary>Compiled MERGE.</summary>
/// <param name="KeySlots">Places of the primary key in the source's row.</param>
internal sealed record MergeShape(WriteTarget Target, CompiledNode Source, int[] KeySlots, MergeClauseShape[] Clauses);

/// <summary>One compiled WHEN.</summary>
/// <param name="Begin">Gives an <see cref="InsertRun"/>, a <see cref="ChangeRun"/>, or null for DO NOTHING.</param>
internal sealed record MergeClauseShape(bool IsMatched, Evaluator? Condition, Func<ExecutionContext, WriteRun?> Begin);

/// <summary>MERGE: hands each joined row to the first clause that applies. 21000 when a row of the table would be changed twice.</summary>
internal sealed class MergeRun(MergeShape shape, ExecutionContext context) : WriteRun(context, [], 0)
{
    private readonly TupleWriter key = new();
    private readonly FoundKeys changed = new(unique: true);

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
        return actions.OfType<InsertRun>().Select(insert => insert.Complete()).FirstOrDefault(wait => wait is not null);
    }

    private Task? Apply(Datum[] row, WriteRun?[] actions)
    {
        bool isMatched = FoundKeys.Write(row, shape.KeySlots, shape.Target.KeyCodecs, key);
        int first = Array.FindIndex(shape.Clauses, clause => clause.IsMatched == isMatched && clause.Condition?.Holds(row, Context) != false);
        return (first < 0 ? null : actions[first]) switch
        {
            null => null,
            InsertRun insert => insert.Insert(row),
            ChangeRun change when changed.Add(key.Written.ToArray()) && !Context.Changed.HasOwn(shape.Target.SpaceId, key.Written) => change.ChangeMatched(row),
            _ => throw new DbException(
                SqlStates.CardinalityViolation, "MERGE command cannot affect row a second time", hint: "Ensure that not more than one source row matches any one target row."),
        };
    }
}
