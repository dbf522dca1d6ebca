using System.Collections.Concurrent;
using Picodata.Storage.Files;

namespace Picodata.Sql.Execution;

/// <summary>The memory of one thread's batches. It serves one statement after the other, so that a few rows cost little. One thread at a time.</summary>
internal sealed class BatchBuffers
{
    /// <summary>A larger set is not kept for the next statement.</summary>
    private const int MostKept = 256, MostKeyBytes = 64 << 10;

    private static readonly ConcurrentQueue<BatchBuffers> Spare = new();

    private readonly List<object> all = [];
    private readonly Stack<long[]> numbers = [];
    private readonly Stack<BatchColumn> columns = [];
    private readonly Stack<Batch> batches = [];

    /// <summary>For the keys of lookups.</summary>
    public MsgPackWriter Keys { get; } = new();

    public static BatchBuffers Take() => Spare.TryDequeue(out BatchBuffers? spare) ? spare : new BatchBuffers();

    public long[] RentNumbers() => numbers.TryPop(out long[]? spare) ? spare : Made(new long[Batch.Size]);

    public BatchColumn RentColumn() => columns.TryPop(out BatchColumn? spare) ? spare : Made(new BatchColumn());

    public Batch RentBatch() => batches.TryPop(out Batch? spare) ? spare : Made(new Batch());

    public void Return(object buffer)
    {
        switch (buffer)
        {
            case BatchColumn column:
                columns.Push(column);
                break;
            case Batch batch:
                batches.Push(batch);
                break;
            default:
                numbers.Push((long[])buffer);
                break;
        }
    }

    /// <summary>Nobody uses any of the buffers any more, returned or not.</summary>
    public void GiveBack()
    {
        if (all.Count > MostKept || Keys.WrittenSpan.Length > MostKeyBytes || Spare.Count >= 4 * Environment.ProcessorCount)
        {
            return;
        }

        numbers.Clear();
        columns.Clear();
        batches.Clear();
        foreach (object buffer in all)
        {
            (buffer as BatchColumn)?.Forget();
            (buffer as Batch)?.Forget();
            Return(buffer);
        }

        Spare.Enqueue(this);
    }

    private T Made<T>(T buffer)
        where T : class
    {
        all.Add(buffer);
        return buffer;
    }
}
