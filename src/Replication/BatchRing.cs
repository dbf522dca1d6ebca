using System.Buffers;

namespace Picodata.Replication;

/// <summary>
/// The newest batches of the log in memory, for replicas that keep up. Bounded by bytes; the newest batch is always kept. Every batch begins where the one
/// before it ends. Thread-safe. A batch that was taken is held until it is returned.
/// </summary>
internal sealed class BatchRing(long maxBytes)
{
    /// <summary>The objects that hold a batch. They are larger than the rows of a small commit.</summary>
    private const int Overhead = 128;

    private readonly Lock sync = new();
    private readonly List<Batch> batches = [];
    private int oldest;
    private long bytes;

    /// <summary>Bytes held at the moment, without the rounding of pooled arrays.</summary>
    public long Bytes
    {
        get
        {
            lock (sync)
                return bytes;
        }
    }

    public void Add(long afterLsn, long lastLsn, ReadOnlySpan<byte> rows)
    {
        byte[] copy = ArrayPool<byte>.Shared.Rent(rows.Length);
        rows.CopyTo(copy);
        Add(new Batch(afterLsn, lastLsn, copy.AsMemory(0, rows.Length), copy));
    }

    public void Add(Batch batch)
    {
        lock (sync)
        {
            batches.Add(batch);
            bytes += (long)batch.Length + Overhead;
            while (bytes > maxBytes && batches.Count - oldest > 1)
                Drop();
            if (oldest > 64 && oldest > batches.Count / 2)
            {
                batches.RemoveRange(0, oldest);
                oldest = 0;
            }
        }
    }

    /// <summary>The batch that begins behind an LSN, held for the caller; null when it is not there any more, or not yet.</summary>
    /// <param name="orAround">One that begins earlier will do, if it holds the next row.</param>
    public Batch? Take(long afterLsn, bool orAround = false)
    {
        lock (sync)
        {
            int low = oldest, high = batches.Count - 1;
            while (low <= high)
            {
                int middle = (low + high) / 2;
                Batch batch = batches[middle];
                if (batch.AfterLsn == afterLsn || (orAround && batch.AfterLsn < afterLsn && afterLsn < batch.LastLsn))
                {
                    batch.Hold();
                    return batch;
                }
                (low, high) = batch.AfterLsn < afterLsn ? (middle + 1, high) : (low, middle - 1);
            }
            return null;
        }
    }

    public void Clear()
    {
        lock (sync)
        {
            while (oldest < batches.Count)
                Drop();
            batches.Clear();
            oldest = 0;
        }
    }

    private void Drop()
    {
        Batch dropped = batches[oldest];
        batches[oldest++] = null!;
        bytes -= (long)dropped.Length + Overhead;
        dropped.Return();
    }

    /// <summary>Rows of one batch.</summary>
    /// <param name="rented">The array of the pool that holds them; null when they are in another.</param>
    internal sealed class Batch(long afterLsn, long lastLsn, ReadOnlyMemory<byte> rows, byte[]? rented)
    {
        private int holders = 1;

        public long AfterLsn => afterLsn;

        public long LastLsn => lastLsn;

        public int Length => rows.Length;

        public ReadOnlyMemory<byte> Rows => rows;

        /// <summary>False if <see cref="Rows"/> stays valid after <see cref="Return"/>.</summary>
        public bool IsPooled => rented is not null;

        public void Hold() => Interlocked.Increment(ref holders);

        public void Return()
        {
            if (Interlocked.Decrement(ref holders) == 0 && rented is not null)
                ArrayPool<byte>.Shared.Return(rented);
        }
    }
}
