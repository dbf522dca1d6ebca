namespace Picodata.Sql;

/// <summary>
/// Limits how long a direct round runs, and how long it waits for locks. No cancel reaches it, and no search for deadlocks sees its
/// waits at other replicasets. So the home repeats a round that exceeds either. Used by one thread at a time.
/// </summary>
/// <param name="expire">Ends the running statement.</param>
internal sealed class DirectLimits(TimeProvider time, Action expire)
{
    /// <summary>Apart from lock waits. An open block has less, because it must reach the home before the lease can run out.</summary>
    public static readonly TimeSpan LongestRun = TimeSpan.FromMilliseconds(500), LongestRunInBlock = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// For all waits of a round. A transaction at the home holds its locks several times as long as a direct one. So with less
    /// patience, the waiters for a busy row would drive each other to the home.
    /// </summary>
    private static readonly TimeSpan LockPatience = TimeSpan.FromMilliseconds(250);

    /// <summary>The home begins a client's own timeouts anew, so a wait here takes only this share of them.</summary>
    private const double ShareOfTimeout = 0.25;

    private ITimer? timer;
    private TimeSpan limit, runLeft, waited;
    private long changedAt;
    private volatile bool hasExpired;

    public bool HasWaited => waited > TimeSpan.Zero;

    /// <summary>The time may run out between two statements. The next one must not begin then.</summary>
    public bool HasExpired => hasExpired;

    /// <summary>Begins a round or its planning. Brief work needs no timer, so the time counts from <see cref="Watch"/>.</summary>
    public void Begin(TimeSpan longest) => (limit, waited, hasExpired) = (longest, TimeSpan.Zero, false);

    /// <summary>What follows may take long.</summary>
    public void Watch()
    {
        if (timer is null)
        {
            (runLeft, changedAt) = (limit, time.GetTimestamp());
            timer = time.CreateTimer(_ => Expire(), null, limit, Timeout.InfiniteTimeSpan);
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

    private void Expire()
    {
        hasExpired = true;
        expire();
    }

    /// <summary>The time since the round last began to run or to wait.</summary>
    private TimeSpan Lap()
    {
        long before = changedAt;
        changedAt = time.GetTimestamp();
        return time.GetElapsedTime(before, changedAt);
    }
}
