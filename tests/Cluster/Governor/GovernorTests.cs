using System.Collections.Immutable;
using Picodata.Cluster;
using Picodata.Replication;
using Xunit;
using static Picodata.ClusterUnit.ClusterBuilder;

namespace Picodata.ClusterUnit;

public sealed class GovernorTests
{
    private static readonly ClusterTimings Timings = ClusterTimings.Default;

    private static ClusterBuilder Pair(string data = "default_1")
    {
        var builder = new ClusterBuilder(2, data: data);
        builder.Join(1, Domain("zone=1"));
        builder.Join(2, Domain("zone=2"));
        builder.Online("default_1_1", "default_1_2").Reign("default_1", 1, "default_1_1", "default_1_2");
        builder.Apply(new ProposalBuilder(builder.Model).Put(builder.Model.Replicasets["default_1"] with { State = ReplicasetState.Ready, CurrentConfigVersion = 9, TargetConfigVersion = 9 })
            .Put(builder.Model.Tiers["default"] with { IsBootstrapped = true, CurrentShardingVersion = 9, TargetShardingVersion = 9 }));
        return builder;
    }

    private static GovernorStep[] Steps(ClusterBuilder builder, Observations seen) => [.. Governor.NextSteps(builder.Model, seen, Timings)];

    [Fact]
    public void A_healthy_cluster_needs_nothing()
    {
        ClusterBuilder builder = Pair();
        Assert.Empty(Steps(builder, builder.See(builder.Sight("default_1_1", role: ReplicationRole.Primary), builder.Sight("default_1_2"))));
    }

    [Fact]
    public void A_cluster_of_one_does_not_rest_while_a_step_is_due()
    {
        var builder = new ClusterBuilder(1);
        builder.Join(1);
        builder.Online("default_1_1");
        Observations seen = builder.See(builder.Sight("default_1_1"));

        Assert.NotEmpty(Steps(builder, seen));
        Assert.InRange(Governor.LookAgainIn(builder.Model, seen, Timings), TimeSpan.Zero, Timings.StepRetry);
    }

    [Fact]
    public void A_closed_primary_is_replaced_by_an_in_sync_member_when_it_does_not_come_back_at_once()
    {
        ClusterBuilder builder = Pair();
        Observations early = builder.See(builder.Sight("default_1_1", role: ReplicationRole.Primary, isConnected: false, silentMs: 35), builder.Sight("default_1_2"));
        Assert.Empty(Steps(builder, early));
        Assert.Equal(Timings.ClosedLimit - TimeSpan.FromMilliseconds(35), Governor.LookAgainIn(builder.Model, early, Timings));
        Observations seen = builder.See(builder.Sight("default_1_1", role: ReplicationRole.Primary, isConnected: false, silentMs: 101, lsn: 12), builder.Sight("default_1_2"));
        var elect = Assert.IsType<GovernorStep.Elect>(Assert.Single(Steps(builder, seen)));
        Assert.Equal(["default_1_2"], elect.Ask);
        Assert.Equal(12, elect.AcknowledgedLsn);
        builder.Apply(new ProposalBuilder(builder.Model).PutOptions("default", TierOptions.Default with { IsAsync = true }));
        Assert.Equal(0, Assert.IsType<GovernorStep.Elect>(Assert.Single(Steps(builder, seen))).AcknowledgedLsn);
    }

    /// <summary>A member that was put back from an old image of its machine looks like one that was never cut off.</summary>
    [Theory]
    [InlineData(5, 100, 90, 100, false)]
    [InlineData(5, 99, 90, 100, true)]
    [InlineData(4, 90, 90, 90, false)]
    [InlineData(4, 80, 90, 90, true)]
    [InlineData(4, 100, 90, 95, true)]
    public void Who_has_lost_acknowledged_rows_is_not_promoted_whatever_its_term(long term, long lsn, long begin, long acknowledged, bool isLost) =>
        Assert.Equal(isLost, StepExecution.HasLostRows(new ReplicaPosition(term, lsn), 5, begin, acknowledged));

