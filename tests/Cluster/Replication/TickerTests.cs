using Picodata.Core;
using Picodata.Harness;
using Picodata.Harness.Cluster;
using Picodata.Replication;
using Xunit;

namespace Picodata.ClusterUnit.Replication;

/// <summary>The pace of a node's ticks, in simulated time.</summary>
public sealed class TickerTests
{
    private static readonly TimeSpan Slow = TimeSpan.FromMilliseconds(500), Second = TimeSpan.FromSeconds(1);

    private readonly SimulatedWorld world = new(1);
    private readonly Ticker ticker;
    private Func<TimeSpan> work = static () => Slow;
    private int ticks;

    public TickerTests()
    {
        ticker = new Ticker(() => ticks++, () => work(), world.Time);
        ticker.Start();
        TicksIn(Second * 2.1);
    }

    [Fact]
    public void An_idle_node_ticks_slowly() => Assert.Equal(20, TicksIn(Second * 10));

    [Fact]
    public void An_event_brings_quick_ticks_for_a_second()
    {
        ticker.Stir();
        Assert.Equal(1, TicksIn(Ticker.Quick + TimeSpan.FromMilliseconds(1)));
        Assert.Equal(Ticker.QuietTicks - 1, TicksIn(Second));
        Assert.Equal(20, TicksIn(Second * 10));
    }

    [Fact]
    public void An_event_during_a_slow_tick_is_not_lost()
    {
        work = () =>
        {
            work = static () => Slow;
            ticker.Stir();
            return Slow;
        };
        Assert.InRange(TicksIn(Second), 10, 20);
    }

    [Fact]
    public void Ticks_stay_quick_while_the_state_requires_it()
    {
        work = static () => Ticker.Quick;
        TicksIn(Second);
        Assert.InRange(TicksIn(Second * 10), 199, 200);
    }

    [Theory]
    [InlineData(0, 250)]
    [InlineData(1030, 220)]
    [InlineData(1239, 11)]
    [InlineData(1247, 250)]
    public void A_pause_ends_on_the_next_tick_unless_its_timer_rang_early(int now, int pause)
    {
        var time = new ManualTime();
        time.Advance(TimeSpan.FromMilliseconds(now));
        Assert.Equal(pause, time.UntilTick(TimeSpan.FromMilliseconds(250)).TotalMilliseconds, tolerance: 0.1);
    }

    private int TicksIn(TimeSpan span)
    {
        int before = ticks;
        world.RunUntil(static () => false, span);
        return ticks - before;
    }
}
