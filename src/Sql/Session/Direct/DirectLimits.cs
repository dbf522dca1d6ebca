namespace Picodata.Sql;

/// <summary>
/// Limits how long a direct statement runs, and how long it waits for locks. No cancel reaches it, and no search for deadlocks sees its
/// waits at other replicasets. So the home repeats a statement that exceeds either. Used by one thread at a time.
/// </summary>
/// <param name="expire">Ends the statement.</param>
internal sealed class DirectLimits(TimeProvider time, Action expire)
{
    /// <summary>
    /// For all waits of a statement. A transaction at the home holds its locks several times as long as a direct one. So with less
    /// patience, the waiters for a busy row would drive each other to the home.
    /// </summary>
    private static readonly TimeSpan LockPatience = TimeSpan.FromMilliseconds(250);

    /// <summary>The home begins a client's own timeouts anew, so a wait here takes only this share of them.</summary>
    private const double ShareOfTimeout = 0.25;

    private ITimer? timer;
    private TimeSpan limit, runLeft, waited;
    private long changedAt;

    public bool HasWaited => waited > TimeSpan.Zero;

    /// <summary>Begins a statement or its planning.</summary>
    /// <param name="longest">Its time apart from lock waits.</param>
    /// <param name="isBrief">It needs no timer as long as it stays on this replicaset.</param>
    public void Begin(TimeSpan longest, bool isBrief = false)
    {
        (limit, waited) = (longest, TimeSpan.Zero);
        if (!isBrief)
        {
            StartTimer();
        }
    }

    /// <summary>The statement is going to wait for other replicasets.</summary>
    public void ExpectOthers()
    {
        if (timer is null)
        {
            StartTimer();
        }
    }

    /// <summary>Returns how long this wait may last, which is more than zero.</summary>
    /// <param name="timeouts">The session's limits for locks and statements; zero for none.</param>
    public TimeSpan BeginWait(params ReadOnlySpan<TimeSpan> timeouts)
    {
        runLeft -= Lap();
        timer?.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        TimeSpan patience = LockPatience;
        foreach (TimeSpan timeout in timeouts)
        {
            patience = timeout > TimeSpan.Zero && timeout * ShareOfTimeout < patience ? timeout * ShareOfTimeout : patience;
        }

        return patience > waited ? patience - waited : TimeSpan.FromTicks(1);
    }

    public void EndWait()
    {
        waited += Lap();
        timer?.Change(runLeft > TimeSpan.Zero ? runLeft : TimeSpan.Zero, Timeout.InfiniteTimeSpan);
    }

    public void End()
    {
        timer?.Dispose();
        timer = null;
    }

    private void StartTimer()
    {
        (runLeft, changedAt) = (limit, time.GetTimestamp());
        timer = time.CreateTimer(_ => expire(), null, limit, Timeout.InfiniteTimeSpan);
    }

    /// <summary>The time since the statement last began to run or to wait.</summary>
    private TimeSpan Lap()
    {
        long before = changedAt;
        changedAt = time.GetTimestamp();
        return time.GetElapsedTime(before, changedAt);
    }
}