    [Fact]
    public void A_silent_primary_is_replaced_after_the_limit_only()
    {
        ClusterBuilder builder = Pair();
        Assert.Empty(Steps(builder, builder.See(builder.Sight("default_1_1", role: ReplicationRole.Primary, silentMs: 900), builder.Sight("default_1_2"))));
        Assert.IsType<GovernorStep.Elect>(Assert.Single(Steps(builder, builder.See(builder.Sight("default_1_1", role: ReplicationRole.Primary, silentMs: 1001), builder.Sight("default_1_2")))));
    }

    [Fact]
    public void A_new_leader_waits_for_primaries_that_have_to_find_it_but_hardly_for_the_leader_that_was_lost()
    {
        ClusterBuilder builder = Pair();
        Observations seen = builder.See(builder.Sight("default_1_2")) with { LeadingFor = Timings.ClosedLimit + TimeSpan.FromMilliseconds(1) };
        Assert.Empty(Steps(builder, seen with { Former = "default_1_2" }));
        Assert.IsType<GovernorStep.Elect>(Assert.Single(Steps(builder, seen with { Former = "default_1_1" })));
        Assert.IsType<GovernorStep.Elect>(Assert.Single(Steps(builder, seen with { LeadingFor = Timings.ReconnectGrace })));
    }

    [Fact]
    public void Nobody_outside_of_the_in_sync_set_is_asked()
    {
        ClusterBuilder builder = Pair();
        builder.Reign("default_1", 2, "default_1_1");
        Assert.Empty(Steps(builder, builder.See(builder.Sight("default_1_1", isConnected: false), builder.Sight("default_1_2", lsn: 99))));
    }

    [Fact]
    public void Who_waits_for_a_copy_or_was_not_activated_is_not_asked()
    {
        ClusterBuilder builder = Pair();
        InstanceSight gone = builder.Sight("default_1_1", isConnected: false);
        Assert.Empty(Steps(builder, builder.See(gone, builder.Sight("default_1_2", role: ReplicationRole.NeedsCopy))));
        Assert.Empty(Steps(builder, builder.See(gone, builder.Sight("default_1_2", incarnation: 0))));
    }

    [Fact]
    public void A_primary_that_was_started_anew_gets_a_new_term()
    {
        ClusterBuilder builder = Pair();
        builder.State("default_1_1", StateVariant.Online, StateVariant.Online, 1, 2, sync: 1);
        var elect = Assert.IsType<GovernorStep.Elect>(Assert.Single(Steps(builder, builder.See(builder.Sight("default_1_1", role: ReplicationRole.Waiting), builder.Sight("default_1_2")))));
        Assert.Equal(["default_1_1", "default_1_2"], elect.Ask);
    }

    [Fact]
    public void A_primary_that_cannot_write_is_relieved_by_members_that_can()
    {
        ClusterBuilder builder = Pair();
        InstanceSight primary = builder.Sight("default_1_1", role: ReplicationRole.Primary, lsn: 12), replica = builder.Sight("default_1_2", lsn: 12);
        TimeSpan soon = Timings.UnwritableLimit / 2, late = Timings.UnwritableLimit * 2;
        Assert.Empty(Steps(builder, builder.See(Unwritable(primary, soon), replica)));
        var elect = Assert.IsType<GovernorStep.Elect>(Assert.Single(Steps(builder, builder.See(Unwritable(primary, late), replica))));
        Assert.Equal(["default_1_2"], elect.Ask);
        Assert.Equal((12, 2), (elect.AcknowledgedLsn, elect.Term));

        // it answers those who read: nobody else could do more
        Assert.Empty(Steps(builder, builder.See(Unwritable(primary, late), Unwritable(replica, soon))));
        builder.Apply(new ProposalBuilder(builder.Model).PutOptions("default", TierOptions.Default with { MinInSync = 2 }));
        Assert.Empty(Steps(builder, builder.See(Unwritable(primary, late), replica)));

        // who does not wait for replicas may have acknowledged what they lack: it has to hand over itself
        builder.Apply(new ProposalBuilder(builder.Model).PutOptions("default", TierOptions.Default with { IsAsync = true }));
        var handOver = Assert.IsType<GovernorStep.Switchover>(Assert.Single(Steps(builder, builder.See(Unwritable(primary, late), replica))));
        Assert.Equal(("default_1_1", "default_1_2"), (handOver.From, handOver.To));
    }

