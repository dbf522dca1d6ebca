using Picodata.Cluster;
using Picodata.Core;
using Picodata.Replication;
using Xunit;

namespace Picodata.ClusterUnit;

/// <summary>Q1-Q5 of <see cref="RecoveryPlan"/>.</summary>
public sealed class RecoveryPlanTests
{
    private static readonly DateTimeOffset Now = new(2026, 1, 2, 3, 4, 5, TimeSpan.Zero);

    private readonly ClusterBuilder builder = new(replicationFactor: 3);

    public RecoveryPlanTests()
    {
        builder.Online(builder.Join(1), builder.Join(2), builder.Join(3), builder.Join(4), builder.Join(5)).Reign("default_1", 4, "default_1_1", "default_1_2").Reign("default_2", 2, "default_2_1");
    }

    [Fact]
    public void The_member_with_the_highest_position_goes_on_and_what_it_may_lack_is_said()
    {
        RecoveryPlan plan = Plan(Voice("default_1_2", term: 4, lsn: 90), Voice("default_1_3", term: 4, lsn: 80), Voice("default_2_1", 2, 500));
        Assert.Equal("default_1_2", plan.Chosen!.Sight!.Name);
        Assert.Equal(["default_1_3", "default_2_1"], plan.Followers.Select(voice => voice.Sight!.Name));
        string text = plan.Text(Now);
        Assert.Contains("nothing, if default_1_1 died when this cluster stopped: default_1_2 was in sync", text);
        Assert.Contains("after LSN 90 (2026-01-02 02:34:05 UTC, 30 min ago)", text);
        Assert.Contains("excluded permanently: default_1_1, default_2_2;", text);

        // rows count, not what an old catalog says of who was in sync
        RecoveryPlan other = Plan(Voice("default_1_2", 3, 200), Voice("default_1_3", 4, 80));
        Assert.Equal("default_1_3", other.Chosen!.Sight!.Name);
        Assert.Contains("default_1_3 was not in sync. The in-sync members have all rows: default_1_1, default_1_2", other.Text(Now));
        Assert.NotEqual(plan.Id, other.Id);
    }

    [Fact]
    public void The_plan_warns_of_an_instance_that_may_be_carrying_out_an_earlier_one()
    {
        RecoveryVoice survivor = Voice("default_1_2", term: 4, lsn: 90);
        var starting = new PeerException(PeerFailure.Refused, "it is starting", PeerErrors.Uninitialized);

        string text = Plan(survivor, RecoveryVoice.Failed("host:3301", starting)).Text(Now);

        Assert.Contains("WARNING: the instance at host:3301 is not ready: it is starting", text);
        Assert.Contains("this plan would found a second cluster", text);
        Assert.DoesNotContain("WARNING", Plan(survivor).Text(Now));
    }

    [Fact]
    public void Of_two_directories_of_one_instance_the_one_with_more_rows_speaks_for_it()
    {
        RecoveryVoice older = Voice("default_1_2", term: 4, lsn: 80), newer = Voice("default_1_2", 4, 90) with { Address = "spare:3302" }, silent = new("host:3301", null, "connection refused");
        Assert.Equal([newer, silent], RecoveryVoice.OfEach([older, silent, newer]));
    }

    [Fact]
    public void There_is_no_plan_while_the_cluster_can_come_back_or_when_nobody_has_the_rows()
    {
        Assert.Contains("the cluster is running", Plan(Voice("default_1_2", 4, 90, hasMajority: true)).Text(Now));
        Assert.Contains("a majority answers", Plan(Voice("default_1_1", 4, 90), Voice("default_1_2", 4, 90)).Text(Now));
        RecoveryPlan rowless = Plan(Voice("default_2_1", 4, 90));
        Assert.Null(rowless.Chosen);
        Assert.Contains("no instance that answers holds the rows; they are on default_1_1 (host:3301), default_1_2 (host:3302)", rowless.Text(Now));
        Assert.Contains("Start the remaining instances", RecoveryPlan.Make([new RecoveryVoice("host:3301", null, "connection refused")]).Text(Now));
    }

