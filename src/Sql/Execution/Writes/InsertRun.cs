using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sql.Execution;

/// <summary>Compiled INSERT into one space.</summary>
internal sealed record InsertShape(WriteTarget Target, InsertedRows Rows);

/// <summary>INSERT into one space, with what ON CONFLICT asks for.</summary>
internal sealed class InsertRun : InsertingRun
{
    private readonly InsertShape shape;
    private readonly Datum[] row;
    private readonly TupleWriter tuple = new();
    private readonly TupleWriter key = new();
    private readonly PendingRows? pending;
    private readonly PendingUpserts? upserts;
    private FoundKeys? touched;

    /// <summary>The row has met a lock behind its BEFORE triggers. COPY gives it again, and they must not fire twice.</summary>
    private bool isWaiting;

    public InsertRun(InsertShape shape, ExecutionContext context)
        : base(shape.Rows, shape.Target.Table, shape.Target.Triggers, context)
    {
        this.shape = shape;
        row = new Datum[shape.Target.Width];
        if (context.Spread?.Find(shape.Target.SpaceId) is not { } table)
        {
            return;
        }

        if (shape.Rows.Action == ConflictAction.Fail)
        {
            context.Spread.Transaction.Unsent.Add(pending = new PendingRows(table, shape.Target, context));
        }
        else if (!context.CallsRoutines && PendingUpserts.RuleOf(shape, context) is { } rule)
        {
            upserts = new PendingUpserts(table, rule, context, Finish);
        }
    }

    public override int FailedAt => pending?.FailedAt ?? (int)AffectedRows;

    public override bool HasPending => pending is { IsEmpty: false } || upserts is { Count: > 0 };

    /// <inheritdoc cref="PendingRows.HasKeyOf"/>
    public bool HasPendingKeyOf(ReadOnlySpan<byte> stored) => pending?.HasKeyOf(stored) == true;

    public override Task? Complete() => pending?.Send() ?? upserts?.Send();

    public override Task? Insert(Datum[] from)
    {
        if (!isWaiting && !Prepare(from))
        {
            return null;
        }

        Task? wait = Write();
        isWaiting = wait is not null && shape.Target.Triggers is not null;
        return wait;
    }

    /// <summary>Computes the new row. False when a trigger leaves it out.</summary>
    private bool Prepare(Datum[] from)
    {
        for (int i = 0; i < row.Length; i++)
        {
            row[i] = shape.Rows.Values[i].Evaluate(from, Context);
        }

        if (shape.Target.Triggers?.Before(TriggerKind.Insert, null, row, [], Context.Triggers) == false)
        {
            Context.Triggers.Skipped++;
            return false;
        }

        if (shape.Target.Triggers is not null)
        {
            shape.Target.Bound?.RequireAfterTriggers(row, Context);
        }

        return true;
    }

    private Task? Write()
    {
        shape.Target.CompleteNew(row, Context);
        shape.Target.WriteTuple(row, tuple, Context.Transaction);
        return pending is not null ? pending.Add(tuple.Written) ?? Inserted()
            : upserts is not null ? upserts.Add(row, tuple.Written)
            : WriteAlone();
    }

    private Task? WriteAlone()
    {
        WriteResult result = shape.Target.Insert(tuple.Written, shape.Rows.Action, shape.Rows.Arbiter, Context);
        return result.Outcome == WriteOutcome.Duplicate && shape.Rows.Action != ConflictAction.Fail
            ? Resolve(result.Index)
            : Unless(result, shape.Target, row) ?? Inserted();
    }

    /// <summary>Completes a row of <see cref="PendingUpserts"/>.</summary>
    private Task? Finish(Datum[] values, ReadOnlyMemory<byte> written, UpsertOutcome? outcome)
    {
        values.CopyTo(row, 0);
        tuple.Output.Clear();
        tuple.WriteRaw(written.Span);
        if (outcome is not var (isInserted, taken))
        {
            return WriteAlone();
        }

        if (isInserted || shape.Rows.Action == ConflictAction.Nothing)
        {
            return isInserted ? Inserted() : null;
        }

        shape.Target.WriteKeyOf(taken.Span, key);
        return shape.Rows.Action == ConflictAction.Replace
            ? Replace(shape.Target.Table.PrimaryIndex!, key.Written.ToArray(), taken.Span)
            : Update(key.Written.ToArray(), taken.Span);
    }

    private Task? Inserted()
    {
        AffectedRows++;
        Touch();
        shape.Target.NoteInserted(row, tuple.Written, Context);
        Return(row);
        return null;
    }

    /// <summary>DO UPDATE must not meet a row that the same command wrote.</summary>
    private void Touch()
    {
        if (shape.Rows.Action == ConflictAction.Update)
        {
            touched ??= new FoundKeys(true);
            shape.Target.WriteKey(row, key);
            touched.Add(key.Written.ToArray());
        }
    }

    private Task? Resolve(IndexDef? taken)
    {
        TableIndex index = shape.Target.IndexOf(taken);
        if (shape.Rows.Arbiter is { } arbiter && arbiter.Storage.Id != index.Storage.Id)
        {
            // the index that the statement names decides, whichever was looked at first
            index = !arbiter.IsExclusion && IsTaken(arbiter) ? arbiter : throw shape.Target.UniqueViolation(taken, row, Context);
        }

        if (shape.Rows.Action == ConflictAction.Nothing)
        {
            // 40001 when the row in the way is one that the transaction cannot see
            return Context.Transaction.KeepsView && !index.IsExclusion ? LockTaken(index, out _, out _) : null;
        }

        Task? wait = LockTaken(index, out byte[] takenKey, out ReadOnlySpan<byte> old);
        if (wait is not null)
        {
            return wait;
        }

        return shape.Rows.Action == ConflictAction.Replace ? Replace(index, takenKey, old) : Update(takenKey, old);
    }

