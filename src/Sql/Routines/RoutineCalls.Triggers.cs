using Picodata.Core;
using Picodata.Sql.Execution;

namespace Picodata.Sql.Routines;

// Functions as triggers call them.
internal sealed partial class RoutineCalls
{
    private readonly Dictionary<StoredTrigger, KeptBody> conditions = [];

    /// <summary>The innermost trigger that runs; null when none does.</summary>
    public TriggerEvent? Firing { get; private set; }

    /// <summary>Triggers that run inside of each other now.</summary>
    public int TriggerDepth { get; private set; }

    /// <summary>Runs the writes of a foreign key's action. PostgreSQL does that in a trigger, so BEFORE triggers are nested.</summary>
    public T InKeyAction<T>(Func<T> write)
    {
        TriggerDepth++;
        try
        {
            return write();
        }
        finally
        {
            TriggerDepth--;
        }
    }

    /// <summary>Whether the condition of WHEN is true, or there is none.</summary>
    public bool Holds(TriggerEvent cause)
    {
        if (cause.Call.Trigger is not { When: { } when } trigger)
        {
            return true;
        }

        if (!conditions.TryGetValue(trigger, out KeptBody? condition))
        {
            Keep(conditions, trigger, condition = new KeptBody(TriggerCall.ConditionOf(when)));
        }

        var frame = new RoutineFrame(this, cause.Call.Called, condition);
        (frame.Types[0], frame.Values[0], frame.Types[1], frame.Values[1]) = (cause.Call.Row, cause.New, cause.Call.Row, cause.Old);
        return frame.Evaluate(condition.Body.Statements[0], new VariableType(SqlType.Bool)) is { IsNull: false, AsBool: true };
    }

    /// <summary>Runs the trigger's function; gives the row that it returns, or NULL.</summary>
    public Datum Fire(TriggerEvent cause)
    {
        (StoredTrigger trigger, Relation table) = (cause.Call.Trigger, cause.Call.Table);
        var frame = new RoutineFrame(this, cause.Call.Called, KeptOf(cause.Call.Called)) { Tables = cause.Call.Tables };
        int count = trigger.Arguments.Count;
        ReadOnlySpan<Datum> values =
        [
            cause.New, cause.Old, Datum.Text(trigger.Name), Datum.Text(trigger.Timing), Datum.Text(trigger.Level), Datum.Text(StoredTrigger.EventName(cause.Event)), Datum.Int(table.Oid),
            Datum.Text(table.Name), Datum.Text(table.Name), Datum.Text(table.Schema), Datum.Int(count),
            count == 0 ? Datum.Null : Datum.Array(new DatumArray(SqlType.Text, [.. trigger.Arguments.Select(Datum.Text)], [count], [0])),
        ];
        for (int i = 0; i < values.Length; i++)
        {
            // FOUND stands before them
            (frame.Types[i + 1], frame.Values[i + 1]) = (PlParser.TriggerVariables[i].Type ?? cause.Call.Row, values[i]);
        }

        (TriggerEvent? outer, Firing) = (Firing, cause);
        TriggerDepth++;
        try
        {
            return Run(frame, asksRight: false);
        }
        finally
        {
            (Firing, TriggerDepth) = (outer, TriggerDepth - 1);
        }
    }
}
