using System.Collections.Concurrent;

namespace Picodata.Sql;

/// <summary>
/// The direct transactions whose running rounds have to be taken back. A round may have ended before its entry comes, so some
/// entries are never used. Thread-safe.
/// </summary>
public sealed class RoundStops(TimeProvider time)
{
    private static readonly TimeSpan Life = TimeSpan.FromMinutes(1);

    /// <summary>The timestamp of each request, by <see cref="RoundTerms.LockTicket"/>.</summary>
    private readonly ConcurrentDictionary<long, long> asked = new();

    private volatile bool stopsAll;
    private long prunedAt;

    internal bool StopsAll => stopsAll;

    /// <summary>Stops the round that has this <see cref="RoundTerms.LockTicket"/>.</summary>
    public void Add(long ticket)
    {
        asked[ticket] = time.GetTimestamp();
        if (time.GetElapsedTime(Volatile.Read(ref prunedAt)) > Life)
        {
            Volatile.Write(ref prunedAt, time.GetTimestamp());
            foreach (KeyValuePair<long, long> old in asked.Where(entry => time.GetElapsedTime(entry.Value) > Life))
            {
                asked.TryRemove(old);
            }
        }
    }

    /// <summary>Stops all rounds from now on.</summary>
    internal void AddAll() => stopsAll = true;

    /// <summary>Every round asks. A look takes no lock, and a removal does.</summary>
    internal bool Take(long ticket) => asked.ContainsKey(ticket) && asked.TryRemove(ticket, out _);
}
