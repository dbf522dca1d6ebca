namespace Picodata.Core;

/// <summary>
/// Pauses long statements while a cancelled one is slow to end. Each garbage collection stops all threads and scans their stacks. With a
/// deep stack, the collections that other statements cause would leave the cancelled one almost no time to unwind it. Thread-safe.
/// </summary>
/// <param name="collecting">The total time for which garbage collections have stopped the process.</param>
public sealed class PendingCancels(TimeProvider time, Func<TimeSpan> collecting)
{
    /// <summary>Others pause once collections have delayed a cancel by the first time, until the cancel is as old as the second.</summary>
    private static readonly TimeSpan Delay = TimeSpan.FromMilliseconds(25), Until = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private readonly Dictionary<object, (long Timestamp, TimeSpan Collecting)> since = [];
    private volatile bool isEmpty = true;

    /// <param name="statement">Identifies the cancelled statement until <see cref="Remove"/>.</param>
    public void Add(object statement)
    {
        lock (since)
        {
            since[statement] = (time.GetTimestamp(), collecting());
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

    private bool IsSlow((long Timestamp, TimeSpan Collecting) cancel) =>
        time.GetElapsedTime(cancel.Timestamp) < Until && collecting() - cancel.Collecting >= Delay;
}
