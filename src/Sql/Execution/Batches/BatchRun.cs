using System.Globalization;
using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Plans;

namespace Picodata.Sql.Execution;

/// <summary>What one thread needs to run a pipeline.</summary>
internal sealed class BatchWorker(BatchRun run, ExecutionContext context)
{
    public BatchRun Run => run;

    /// <summary>The statement's own, or one that serves expressions which may run on any thread.</summary>
    public ExecutionContext Context => context;

    public BatchBuffers Buffers { get; } = BatchBuffers.Take();

    public Dictionary<ConstantExpression, BatchColumn> Constants { get; } = [];

    /// <summary>False for all but one of the threads that do the same work: EXPLAIN ANALYZE tells how long it took, not the sum.</summary>
    public bool CountsTime { get; init; } = true;

    public Batch NewBatch() => Buffers.RentBatch().Begin(this);

    /// <summary>To be called for each batch.</summary>
    public void CheckCancelled()
    {
        run.Context.Evaluation.ThrowIfCancelled();
        RunningStatement.YieldIfLong();
    }
}

/// <summary>What the threads share that run a pipeline, and those that fill its hash tables. Only the statement's thread changes it.</summary>
internal sealed class BatchRun(ExecutionContext context) : IDisposable
{
    private readonly List<BatchWorker> workers = [];
    private readonly List<IDisposable> sources = [];

    public ExecutionContext Context => context;

    /// <summary>Holds hash tables, which outlive a rescan.</summary>
    public MemoryAccount Tables => field ??= new BatchAccount(this);

    /// <summary>True until the first row is given out. The node can still begin again in its row form.</summary>
    public bool CanStartOver { get; set; } = true;

    public Dictionary<BatchInput, List<Datum[]>> KeptRows { get; } = [];

    /// <summary>The computed windows, by their <see cref="BatchWindow.Positions"/>. They outlive a rescan.</summary>
    public Dictionary<BatchInput, WindowResults> Windows { get; } = [];

    /// <summary>The value of each constant, or the error that is raised when a row needs it.</summary>
    public Dictionary<ConstantExpression, (Datum Value, DbException? Error)> Constants { get; } = [];

    /// <summary>Of a sort with a limit: rows that fail it are behind all that are wanted. Null while that is not known.</summary>
    public BatchCondition? Threshold { get; set; }

    /// <summary>How many threads the session lets a pipeline use.</summary>
    public int MostThreads => 1 + (int)Math.Min(
        HelperThreads.Count, long.Parse(context.Evaluation.Settings?.Get("max_parallel_workers_per_gather") ?? "2", CultureInfo.InvariantCulture));

    public void Evaluate(IEnumerable<ConstantExpression> constants)
    {
        foreach (ConstantExpression constant in constants)
        {
            try
            {
                Constants[constant] = (constant.Value.Evaluate([], context), null);
            }
            catch (DbException error)
            {
                Constants[constant] = (default, error);
            }
        }
    }

    /// <summary>Between two batches, when no other thread runs.</summary>
    public void Change(ConstantExpression constant, Datum value)
    {
        Constants[constant] = (value, null);
        foreach (BatchWorker worker in workers)
        {
            if (worker.Constants.Remove(constant, out BatchColumn? before))
            {
                worker.Buffers.Return(before);
            }
        }
    }

    /// <summary>For EXPLAIN ANALYZE, counts a sort node that has run as a part of the node above it.</summary>
    public void CountSort(SortNode? sort, int rows, long start)
    {
        if (sort is not null && context.Statistics is { } statistics)
        {
            statistics.Of(sort).Loops++;
            statistics.Of(sort).Add(rows: rows, ticks: statistics.Time.GetTimestamp() - start);
        }
    }

    /// <summary>For the statement's thread alone.</summary>
    public BatchWorker OwnWorker() => Add(new BatchWorker(this, context));

    /// <summary>For any thread. Immutable functions need nothing of the session.</summary>
    public BatchWorker ParallelWorker(bool countsTime)
    {
        var evaluation = new EvaluationContext(context.Evaluation.Types);
        var apart = new ExecutionContext(null!, evaluation, new StatementMemory(context.Memory.Limit)) { Parameters = context.Parameters };
        apart.Start(0, context.Locals.Length, context.States.Length);
        return Add(new BatchWorker(this, apart) { CountsTime = countsTime });
    }

    public T DisposeAtEnd<T>(T source)
        where T : IDisposable
    {
        sources.Add(source);
        return source;
    }

    /// <summary>Ends one reading of the pipeline; hash tables stay.</summary>
    public void EndReading()
    {
        workers.ForEach(worker => worker.Buffers.GiveBack());
        workers.Clear();
        sources.ForEach(source => source.Dispose());
        sources.Clear();
    }

    public void Dispose()
    {
        EndReading();
        KeptRows.Clear();
        foreach (WindowResults window in Windows.Values)
        {
            window.Dispose();
        }

        Windows.Clear();
        Tables.ReleaseAll();
    }

    private BatchWorker Add(BatchWorker worker)
    {
        workers.Add(worker);
        return worker;
    }
}
