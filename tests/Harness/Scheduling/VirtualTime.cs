namespace Picodata.Harness.Scheduling;

/// <summary>The clock and the timers of a <see cref="Scheduler"/>. Only the running thread may use it.</summary>
/// <param name="requireTurn">Throws on any other thread.</param>
internal sealed class VirtualTime(Action requireTurn) : TimeProvider
{
    private static readonly DateTimeOffset Beginning = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly PriorityQueue<object, (long At, long Number)> later = new();
    private long scheduled, readings;

    /// <summary>Ticks since the beginning of the run.</summary>
    public long Now { get; private set; }

    /// <summary>The time of the earliest work.</summary>
    public long NextAt => later.TryPeek(out _, out (long At, long) next) ? next.At : long.MaxValue;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override TimeZoneInfo LocalTimeZone => TimeZoneInfo.Utc;

    /// <summary>So many readings of the clock take a tick, so that a loop which waits for it ends.</summary>
    public int ReadingsInTick { get; set; } = 1;

    public override long GetTimestamp()
    {
        requireTurn();
        return ++readings % ReadingsInTick == 0 ? ++Now : Now;
    }

    public override DateTimeOffset GetUtcNow() => Beginning.AddTicks(GetTimestamp());

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var alarm = new Alarm(this, () => callback(state));
        alarm.Change(dueTime, period);
        return alarm;
    }

    /// <summary>Keeps work until <see cref="TakeDue"/> finds that the delay has passed.</summary>
    public void Schedule(TimeSpan delay, object work)
    {
        requireTurn();
        later.Enqueue(work, (Now + delay.Ticks, ++scheduled));
    }

    public void Advance(long ticks) => Now += ticks;

    /// <summary>Jumps to the time of the earliest work. Returns false if there is none.</summary>
    public bool SkipIdleTime()
    {
        bool hasWork = later.TryPeek(out _, out (long At, long) next);
        Now = Math.Max(Now, next.At);
        return hasWork;
    }

    /// <summary>Returns the earliest work whose time has come, or null.</summary>
    public object? TakeDue() => later.TryPeek(out _, out (long At, long) next) && next.At <= Now ? later.Dequeue() : null;

    private sealed class Alarm(VirtualTime time, Action ring) : ITimer
    {
        /// <summary>Counts the settings. Only the last one rings.</summary>
        private int setting;

        private bool isDisposed;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            int own = ++setting;
            if (!isDisposed && dueTime != Timeout.InfiniteTimeSpan)
            {
                time.Schedule(dueTime, () => Ring(own, period));
            }

            return !isDisposed;
        }

        public void Dispose() => isDisposed = true;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }

        private void Ring(int own, TimeSpan period)
        {
            if (own == setting && !isDisposed)
            {
                Change(period > TimeSpan.Zero ? period : Timeout.InfiniteTimeSpan, period);
                ring();
            }
        }
    }
}
