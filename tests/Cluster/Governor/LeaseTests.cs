using Picodata.Cluster;
using Picodata.Harness.Cluster;
using Picodata.Replication;
using Xunit;

namespace Picodata.ClusterUnit;

/// <summary>E2 of the leader's book and what a primary makes of it: one term answers at a time, though reigns change at once.</summary>
public sealed class LeaseTests
{
    private static readonly ClusterTimings Timings = ClusterTimings.Default;
    private static readonly Guid Replicaset = ClusterBuilder.Uuid(1);

    private readonly SimulatedWorld world = new(1);
    private readonly LeaseLedger ledger;

    public LeaseTests()
    {
        ledger = new LeaseLedger(Timings, world.Time);
        ledger.BeginLeadership();
        ledger.Open();
    }

    private LeaseAnswer Ask(long term, bool isProved = false) => ledger.Grant(Replicaset, term, isProved, world.Time.GetTimestamp());

    private void Pass(TimeSpan span) => world.RunUntil(() => false, span);

    [Fact]
    public void A_new_term_gets_its_first_lease_when_that_of_the_old_one_is_over()
    {
        Assert.Equal(Timings.LeaseDuration, Ask(1, isProved: true).Span);
        Pass(TimeSpan.FromMilliseconds(50));
        LeaseAnswer early = Ask(2);
        Assert.Equal(TimeSpan.Zero, early.Span);
        Assert.Equal(default, Ask(1));
        Pass(early.ComeAgainIn - TimeSpan.FromMilliseconds(1));
        Assert.Equal(TimeSpan.Zero, Ask(2).Span);
        Pass(TimeSpan.FromMilliseconds(1));
        Assert.Equal(Timings.LeaseDuration, Ask(2).Span);
        Assert.True(world.Elapsed >= Timings.LeaseDuration + Timings.LeaseMargin);
    }

    [Fact]
    public void A_new_leader_waits_for_leases_that_it_knows_nothing_of_unless_the_term_has_proved_itself()
    {
        Assert.Equal(Timings.LeaseDuration + Timings.LeaseMargin, Ask(7).ComeAgainIn);
        ledger.BeginLeadership();
        Assert.Equal(default, Ask(7, isProved: true));
        ledger.Open();
        Assert.Equal(Timings.LeaseDuration, Ask(7, isProved: true).Span);
    }

    [Fact]
    public void A_lease_that_was_given_up_holds_nobody_up()
    {
        Ask(1, isProved: true);
        ledger.GiveUp(Replicaset, 1);
        Assert.Equal(default, Ask(1));
        Assert.Equal(Timings.LeaseDuration, Ask(2).Span);
    }

    [Fact]
    public void Who_gives_up_before_its_first_lease_gives_up_nobody_elses()
    {
        Ask(1, isProved: true);
        Assert.True(Ask(2).ComeAgainIn > TimeSpan.Zero);
        ledger.GiveUp(Replicaset, 2);
        Assert.True(Ask(3).ComeAgainIn > TimeSpan.Zero);
    }

    [Fact]
    public void A_primary_that_is_alone_answers_for_ever_but_not_before_its_first_lease()
    {
        var lease = new LeaseClock(world.Time);
        Assert.False(lease.Allows(AnswerRule.Always, 2));
        Assert.True(lease.Extend(2, world.Time.GetTimestamp(), Timings.LeaseDuration));
        Assert.False(lease.Extend(2, world.Time.GetTimestamp() + 1, Timings.LeaseDuration));
        Assert.True(lease.Allows(AnswerRule.WithLease, 2));
        Pass(Timings.LeaseDuration * 2);
        Assert.False(lease.Allows(AnswerRule.WithLease, 2));
        Assert.True(lease.Allows(AnswerRule.Always, 2));
        Assert.False(lease.Allows(AnswerRule.Always, 3));
        Assert.False(lease.Allows(AnswerRule.Never, 2));
    }
}