    [Fact]
    public void A_primary_that_cannot_begin_its_term_is_replaced()
    {
        ClusterBuilder builder = Pair();
        InstanceSight named = builder.Sight("default_1_1"), other = builder.Sight("default_1_2");
        InstanceSight full = Unwritable(named, Timings.UnwritableLimit * 2), empty = builder.Sight("default_1_1", role: ReplicationRole.NeedsCopy);

        Assert.Empty(Steps(builder, builder.See(named, other)));
        Assert.Empty(Steps(builder, builder.See(full, Unwritable(other, Timings.StepRetry))));
        Assert.Equal(["default_1_2"], Assert.IsType<GovernorStep.Elect>(Assert.Single(Steps(builder, builder.See(full, other)))).Ask);
        Assert.Equal(["default_1_2"], Assert.IsType<GovernorStep.Elect>(Assert.Single(Steps(builder, builder.See(empty, other)))).Ask);
    }

    [Fact]
    public void Nobody_who_cannot_write_becomes_primary_by_a_wish()
    {
        ClusterBuilder builder = Pair();
        builder.Apply(new ProposalBuilder(builder.Model).Put(builder.Model.Replicasets["default_1"] with { TargetMaster = "default_1_2" }));
        InstanceSight primary = builder.Sight("default_1_1", role: ReplicationRole.Primary), replica = builder.Sight("default_1_2");
        Assert.IsType<GovernorStep.Switchover>(Assert.Single(Steps(builder, builder.See(primary, replica))));
        Assert.Empty(Steps(builder, builder.See(primary, Unwritable(replica, Timings.StepRetry))));
    }

    [Fact]
    public void Who_was_stranded_by_an_election_gets_a_term_that_fulfils_its_promise()
    {
        ClusterBuilder builder = Pair();
        InstanceSight primary = builder.Sight("default_1_1", role: ReplicationRole.Primary);
        InstanceSight stranded = builder.Sight("default_1_2", role: ReplicationRole.Fenced, promised: 5, promisedMs: 2000);
        Assert.Empty(Steps(builder, builder.See(primary, stranded)));
        builder.Reign("default_1", 2, "default_1_1");
        Assert.Empty(Steps(builder, builder.See(primary, builder.Sight("default_1_2", role: ReplicationRole.Fenced, promised: 5, promisedMs: 100))));
        var step = Assert.IsType<GovernorStep.Switchover>(Assert.Single(Steps(builder, builder.See(primary, stranded))));
        Assert.Equal(("default_1_1", "default_1_1", 5L), (step.From, step.To, step.Term));
        Assert.IsType<GovernorStep.Elect>(Assert.Single(Steps(builder, builder.See(builder.Sight("default_1_1", role: ReplicationRole.Fenced, promised: 5, promisedMs: 2000)))));
    }

    [Fact]
    public void A_switchover_that_was_asked_for_waits_until_the_target_is_in_sync()
    {
        ClusterBuilder builder = Pair();
        builder.Apply(new ProposalBuilder(builder.Model).Put(builder.Model.Replicasets["default_1"] with { TargetMaster = "default_1_2" }));
        Observations seen = builder.See(builder.Sight("default_1_1", role: ReplicationRole.Primary), builder.Sight("default_1_2"));
        var step = Assert.IsType<GovernorStep.Switchover>(Assert.Single(Steps(builder, seen)));
        Assert.Equal(("default_1_1", "default_1_2"), (step.From, step.To));
        builder.Reign("default_1", 2, "default_1_1");
        Assert.Empty(Steps(builder, seen));
    }

