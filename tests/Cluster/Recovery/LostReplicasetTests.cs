using System.Collections.Immutable;
using Picodata.Cluster;
using Picodata.Core;
using Xunit;

namespace Picodata.ClusterUnit;

/// <summary>The catalog while "default_3", one of three replicasets with 1,000 buckets each, is settled. The rebalancer is off.</summary>
public sealed class LostReplicasetTests
{
    private const string Lost = "default_3";

    private readonly ClusterBuilder builder = new(1);

    public LostReplicasetTests()
    {
        for (int number = 1; number <= 3; number++)
        {
            Ready(number);
            var buckets =
                new BucketRow("default", (number * 1000) - 999, number * 1000, BucketAssignment.Active, $"default_{number}", null);
            builder.Apply(new ProposalBuilder(builder.Model).Put(buckets));
        }
    }

    [Fact]
    public void Its_members_are_expelled_at_once_and_its_name_is_free_only_when_it_is_settled()
    {
        Expel();

        Assert.Empty(builder.Model.MembersOf(Lost));
        Assert.Null(builder.Model.ReignOf(Lost));
        Assert.Contains(
            $"{Lost}: LOST, its buckets refuse reads and writes\n   `picodata settle {Lost}`", Status(), StringComparison.Ordinal);
        Assert.Contains(
            "not settled yet", Assert.Throws<PeerException>(() => builder.Join(4, replicaset: Lost)).Message, StringComparison.Ordinal);
        Assert.Equal("default_4_1", builder.Join(4));

        builder.Apply(LostReplicaset.Finish(builder.Model, Lost));

        Assert.DoesNotContain("LOST", Status(), StringComparison.Ordinal);
        Assert.False(builder.Model.HoldsRows(Lost));
        Assert.Equal("default_3_1", builder.Join(5, replicaset: Lost));
    }

    [Theory]
    [InlineData(1, 1, "default_1 1500, default_2 1500")]
    [InlineData(0, 1, "default_1 1000, default_2 2000")]
    [InlineData(0, 0, "default_1 2000, default_2 1000")]
    public void Its_buckets_go_to_the_others_by_weight_and_no_other_bucket_moves(double home, double second, string expected)
    {
        ClusterModel before = builder.Model;
        builder.Apply(new ProposalBuilder(before)
            .Put(before.Replicasets["default_1"] with { Weight = home }).Put(before.Replicasets["default_2"] with { Weight = second }));

        Expel();
        Expel();
        string[] heirs = LostReplicaset.Heirs(builder.Model, "default");
        builder.Apply(LostReplicaset.Finish(builder.Model, Lost));

        Assert.Equal(LostReplicaset.Heirs(before, "default")[..2000], heirs[..2000]);
        Assert.Equal(expected, string.Join(", ", heirs.CountBy(name => name).Select(pair => $"{pair.Key} {pair.Value}")));
        Assert.Equal(heirs, builder.Model.Buckets.SelectMany(row => Enumerable.Repeat(row.CurrentReplicaset, (int)row.Count)));
        Assert.All(builder.Model.Buckets, row => Assert.Equal(BucketAssignment.Active, row.State));
    }

    [Fact]
    public void A_member_that_comes_back_meanwhile_stops_the_expel()
    {
        ProposalBuilder expel = LostReplicaset.Expel(builder.Model, Lost, DateTimeOffset.UnixEpoch);
        builder.State("default_3_1", StateVariant.Offline, StateVariant.Online, incarnation: 2);
        Assert.False(builder.Offer(expel));
    }

    [Fact]
    public void Only_another_replicaset_than_the_home_that_holds_rows_can_be_settled()
    {
        Ready(4);
        Assert.Null(LostReplicaset.WhyNot(builder.Model, Lost));
        Assert.Contains("is the home", LostReplicaset.WhyNot(builder.Model, "default_1"), StringComparison.Ordinal);
        Assert.Contains("holds no rows", LostReplicaset.WhyNot(builder.Model, "default_4"), StringComparison.Ordinal);
        Assert.Contains("there is no replicaset", LostReplicaset.WhyNot(builder.Model, "typo"), StringComparison.Ordinal);
    }

    private void Ready(int number)
    {
        string name = builder.Join(number);
        builder.Online(name).Reign($"default_{number}", 1, name);
        ReplicasetRow row = builder.Model.Replicasets[$"default_{number}"];
        builder.Apply(new ProposalBuilder(builder.Model).Put(row with { State = ReplicasetState.Ready, Weight = 1 }));
    }

    private void Expel() => builder.Apply(LostReplicaset.Expel(builder.Model, Lost, DateTimeOffset.UnixEpoch));

    private string Status() => ClusterStatus.Full(builder.Model, ImmutableDictionary<string, InstanceSight>.Empty, ["host:3301"]);
}
