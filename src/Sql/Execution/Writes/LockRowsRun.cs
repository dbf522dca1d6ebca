using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sql.Execution;

/// <summary>Compiled FOR UPDATE and FOR SHARE.</summary>
/// <param name="Count">With SKIP LOCKED: rows to lock at most; rows that are skipped do not count. Null for all.</param>
/// <param name="Offset">With SKIP LOCKED: locked rows to leave out.</param>
internal sealed record LockRowsShape(
    CompiledNode Input, RowLocator[] Targets, RowLockWait Waiting, int OutputCount, Evaluator? Count, Evaluator? Offset)
{
    public required RowLockMode Mode { get; init; }

    /// <inheritdoc cref="Plans.LockRowsNode.IsLimited"/>
    public required bool IsLimited { get; init; }
}

/// <summary>FOR UPDATE and FOR SHARE: all rows are found and locked before the first is given.</summary>
internal sealed class LockRowsRun(LockRowsShape shape, ExecutionContext context) : WriteRun(context, [], shape.OutputCount)
{
    private readonly TupleWriter writer = new();

    /// <summary>The rows of a spread table that are not locked yet. A batch has one table, so locks keep their order.</summary>
    private FoundRows? batch;

    public override Task? Run()
    {
        long offset = LimitValues.Offset(shape.Offset, Context);
        long count = LimitValues.Count(shape.Count, Context);
        var kept = new KeptRows(Context);
        using RowSource source = shape.Input.Open(Context);
        while (kept.Rows.Count < count && source.MoveNext())
        {
            Context.CheckCancelled();
            if (LockAll(source.Row, out bool skip) is { } wait)
            {
                return wait;
            }

            if (!skip && --offset < 0)
            {
                kept.Add(KeptRows.Take(source));
            }
        }

        Returned = kept.Rows;
        return LockBatch();
    }

    private Task? LockBatch()
    {
        Task? wait = batch?.Lock(shape.Mode, deletes: false, out _);
        batch?.Clear();
        return wait;
    }

    private Task? LockAll(Datum[] row, out bool skip)
    {
        skip = false;
        foreach (RowLocator target in shape.Targets)
        {
            if (target.WriteKey(row, writer) is not { } table)
            {
                continue;
            }

            ReadOnlySpan<byte> key = writer.Written;
            uint space = table.SpaceId;
            if (Context.LeavesAlone(space, key, out Task? again, shape.IsLimited) || Context.Changed.HasInside(space, key))
            {
                skip = true;
                return again;
            }

            bool waits = shape.Waiting == RowLockWait.Wait;
            if (waits && shape.Targets.Length == 1 && Context.Spread is not null)
            {
                if (batch?.Table.SpaceId != space && LockBatch() is { } earlier)
                {
                    return earlier;
                }

                if ((batch = batch?.Table.SpaceId == space ? batch : FoundRows.Of(space, Context)) is not null)
                {
                    batch.Add(row, key);
                    return batch.IsFull || shape.Input.SeesEarlierRows ? LockBatch() : null;
                }
            }

            // NOWAIT and SKIP LOCKED concern only the locks of rows. These need the table's, which DDL or the rebalancer may hold.
            if (!waits && Context.Transaction.LockTable(space, TableLockMode.Write).Wait is { } tableLock)
            {
                return tableLock;
            }

            WriteResult result = Context.LockFound(space, key, shape.Mode, waits, out _);
            if (result.Outcome == WriteOutcome.MustWait && !waits)
            {
                skip = true;
                return GiveUp(table, result.Wait!);
            }

            if (WaitFor(result, null, null, Context) is { } wait)
            {
                return wait;
            }
        }

        return null;
    }

    /// <summary>Ends the wait for a row under NOWAIT or SKIP LOCKED. Returns the wait instead if it has got the lock meanwhile.</summary>
    private Task? GiveUp(TableDef table, Task wait)
    {
        // The holders are known only while the wait lasts.
        bool isUncertain = Context.Evaluation.IsAway && Context.Transaction.MayWaitForEnded(wait);
        Context.Transaction.StopWaiting();

        // A wait at another replicaset also completes when it is given up.
        if (isUncertain && Context.Spread is null && wait.IsCompletedSuccessfully)
        {
            return wait;
        }

        // Only the home knows whether such a holder is still open. It repeats the statement after the error.
        Context.Evaluation.NeedsHome |= isUncertain;
        return shape.Waiting == RowLockWait.SkipLocked && !isUncertain
            ? null
            : throw new DbException(SqlStates.LockNotAvailable, $"could not obtain lock on row in relation \"{table.Name}\"");
    }
}
