using Picodata.Cluster;
using Picodata.Core;
using Picodata.Peers;
using Xunit;

namespace Picodata.ClusterUnit.Raft;

/// <summary>Limits of elections grow while elections fail, and shrink again.</summary>
public sealed class ElectionPaceTests
{
    private static readonly TimeSpan Half = TimeSpan.FromMilliseconds(500), Calm = TimeSpan.FromMinutes(1);

    /// <summary>Looks every half second until the limits have to change; returns how long that took.</summary>
    private static TimeSpan Until(Func<ElectionPace, bool> isReached, ElectionPace pace, Func<int, (bool HasLeader, long Term)> seen, int minutes = 60)
    {
        for (int i = 0; i < minutes * 120; i++)
        {
            if (isReached(pace))
            {
                return Half * i;
            }
            (bool hasLeader, long term) = seen(i);
            pace.Look(Half, hasLeader, term);
        }
        return TimeSpan.MaxValue;
    }

    private static bool IsTooShort(ElectionPace pace) => pace.IsTooShort(RaftTiming.Default.Slower(pace.Level));

    [Fact]
    public void Failing_elections_make_the_limits_longer_up_to_an_end()
    {
        var pace = new ElectionPace(Calm);
        TimeSpan before = TimeSpan.Zero;
        for (int level = 0; level < ElectionPace.LongestLevel; level++)
        {
            Assert.Equal(level, pace.Level);
            TimeSpan took = Until(IsTooShort, pace, term => (false, term));
            Assert.InRange(took, before + Half, TimeSpan.FromSeconds(20));
            before = took;
            pace.Lengthen();
        }
        Assert.Equal(TimeSpan.MaxValue, Until(IsTooShort, pace, term => (false, term)));
    }

    [Fact]
    public void Leaders_that_never_last_are_failed_elections_too()
    {
        var pace = new ElectionPace(Calm);
        // every second another term, and somebody who leads for half of it
        Assert.InRange(Until(IsTooShort, pace, look => (look % 2 == 1, look / 2)), Half, TimeSpan.FromSeconds(10));
    }

    [Fact]
    public void One_change_of_the_leader_is_no_reason()
    {
        var pace = new ElectionPace(Calm);
        // a leader dies every minute, and another one is there after a second and a half
        Assert.Equal(TimeSpan.MaxValue, Until(IsTooShort, pace, look => (look % 120 >= 3, look / 120)));
    }

    [Fact]
    public void Calm_makes_them_shorter_again_and_calm_that_does_not_last_has_to_be_longer_the_next_time()
    {
        var pace = new ElectionPace(Calm);
        pace.Lengthen();
        TimeSpan first = Until(pace => pace.IsTooLong, pace, _ => (true, 7));
        Assert.InRange(first, Calm, Calm + (Half * 2));
        pace.Shorten();
        Until(IsTooShort, pace, term => (false, 7 + term));
        pace.Lengthen();
        TimeSpan second = Until(pace => pace.IsTooLong, pace, _ => (true, 100));
        Assert.InRange(second, Calm * 2, (Calm * 2) + (Half * 2));
        pace.Shorten();
        // this time it was over: the next trouble is a new one
        Until(_ => false, pace, _ => (true, 100), minutes: 3);
        pace.Lengthen();
        Assert.InRange(Until(pace => pace.IsTooLong, pace, _ => (true, 100)), Calm, Calm + (Half * 2));
        Assert.Equal(1, pace.Level);
    }

    [Fact]
    public void Longer_limits_are_valid_and_leaders_give_as_many_signs_of_life()
    {
        RaftTiming slow = RaftTiming.Default.Slower(ElectionPace.LongestLevel);
        slow.Check();
        Assert.Equal(RaftTiming.Default.Heartbeat, slow.Heartbeat);
        Assert.Equal(RaftTiming.Default.ElectionMax * 16, slow.ElectionMax);
        Assert.Equal(RaftTiming.Default, RaftTiming.Default.Slower(0));
    }

    [Fact]
    [Trait("speed", "long")]
    public async Task Busy_voters_have_a_leader_after_a_while_and_the_usual_limits_when_it_is_over()
    {
        await using var cluster = new CatalogCluster { Calm = TimeSpan.FromSeconds(2) };
        await cluster.FoundAsync(voters: 3, instances: 3);
        // later than any answer may come
        cluster.Delay = VoterGroup.Timing.Request * 1.5;
        await Poll.UntilAsync(() => cluster.Running.Values.All(catalog => !catalog.IsLeader), "a leader whose voters answer too late");
        await Poll.UntilAsync(() => cluster.Running.Values.Any(catalog => catalog.ElectionLevel > 0 && catalog.IsLeader), "no leader, and no longer limits", seconds: 60);
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        while (true)
        {
            try
            {
                Assert.True((await cluster["a"].ProposeAsync(RaftVoterTests.Put("x"), limit.Token)).IsApplied);
                break;
            }
            catch (CatalogUnavailableException) when (!limit.IsCancellationRequested)
            {
                // the first leaders may fall yet
            }
        }
        cluster.Delay = TimeSpan.Zero;
        await Poll.UntilAsync(() => cluster.Running.Values.Count(catalog => catalog.ElectionLevel == 0) >= 2, "the limits stay long", seconds: 60);
        await cluster.SettleAsync();
    }
}
