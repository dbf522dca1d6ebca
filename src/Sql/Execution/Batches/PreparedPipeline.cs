using Picodata.Sql.Plans;

namespace Picodata.Sql.Execution;

/// <summary>A pipeline whose hash tables are filled. It decides which stages run on several threads.</summary>
internal sealed class PreparedPipeline
{
    /// <summary>Fewer rows are not divided among threads; a join may make more of them.</summary>
    private const int FewRows = 64;

    /// <summary>Threads end together when there are many more morsels than they.</summary>
    private const int WantedMorsels = 32, LeastMorsel = 8;

    private readonly BatchRun run;
    private readonly StageOpener[] openers;

    /// <summary>Stages before the first are run by the thread that takes a morsel; those from the second on by the statement's.</summary>
    private readonly int firstParallel, firstSerial;

    private MorselReaders? readers;

    public PreparedPipeline(Pipeline shape, BatchRun run)
    {
        (Shape, this.run) = (shape, run);
        Stage[] stages = shape.Stages;
        if (run.Constants.Count == 0)
        {
            run.Evaluate(shape.Constants);
        }

        long start = run.Context.Statistics?.Time.GetTimestamp() ?? 0;
        shape.Prepare?.Invoke(run);
        openers = new StageOpener[stages.Length];
        for (int i = 0; i < stages.Length; i++)
        {
            CountStart(stages[i].Behind, start);
            openers[i] = stages[i].Prepare(run);
        }

        CountStart(shape.Ends, start);
        firstSerial = shape.ReadsTable ? stages.TakeWhile(stage => !stage.Traits.IsSerial).Count() : -1;
        firstParallel = stages.TakeWhile(stage => stage.Rows < FewRows).Count();
    }

    public Pipeline Shape { get; }

    /// <summary>How many have read rows so far.</summary>
    public int Threads => Math.Max(1, readers?.Threads ?? 0);

    /// <summary>All batches in their order, for the statement's thread.</summary>
    public BatchSource Open()
    {
        BatchWorker own = run.OwnWorker();
        int end = openers.Length;
        if (firstParallel < firstSerial && Divide(firstSerial) is { } divided)
        {
            return Chain(new GatheredBatches(divided, InputsAt(firstSerial), own), firstSerial, end, own);
        }

        return Chain(Measured(Shape.Open(own), 0, own), 0, end, own);
    }

    /// <summary>The batches for several threads; null when the pipeline or the session does not allow that.</summary>
    public MorselReaders? OpenParallel() => firstSerial == openers.Length ? Divide(firstSerial) : null;

    private MorselReaders? Divide(int end)
    {
        int threads = run.MostThreads;
        if (threads == 1)
        {
            return null;
        }

        double rows = firstParallel < openers.Length ? Shape.Stages[firstParallel].Rows : Shape.Rows;
        BatchWorker taker = run.ParallelWorker(countsTime: true);
        var morsels = new Morsels(
            Chain(Measured(Shape.Open(taker), 0, taker), 0, firstParallel, taker), InputsAt(firstParallel), (int)Math.Clamp(rows / WantedMorsels, LeastMorsel, Batch.Size));
        return readers = new MorselReaders(morsels, [.. Enumerable.Range(0, threads).Select(number =>
            new MorselReader(morsels, run.ParallelWorker(countsTime: number == 0), (source, worker) => Chain(source, firstParallel, end, worker)))]);
    }

    private BatchInput[] InputsAt(int stage) => stage < openers.Length ? Shape.Stages[stage].Inputs : Shape.Inputs;

    private BatchSource Chain(BatchSource source, int first, int end, BatchWorker worker)
    {
        for (int stage = first; stage < end; stage++)
        {
            source = Measured(openers[stage](source, worker), stage + 1, worker);
        }

        return source;
    }

    /// <summary>Counts the batches that go into a stage, or out of the last.</summary>
    private BatchSource Measured(BatchSource source, int stage, BatchWorker worker)
    {
        if (run.Context.Statistics is { } statistics)
        {
            foreach (PlanNode node in stage < openers.Length ? Shape.Stages[stage].Behind : Shape.Ends)
            {
                source = new MeasuredBatches(source, statistics.Of(node), statistics.Time, worker.CountsTime);
            }
        }

        return source;
    }

    /// <summary>A node's time includes that of the hash tables in and below it.</summary>
    private void CountStart(PlanNode[] nodes, long start)
    {
        if (run.Context.Statistics is { } statistics)
        {
            foreach (NodeStatistics node in nodes.Select(statistics.Of))
            {
                node.Loops++;
                node.Ticks += statistics.Time.GetTimestamp() - start;
            }
        }
    }
}
