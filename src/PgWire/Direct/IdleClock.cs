using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>
/// Keeps <c>idle_session_timeout</c> at the client's instance. The session cannot do that, because it does not hear of direct rounds.
/// Thread-safe.
/// </summary>
/// <param name="expire">Called on any thread when the time is up. It has to check that the client is still idle.</param>
internal sealed class IdleClock(TimeProvider time, Action expire) : IDisposable
{
    private readonly Lock gate = new();
    private TimeSpan limit;
    private long idleSince;
    private volatile ITimer? timer;

    /// <summary>Call this when the client has got the end of an answer.</summary>
    /// <param name="current">The session's profile; null when the session keeps the time itself.</param>
    public void Restart(SessionProfile? current)
    {
        TimeSpan next = current?.IdleLimit ?? TimeSpan.Zero;
        if (next == TimeSpan.Zero && timer is null)
        {
            return;
        }

        lock (gate)
        {
            if ((limit = next) > TimeSpan.Zero)
            {
                idleSince = time.GetTimestamp();
                timer ??= time.CreateTimer(_ => Look(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
                timer.Change(limit, Timeout.InfiniteTimeSpan);
            }
        }
    }

    public void Dispose() => timer?.Dispose();

    private void Look()
    {
        lock (gate)
        {
            if (limit <= TimeSpan.Zero)
            {
                return;
            }

            // A timer may fire a little early, or just before a restart.
            if (limit - time.GetElapsedTime(idleSince) is { Ticks: > 0 } left)
            {
                timer!.Change(left + TimeSpan.FromMilliseconds(1), Timeout.InfiniteTimeSpan);
                return;
            }
        }

        expire();
    }
}