    [Fact]
    public void A_primary_that_stops_hands_over_before_it_counts_as_offline()
    {
        ClusterBuilder builder = Pair();
        builder.State("default_1_1", StateVariant.Online, StateVariant.Offline);
        GovernorStep[] steps = Steps(builder, builder.See(builder.Sight("default_1_1", role: ReplicationRole.Primary), builder.Sight("default_1_2")));
        Assert.Contains(steps, step => step is GovernorStep.Switchover { To: "default_1_2" });
        Assert.DoesNotContain(steps, step => step is GovernorStep.SetCurrent or GovernorStep.Resign);
        steps = Steps(builder, builder.See(builder.Sight("default_1_1", role: ReplicationRole.Primary), builder.Sight("default_1_2", isConnected: false)));
        Assert.DoesNotContain(steps, step => step is GovernorStep.Switchover);
        Assert.Contains(steps, step => step is GovernorStep.SetCurrent { Instance: "default_1_1" });

        // then its successor takes it out of the in-sync set, and needs a leader for that; only then it resigns
        Observations after = builder.See(builder.Sight("default_1_1"), builder.Sight("default_1_2", role: ReplicationRole.Primary));
        builder.Reign("default_1", 2, "default_1_2", "default_1_1");
        Assert.DoesNotContain(Steps(builder, after), step => step is GovernorStep.Resign);
        builder.Reign("default_1", 3, "default_1_2");
        Assert.Contains(Steps(builder, after), step => step is GovernorStep.Resign);
    }

    [Fact]
    public void The_first_of_a_replicaset_begins_and_nobody_replaces_it_before_it_came_up()
    {
        var builder = new ClusterBuilder();
        builder.Join(1);
        builder.Join(2);
        builder.State("default_1_2", StateVariant.Offline, StateVariant.Online, 0, 1, 0);
        Assert.DoesNotContain(Steps(builder, builder.See(builder.Sight("default_1_2", role: ReplicationRole.Waiting))), step => step.Subject == "replicaset:default_1");
        builder.State("default_1_1", StateVariant.Offline, StateVariant.Online, 0, 1, 0);
        var begin = Steps(builder, builder.See(builder.Sight("default_1_1", term: 0, role: ReplicationRole.Waiting))).OfType<GovernorStep.BeginReign>().Single();
        Assert.Equal(("default_1_1", 1L), (begin.Primary, begin.Term));
    }

    [Fact]
    public void An_instance_is_online_when_it_is_in_sync()
    {
        ClusterBuilder builder = Pair();
        builder.Reign("default_1", 2, "default_1_1").State("default_1_2", StateVariant.Offline, StateVariant.Online, 1, 2, sync: 1);
        Observations seen = builder.See(builder.Sight("default_1_1", role: ReplicationRole.Primary), builder.Sight("default_1_2"));
        Assert.Empty(Steps(builder, seen));
        builder.Reign("default_1", 3, "default_1_1", "default_1_2");
        Assert.Equal(new GovernorStep.SetCurrent("default_1_2"), Assert.Single(Steps(builder, seen)));
    }

    [Fact]
    public void Ready_then_buckets()
    {
        ClusterBuilder builder = Pair();
        builder.Apply(new ProposalBuilder(builder.Model).Put(builder.Model.Replicasets["default_1"] with { State = ReplicasetState.NotReady }).Put(builder.Model.Tiers["default"] with { IsBootstrapped = false }));
        Observations seen = builder.See(builder.Sight("default_1_1", role: ReplicationRole.Primary), builder.Sight("default_1_2"));
        Assert.Equal(new GovernorStep.MakeReady("default_1"), Assert.Single(Steps(builder, seen)));
        builder.Apply(new ProposalBuilder(builder.Model).Put(builder.Model.Replicasets["default_1"] with { State = ReplicasetState.Ready }));
        Assert.Equal(new GovernorStep.MapBuckets("default", "default_1"), Assert.Single(Steps(builder, seen)));
    }

