namespace Picodata.Replication;

/// <summary>Notices a disk that neither syncs the log nor reports an error. One thread ticks it, and any thread may ask.</summary>
/// <param name="synced">The synced LSN while later rows wait for the disk; otherwise null.</param>
internal sealed class SyncWatch(Func<long?> synced, TimeProvider time)
{
    /// <summary>A slow disk syncs the largest commit within this time.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    /// <summary>A longer time between ticks is a pause of the process, and not the disk's fault.</summary>
    private static readonly TimeSpan LongestStep = TimeSpan.FromSeconds(2);

    private long? stalledAt;
    private long tickedAt, stalledTicks;

    /// <summary>For how long the disk has exceeded the <see cref="Patience"/>; zero for a disk that works.</summary>
    public TimeSpan Overdue => new(Math.Max(0, Volatile.Read(ref stalledTicks) - Patience.Ticks));

    public string? Problem =>
        Overdue > TimeSpan.Zero ? $"its disk has not synced the log for more than {Patience.TotalSeconds:F0} s" : null;

    /// <summary>Call this about once a second, or more often.</summary>
    public void Tick()
    {
        (long? lsn, long now) = (synced(), time.GetTimestamp());
        long step = Math.Min(time.GetElapsedTime(tickedAt, now).Ticks, LongestStep.Ticks);
        Volatile.Write(ref stalledTicks, lsn is not null && lsn == stalledAt ? stalledTicks + step : 0);
        (stalledAt, tickedAt) = (lsn, now);
    }
}
