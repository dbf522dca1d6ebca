using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Plans;
using Picodata.Storage;

namespace Picodata.Sql.Execution;

/// <summary>Batches of a running pipeline, pulled one by one. One thread at a time.</summary>
internal abstract class BatchSource
{
    /// <summary>
    /// The next batch, never an empty one; valid until the next call. Null when the input has no more.
    /// A stage then holds no rows back, and goes on if its input does.
    /// </summary>
    public abstract Batch? Next();
}

/// <param name="cursor">Null for no rows.</param>
internal sealed class TableBatches(BatchInput table, IndexCursor? cursor, BatchWorker worker) : BatchSource
{
    private readonly Batch batch = worker.NewBatch();

    public override Batch? Next()
    {
        worker.CheckCancelled();
        batch.Count = cursor?.ReadRows(batch.Begin(worker).Add(table)) ?? 0;
        return batch.Count == 0 ? null : batch;
    }
}

/// <summary>The rows of a node that has no batches.</summary>
/// <param name="keepsAll">For a hash table. Else the rows of each batch take the place of those before.</param>
internal sealed class RowBatches(BatchInput input, RowSource source, BatchWorker worker, bool keepsAll = false) : BatchSource
{
    private readonly Batch batch = worker.NewBatch();
    private readonly List<Datum[]> rows = worker.Run.KeptRows[input] = [];

    public override Batch? Next()
    {
        worker.CheckCancelled();
        long[] numbers = batch.Begin(worker).Add(input);
        rows.RemoveRange(0, keepsAll ? 0 : rows.Count);
        while (batch.Count < Batch.Size && source.MoveNext())
        {
            numbers[batch.Count++] = rows.Count;
            rows.Add(KeptRows.Take(source));
            worker.Run.Tables.Charge(keepsAll ? StatementMemory.SizeOf(rows[^1]) + 8 : 0);
        }

        return batch.Count == 0 ? null : batch;
    }
}

internal sealed class FilteredBatches(BatchSource input, BatchCondition condition, NodeStatistics? statistics) : BatchSource
{
    public override Batch? Next()
    {
        while (input.Next() is { } batch)
        {
            RowMask rows = condition.Test(batch);
            statistics?.Add(removed: batch.Count - rows.Count);
            if (!rows.IsEmpty)
            {
                return batch.Pick(rows);
            }
        }

        return null;
    }
}

/// <summary>Counts rows and time of a node for EXPLAIN ANALYZE.</summary>
internal sealed class MeasuredBatches(BatchSource input, NodeStatistics statistics, TimeProvider time, bool countsTime) : BatchSource
{
    public override Batch? Next()
    {
        long start = time.GetTimestamp();
        Batch? batch = input.Next();
        statistics.Add(rows: batch?.Count ?? 0, ticks: countsTime ? time.GetTimestamp() - start : 0);
        return batch;
    }
}