    [Fact]
    public void Silence_makes_offline_after_the_long_limit_and_not_before_the_leader_has_led_as_long()
    {
        ClusterBuilder builder = Pair();
        Observations seen = builder.See(builder.Sight("default_1_1", role: ReplicationRole.Primary), builder.Sight("default_1_2", isConnected: false, silentMs: 40_000));
        Assert.Empty(Steps(builder, seen));
        seen = seen with { LeadingFor = TimeSpan.FromSeconds(31) };
        Assert.IsType<GovernorStep.FindOffline>(Assert.Single(Steps(builder, seen)));

        // activated a moment ago, its heartbeats have not found the leader yet
        Assert.Empty(Steps(builder, seen with { ActiveFor = seen.ActiveFor.Add("default_1_2", TimeSpan.FromSeconds(1)) }));
        Assert.Empty(Steps(builder, seen with { ActiveFor = seen.ActiveFor.Add("default_1_2", TimeSpan.FromSeconds(1)), Sights = seen.Sights.Remove("default_1_2") }));
    }

    [Fact]
    public void A_process_ends_for_another_one_and_not_for_a_heartbeat_that_its_own_new_incarnation_overtook()
    {
        ClusterBuilder builder = Pair();
        Guid before = Guid.NewGuid(), now = Guid.NewGuid();
        InstanceRow row = builder.Model.Instances["default_1_1"];
        builder.State(row.Name, StateVariant.Online, StateVariant.Online, 2, 2);
        builder.Apply(new ProposalBuilder(builder.Model).PutProcess(row.Uuid, now, 1));
        HeartbeatReport late = builder.Sight(row.Name).Report with { Incarnation = 1 };
        Assert.True(HeartbeatDesk.IsSuperseded(builder.Model, late with { Process = before }));
        Assert.False(HeartbeatDesk.IsSuperseded(builder.Model, late with { Process = now }));
    }

    [Fact]
    public void An_expelled_primary_hands_over_first_and_the_last_member_waits_for_its_buckets()
    {
        ClusterBuilder builder = Pair("default_9");
        builder.State("default_1_1", StateVariant.Online, StateVariant.Expelled);
        Observations seen = builder.See(builder.Sight("default_1_1", role: ReplicationRole.Primary), builder.Sight("default_1_2"));
        Assert.Contains(Steps(builder, seen), step => step is GovernorStep.Switchover);
        Assert.DoesNotContain(Steps(builder, seen), step => step is GovernorStep.Expel);
        builder.Reign("default_1", 2, "default_1_2", "default_1_1");
        Assert.Contains(Steps(builder, builder.See(builder.Sight("default_1_1"), builder.Sight("default_1_2", role: ReplicationRole.Primary))), step => step is GovernorStep.Expel { Instance: "default_1_1", IsLast: false });

        builder.State("default_1_1", StateVariant.Expelled, StateVariant.Expelled).State("default_1_2", StateVariant.Offline, StateVariant.Expelled);
        Assert.Contains(Steps(builder, builder.See()), step => step is GovernorStep.PrepareExpel);
        builder.Apply(new ProposalBuilder(builder.Model).Put(builder.Model.Replicasets["default_1"] with { State = ReplicasetState.ToBeExpelled }).Put(new BucketRow("default", 1, 3000, "active", "default_1", null)));
        Assert.DoesNotContain(Steps(builder, builder.See()), step => step is GovernorStep.Expel);
    }

    [Fact]
    public void The_only_copy_of_all_rows_is_never_expelled()
    {
        ClusterBuilder builder = Pair();
        builder.State("default_1_1", StateVariant.Expelled, StateVariant.Expelled).State("default_1_2", StateVariant.Offline, StateVariant.Offline);
        builder.Join(3, Domain("zone=1"), replicaset: "default_2");
        var refusal = Assert.Throws<Picodata.Core.PeerException>(() => ExpelRules.Decide(builder.Model, new ExpelRequest(Guid.Empty, Uuid(2), true, TimeSpan.Zero), DateTimeOffset.UnixEpoch));
        Assert.StartsWith("attempt to expel instance 'default_1_2' which is the last member of replicaset 'default_1'", refusal.Message, StringComparison.Ordinal);
        builder.State("default_1_2", StateVariant.Offline, StateVariant.Expelled);
        Assert.DoesNotContain(Steps(builder, builder.See()), step => step is GovernorStep.PrepareExpel or GovernorStep.Expel);
    }

