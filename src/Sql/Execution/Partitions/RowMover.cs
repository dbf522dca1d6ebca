using System.Collections.Concurrent;
using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sql.Execution;

/// <summary>
/// Moves a row that an UPDATE has given the key of another leaf. Row triggers see a DELETE and an INSERT. Foreign keys and transition
/// tables see an UPDATE, as in PostgreSQL 15. Thread-safe.
/// </summary>
internal sealed class RowMover(RoutedTarget routed)
{
    private readonly ConcurrentDictionary<Partition, Evaluator[]> values = new();

    /// <summary>Returns null when done, or what to wait for before the statement runs again.</summary>
    /// <param name="from">The leaf that has the row, which is locked.</param>
    /// <param name="rows">Its old and new values, as rows of that leaf. The new ones become what was written.</param>
    /// <param name="isMoved">False when a trigger has kept the row.</param>
    public Task? Move(
        WriteTarget from, ReadOnlySpan<byte> key, ReadOnlySpan<byte> latest, (Datum[] Old, Datum[] New) rows, ExecutionContext context,
        out bool isMoved)
    {
        isMoved = false;
        NamedColumns own = from.Bound!.Columns!;
        Datum[] named = own.ToNamed(rows.New);
        Partition leaf = routed.Place(named, context);
        WriteTarget to = routed.Of(leaf);
        if (from.Triggers?.Before(TriggerKind.Delete, rows.Old, null, [], context.Triggers) == false)
        {
            return null;
        }

        Datum[] row = NewRow(leaf, named, context);
        var tuple = new TupleWriter();
        to.WriteTuple(row, tuple, context.Transaction);
        to.NoteMoved(from, latest, row, tuple.Written, context);
        WriteResult result = context.Delete(from.SpaceId, key, isMove: true);
        result = result.Outcome == WriteOutcome.Done ? to.Insert(tuple.Written, ConflictAction.Fail, null, context) : result;
        if (WriteRun.WaitFor(result, to, row, context) is { } wait)
        {
            return wait;
        }

        named = to.Bound!.Columns!.ToNamed(row);
        routed.Triggers?.KeepChange(TriggerKind.Update, own.ToNamed(rows.Old), named, context.Triggers);
        from.Triggers?.QueueAfter(TriggerKind.Delete, rows.Old, null, [], context.Triggers);
        to.Triggers?.QueueAfter(TriggerKind.Insert, null, row, [], context.Triggers);
        for (int i = 0; i < rows.New.Length; i++)
        {
            rows.New[i] = own.InNamed(i) is >= 0 and var ordinal ? named[ordinal] : Datum.Null;
        }

        isMoved = true;
        return null;
    }

    private Datum[] NewRow(Partition leaf, Datum[] named, ExecutionContext context)
    {
        WriteTarget to = routed.Of(leaf);
        Datum[] row = Array.ConvertAll(values.GetOrAdd(leaf, routed.ValuesOf), value => value.Evaluate(named, context));
        if (to.Triggers is { } triggers)
        {
            if (!triggers.Before(TriggerKind.Insert, null, row, [], context.Triggers))
            {
                throw new DbException(
                    SqlStates.FeatureNotSupported,
                    "a BEFORE INSERT trigger that skips a row which UPDATE moves to another partition is not supported");
            }

            to.Bound!.RequireAfterTriggers(row, context);
        }

        to.Complete(row, [], [], context, CheckKind.NewRow);
        return row;
    }
}
