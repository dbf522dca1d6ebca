namespace Picodata.Core;

/// <summary>Counts durations in buckets. Thread-safe: <see cref="Observe"/> is two atomic additions, and neither allocates nor locks.</summary>
/// <param name="bounds">Inclusive upper bounds of the buckets, ascending. One more bucket takes what is longer.</param>
public sealed class DurationHistogram(TimeSpan[] bounds)
{
    /// <summary>From 0.1 ms to 10 s. Picodata's bounds are among them.</summary>
    private static readonly TimeSpan[] Usual = Array.ConvertAll<long, TimeSpan>(
        [100, 250, 500, 1_000, 2_500, 5_000, 10_000, 25_000, 50_000, 100_000, 250_000, 500_000, 1_000_000, 2_500_000, 5_000_000, 10_000_000], TimeSpan.FromMicroseconds);

    private readonly long[] counts = new long[bounds.Length + 1];
    private long ticks;

    /// <summary>With buckets for statements and calls.</summary>
    public DurationHistogram()
        : this(Usual)
    {
    }

    public IReadOnlyList<TimeSpan> Bounds => bounds;

    /// <summary>Of all durations.</summary>
    public TimeSpan Sum => TimeSpan.FromTicks(Volatile.Read(ref ticks));

    /// <summary>How many durations there were.</summary>
    public long Count => counts.Sum();

    /// <summary>Durations in one bucket, without those of the buckets before it. The last one has the number <c>Bounds.Count</c>.</summary>
    public long this[int bucket] => Volatile.Read(ref counts[bucket]);

    public void Observe(TimeSpan duration)
    {
        int bucket = 0;
        while (bucket < bounds.Length && duration > bounds[bucket])
        {
            bucket++;
        }

        Interlocked.Increment(ref counts[bucket]);
        Interlocked.Add(ref ticks, duration.Ticks);
    }

    /// <summary>A new histogram with the durations of one or more that have the same bounds.</summary>
    public static DurationHistogram Merge(params IReadOnlyList<DurationHistogram> parts)
    {
        var all = new DurationHistogram([.. parts[0].Bounds]);
        foreach (DurationHistogram part in parts)
        {
            all.ticks += part.Sum.Ticks;
            for (int bucket = 0; bucket < all.counts.Length; bucket++)
            {
                all.counts[bucket] += part[bucket];
            }
        }

        return all;
    }
}
