using Picodata.Harness;
using Picodata.Sql;
using Xunit;

namespace Picodata.Unit.Drivers;

/// <summary>How long a direct statement may run and wait.</summary>
public sealed class DirectLimitsTests
{
    private readonly ManualTime time = new();
    private readonly DirectLimits limits;
    private bool hasExpired;

    public DirectLimitsTests() => limits = new DirectLimits(new Stamps(time), () => hasExpired = true);

    [Fact]
    public void A_lock_wait_does_not_count_as_running()
    {
        limits.Begin(Ms(100));
        limits.Watch();
        time.Advance(Ms(60));
        limits.BeginWait();
        time.Advance(Ms(200));
        limits.EndWait();
        time.Advance(Ms(39));
        Assert.False(hasExpired);

        time.Advance(Ms(2));
        Assert.True(hasExpired);
    }

    [Fact]
    public void A_brief_statement_is_limited_from_when_it_needs_other_replicasets()
    {
        limits.Begin(Ms(100));
        time.Advance(Ms(500));
        limits.Watch();
        time.Advance(Ms(99));
        Assert.False(hasExpired);

        time.Advance(Ms(1));
        Assert.True(hasExpired);
    }

    [Fact]
    public void The_waits_of_one_statement_share_their_limit()
    {
        limits.Begin(Ms(100));
        Assert.Equal(Ms(250), Wait(200));
        Assert.Equal(Ms(50), Wait(60));
        Assert.InRange(Wait(0), TimeSpan.FromTicks(1), Ms(1));
        limits.End();

        limits.Begin(Ms(100));
        Assert.Equal(Ms(250), Wait(0));
    }

    [Fact]
    public void A_wait_takes_a_quarter_of_the_shortest_timeout()
    {
        limits.Begin(Ms(100));
        Assert.Equal(Ms(25), limits.BeginWait(Ms(400), TimeSpan.Zero, Ms(100)));
    }

    [Fact]
    public void Lock_waits_send_no_run_of_their_plan_to_the_home()
    {
        var backoff = new DirectBackoff();
        Assert.All(Enumerable.Range(0, 5), _ => Assert.True(IsTriedAfter(HomeReason.LockWait)));
        Assert.Equal((true, false), (IsTriedAfter(HomeReason.OtherRows), IsTriedAfter(HomeReason.OtherRows)));

        bool IsTriedAfter(HomeReason refusal)
        {
            backoff.NoteReply(refusal);
            return backoff.TryRoute();
        }
    }

    [Theory]
    [InlineData(HomeReason.Error, new[] { 0, 1, 3, 7, 15, 15, 15, 15, 15, 15 })]
    [InlineData(HomeReason.TooLong, new[] { 0, 1, 3, 7, 15, 31, 63, 127, 255, 255 })]
    public void One_failure_costs_no_further_run_and_each_next_one_twice_as_many(HomeReason refusal, int[] skipped)
    {
        var backoff = new DirectBackoff();
        Assert.Equal(skipped, skipped.Select(_ => SkippedAfter(refusal)));
        Assert.Equal((0, 0), (SkippedAfter(null), SkippedAfter(refusal)));

        int SkippedAfter(HomeReason? reply)
        {
            backoff.NoteReply(reply);
            return Enumerable.Range(0, 1000).First(_ => backoff.TryRoute());
        }
    }

    private static TimeSpan Ms(int count) => TimeSpan.FromMilliseconds(count);

    private TimeSpan Wait(int milliseconds)
    {
        TimeSpan most = limits.BeginWait();
        time.Advance(Ms(milliseconds));
        limits.EndWait();
        return most;
    }

    /// <summary>The manual clock, whose own timestamps are real ones.</summary>
    private sealed class Stamps(ManualTime time) : TimeProvider
    {
        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => time.GetUtcNow().UtcTicks;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            time.CreateTimer(callback, state, dueTime, period);
    }
}
