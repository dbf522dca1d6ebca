using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Execution;

/// <summary>A trigger on its table as one catalog has it. Immutable.</summary>
internal sealed class TriggerCall
{
    public TriggerCall(StoredTrigger trigger, Relation table)
    {
        (Trigger, Table, Row) = (trigger, table, new VariableType(CompositeType.RowTypeOf(table)));
        Called = new CalledFunction(trigger.Function, [], Row)
        {
            Signature = $"{Identifiers.Quote(trigger.Function.Name)}()",
            Variant = $"{trigger.Id} {trigger.OldRows} {trigger.NewRows} "
                + $"{string.Join(',', Row.Columns!.Select(column => $"{column.Name} {column.Type.Oid}"))}",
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
        return new RoutineBody([new("new", 0), new("old", 1)], [condition], null, NameConflict.Error)
        {
            ParameterCount = 0,
            IsKeptText = true,
        };
    }

    private VirtualTableDef[] Transition(string? name, bool isNew) => name is null ? [] :
    [
        new VirtualTableDef
        {
            Oid = 0,
            Schema = "",
            Name = name,
            IsTransition = true,
            Columns = [.. Row.Columns!.Select((column, i) => new ColumnDef(column.Name, column.Type) { Ordinal = i })],
            Rows = scan => ((ISessionCatalog)scan.Session!).Evaluation!.Feature<ITriggerCalls>()
                .Firing?.Changes is { } changes ? isNew ? changes.New : changes.Old : [],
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
    /// <summary>Of a deferred event: the owner whose code has caused it; null for the session's own user.</summary>
    public CodeOwner? Owner { get; init; }
}
