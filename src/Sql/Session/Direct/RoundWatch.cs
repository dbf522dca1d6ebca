namespace Picodata.Sql;

/// <summary>
/// Asks at intervals whether a rented session's round may go on, and otherwise leaves it to the home (docs/internals/direct.md).
/// The session's thread begins and ends the watch, and a timer asks.
/// </summary>
/// <param name="interrupt">Ends the running statement.</param>
internal sealed class RoundWatch(TimeProvider time, RoundRefusal refusal, Action interrupt)
{
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    /// <summary>What <see cref="Limit"/> allows.</summary>
    public static readonly TimeSpan LimitedTime = TimeSpan.FromMilliseconds(500);

    private readonly Lock gate = new();
    private Func<TimeSpan, HomeReason?>? obstacleAfter;
    private ITimer? timer;
    private long startedAt;
    private long? limitedAt;
    private volatile bool hasStopped;

    public bool HasWaited { get; private set; }

    /// <summary>The round may be stopped between two statements. The next one must not begin then.</summary>
    public bool HasStopped => hasStopped;

    /// <summary>Begins a round or its planning. Brief work needs no timer, so nothing is asked before <see cref="Start"/>.</summary>
    /// <param name="obstacle">Gets the time since then, on another thread. Its null lets the work go on.</param>
    public void Begin(Func<TimeSpan, HomeReason?>? obstacle) =>
        (obstacleAfter, limitedAt, HasWaited, hasStopped) = (obstacle, null, false, false);

    /// <summary>What follows may take long.</summary>
    public void Start()
    {
        if (timer is null)
        {
            lock (gate)
            {
                startedAt = time.GetTimestamp();
                timer = time.CreateTimer(_ => Look(), null, Interval, Interval);
            }
        }
    }

    /// <summary>Call this before work that the home does better. Unless the round ends soon, the home repeats it.</summary>
    public void Limit()
    {
        Start();
        lock (gate)
        {
            limitedAt ??= time.GetTimestamp();
        }
    }

    /// <summary>Call this before a wait for a lock.</summary>
    public void NoteWait()
    {
        HasWaited = true;
        Start();
    }

    /// <summary>Sets <see cref="RoundRefusal.IsStreaming"/>, unless the round was stopped before. Returns false after a stop.</summary>
    public bool TryStream()
    {
        Start();
        lock (gate)
        {
            refusal.IsStreaming |= !hasStopped;
            return !hasStopped;
        }
    }

    /// <summary>Nothing is asked after this call.</summary>
    public void End()
    {
        if (timer is not null)
        {
            lock (gate)
            {
                timer.Dispose();
                timer = null;
            }
        }
    }

    private HomeReason? FindObstacle() => limitedAt is { } since && time.GetElapsedTime(since) >= LimitedTime
        ? HomeReason.TooLong
        : obstacleAfter?.Invoke(time.GetElapsedTime(startedAt));

    private void Look()
    {
        lock (gate)
        {
            if (timer is null || hasStopped || FindObstacle() is not { } reason)
            {
                return;
            }

            // The wait may have used the time up, or the holder's commit may have cost the round its ticket.
            refusal.Refuse(HasWaited ? HomeReason.LockWait : reason);
            hasStopped = true;
        }

        // The round may go on inside this call. If it has ended, the next round is left to the home instead, which does no harm.
        interrupt();
    }
}
