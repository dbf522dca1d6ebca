using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// One permit as the home keeps it: a transaction that holds <see cref="TableLockMode.Permit"/> on its tables, until the owner returns it or its time has run out.
/// Thread-safe.
/// </summary>
internal sealed class GivenPermit
{
    private readonly Lock gate = new();
    private readonly TaskCompletionSource ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<uint> wanted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Transaction holder;
    private readonly TimeProvider time;
    private readonly TimeSpan life;
    private readonly ITimer timer;
    private long renewedAt;

    /// <param name="life">From now, and from each renewal.</param>
    public GivenPermit(Database database, TimeProvider time, TimeSpan life)
    {
        (this.time, this.life, renewedAt) = (time, life, time.GetTimestamp());
        holder = database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        holder.InTheWay = wanted;
        timer = time.CreateTimer(_ => EndIfOver(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        timer.Change(life, Timeout.InfiniteTimeSpan);
    }

    /// <summary>The default for one of an earlier reign.</summary>
    public PermitHolder Owner { get; init; }

    /// <summary>Completes when its locks are free.</summary>
    public Task Ended => ended.Task;

    /// <summary>Completes when somebody waits for it: with the id of the table, or 0 for all.</summary>
    public Task<uint> Wanted => wanted.Task;

    public void Recall() => wanted.TrySetResult(0);

    /// <summary>False when it has ended, or is wanted back.</summary>
    public bool TryRenew()
    {
        lock (gate)
        {
            if (Ended.IsCompleted || Wanted.IsCompleted)
            {
                return false;
            }

            renewedAt = time.GetTimestamp();
            return true;
        }
    }

    /// <summary>False when somebody has or wants a lock that does not go with it, or the table is gone.</summary>
    public bool TryAdd(uint spaceId)
    {
        lock (gate)
        {
            return !Ended.IsCompleted && holder.TryLockTable(spaceId, TableLockMode.Permit);
        }
    }

    public void End()
    {
        lock (gate)
        {
            if (!Ended.IsCompleted)
            {
                timer.Dispose();
                holder.Dispose();
                ended.SetResult();
            }
        }
    }

    private void EndIfOver()
    {
        lock (gate)
        {
            TimeSpan left = life - time.GetElapsedTime(renewedAt);
            if (left <= TimeSpan.Zero)
            {
                End();
            }
            else if (!Ended.IsCompleted)
            {
                timer.Change(left + TimeSpan.FromMilliseconds(1), Timeout.InfiniteTimeSpan);
            }
        }
    }
}
