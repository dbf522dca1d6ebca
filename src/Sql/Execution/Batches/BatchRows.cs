using Picodata.Core;
using Picodata.Sql.Plans;

namespace Picodata.Sql.Execution;

/// <summary>Where batches become rows again.</summary>
internal abstract class BatchRows(int width, Pipeline pipeline, NodeStatistics? statistics, ExecutionContext context) : RowSource(width)
{
    private readonly BatchRun run = new(context);
    private PreparedPipeline? prepared;
    private IEnumerator<Datum[]>? rows;

    public sealed override bool MoveNext()
    {
        if (rows is null)
        {
            prepared ??= new PreparedPipeline(pipeline, run);
            rows = Read(prepared, run).GetEnumerator();
        }

        bool isThere = rows.MoveNext();
        Row = isThere ? rows.Current : Row;
        statistics?.Threads = Math.Max(statistics.Threads, prepared!.Threads);
        return isThere;
    }

    public sealed override void Dispose()
    {
        Rescan();
        run.Dispose();
    }

    internal sealed override void Rescan()
    {
        rows?.Dispose();
        rows = null;
        run.EndReading();
    }

    /// <summary>Gives the same array for each row.</summary>
    protected static IEnumerable<Datum[]> RowsOf(IEnumerable<Batch> batches, BatchExpression[] expressions)
    {
        var row = new Datum[expressions.Length];
        foreach (Batch batch in batches)
        {
            BatchColumn[] columns = Array.ConvertAll(expressions, batch.Column);
            for (int at = 0; at < batch.Count; at++)
            {
                for (int i = 0; i < row.Length; i++)
                {
                    row[i] = columns[i][at];
                }

                yield return row;
            }
        }
    }

    protected abstract IEnumerable<Datum[]> Read(PreparedPipeline input, BatchRun run);
}

/// <summary>The rows of a pipeline.</summary>
internal sealed class PipelineRows(Pipeline shape, NodeStatistics? statistics, ExecutionContext context) : BatchRows(shape.Columns.Length, shape, statistics, context)
{
    protected override IEnumerable<Datum[]> Read(PreparedPipeline input, BatchRun run) => RowsOf(All(input.Open()), input.Shape.Columns);

    private static IEnumerable<Batch> All(BatchSource source)
    {
        while (source.Next() is { } batch)
        {
            yield return batch;
        }
    }
}
