namespace Picodata.ClusterUnit.Sharding;

/// <summary>The system's time, whose timestamps a test can move ahead. Timers are not affected.</summary>
internal sealed class SkippingTime : TimeProvider
{
    private long skipped;

    public void Skip(TimeSpan time) => Interlocked.Add(ref skipped, (long)(time.TotalSeconds * TimestampFrequency));

    public override long GetTimestamp() => base.GetTimestamp() + Volatile.Read(ref skipped);
}