    [Fact]
    public void Rows_of_other_replicasets_come_along_or_there_is_no_plan()
    {
        builder.Apply(new ProposalBuilder(builder.Model).PutProperty(ClusterModel.RowsKey("default_2"), 1));
        RecoveryPlan whole = Plan(Voice("default_1_2", 4, 90), Voice("default_2_1", 2, 500), Voice("default_1_3", 4, 80));
        Assert.Equal(["default_2_1"], whole.Kept.Select(voice => voice.Sight!.Name));
        Assert.Equal(["default_1_3"], whole.Followers.Select(voice => voice.Sight!.Name));
        Assert.Contains("2. default_2_1 (host:3304) joins the new cluster, with its rows of sharded tables, up to LSN 500", whole.Text(Now));
        Assert.Contains("of default_2: nothing", whole.Text(Now));

        RecoveryPlan plan = Plan(Voice("default_1_2", 4, 90));
        Assert.Null(plan.Chosen);
        string text = plan.Text(Now);
        Assert.Contains("no instance that answers holds the sharded rows of default_2", text);
        Assert.Contains($"--rescue={ClusterBuilder.ClusterUuid:D}` in the directory of default_1_2", text);
    }

    [Fact]
    public void The_holders_of_rows_are_those_that_the_copy_of_the_home_knows()
    {
        builder.Apply(new ProposalBuilder(builder.Model).PutProperty(ClusterModel.RowsKey("default_2"), 1));
        RecoveryVoice home = Voice("default_1_2", 4, 90);
        string newcomer = builder.Join(6, replicaset: "late");
        builder.Reign("late", 1, newcomer).Apply(
            new ProposalBuilder(builder.Model).DeleteProperty(ClusterModel.RowsKey("default_2")).PutProperty(ClusterModel.RowsKey("late"), 1));

        RecoveryPlan plan = Plan(home, Voice("default_2_1", 2, 500), Voice(newcomer, 1, 10));

        Assert.Equal(["default_2_1"], plan.Kept.Select(voice => voice.Sight!.Name));
        Assert.Equal([newcomer], plan.Followers.Select(voice => voice.Sight!.Name));
    }

    [Fact]
    public void Replicas_that_tell_their_directory_come_along_with_what_they_have()
    {
        RecoveryVoice[] voices = [.. new[] { Voice("default_1_2", 4, 90), Voice("default_1_3", 4, 80), Voice("default_2_1", 2, 500) }.Select(voice => voice with { Sight = voice.Sight! with { Place = ClusterBuilder.Uuid(9) } })];
        RecoveryPlan plan = Plan(voices);
        Assert.Equal(["default_1_3"], plan.ComeAlong.Select(voice => voice.Sight!.Name));
        Assert.Equal(["default_2_1"], plan.Followers.Select(voice => voice.Sight!.Name));
        Assert.Contains("2. default_1_3: join as replicas and keep their rows", plan.Text(Now));
    }

    [Fact]
    public void The_plans_name_stays_while_rows_come_and_changes_when_somebody_does()
    {
        Assert.Equal(Plan(Voice("default_1_2", 4, 90)).Id, Plan(Voice("default_1_2", 4, 91)).Id);
        Assert.NotEqual(Plan(Voice("default_1_2", 4, 90)).Id, Plan(Voice("default_1_2", 4, 90), Voice("default_2_2", 1, 1)).Id);
    }

