using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql.Routines;

/// <summary>A trigger on its table as one catalog has it. Immutable.</summary>
internal sealed class TriggerCall
{
    public TriggerCall(StoredTrigger trigger, Relation table)
    {
        (Trigger, Table, Row) = (trigger, table, new VariableType(CompositeType.RowTypeOf(table)));
        Called = new CalledFunction(trigger.Function, [], Row)
        {
            Signature = $"{SystemViews.Deparser.Identifier(trigger.Function.Name)}()",
            Variant = $"{trigger.Id} {trigger.OldRows} {trigger.NewRows} {string.Join(',', Row.Columns!.Select(column => $"{column.Name} {column.Type.Oid}"))}",
        };
        Tables = [.. Transition(trigger.OldRows, isNew: false), .. Transition(trigger.NewRows, isNew: true)];
    }

    public StoredTrigger Trigger { get; }

    public Relation Table { get; }

    /// <summary>The type of NEW and OLD.</summary>
    public VariableType Row { get; }

    public CalledFunction Called { get; }

    /// <summary>Those of REFERENCING. Plans are kept, so their rows are asked of the session.</summary>
    public IReadOnlyList<VirtualTableDef> Tables { get; }

    /// <summary>The condition of WHEN as a body whose variables are NEW and OLD, in that order.</summary>
    public static RoutineBody ConditionOf(string when)
    {
        var names = new VisibleName(new VisibleName(null, "new", null, 0), "old", null, 1);
        RoutineSql condition = new(0, when, SqlParser.ParseRoutineText($"SELECT ({when}\n)", isStandardBody: false)[0], names);
        return new RoutineBody([new("new", 0), new("old", 1)], [condition], null, NameConflict.Error) { ParameterCount = 0, IsKeptText = true };
    }

    private VirtualTableDef[] Transition(string? name, bool isNew) => name is null ? [] :
    [
        new VirtualTableDef
        {
            Oid = 0,
            Schema = "",
            Name = name,
            Columns = [.. Row.Columns!.Select((column, i) => new ColumnDef(column.Name, column.Type) { Ordinal = i })],
            Rows = scan => ((IRoutineSession)scan.Session!).Evaluation.Feature<RoutineCalls>().Firing?.Changes is { } changes ? isNew ? changes.New : changes.Old : [],
        },
    ];
}

/// <summary>The rows that one kind of write of a statement has taken from a table, and those that it has put there.</summary>
internal sealed record ChangedRows(List<Datum[]> Old, List<Datum[]> New);

/// <summary>One reason for a trigger to fire.</summary>
/// <param name="Event">One of the four.</param>
/// <param name="Old">NULL where there is no such row.</param>
/// <param name="Changes">Null unless the trigger has REFERENCING.</param>
internal sealed record TriggerEvent(TriggerCall Call, TriggerKind Event, Datum Old, Datum New, ChangedRows? Changes = null)
{
    /// <summary>The partition of the row, which the function is told as its table; null where there is none.</summary>
    public TableDef? Leaf { get; init; }

    /// <summary>Of a deferred event: the owner whose code has caused it; null for the session's own user.</summary>
    public CodeOwner? Owner { get; init; }
}

// Functions as triggers call them.
internal sealed partial class RoutineCalls
{
    private readonly Dictionary<StoredTrigger, KeptBody> conditions = [];

    /// <summary>The innermost trigger that runs; null when none does.</summary>
    public TriggerEvent? Firing { get; private set; }

    /// <summary>Triggers that run inside of each other now.</summary>
    public int TriggerDepth { get; private set; }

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
        (StoredTrigger trigger, Relation table) = (cause.Call.Trigger, cause.Leaf ?? cause.Call.Table);
        var frame = new RoutineFrame(this, cause.Call.Called, KeptOf(cause.Call.Called)) { Tables = cause.Call.Tables };
        int count = trigger.Arguments.Count;
        ReadOnlySpan<Datum> values =
        [
            cause.New, cause.Old, Datum.Text(trigger.Name), Datum.Text(trigger.Timing), Datum.Text(trigger.Level), Datum.Text(EventName(cause.Event)), Datum.Int(table.Oid),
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

    public static string EventName(TriggerKind kind) => kind switch
    {
        TriggerKind.Insert => "INSERT",
        TriggerKind.Update => "UPDATE",
        TriggerKind.Delete => "DELETE",
        _ => "TRUNCATE",
    };
}
