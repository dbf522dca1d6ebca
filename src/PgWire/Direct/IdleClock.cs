namespace Picodata.PgWire;

/// <summary>
/// Keeps the limits of idle time at the client's instance. The session cannot do that, because it does not hear of direct rounds.
/// Thread-safe.
/// </summary>
/// <param name="tryExpire">Asked on any thread when the time is up. False if the client is busy. No restart can come between.</param>
/// <param name="expire">Ends the connection.</param>
internal sealed class IdleClock(TimeProvider time, Func<IdleLimit, bool> tryExpire, Action<IdleLimit> expire) : IDisposable
{
    /// <summary>A block holds locks, so a client that was busy at the end of its time is looked at again.</summary>
    private static readonly TimeSpan LookAgain = TimeSpan.FromMilliseconds(100);

    private readonly Lock gate = new();
    private IdleLimit limit;
    private long idleSince;
    private volatile ITimer? timer;

    /// <summary>Call this when the client has got the end of an answer.</summary>
    /// <param name="next">The default stops the clock.</param>
    public void Restart(IdleLimit next)
    {
        if (!next.Exists && timer is null)
        {
            return;
        }

        lock (gate)
        {
            if ((limit = next).Exists)
            {
                idleSince = time.GetTimestamp();
                timer ??= time.CreateTimer(_ => Look(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
                timer.Change(limit.Time, Timeout.InfiniteTimeSpan);
            }
        }
    }

    public void Dispose() => timer?.Dispose();

    private void Look()
    {
        IdleLimit reached;
        lock (gate)
        {
            if (!(reached = limit).Exists)
            {
                return;
            }

            // A timer may fire a little early, or just before a restart.
            if (limit.Time - time.GetElapsedTime(idleSince) is { Ticks: > 0 } left)
            {
                timer!.Change(left + TimeSpan.FromMilliseconds(1), Timeout.InfiniteTimeSpan);
                return;
            }

            if (!tryExpire(limit))
            {
                timer!.Change(limit.InBlock ? LookAgain : Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
                return;
            }
        }

        expire(reached);
    }
}
