using Picodata.Harness.Scheduling;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>The time of the <see cref="Surroundings"/>, whose timestamps a test can move ahead. Timers are not affected.</summary>
internal sealed class SkippingTime : TimeProvider
{
    private long skipped;

    public override long TimestampFrequency => Surroundings.Time.TimestampFrequency;

    public void Skip(TimeSpan time) => Interlocked.Add(ref skipped, (long)(time.TotalSeconds * TimestampFrequency));

    public override long GetTimestamp() => Surroundings.Time.GetTimestamp() + Volatile.Read(ref skipped);

    public override DateTimeOffset GetUtcNow() => Surroundings.Time.GetUtcNow();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        Surroundings.Time.CreateTimer(callback, state, dueTime, period);
}
