using Picodata.Core;
using Picodata.Sql.Plans;

namespace Picodata.Sql.Execution;

/// <summary>Where batches become rows again.</summary>
internal abstract class BatchRows(int width, Pipeline pipeline, NodeStatistics? statistics, ExecutionContext context) : RowSource(width)
{
    private readonly BatchRun run = new(context);
    private PreparedPipeline? prepared;
    private IEnumerator<Datum[]>? rows;
    private bool hasFirst;
    private RowSource? rowForm;

    /// <summary>Opens the node's row form, which takes over when the batches do not fit in memory.</summary>
    public Func<ExecutionContext, RowSource>? OpenRowForm { get; set; }

    /// <summary>True when the batch form gives each row as an array of its own.</summary>
    protected virtual bool MakesRows => false;

    internal sealed override bool RowsStay => rowForm?.RowsStay ?? MakesRows;

    public sealed override bool MoveNext()
    {
        if (rows is not null || (rowForm is null && TryStart()))
        {
            bool isNext = run.CanStartOver ? hasFirst : rows!.MoveNext();
            (Row, run.CanStartOver) = (isNext ? rows!.Current : Row, false);
            statistics?.Threads = Math.Max(statistics.Threads, prepared!.Threads);
            return isNext;
        }

        bool isThere = rowForm!.MoveNext();
        Row = rowForm.Row;
        return isThere;
    }

    public sealed override void Dispose()
    {
        EndReading();
        run.Dispose();
        rowForm?.Dispose();
    }

    internal sealed override void Rescan()
    {
        EndReading();
        rowForm?.Rescan();
    }

    /// <summary>Computes the first row, or else opens the row form.</summary>
    private bool TryStart()
    {
        try
        {
            run.CanStartOver = true;
            prepared ??= new PreparedPipeline(pipeline, run);
            rows = Read(prepared, run).GetEnumerator();
            hasFirst = rows.MoveNext();
            return true;
        }
        catch (BatchOverflowException)
        {
            Dispose();
            (prepared, rowForm) = (null, OpenRowForm!(context));
            return false;
        }
    }

    private void EndReading()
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
