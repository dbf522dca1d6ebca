using Picodata.Core;
using Picodata.Sql.Commands;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Execution;

/// <summary>What one statement has done to triggers. The session fires those that wait when the statement's own writes, and its foreign keys, are done.</summary>
internal sealed class PendingTriggers(EvaluationContext evaluation, StatementMemory memory)
{
    private readonly bool isReplica = evaluation.Settings?.Get("session_replication_role") == "replica";

    public ITriggerCalls Calls { get; } = evaluation.Feature<ITriggerCalls>();

    /// <summary>AFTER triggers for rows, in the order of the rows.</summary>
    public List<TriggerEvent> OfRows { get; } = [];

    /// <summary>AFTER triggers for the statement, in the order in which its parts began.</summary>
    public List<TriggerEvent> OfStatement { get; } = [];

    /// <summary>The writes that have begun, with their rows where a trigger wants them.</summary>
    public Dictionary<(uint Table, TriggerKind Event), ChangedRows?> Begun { get; } = [];

    /// <summary>New rows that a BEFORE trigger has left out.</summary>
    public long Skipped { get; set; }

    /// <summary>An estimate of its memory.</summary>
    public long Bytes { get; private set; }

    /// <param name="firing">As <see cref="StoredTrigger.Firing"/>.</param>
    public bool Fires(char firing) => firing == 'A' || firing == (isReplica ? 'R' : 'O');

    public void Charge(long bytes)
    {
        Bytes += bytes;
        memory.Charge(bytes);
    }
}

/// <summary>The triggers of a table as its writes fire them. Rows are arrays whose slots are the ordinals of the table's columns. Immutable.</summary>
internal sealed class TableTriggers
{
    private const int EventBytes = 96;

    private readonly TableDef table;
    private readonly TriggerCall[] calls;

    /// <summary>The ordinal of each field of NEW and OLD.</summary>
    private readonly int[] visible;

    /// <summary>For a leaf of a routed table: the triggers of that table, and the way to its rows. Else null.</summary>
    private readonly (TableTriggers Triggers, NamedColumns Columns)? routed;

    private TableTriggers(TableDef table, (TableTriggers, NamedColumns)? routed)
    {
        (this.table, this.routed) = (table, routed);
        calls = [.. table.Triggers.Where(trigger => !trigger.IsInherited).Select(trigger => new TriggerCall(trigger, (Relation?)table.View ?? table))];
        visible = [.. Enumerable.Range(0, table.Columns.Count).Where(ordinal => !table.Columns[ordinal].IsHidden)];
    }

    /// <summary>Null for a table without triggers.</summary>
    public static TableTriggers? Of(TableDef table) => table.Triggers.Count == 0 ? null : new TableTriggers(table, null);

    /// <summary>For a routed table: the row triggers of one leaf, which also fill the transition tables of this one.</summary>
    public TableTriggers OfLeaf(TableDef store, NamedColumns columns) => new(store, (this, columns));

    /// <summary>Whether a trigger is about one of these events.</summary>
    public bool Has(TriggerKind events) => Array.Exists(calls, call => (call.Trigger.Kind & events) != 0);

    /// <summary>Before the first row: fires the triggers of the statement, once for a table and an event.</summary>
    /// <param name="assigned">Of an UPDATE.</param>
    public void Begin(TriggerKind kind, AssignmentShape[] assigned, PendingTriggers pending)
    {
        bool keepsRows = Array.Exists(calls, call => call.Tables.Count > 0 && call.Trigger.Kind.HasFlag(kind));
        if (routed is not null || !pending.Begun.TryAdd((table.Oid, kind), keepsRows ? new ChangedRows([], []) : null))
        {
            return;
        }

        foreach (TriggerCall call in calls.Where(call => !call.Trigger.Kind.HasFlag(TriggerKind.Row) && Concerns(call.Trigger, kind, assigned, pending)))
        {
            var cause = new TriggerEvent(call, kind, Datum.Null, Datum.Null, pending.Begun[(table.Oid, kind)]);
            if (!pending.Calls.Holds(cause))
            {
                continue;
            }

            if (call.Trigger.Kind.HasFlag(TriggerKind.Before))
            {
                pending.Calls.Fire(cause);
            }
            else
            {
                pending.OfStatement.Add(cause);
            }
        }
    }