    [Fact]
    public void Voters_are_spread_over_domains()
    {
        var builder = new ClusterBuilder(1);
        string[] zones = ["1", "1", "2", "2", "3"];
        for (int number = 1; number <= zones.Length; number++)
        {
            builder.Join(number, Domain("zone=" + zones[number - 1]));
        }

        builder.Online([.. builder.Model.Instances.Keys]);
        ImmutableArray<string> voters = ["host:3301"];
        while (VoterChoice.Next(builder.Model, voters, row => row.IsOnline) is { } next)
        {
            Assert.InRange(next.Length, 1, 3);
            voters = next;
        }

        Assert.Equal(["host:3301", "host:3303", "host:3305"], voters);
        // an offline voter gives its vote to somebody who is there; without a candidate it stays
        builder.State("default_5_1", StateVariant.Offline, StateVariant.Offline);
        voters = VoterChoice.Next(builder.Model, voters, row => row.IsOnline)!.Value;
        Assert.Equal(["host:3301", "host:3303"], voters);
        Assert.Equal(["host:3301", "host:3302", "host:3303"], VoterChoice.Next(builder.Model, voters, row => row.IsOnline)!.Value);
        builder.State("default_2_1", StateVariant.Offline, StateVariant.Offline).State("default_4_1", StateVariant.Offline, StateVariant.Offline).State("default_3_1", StateVariant.Offline, StateVariant.Offline);
        Assert.Null(VoterChoice.Next(builder.Model, ["host:3301", "host:3302", "host:3303"], row => row.IsOnline));
    }

    [Fact]
    public void Survival_is_computed_from_who_is_in_sync()
    {
        ClusterBuilder builder = Pair();
        builder.Apply(new ProposalBuilder(builder.Model).Put(new BucketRow("default", 1, 3000, "active", "default_1", null)));
        string[] voters = ["host:3301", "host:3302"];
        LossVerdict[] verdicts = [.. Survival.Judge(builder.Model, voters, row => row.IsOnline)];
        Assert.Equal(["ZONE=1", "ZONE=2", "instance default_1_1", "instance default_1_2"], verdicts.Select(verdict => verdict.Loss.ToString()));
        Assert.All(verdicts, verdict => Assert.True(verdict.LosesMajority && verdict.LostReplicasets.IsEmpty));
        builder.Reign("default_1", 2, "default_1_1");
        LossVerdict first = Survival.Judge(builder.Model, voters, row => row.IsOnline).Single(verdict => verdict.Loss.Value == "default_1_1");
        Assert.Equal(["default_1"], first.LostReplicasets);
    }

    [Fact]
    public void A_primary_that_waits_for_nobody_takes_its_last_rows_along()
    {
        ClusterBuilder builder = Pair();
        builder.Join(3, Domain("zone=3"), replicaset: "default_2");
        builder.Online("default_2_1").Apply(new ProposalBuilder(builder.Model).PutOptions("default", TierOptions.Default with { IsAsync = true }));
        ImmutableArray<InstanceSight> sights = [builder.Sight("default_1_1", role: ReplicationRole.Primary), builder.Sight("default_1_2"), builder.Sight("default_2_1")];
        string text = ClusterStatus.Full(builder.Model, builder.See([.. sights]).Sights, ["host:3301", "host:3302", "host:3303"]);
        Assert.Contains(" instance default_1_1: service continues, but the last acknowledged rows of default_1 may be lost (async)\n", text, StringComparison.Ordinal);
        Assert.Contains(" instance default_1_2: yes\n", text, StringComparison.Ordinal);
        Assert.Contains(" instance default_2_1: yes\n", text, StringComparison.Ordinal);
    }

