using Picodata.Cluster;
using Picodata.Harness;
using Xunit;

namespace Picodata.ClusterUnit.Raft;

/// <summary>The rounds of a voter that started alone.</summary>
public sealed class SignsOfLifeTests : IDisposable
{
    private static readonly TimeSpan Interval = RaftTiming.Default.Heartbeat;

    private readonly ManualTime time = new();
    private readonly SignsOfLife signs;
    private bool leads = true;
    private int rounds;

    public SignsOfLifeTests() => signs = new SignsOfLife(Interval, () => leads, () => rounds++, time);

    public void Dispose() => signs.Dispose();

    [Fact]
    public void A_lone_voter_begins_no_rounds()
    {
        signs.Restart();
        Assert.Equal(0, RoundsIn(5));
    }

    [Fact]
    public void Rounds_for_leases_replace_the_signs_of_life()
    {
        signs.ExpectFollowers();
        Assert.Equal(5, RoundsIn(5));
        for (int lease = 0; lease < 5; lease++)
        {
            signs.Restart();
            time.Advance(ClusterTimings.Default.HeartbeatInterval);
        }

        Assert.Equal(5, rounds);
        Assert.Equal(5, RoundsIn(5));
    }

    [Fact]
    public void A_follower_has_no_timer_until_it_is_elected()
    {
        signs.ExpectFollowers();
        leads = false;
        Assert.Equal(0, RoundsIn(1));
        Assert.Equal(0, time.Timers);
        leads = true;
        signs.Restart();
        Assert.Equal(5, RoundsIn(5));
    }

    private int RoundsIn(int intervals)
    {
        int before = rounds;
        for (int i = 0; i < intervals; i++)
        {
            time.Advance(Interval);
        }

        return rounds - before;
    }
}
