namespace Picodata.Sql.Execution;

/// <summary>Cuts the batches of a source into numbered pieces, the morsels, for whichever thread asks next. Thread-safe.</summary>
/// <param name="size">Most rows of a morsel.</param>
internal sealed class Morsels(BatchSource source, BatchInput[] inputs, int size)
{
    public const long None = long.MaxValue;

    private readonly Lock gate = new();
    private Batch? current;
    private int at;
    private long next;
    private volatile bool isDry, hasFailed;

    /// <summary>All have been taken.</summary>
    public bool IsDry => isDry;

    /// <summary>Set when a thread has met an error: the others stop too.</summary>
    public bool HasFailed
    {
        get => hasFailed;
        set => hasFailed = value;
    }

    /// <summary>Fills an empty batch; gives the morsel's number, or <see cref="None"/>.</summary>
    public long Take(Batch target)
    {
        lock (gate)
        {
            if (current is null || at == current.Count)
            {
                // a source that has thrown is not asked again
                (bool wasDry, isDry, current) = (isDry, true, null);
                (current, at) = (wasDry ? null : source.Next(), 0);
                isDry = current is null;
            }

            if (current is null || hasFailed)
            {
                return None;
            }

            target.Count = Math.Min(size, current.Count - at);
            foreach (BatchInput input in inputs)
            {
                current.RowsOf(input).AsSpan(at, target.Count).CopyTo(target.Add(input));
            }

            at += target.Count;
            return next++;
        }
    }
}

/// <summary>Runs stages over one morsel after the other. One thread at a time, not always the same.</summary>
internal sealed class MorselReader
{
    private readonly Morsels morsels;
    private readonly BatchWorker worker;
    private readonly Batch rows;
    private readonly OneBatch first = new();
    private readonly BatchSource last;

    public MorselReader(Morsels morsels, BatchWorker worker, StageOpener stages)
    {
        (this.morsels, this.worker) = (morsels, worker);
        rows = worker.NewBatch();
        last = stages(first, worker);
    }

    /// <summary>The number of the morsel that it is in, or <see cref="Morsels.None"/>.</summary>
    public long Morsel { get; private set; } = Morsels.None;

    public bool HasRead { get; private set; }

    /// <summary>Begins the next morsel; false when there is none.</summary>
    public bool TryTake()
    {
        worker.CheckCancelled();
        Morsel = morsels.Take(rows.Begin(worker));
        first.Waiting = Morsel == Morsels.None ? null : rows;
        HasRead |= first.Waiting is not null;
        return first.Waiting is not null;
    }

    /// <summary>The next batch that comes of the morsel; null at its end.</summary>
    public Batch? Next()
    {
        Batch? batch = morsels.HasFailed ? null : last.Next();
        Morsel = batch is null ? Morsels.None : Morsel;
        return batch;
    }

    private sealed class OneBatch : BatchSource
    {
        public Batch? Waiting { get; set; }

        public override Batch? Next()
        {
            (Batch? given, Waiting) = (Waiting, null);
            return given;
        }
    }
}

/// <summary>The readers of one source, one for each thread that may take part.</summary>
internal sealed class MorselReaders(Morsels morsels, MorselReader[] all)
{
    /// <summary>The statement's thread reads so many morsels before it wakes another: the estimate of many rows may be wrong.</summary>
    public const int FirstAlone = 3;

    public MorselReader[] All => all;

    public bool IsDry => morsels.IsDry;

    public int Threads => all.Count(reader => reader.HasRead);

    /// <summary>Does some work for each reader, by its number, side by side where threads are free. Throws the first error when all have stopped.</summary>
    public void RunAll(Action<int> work) => HelperThreads.Run(all.Length, number =>
    {
        try
        {
            work(number);
        }
        catch
        {
            morsels.HasFailed = true;
            throw;
        }
    });
}
