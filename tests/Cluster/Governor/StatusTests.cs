using Picodata.Cluster;
using Picodata.Replication;
using Xunit;
using static Picodata.ClusterUnit.ClusterBuilder;

namespace Picodata.ClusterUnit;

/// <summary>What <c>picodata status</c> says of troubles.</summary>
public sealed class StatusTests
{
    private static ClusterBuilder Three()
    {
        var builder = new ClusterBuilder(3);
        Enumerable.Range(1, 3).ToList().ForEach(number => builder.Join(number, Domain($"zone={number}")));
        return builder.Online("default_1_1", "default_1_2", "default_1_3").Reign("default_1", 1, "default_1_1", "default_1_2", "default_1_3");
    }

    [Fact]
    public void A_trouble_stands_below_its_instance()
    {
        ClusterBuilder builder = Three();
        InstanceSight full = Unwritable(builder.Sight("default_1_2"), TimeSpan.FromSeconds(1));
        string text = ClusterStatus.Full(builder.Model, builder.See(builder.Sight("default_1_1", role: ReplicationRole.Primary), full).Sights, ["host:3301"]);
        Assert.Contains("   default_1_2: in sync, at 10@1, 0 rows behind\n     trouble: no room is left\n", text);
    }

    /// <summary>The catalog calls the killed leader Online for half a minute more.</summary>
    [Fact]
    public void An_instance_that_has_never_been_online_is_still_joining()
    {
        ClusterBuilder builder = Three();
        string joining = builder.Join(4, Domain("zone=4"), replicaset: "default_1");
        string text = ClusterStatus.Full(builder.Model, builder.See(builder.Sight("default_1_2")).Sights, ["host:3301"]);
        Assert.Contains($"   {joining}: not in sync, has not finished joining: see its log\n", text);
    }

    [Fact]
    public void An_instance_that_the_new_leader_has_never_heard_counts_as_lost()
    {
        ClusterBuilder builder = Three().Reign("default_1", 2, "default_1_2", "default_1_3");
        Observations seen = builder.See(builder.Sight("default_1_2", role: ReplicationRole.Primary), builder.Sight("default_1_3"));
        string text = ClusterStatus.Full(builder.Model, seen.Sights, ["host:3301", "host:3302", "host:3303"]);
        Assert.Contains("   default_1_1: not in sync, silent since the leader's election\n", text);
        Assert.Contains(" instance default_1_2: no: the cluster would lose its majority of voters\n", text);
        Assert.DoesNotContain(": yes", text);
    }

    [Fact]
    public void A_leader_without_any_heartbeat_gives_no_verdict()
    {
        ClusterBuilder builder = Three();
        string text = ClusterStatus.Full(builder.Model, builder.See().Sights, ["host:3301", "host:3302", "host:3303"]);
        Assert.EndsWith(" SURVIVES THE LOSS OF\n\n unknown: the new leader has had no heartbeat yet; run this command again\n", text);
    }

    /// <summary>It must not say that all is well, nor send anybody to give up rows first.</summary>
    [Fact]
    public void Who_is_cut_off_says_first_that_the_fault_may_be_its_own()
    {
        ClusterBuilder builder = Three();
        string text = ClusterStatus.WithoutLeader(builder.Model, builder.Model.Instances["default_1_1"], ["host:3301", "host:3302", "host:3303"], static _ => false, []);
        Assert.StartsWith(" NO LEADER: default_1_1 reaches 1 of 3 voters, a majority is 2\n\n THE FAULT MAY BE ON THIS SIDE. default_1_1 cannot reach host:3302, host:3303: ", text);
        int elsewhere = text.IndexOf("picodata status --peer host:3302", StringComparison.Ordinal), recover = text.IndexOf("picodata recover", StringComparison.Ordinal);
        Assert.True(elsewhere > 0 && recover > elsewhere, text);
        Assert.DoesNotContain("Online", text);
        Assert.DoesNotContain(": yes", text);
        Assert.Equal(2, text.Split('\n').Count(line => line.Contains("silent", StringComparison.Ordinal)));
    }

    [Fact]
    public void With_a_majority_there_is_nothing_to_do_but_to_ask_again()
    {
        ClusterBuilder builder = Three();
        string text = ClusterStatus.WithoutLeader(builder.Model, builder.Model.Instances["default_1_1"], ["host:3301", "host:3302", "host:3303"], static address => address == "host:3303", []);
        Assert.Contains("reaches 2 of 3 voters", text);
        Assert.DoesNotContain("recover", text);
    }

    /// <summary>Both answer, and there will never be a leader: that one comes by itself must not be said.</summary>
    [Fact]
    public void Votes_that_are_lost_do_not_count_for_a_majority()
    {
        ClusterBuilder builder = Three();
        string text = ClusterStatus.WithoutLeader(builder.Model, builder.Model.Instances["default_1_1"], ["host:3301", "host:3302"], static _ => true, ["host:3302"]);
        Assert.StartsWith(" NO LEADER: default_1_1 reaches 1 of 2 voters, a majority is 2\n\n default_1_2 cannot vote", text);
        Assert.Contains("how to recover: picodata recover --plan --peer host:3301", text);
    }
}
