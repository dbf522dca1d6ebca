using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sql.Execution;

/// <summary>Compiled UPDATE and DELETE of rows in one space.</summary>
/// <param name="Mover">Null when no row can leave its leaf.</param>
internal sealed record ChangeShape(WriteTarget Target, ChangedRowsShape Rows, RowMover? Mover = null)
{
    /// <summary>Null unless checks or returning need the table's row decoded.</summary>
    public RowDecoder? WholeRow { get; } = (Rows.IsDelete ? Target.HasGuards : Target.HasChecks) || Rows.Returning.Length > 0 ? Target.Decoder : null;

    /// <summary>True for an UPDATE of a unique key whose rows stay in their space.</summary>
    public bool BatchesKeys { get; } = Mover is null && Rows.Assignments.Any(one => Target.Table.IsInUniqueKey(one.Ordinal));
}

/// <summary>
/// UPDATE and DELETE of found rows in one space. Each row is locked and must still be what the view showed, else the statement runs again
/// on the newest rows: that is READ COMMITTED's second look at the condition.
/// </summary>
internal sealed class ChangeRun : ChangingRun
{
    private readonly ChangeShape shape;
    private readonly bool isDelete;
    private readonly TupleWriter key = new();
    private readonly TupleWriter tuple = new();
    private readonly Datum[] values;
    private readonly Datum[] whole;
    private readonly FoundKeys seen;

    /// <summary>For a spread table, many rows are changed at a time: each question to another place takes its time.</summary>
    private readonly FoundRows? batch;

    /// <summary>MERGE has none, because its actions must keep their order.</summary>
    private PendingRows? updates;

    public ChangeRun(ChangeShape shape, ExecutionContext context)
        : base(shape.Rows, shape.Target.Triggers, context)
    {
        this.shape = shape;
        isDelete = shape.Rows.IsDelete;
        values = new Datum[shape.Rows.Assignments.Length];
        whole = new Datum[shape.Target.Width + (shape.Rows.Returning.Length > 0 ? shape.Rows.Source.Width : 0)];
        seen = new FoundKeys(shape.Rows.MayRepeat);
        batch = FoundRows.Of(shape.Target.SpaceId, context);
    }

    /// <summary>Completes the batches of other partitions, whose rows were found before those that this run is about to change.</summary>
    public Func<ChangeRun, Task?>? Earlier { get; init; }

    public override bool HasPending => updates is { IsEmpty: false };

    public override Task? Take(RowSource source)
    {
        Task? again = null;
        if (shape.Rows.Locator.WriteKey(source.Row, key) is null || Context.LeavesAlone(shape.Target.SpaceId, key.Written, out again)
            || (shape.Rows.MayRepeat && !seen.Add(key.Written.ToArray())))
        {
            return again;
        }

        if (batch is null)
        {
            return Earlier?.Invoke(this) ?? LockFound(shape.Target, key.Written, out ReadOnlySpan<byte> latest)
                ?? (isDelete ? Delete(source.Row, latest) : Update(source.Row, latest));
        }

        batch.Add(KeptRows.Take(source), key.Written);
        return batch.IsFull || shape.Rows.Source.SeesEarlierRows ? Earlier?.Invoke(this) ?? Complete() : null;
    }

    public override Task? Complete() =>
        batch is null ? null : InOrder(this, run => run.Change(run.batch!), (run, _) => run.updates!.Send());

    public override Task? ChangeMatched(Datum[] row, ReadOnlySpan<byte> latest)
    {
        shape.Rows.Locator.WriteKey(row, key);
        if (latest.IsEmpty && LockFound(shape.Target, key.Written, out latest) is { } wait)
        {
            return wait;
        }

        shape.WholeRow?.Decode(latest, whole);
        shape.Target.Guard(CheckKind.TakenRow, whole, Context);
        return isDelete ? Delete(row, latest) : Update(row, latest);
    }

    protected override Task? WriteUpdate(WriteTarget target, ReadOnlySpan<byte> oldPrimaryKey, ReadOnlySpan<byte> changed) =>
        updates is null ? base.WriteUpdate(target, oldPrimaryKey, changed) : updates.Add(changed, oldPrimaryKey);

    private Task? Change(FoundRows found)
    {
        if (shape.BatchesKeys && updates is null)
        {
            Context.Spread!.Transaction.Unsent.Add(updates = new PendingRows(found.Table, shape.Target, Context));
        }

        Task? wait = found.Lock(isDelete ? RowLockMode.Update : RowLockMode.NoKeyUpdate, isDelete, out var latest);
        ComingRows coming = ComingRows.Show(found.Rows, shape.Rows.Window, Context);
        for (int i = 0; i < found.Rows.Count && wait is null; i++)
        {
            Context.CheckCancelled();
            Context.RequireUnchanged(shape.Target.SpaceId, found.Keys[i].Span); // by the trigger of an earlier row
            coming.Next = i + 1;
            key.Output.Clear();
            key.WriteRaw(found.Keys[i].Span);
            wait = isDelete ? Delete(found.Rows[i], latest[i].Span) : Update(found.Rows[i], latest[i].Span);
        }

        found.Clear();
        return wait ?? updates?.Send();
    }

    private Task? Update(Datum[] row, ReadOnlySpan<byte> latest)
    {
        if (shape.Target.Triggers is not null || shape.Mover is not null)
        {
            return UpdateWhole(shape.Target, key.Written, latest, (shape.Rows.Assignments, row), CheckKind.NewRow, out Datum[]? changed, shape.Mover) ?? Done(row, changed);
        }

        shape.WholeRow?.Decode(latest, whole);
        for (int i = 0; i < values.Length; i++)
        {
            whole[shape.Rows.Assignments[i].Ordinal] = values[i] = shape.Rows.Assignments[i].Value.Evaluate(row, Context);
        }

        shape.Target.CompleteChanged(whole, latest, shape.Rows.Assignments, values, Context);
        shape.Target.WriteChanged(latest, shape.Rows.Assignments, values, tuple, Context);
        return WriteUpdate(shape.Target, key.Written, tuple.Written) ?? Done(row);
    }