    private bool IsTaken(TableIndex index)
    {
        WriteKeyIn(index);
        bool isExempt = index.Storage.NullsAreEqual ? index.IsPartial && row[index.Parts[0].Ordinal].IsNull : index.Parts.Any(part => row[part.Ordinal].IsNull);
        return !isExempt && Context.TryGetLatest(shape.Target.SpaceId, index.Storage.Id, key.Written, out _);
    }

    /// <summary>The new row's key in an index.</summary>
    private void WriteKeyIn(TableIndex index)
    {
        ColumnCodec[] codecs = TableCodecs.OfKey(shape.Target.Table, index);
        key.Begin(index.Parts.Count);
        for (int i = 0; i < codecs.Length; i++)
        {
            codecs[i].Write(row[index.Parts[i].Ordinal], key.Output);
        }
    }

    /// <summary>Locks the row in the way and reads its newest version.</summary>
    private Task? LockTaken(TableIndex index, out byte[] takenKey, out ReadOnlySpan<byte> old)
    {
        takenKey = [];
        old = default;
        if (index.IsPrimary)
        {
            shape.Target.WriteKey(row, key);
            takenKey = key.Written.ToArray();
            return Unless(Context.LockRow(shape.Target.SpaceId, takenKey, isShown: true, out old), shape.Target, row);
        }

        WriteKeyIn(index);
        if (!Context.TryGetLatest(shape.Target.SpaceId, index.Storage.Id, key.Written, out ReadOnlySpan<byte> taken))
        {
            return Again();
        }

        shape.Target.WriteKeyOf(taken, key);
        takenKey = key.Written.ToArray();
        return Unless(Context.LockRow(shape.Target.SpaceId, takenKey, isShown: true, out old), shape.Target, row);
    }

    /// <summary>DO REPLACE: the row in the way becomes the new row, or goes when it has another primary key. What is in the way of other indexes is an error.</summary>
    private Task? Replace(TableIndex index, byte[] takenKey, ReadOnlySpan<byte> old)
    {
        if (index.IsPrimary)
        {
            shape.Target.NoteReplaced(old, tuple.Written, Context);
        }
        else
        {
            shape.Target.NoteDeleted(old, Context);
        }

        if (!index.IsPrimary && Unless(Context.Delete(shape.Target.SpaceId, takenKey), shape.Target, row) is { } locked)
        {
            return locked;
        }

        WriteResult result = index.IsPrimary
            ? shape.Target.Update(takenKey, tuple.Written, Context)
            : shape.Target.Insert(tuple.Written, ConflictAction.Fail, null, Context);
        return Unless(result, shape.Target, row) ?? Inserted();
    }

    /// <summary>DO UPDATE SET over the row in the way (first half) and the proposed row (second half).</summary>
    private Task? Update(byte[] takenKey, ReadOnlySpan<byte> old)
    {
        if (touched?.Contains(takenKey) == true || Context.Changed.HasOwn(shape.Target.SpaceId, takenKey))
        {
            throw new DbException(SqlStates.CardinalityViolation, "ON CONFLICT DO UPDATE command cannot affect row a second time",
                hint: "Ensure that no rows proposed for insertion within the same command have duplicate constrained values.");
        }

        int width = shape.Target.Width;
        var both = new Datum[2 * width];
        shape.Target.Decoder.Decode(old, both);
        row.CopyTo(both, width);
        shape.Target.Guard(CheckKind.TakenRow, both, Context);
        shape.Target.Guard(CheckKind.TakenThroughView, both, Context);
        if (shape.Rows.Where is not null && !shape.Rows.Where.Holds(both, Context))
        {
            return null;
        }

        if (shape.Target.Triggers is not null)
        {
            return UpdateWhole(shape.Target, takenKey, old, (shape.Rows.Assignments, both), CheckKind.ChangedRow, out Datum[]? written) ?? Updated(takenKey, written);
        }

        Datum[] changed = both.AsSpan(0, width).ToArray();
        var values = new Datum[shape.Rows.Assignments.Length];
        for (int i = 0; i < values.Length; i++)
        {
            values[i] = shape.Rows.Assignments[i].Value.Evaluate(both, Context);
            changed[shape.Rows.Assignments[i].Ordinal] = values[i];
        }

        shape.Target.Bound?.RequireAfterConflict(changed, Context);
        shape.Target.Complete(changed, shape.Rows.Assignments, values, Context, CheckKind.ChangedRow);
        shape.Target.WriteChanged(old, shape.Rows.Assignments, values, tuple, Context);
        return WriteUpdate(shape.Target, takenKey, tuple.Written) ?? Updated(takenKey, changed);
    }

    /// <param name="changed">Null when a trigger has left the row as it is.</param>
    private Task? Updated(byte[] takenKey, Datum[]? changed)
    {
        if (changed is not null)
        {
            AffectedRows++;
            (touched ??= new FoundKeys(true)).Add(takenKey);
            Return(changed, isConflict: true);
        }

        return null;
    }
}