    /// <summary>Fires the BEFORE triggers for a row, or the INSTEAD OF triggers of a view, which may change the new one. False when one says that the row is to be left out.</summary>
    /// <param name="old">Null for INSERT.</param>
    /// <param name="row">Null for DELETE.</param>
    public bool Before(TriggerKind kind, Datum[]? old, Datum[]? row, AssignmentShape[] assigned, PendingTriggers pending)
    {
        foreach (TriggerCall call in calls)
        {
            if (!call.Trigger.Kind.HasFlag(TriggerKind.Row | (table.View is null ? TriggerKind.Before : TriggerKind.Instead))
                || !Concerns(call.Trigger, kind, assigned, pending))
            {
                continue;
            }

            var cause = new TriggerEvent(call, kind, Record(old, call), Record(row, call));
            Datum returned = pending.Calls.Holds(cause) ? pending.Calls.Fire(cause) : row is null ? cause.Old : cause.New;
            if (returned.IsNull)
            {
                return false;
            }

            for (int i = 0; row is not null && i < visible.Length; i++)
            {
                row[visible[i]] = returned.AsRecord[i];
            }
        }

        return true;
    }

    /// <summary>Notes a row that was written, for the AFTER triggers. Their conditions are looked at now.</summary>
    public void After(TriggerKind kind, Datum[]? old, Datum[]? row, AssignmentShape[] assigned, PendingTriggers pending)
    {
        if (routed is var (whole, columns) && pending.Begun[(whole.table.Oid, kind)] is not null)
        {
            whole.KeepChange(kind, old is null ? null : columns.ToNamed(old), row is null ? null : columns.ToNamed(row), pending);
        }

        QueueAfter(kind, old, row, assigned, pending, routed is null ? KeepChange(kind, old, row, pending) : null);
    }

    /// <summary>Adds a written row to the transition tables. Returns its records; null when no trigger has such tables.</summary>
    public (Datum Old, Datum New)? KeepChange(TriggerKind kind, Datum[]? old, Datum[]? row, PendingTriggers pending)
    {
        ChangedRows? changes = pending.Begun[(table.Oid, kind)];
        (Datum Old, Datum New)? kept = changes is null ? null : Keep(old, row, pending);
        changes?.Old.AddRange(old is null ? [] : [kept!.Value.Old.AsRecord]);
        changes?.New.AddRange(row is null ? [] : [kept!.Value.New.AsRecord]);
        return kept;
    }

    /// <summary>As <see cref="After"/>, without the transition tables.</summary>
    public void QueueAfter(
        TriggerKind kind, Datum[]? old, Datum[]? row, AssignmentShape[] assigned, PendingTriggers pending,
        (Datum Old, Datum New)? kept = null)
    {
        foreach (TriggerCall call in calls)
        {
            if ((call.Trigger.Kind & (TriggerKind.Row | TriggerKind.Before)) != TriggerKind.Row || !Concerns(call.Trigger, kind, assigned, pending))
            {
                continue;
            }

            kept ??= Keep(old, row, pending);
            var cause = new TriggerEvent(call, kind, kept.Value.Old, kept.Value.New, pending.Begun.GetValueOrDefault((table.Oid, kind)));
            if (pending.Calls.Holds(cause))
            {
                pending.Charge(EventBytes);
                pending.OfRows.Add(cause);
            }
        }
    }

    private (Datum Old, Datum New) Keep(Datum[]? old, Datum[]? row, PendingTriggers pending)
    {
        pending.Charge(StatementMemory.SizeOf(old) + StatementMemory.SizeOf(row));
        return (Record(old, calls[0]), Record(row, calls[0]));
    }

    private bool Concerns(StoredTrigger trigger, TriggerKind kind, AssignmentShape[] assigned, PendingTriggers pending) =>
        trigger.Kind.HasFlag(kind) && pending.Fires(trigger.Firing)
        && (kind != TriggerKind.Update || trigger.Columns.Count == 0 || assigned.Any(assignment => trigger.Columns.Contains(table.Columns[assignment.Ordinal].Name)));

    private Datum Record(Datum[]? row, TriggerCall call) => row is null ? Datum.Null : Datum.Record(Array.ConvertAll(visible, ordinal => row[ordinal]), call.Row.Shape);
}

public sealed partial class ExecutionContext
{
    /// <summary>Null while the execution has not come to a table with triggers.</summary>
    internal PendingTriggers? PendingTriggers { get; set; }

    internal PendingTriggers Triggers => PendingTriggers ??= new PendingTriggers(Evaluation, Memory);
}
