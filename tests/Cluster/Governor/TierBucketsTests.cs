using Picodata.Cluster;
using Xunit;

namespace Picodata.ClusterUnit;

/// <summary>Buckets of tiers other than the home's: rows are there only when tables are, and nobody who may have some leaves.</summary>
public sealed class TierBucketsTests
{
    private static readonly ClusterTimings Timings = ClusterTimings.Default;

    private readonly ClusterBuilder builder = new(1);

    public TierBucketsTests()
    {
        Ready(1, "default");
        builder.Apply(new ProposalBuilder(builder.Model)
            .Put(new TierRow("hot", 1, false, 0, 0, false, 100, false, 0, 0))
            .Put(builder.Model.Tiers["default"] with { IsBootstrapped = true }).Put(new BucketRow("default", 1, 3000, BucketAssignment.Active, "default_1", null)));
    }

    [Fact]
    public void The_first_replicaset_that_is_ready_gets_all_buckets_and_others_none_by_themselves()
    {
        Assert.Null(BucketStep());
        Assert.Empty(BucketAssignment.PlacesIn(builder.Model, "hot"));
        Ready(2, "hot");
        Assert.Equal(new GovernorStep.MapBuckets("hot", "hot_1"), BucketStep());
        MapTo("hot_1");
        Ready(3, "hot");
        Assert.Null(BucketStep());
        builder.Apply(new ProposalBuilder(builder.Model).PutProperty(ClusterModel.RebalancerKey, 1));
        Assert.Equal(new GovernorStep.AssignBuckets("hot"), BucketStep());
    }

    [Fact]
    public void Who_has_buckets_but_no_tables_may_leave_and_the_next_one_gets_them()
    {
        Ready(2, "hot");
        MapTo("hot_1");
        Assert.False(builder.Model.HoldsRows("hot_1"));
        builder.Apply(Expel(2));
        builder.Apply(new ProposalBuilder(builder.Model).Put(builder.Model.Replicasets["hot_1"] with { State = ReplicasetState.Expelled, Weight = 0 }));
        Assert.Empty(BucketAssignment.PlacesIn(builder.Model, "hot"));
        Ready(3, "hot", "hot_2");
        Assert.Equal(new GovernorStep.AssignBuckets("hot"), BucketStep());
        builder.Apply(BucketAssignment.Propose(new ProposalBuilder(builder.Model), builder.Model, builder.Model.Tiers["hot"]));
        Assert.Equal("hot_2", Assert.Single(BucketAssignment.PlacesIn(builder.Model, "hot")).Owner);

        // The buckets still name the one that has left.
        builder.Apply(BucketAssignment.Claim(builder.Model, "hot"));
        Assert.False(LostReplicaset.IsLost(builder.Model, "hot_1"));
    }

    [Fact]
    public void A_tier_with_tables_lets_nobody_go_who_may_have_rows_whatever_was_decided_at_the_same_time()
    {
        Ready(2, "hot");
        MapTo("hot_1");
        ProposalBuilder expel = Expel(2), claim = BucketAssignment.Claim(builder.Model, "hot");
        builder.Apply(claim);
        Assert.False(builder.Offer(expel));
        Assert.True(builder.Model.HoldsRows("hot_1"));
        Assert.Throws<Picodata.Core.PeerException>(() => Expel(2));

        // the word that there are no tables any more is from before another one was made
        ProposalBuilder none = Note([]);
        builder.Apply(BucketAssignment.Claim(builder.Model, "hot"));
        Assert.False(builder.Offer(none));
        Assert.True(Note(["hot"]).IsEmpty);
        builder.Apply(Note([]));
        Assert.False(builder.Model.HoldsRows("hot_1"));

        claim = BucketAssignment.Claim(builder.Model, "hot");
        builder.Apply(Expel(2));
        Assert.False(builder.Offer(claim));
    }

    private ProposalBuilder Note(string[] tiers) => BucketAssignment.Note(
        builder.Model, new Dictionary<string, IReadOnlyCollection<(long, long, string)>> { ["hot"] = [(1, 100, "hot_1")] }, new Holdings([], tiers));

    private ProposalBuilder Expel(int number) => ExpelRules.Decide(builder.Model, new ExpelRequest(Guid.Empty, ClusterBuilder.Uuid(number), true, TimeSpan.Zero), DateTimeOffset.UnixEpoch)!;

    private void MapTo(string replicaset) => builder.Apply(new ProposalBuilder(builder.Model)
        .Put(builder.Model.Tiers["hot"] with { IsBootstrapped = true }).Put(new BucketRow("hot", 1, 100, BucketAssignment.Active, replicaset, null)));

    private GovernorStep? BucketStep() => Governor.NextSteps(builder.Model, builder.See(), Timings).FirstOrDefault(step => step is GovernorStep.MapBuckets or GovernorStep.AssignBuckets);

    private void Ready(int number, string tier, string? named = null)
    {
        string name = builder.Join(number, tier: tier, replicaset: named), replicaset = builder.Model.Instances[name].ReplicasetName;
        builder.Online(name).Reign(replicaset, 1, name);
        builder.Apply(new ProposalBuilder(builder.Model).Put(builder.Model.Replicasets[replicaset] with { State = ReplicasetState.Ready, Weight = 1 }));
    }
}
