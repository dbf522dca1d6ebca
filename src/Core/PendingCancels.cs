namespace Picodata.Core;

/// <summary>
/// Pauses long statements while a cancelled one is slow to end. Each garbage collection stops all threads and scans their stacks. With a
/// deep stack, the collections that other statements cause would leave the cancelled one almost no time to unwind it. Thread-safe.
/// </summary>
public sealed class PendingCancels(TimeProvider time)
{
    /// <summary>Most statements end before the first time. One that outlasts the second waits for something, such as a replica.</summary>
    private static readonly TimeSpan From = TimeSpan.FromMilliseconds(50), Until = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private readonly Dictionary<object, long> since = [];
    private volatile bool isEmpty = true;

    /// <param name="statement">Identifies the cancelled statement until <see cref="Remove"/>.</param>
    public void Add(object statement)
    {
        lock (since)
        {
            since[statement] = time.GetTimestamp();
            isEmpty = false;
        }
    }

    public void Remove(object statement)
    {
        lock (since)
        {
            since.Remove(statement);
            isEmpty = since.Count == 0;
            Monitor.PulseAll(since);
        }
    }

    /// <summary>Waits briefly if another statement is slow to end, and says whether it did. A cancelled statement never waits.</summary>
    public bool GiveWay(object statement)
    {
        if (isEmpty)
        {
            return false;
        }

        lock (since)
        {
            if (since.ContainsKey(statement) || !since.Values.Any(IsSlow))
            {
                return false;
            }

            Monitor.Wait(since, Pause);
            return true;
        }
    }

    private bool IsSlow(long cancelled) => time.GetElapsedTime(cancelled) is var age && age >= From && age < Until;
}