    [Fact]
    public void Status_has_Picodatas_form_and_then_ours()
    {
        ClusterBuilder builder = Pair();
        builder.State("default_1_2", StateVariant.Online, StateVariant.Offline);
        string text = ClusterStatus.Full(builder.Model, builder.See(builder.Sight("default_1_1", role: ReplicationRole.Primary, lsn: 30), builder.Sight("default_1_2", lsn: 20)).Sights, ["host:3301"]);
        Assert.StartsWith(
            " CLUSTER NAME: demo\n CLUSTER UUID: 11111111-1111-4111-8111-111111111111\n TIER/DOMAIN: default/1\n\n name          state     uuid                                   uri\n",
            text, StringComparison.Ordinal);
        Assert.Contains(" default_1_2   Online?   00000002-0000-4000-8000-000000000000   host:3302\n", text, StringComparison.Ordinal);
        Assert.Contains("default_1: ready, sync, primary default_1_1 (term 1)", text, StringComparison.Ordinal);
        Assert.Contains("default_1_2: in sync, at 20@1, 10 rows behind", text, StringComparison.Ordinal);
    }

    [Fact]
    public void Status_counts_neither_lost_votes_nor_copies_that_are_old()
    {
        ClusterBuilder builder = Pair();
        InstanceSight old = builder.Sight("default_1_2", role: ReplicationRole.NeedsCopy);
        string text = ClusterStatus.Full(builder.Model, builder.See(builder.Sight("default_1_1", role: ReplicationRole.Primary), old).Sights, ["host:3301", "host:3302"]);
        Assert.Contains("default_1_2: being copied again", text, StringComparison.Ordinal);
        Assert.Contains(" instance default_1_1: no: the last in-sync copy of default_1 would be lost", text, StringComparison.Ordinal);
        Assert.DoesNotContain("no reachable member", text, StringComparison.Ordinal);
        text = ClusterStatus.Full(builder.Model, builder.See(builder.Sight("default_1_1", isConnected: false), old).Sights, ["host:3301", "host:3302"]);
        Assert.Contains("no reachable member has all acknowledged commits: start default_1_1 again", text, StringComparison.Ordinal);

        builder.Join(3, Domain("zone=3"), replicaset: "default_2");
        builder.Online("default_2_1");
        string Survived(params ImmutableArray<string> voters) =>
            ClusterStatus.Full(builder.Model, builder.See(builder.Sight("default_1_1", role: ReplicationRole.Primary), builder.Sight("default_1_2"), builder.Sight("default_2_1")).Sights, voters);
        Assert.Contains(" instance default_1_1: yes", Survived("host:3301", "host:3302", "host:3303"), StringComparison.Ordinal);
        Assert.Contains(" instance default_1_1: no: the cluster would lose its majority of voters", Survived("host:3301", "", "host:3303"), StringComparison.Ordinal);
    }

    [Fact]
    public void Why_there_is_no_partner_and_what_would_help()
    {
        var builder = new ClusterBuilder();
        builder.Join(1, Domain("region=us", "zone=1"));
        builder.Join(2, Domain("region=us", "zone=2"));
        string text = PartnerAdvice.For(builder.Model).First().Text;
        Assert.Equal(
            "replicaset default_1 has 1 of 2 members: default_2_1 shares REGION=US; start an instance that has none of REGION=US, ZONE=1; tier option `survive: zone` would allow members of a replicaset to differ in ZONE only (it is read when instances join)",
            text);
    }

    [Fact]
    public void The_only_member_in_sync_rules_again_after_a_restart_although_it_is_being_expelled()
    {
        const string Leaving = "default_1_1";
        ClusterBuilder builder = Pair().Reign("default_1", 2, Leaving);
        IEnumerable<GovernorStep.Elect> Elections(long promised = 0) =>
            Steps(builder, builder.See(builder.Sight(Leaving, promised: promised), builder.Sight("default_1_2")))
                .OfType<GovernorStep.Elect>();

        builder.State(Leaving, StateVariant.Online, StateVariant.Expelled, targetIncarnation: 2);
        Assert.Equal([Leaving], Assert.Single(Elections()).Ask);

        builder.State(Leaving, StateVariant.Online, StateVariant.Expelled, targetIncarnation: 2, sync: 2);
        Assert.Empty(Elections());

        // It has handed over, but its heir never became primary.
        Assert.Single(Elections(promised: 3));
    }
}