    /// <summary>H1-H3 of <see cref="ReplicasetRecovery"/>.</summary>
    [Fact]
    public void In_a_cluster_that_lives_rows_are_given_up_only_where_nobody_has_them_all()
    {
        RecoveryVoice leader = Voice("default_1_1", 4, 90, hasMajority: true), old = Voice("default_2_1", 2, 500, areRowsOld: true);
        ReplicasetRecovery plan = ReplicasetRecovery.Make([Hearing(leader, "default_1_1"), old, Voice("default_2_2", 2, 480)])!;
        Assert.Equal(["default_2_1"], plan.Chosen.Select(voice => voice.Sight!.Name));
        Assert.Contains("MAY BE MISSING: commits that default_2 acknowledged after LSN 500 (2026-01-02 02:34:05 UTC, 30 min ago)", plan.Text(Now));
        Assert.NotEqual(plan.Id, ReplicasetRecovery.Make([Hearing(leader, "default_1_1"), Voice("default_2_1", 2, 501, areRowsOld: true)])!.Id);

        // the leader hears one that the operator does not reach; one answers and has all; nobody leads
        Assert.Null(ReplicasetRecovery.Make([Hearing(leader, "default_1_1", "default_2_1")]));
        Assert.Null(ReplicasetRecovery.Make([Hearing(leader, "default_1_1"), Voice("default_2_1", 2, 500)]));
        Assert.Null(ReplicasetRecovery.Make([old]));

        ReplicasetRecovery hopeless = ReplicasetRecovery.Make([Hearing(leader, "default_1_1")])!;
        Assert.Empty(hopeless.Chosen);
        Assert.Contains("default_2 holds no rows; remove its instances with `picodata expel`", hopeless.Text(Now));

        RecoveryVoice Failed(string name, int code) => RecoveryVoice.Failed(
            builder.Model.AddressOf(builder.Model.Instances[name])!, new PeerException(PeerFailure.Refused, "it is joining", code));
        RecoveryVoice[] members = [Failed("default_2_1", PeerErrors.Other), Failed("default_2_2", PeerErrors.Uninitialized)];
        Assert.Matches(
            "default_2_1 .* LOST: does not answer\n default_2_2 .* not ready: it is joining\n",
            ReplicasetRecovery.Make([Hearing(leader, "default_1_1"), .. members])!.Text(Now));

        ReignRow reign = builder.Model.Reigns["default_2"];
        builder.Apply(ReplicasetRecovery.Propose(builder.Model, builder.Model.Instances["default_2_2"], 480, hasStrays: false));
        Assert.Equal((reign.Term + 1, "default_2_2", "default_2_2"), (builder.Model.Reigns["default_2"].Term, builder.Model.Reigns["default_2"].Primary, string.Join(' ', builder.Model.Reigns["default_2"].InSync)));
    }

    /// <summary>Two voters, one of them put back from a copy: nobody will ever lead them again.</summary>
    [Fact]
    public void Who_was_put_back_from_a_copy_is_no_voter()
    {
        RecoveryVoice returned = Voice("default_1_2", 4, 80, areRowsOld: true);
        Assert.Equal("default_1_1", Plan(Voice("default_1_1", 4, 90), returned with { Sight = returned.Sight! with { HasVote = false } }).Chosen!.Sight!.Name);
    }

    [Fact]
    public void The_set_of_voters_is_taken_from_a_voter()
    {
        RecoveryVoice first = Voice("default_1_1", 4, 90), second = Voice("default_1_2", 4, 90), other = Voice("default_2_1", 2, 500);
        RecoveryPlan plan = Plan(
            other with { Sight = other.Sight! with { HasVote = false } },
            first with { Sight = first.Sight! with { Voters = ["host:3302", "host:3303", "host:3305"] } },
            second with { Sight = second.Sight! with { Voters = ["host:3302", "host:3303", "host:3305"] } });

        Assert.Contains("1 of 3 voters answer", plan.Text(Now));
        Assert.NotNull(plan.Chosen);
    }

    private static RecoveryVoice Hearing(RecoveryVoice leader, params string[] names) => leader with { Sight = RecoverySight.Decode((leader.Sight! with { Heard = [.. names] }).Encode()) };

    private static RecoveryPlan Plan(params RecoveryVoice[] voices) => RecoveryPlan.Make([.. voices, new RecoveryVoice("host:3399", null, "connection refused")]);

    private RecoveryVoice Voice(string name, long term, long lsn, bool hasMajority = false, bool areRowsOld = false)
    {
        InstanceRow row = builder.Model.Instances[name];
        var sight = new RecoverySight(
            name, row.Uuid, builder.Model.Image, ["host:3301", "host:3302", "host:3399"], hasMajority, new ReplicaPosition(term, lsn), Now.AddMinutes(-30)) { AreRowsOld = areRowsOld };
        return new RecoveryVoice(builder.Model.AddressOf(row)!, RecoverySight.Decode(sight.Encode()), null);
    }
}
