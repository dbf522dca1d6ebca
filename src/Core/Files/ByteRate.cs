namespace Picodata.Core;

/// <summary>Limits a flow of bytes by blocking its threads. Idle time earns no credit. Thread-safe.</summary>
/// <param name="bytesPerSecond">0: no limit.</param>
public sealed class ByteRate(long bytesPerSecond, TimeProvider time, CancellationToken cancel)
{
    /// <summary>Shorter pauses add up until they are worth a timer.</summary>
    private static readonly TimeSpan ShortestPause = TimeSpan.FromMilliseconds(5);

    private readonly Lock gate = new();
    private long paidUntil;

    /// <summary>Returns when the bytes so far are within the rate. Throws after a cancel.</summary>
    public void Take(long bytes)
    {
        cancel.ThrowIfCancellationRequested();
        if (bytesPerSecond == 0)
        {
            return;
        }

        TimeSpan pause;
        lock (gate)
        {
            long now = time.GetTimestamp();
            pause = time.GetElapsedTime(now, Math.Max(paidUntil, now));
            paidUntil = Math.Max(paidUntil, now) + (long)((double)bytes * time.TimestampFrequency / bytesPerSecond);
        }

        if (pause >= ShortestPause)
        {
            time.WaitAsync(pause, cancel).AsTask().GetAwaiter().GetResult();
        }
    }
}