    private Task? Delete(Datum[] row, ReadOnlySpan<byte> latest)
    {
        if (shape.Target.Triggers is not null)
        {
            return DeleteWithTriggers(shape.Target, key.Written, latest, out Datum[]? deleted) ?? Done(row, deleted);
        }

        shape.WholeRow?.Decode(latest, whole);
        shape.Target.NoteDeleted(latest, Context);
        return Unless(Context.Delete(shape.Target.SpaceId, key.Written), shape.Target, whole) ?? Done(row);
    }

    /// <param name="written">Null when a trigger has left the row out.</param>
    private Task? Done(Datum[] row, Datum[]? written)
    {
        written?.CopyTo(whole, 0);
        return written is null ? null : Done(row);
    }

    private Task? Done(Datum[] row)
    {
        AffectedRows++;
        if (Returned is not null)
        {
            row.AsSpan(0, shape.Rows.Source.Width).CopyTo(whole.AsSpan(shape.Target.Width));
            Return(whole);
        }

        return null;
    }
}

/// <summary>Compiled UPDATE and DELETE of one row by its primary key.</summary>
/// <param name="Needed">Decodes the columns that filter, assignments, checks and returning read.</param>
/// <param name="Assignments">Sorted by ordinal; null for DELETE.</param>
internal sealed record PointShape(
    WriteTarget Target, KeyShape Key, Evaluator? Filter, AssignmentShape[]? Assignments, RowDecoder Needed, Evaluator[] Returning)
{
    /// <summary>The client learns more of the old row than that it was there: whether a condition held, or values.</summary>
    public bool TellsValues { get; } = Filter is not null || Returning.Length > 0;
}

/// <summary>
/// UPDATE and DELETE of one row without a view: the row is locked first and then read in its newest version, which is what
/// READ COMMITTED would come to.
/// </summary>
internal sealed class PointRun(PointShape shape, ExecutionContext context) : WriteRun(context, shape.Returning, shape.Returning.Length)
{
    public override Task? Run()
    {
        shape.Target.Triggers?.Begin(shape.Assignments is null ? TriggerKind.Delete : TriggerKind.Update, shape.Assignments ?? [], Context.Triggers);
        TupleWriter key = Context.Writer;
        Task? again = null;
        if (!shape.Key.TryWrite([], key, Context) || Context.LeavesAlone(shape.Target.SpaceId, key.Written, out again))
        {
            return again;
        }

        WriteResult locked = Context.LockRow(shape.Target.SpaceId, key.Written, shape.TellsValues, out ReadOnlySpan<byte> latest);
        if (locked.Outcome != WriteOutcome.Done)
        {
            return locked.Outcome == WriteOutcome.Gone ? null : Unless(locked, shape.Target, null);
        }

        var row = new Datum[shape.Target.Width];
        shape.Needed.Decode(latest, row);
        if (shape.Filter is not null && !shape.Filter.Holds(row, Context))
        {
            return null;
        }

        return shape.Target.Triggers is not null ? WithTriggers(key, latest, row)
            : shape.Assignments is null ? Delete(key, latest, row) : Update(key, latest, row, shape.Assignments);
    }

    private Task? WithTriggers(TupleWriter key, ReadOnlySpan<byte> latest, Datum[] row)
    {
        Task? wait = shape.Assignments is null
            ? DeleteWithTriggers(shape.Target, key.Written, latest, out Datum[]? written)
            : UpdateWhole(shape.Target, key.Written, latest, (shape.Assignments, row), CheckKind.NewRow, out written);
        if (written is not null)
        {
            AffectedRows++;
            Return(written);
        }

        return wait;
    }

    private Task? Delete(TupleWriter key, ReadOnlySpan<byte> latest, Datum[] row)
    {
        shape.Target.NoteDeleted(latest, Context);
        Task? wait = Unless(Context.Delete(shape.Target.SpaceId, key.Written), shape.Target, row);
        if (wait is null)
        {
            AffectedRows++;
            Return(row);
        }

        return wait;
    }

    private Task? Update(TupleWriter key, ReadOnlySpan<byte> latest, Datum[] row, AssignmentShape[] assignments)
    {
        AssignedValues buffer = default;
        Span<Datum> values = assignments.Length <= AssignedValues.Capacity ? ((Span<Datum>)buffer)[..assignments.Length] : new Datum[assignments.Length];
        for (int i = 0; i < values.Length; i++)
        {
            values[i] = assignments[i].Value.Evaluate(row, Context);
        }

        for (int i = 0; i < values.Length; i++)
        {
            row[assignments[i].Ordinal] = values[i];
        }

        shape.Target.CompleteChanged(row, latest, assignments, values, Context);
        TupleWriter tuple = Context.TupleWriter;
        shape.Target.WriteChanged(latest, assignments, values, tuple, Context);
        Task? wait = WriteUpdate(shape.Target, key.Written, tuple.Written);
        if (wait is null)
        {
            AffectedRows++;
            Return(row);
        }

        return wait;
    }

    /// <summary>Room for a few new values on the stack.</summary>
    [System.Runtime.CompilerServices.InlineArray(Capacity)]
    private struct AssignedValues
    {
        public const int Capacity = 4;

        private Datum first;
    }
}
