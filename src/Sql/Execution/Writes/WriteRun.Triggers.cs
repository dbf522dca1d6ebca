using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql.Execution;

// UPDATE and DELETE of a locked row that is decoded as a whole: for triggers, which may change any column, or to move it to another leaf.
internal abstract partial class WriteRun
{
    /// <summary>Null when done; else what to wait for before the statement is run again.</summary>
    /// <param name="set">The assignments, and the row that they are computed over.</param>
    /// <param name="kind">Of the policies that the new row must pass.</param>
    /// <param name="changed">The new row; null when a trigger has left the row as it is.</param>
    /// <param name="mover">Null when the row has to stay in its table.</param>
    protected Task? UpdateWhole(
        WriteTarget target, ReadOnlySpan<byte> key, ReadOnlySpan<byte> latest, (AssignmentShape[] Assignments, Datum[] Over) set, CheckKind kind, out Datum[]? changed,
        RowMover? mover = null)
    {
        var old = new Datum[target.Width];
        target.Decoder.Decode(latest, old);
        Datum[] row = [.. old];
        foreach (AssignmentShape assignment in set.Assignments)
        {
            row[assignment.Ordinal] = assignment.Value.Evaluate(set.Over, Context);
        }

        changed = null;
        if (target.Triggers?.Before(TriggerKind.Update, old, row, set.Assignments, Context.Triggers) == false)
        {
            return null;
        }

        if (kind == CheckKind.ChangedRow)
        {
            target.Bound?.RequireAfterConflict(row, Context);
        }
        else if (mover is not null && !target.Bound!.Holds(row, Context))
        {
            Task? blocked = mover.Move(target, key, latest, (old, row), Context, out bool isMoved);
            changed = isMoved ? row : null;
            return blocked;
        }

        target.Complete(row, [], [], Context, kind);

        // a field that nobody has touched keeps its bytes
        AssignmentShape[] written =
        [
            .. Enumerable.Range(0, row.Length).Where(i => !RowIdentity.Same(old[i], row[i]) || Array.Exists(set.Assignments, assignment => assignment.Ordinal == i))
                .Select(ordinal => new AssignmentShape(ordinal, null!)),
        ];
        TupleWriter tuple = Context.TupleWriter;
        target.WriteChanged(latest, written, Array.ConvertAll(written, one => row[one.Ordinal]), tuple, Context);
        if (WriteUpdate(target, key, tuple.Written) is { } wait)
        {
            return wait;
        }

        changed = row;
        target.Triggers?.After(TriggerKind.Update, old, row, set.Assignments, Context.Triggers);
        return null;
    }

    /// <summary>Null when done; else what to wait for before the statement is run again.</summary>
    /// <param name="deleted">The old row; null when a trigger has kept it.</param>
    protected Task? DeleteWithTriggers(WriteTarget target, ReadOnlySpan<byte> key, ReadOnlySpan<byte> latest, out Datum[]? deleted)
    {
        var old = new Datum[target.Width];
        target.Decoder.Decode(latest, old);
        deleted = null;
        if (!target.Triggers!.Before(TriggerKind.Delete, old, null, [], Context.Triggers))
        {
            return null;
        }

        target.NoteDeleted(latest, Context);
        if (Unless(Context.Delete(target.SpaceId, key), target, old) is { } wait)
        {
            return wait;
        }

        target.Triggers.After(TriggerKind.Delete, deleted = old, null, [], Context.Triggers);
        return null;
    }
}
