using System.Globalization;
using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using ExecutionContext = Picodata.Sql.Execution.ExecutionContext;

namespace Picodata.Sql.Commands;

/// <summary>Inserts the rows of one COPY FROM STDIN in batches. Each batch is a statement of the transaction.</summary>
internal sealed class CopyRun(IStatementRunner runner, ICommandTransaction transaction, CopyInput input, CachedPlan plan)
{
    private const int RowsBetweenRests = 1024;

    private readonly List<long> lines = [];
    private BulkInsert? bulk;
    private ExecutionContext? ofBatch;
    private long count;

    public CopyFilter? Filter { get; init; }

    /// <summary>The pending triggers of all batches: for triggers, the whole COPY is one statement.</summary>
    public PendingTriggers? Triggers { get; init; }

    /// <summary>A second reader of the data, if its rows have to be counted first. All of it must have arrived.</summary>
    public (CopyInput Input, ISequenceAccess Sequences)? Counter { get; init; }

    /// <summary>The key changes of all batches: a parent row may come after its child.</summary>
    public KeyChanges? KeyChanges => ofBatch?.KeyChanges;

    public async ValueTask<string> RunAsync(ICommandOutput output)
    {
        Queue<ReadOnlyMemory<byte>>? ahead = null;
        if (Counter is var (counted, sequences))
        {
            for (ahead = []; await runner.ReadAsync(output) is { IsEmpty: false } piece;)
            {
                ahead.Enqueue(piece);
            }

            sequences.ExpectRows(counted.CountRows(ahead));
            ahead.Enqueue(default);
        }

        while (true)
        {
            ReadOnlyMemory<byte> piece = ahead is null ? await runner.ReadAsync(output) : ahead.Dequeue();
            if (piece.IsEmpty)
            {
                break;
            }

            if (!input.IsFinished)
            {
                input.Append(piece.Span);
                await InsertRowsAsync().ConfigureAwait(false);
            }
        }

        if (!input.IsFinished)
        {
            input.Complete();
            await InsertRowsAsync().ConfigureAwait(false);
        }

        // Data without rows may still have a header.
        input.CheckHeader();
        if (ofBatch is null && Triggers is not null)
        {
            StartBatch(await runner.BeginBatchAsync(plan));
        }

        await EndBatchAsync().ConfigureAwait(false);
        return "COPY " + (count - (Triggers?.Skipped ?? 0)).ToString(CultureInfo.InvariantCulture);
    }

    private async ValueTask InsertRowsAsync()
    {
        try
        {
            await InsertReadRowsAsync().ConfigureAwait(false);
        }
        catch (DbException) when (lines.Count > 0)
        {
            // Earlier rows may still be on their way to other replicasets, and may be wrong too.
            await CompleteAsync(bulk!).ConfigureAwait(false);
            throw;
        }
    }

    private async ValueTask InsertReadRowsAsync()
    {
        while (input.MoveNext())
        {
            if (bulk is null)
            {
                StartBatch(await runner.BeginBatchAsync(plan));
            }

            if (Filter?.Keeps(input.Values, transaction.Storage!) == false)
            {
                continue;
            }

            if (transaction.WaitsForOwners)
            {
                lines.Add(input.LineNumber);
            }

            long? skipped = Triggers?.Skipped;
            while (Add(bulk!) is { } wait)
            {
                // The wait happens inside of the statement, so the earlier rows of the batch stay.
                await runner.WaitLockAsync(wait);
            }

            if (Triggers?.Skipped != skipped && lines.Count > 0)
            {
                lines.RemoveAt(lines.Count - 1);
            }

            count++;
            if (count % RowsBetweenRests == 0)
            {
                await EndBatchAsync().ConfigureAwait(false);
            }
        }
    }

    private void StartBatch(ExecutionContext context)
    {
        bulk = new BulkInsert(plan.Plan, context, Triggers);
        (context.KeyChanges, ofBatch) = (KeyChanges, context);
        context.Memory.Charge((KeyChanges?.Bytes ?? 0) + (Triggers?.Bytes ?? 0));
    }

    private Task? Add(BulkInsert batch)
    {
        try
        {
            return batch.Add(input.Values);
        }
        catch (DbException error)
        {
            throw At(error, batch);
        }
    }

    private Task? Complete(BulkInsert batch)
    {
        try
        {
            return batch.Complete();
        }
        catch (DbException error)
        {
            throw At(error, batch);
        }
    }

    /// <summary>A row for another replicaset may fail after later lines were read.</summary>
    private DbException At(DbException error, BulkInsert batch) =>
        input.AtLine(error, batch.FailedAt < lines.Count ? lines[batch.FailedAt] : input.LineNumber);

    private async ValueTask EndBatchAsync()
    {
        if (bulk is { } batch)
        {
            await CompleteAsync(batch).ConfigureAwait(false);
            lines.Clear();
            bulk = null;
            transaction.EndStatement();
        }
    }

    private ValueTask CompleteAsync(BulkInsert batch) => runner.RepeatAsync(() => Complete(batch));
}
