using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Execution;

/// <summary>A compiled write of a view with INSTEAD OF triggers.</summary>
/// <param name="OldSlots">Places of the view's columns in the source's row; null for INSERT.</param>
/// <param name="Values">Over the source's row; for INSERT one for each column.</param>
/// <param name="Checks">The check options of the views above, over the row that the triggers give.</param>
/// <param name="Returning">Over that row, then the source's.</param>
internal sealed record InsteadOfShape(
    TableTriggers Triggers, TriggerKind Event, CompiledNode Source, int[]? OldSlots, AssignmentShape[] Values, CheckShape[] Checks, Evaluator[] Returning);

/// <summary>Hands each row to the view's triggers, and counts those that they do not answer with NULL. It locks nothing: the statements of the triggers do.</summary>
internal sealed class InsteadOfRun(InsteadOfShape shape, ExecutionContext context) : WriteRun(context, shape.Returning, shape.Returning.Length)
{
    public override Task? Run()
    {
        shape.Triggers.Begin(shape.Event, shape.Values, Context.Triggers);
        using RowSource source = shape.Source.Open(Context);
        while (source.MoveNext())
        {
            Context.CheckCancelled();
            Write(source.Row);
        }

        return null;
    }

    private void Write(Datum[] found)
    {
        Datum[]? old = shape.OldSlots is null ? null : Array.ConvertAll(shape.OldSlots, slot => found[slot]);
        Datum[] row = old is null ? new Datum[shape.Values.Length] : [.. old];
        foreach (AssignmentShape assignment in shape.Values)
        {
            row[assignment.Ordinal] = assignment.Value.Evaluate(found, Context);
        }

        if (!shape.Triggers.Before(shape.Event, old, shape.Event == TriggerKind.Delete ? null : row, shape.Values, Context.Triggers))
        {
            return;
        }

        if (Array.Find(shape.Checks, check => !check.Condition.Holds(row, Context)) is { } broken)
        {
            throw new DbException(SqlStates.WithCheckOptionViolation, $"new row violates check option for view \"{broken.Name}\"");
        }

        AffectedRows++;
        Return([.. row, .. found]);
    }
}
