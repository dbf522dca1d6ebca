using System.Collections.Immutable;
using Picodata.Cluster;
using Xunit;

namespace Picodata.ClusterUnit;

/// <summary>Who should own which bucket.</summary>
public sealed class BucketAssignmentTests
{
    private readonly ClusterBuilder builder = new(1);

    public BucketAssignmentTests()
    {
        Ready(1);
        builder.Apply(new ProposalBuilder(builder.Model).Put(Tier with { IsBootstrapped = true }).Put(new BucketRow("default", 1, 3000, BucketAssignment.Active, "default_1", null)));
    }

    private TierRow Tier => builder.Model.Tiers["default"];

    [Fact]
    public void Every_new_replicaset_gets_its_share_and_nothing_else_moves()
    {
        Assert.Null(BucketAssignment.Decide(builder.Model, Tier));
        Ready(2);
        Assert.Equal(1500, Settle());
        Assert.Equal("default_1 1500, default_2 1500", Counts());
        Ready(3);
        Assert.Equal(1000, Settle());
        Assert.Equal("default_1 1000, default_2 1000, default_3 1000", Counts());
        Ready(4);
        Ready(5);
        Assert.Equal(1200, Settle());
        Assert.Equal("default_1 600, default_2 600, default_3 600, default_4 600, default_5 600", Counts());
    }

    [Fact]
    public void Who_is_not_ready_has_no_weight_or_leaves_gets_none()
    {
        builder.Online(builder.Join(2));
        Assert.Null(BucketAssignment.Decide(builder.Model, Tier));
        Ready(3);
        Settle();
        Assert.Equal("default_1 1500, default_3 1500", Counts());
        Weigh("default_3", 0);
        Assert.Equal(1500, Settle());
        Assert.Equal("default_1 3000", Counts());
        Assert.Single(builder.Model.Buckets);
        Weigh("default_3", 1);
        builder.State("default_3_1", StateVariant.Online, StateVariant.Expelled);
        Assert.Null(BucketAssignment.Decide(builder.Model, Tier));

        // nobody is left who could: they stay
        Weigh("default_1", 0);
        Assert.Null(BucketAssignment.Decide(builder.Model, Tier));
    }

    [Fact]
    public void Shares_are_as_the_weights_and_fit_for_any()
    {
        Ready(2);
        Ready(3);
        Weigh("default_2", 0.5);
        Settle();
        Assert.Equal("default_1 1200, default_2 600, default_3 1200", Counts());
        var chance = new Random(5);
        for (int round = 0; round < 500; round++)
        {
            string name = $"default_{chance.Next(1, 4)}";
            Weigh(name, chance.Next(4) == 0 ? 0 : chance.NextDouble() * chance.Next(1, 1_000_000));
            ReplicasetRow[] owners = [.. builder.Model.Replicasets.Values.Where(row => row.Weight > 0)];
            var before = Owned();
            long moved = Settle();
            if (owners.Length == 0)
            {
                Assert.Equal(0, moved);
                continue;
            }

            var after = Owned();
            Assert.Equal(3000, after.Values.Sum());
            Assert.All(owners, row => Assert.True(Math.Abs(after.GetValueOrDefault(row.Name) - (row.Weight * 3000 / owners.Sum(one => one.Weight))) <= 1, Counts()));
            // no bucket moves that need not
            Assert.Equal(after.Sum(pair => Math.Max(0, pair.Value - before.GetValueOrDefault(pair.Key))), moved);
        }
    }

    [Fact]
    public void A_change_of_mind_in_the_middle_leaves_nothing_forgotten()
    {
        Ready(2);
        Assign();
        Assert.Equal(new BucketRow("default", 1501, 3000, BucketAssignment.Sending, "default_1", "default_2"), builder.Model.Buckets[1]);
        Assert.True(builder.Model.HoldsRows("default_2"));

        // some tables may have gone there: the buckets are on their way back, not back
        Weigh("default_2", 0);
        Assign();
        Assert.Equal(new BucketRow("default", 1501, 3000, BucketAssignment.Sending, "default_1", "default_1"), builder.Model.Buckets[1]);
        Assert.True(builder.Model.HoldsRows("default_2"));
    }

    [Fact]
    public void What_has_arrived_is_noted_and_who_has_nothing_left_may_leave()
    {
        Ready(2);
        Assign();
        Note("default_2", (1, 1500, "default_1"), (1601, 1700, "default_2"), (1701, 1800, "default_1"));
        Assert.Equal(
            [
                new("default", 1, 1500, BucketAssignment.Active, "default_1", null),
                new("default", 1501, 1600, BucketAssignment.Sending, "default_1", "default_2"),
                new("default", 1601, 1700, BucketAssignment.Active, "default_2", null),
                new("default", 1701, 3000, BucketAssignment.Sending, "default_1", "default_2"),
            ],
            builder.Model.Buckets);
        Note("default_2", (1501, 3000, "default_2"));
        Assert.Equal(2, builder.Model.Buckets.Length);
        Assert.True(Noted("default_2", (1, 3000, "default_2")).IsEmpty);

        // a table that is not counted among those that move may have rows there still
        Weigh("default_2", 0);
        Assign();
        Note("default_2", (1, 3000, "default_1"));
        Assert.True(builder.Model.HoldsRows("default_2"));
        ProposalBuilder late = Noted(null);
        Note(null);
        Assert.False(builder.Model.HoldsRows("default_2"));

        // who was to get buckets again in between is not forgotten by a word from before
        Weigh("default_2", 1);
        Assign();
        Assert.False(builder.Offer(late));
        void Note(string? holder, params (long, long, string)[] arrived) => builder.Apply(Noted(holder, arrived));
    }

    [Fact]
    public void An_expel_and_an_assignment_never_both_hold()
    {
        Ready(2);
        ExpelRequest request = new(Guid.Empty, ClusterBuilder.Uuid(2), true, TimeSpan.Zero);
        ProposalBuilder expel = ExpelRules.Decide(builder.Model, request, DateTimeOffset.UnixEpoch)!;
        ProposalBuilder assign = BucketAssignment.Propose(new ProposalBuilder(builder.Model), builder.Model, Tier);
        builder.Apply(assign);
        Assert.False(builder.Offer(expel));
        var refusal = Assert.Throws<Picodata.Core.PeerException>(() => ExpelRules.Decide(builder.Model, request, DateTimeOffset.UnixEpoch));
        Assert.Contains("SET weight = 0 WHERE name = 'default_2'", refusal.Message, StringComparison.Ordinal);

        Ready(3);
        assign = BucketAssignment.Propose(new ProposalBuilder(builder.Model), builder.Model, Tier);
        builder.Apply(ExpelRules.Decide(builder.Model, request with { InstanceUuid = ClusterBuilder.Uuid(3) }, DateTimeOffset.UnixEpoch)!);
        Assert.False(builder.Offer(assign));
    }

    [Fact]
    public void Status_tells_how_far_it_has_come_and_who_may_leave()
    {
        Assert.DoesNotMatch("BUCKETS|IDLE", Status());
        Ready(2);
        Assert.Contains("IDLE: no rows are stored on default_2. ALTER SYSTEM SET rebalancer_enabled = true", Status(), StringComparison.Ordinal);
        Assign();
        Assert.Contains("default_1: 3000 of 3000, weight 1, 1500 outgoing\n default_2: 0 of 3000, weight 1, 1500 incoming\n", Status(), StringComparison.Ordinal);
        Assert.Contains("rebalancer_enabled is false", Status(), StringComparison.Ordinal);
        builder.Apply(new ProposalBuilder(builder.Model).PutProperty(ClusterModel.RebalancerKey, 1));
        Ready(3);
        Assert.Contains("default_3: 0 of 3000, weight 1; it holds no rows: its instances may be expelled\n", Status(), StringComparison.Ordinal);
        Assert.Contains(" instance default_2_1: no: the last in-sync copy of default_2 would be lost", Status(), StringComparison.Ordinal);
        builder.Apply(BucketAssignment.Replace(
            new ProposalBuilder(builder.Model), builder.Model, "default",
            [new BucketRow("default", 1, 3000, "active", "default_2", null)]));
        Assert.Contains("default_1: 0 of 3000, weight 1; it is the home, and keeps", Status(), StringComparison.Ordinal);
        string Status() => ClusterStatus.Full(
            builder.Model, builder.See([.. builder.Model.Instances.Keys.Select(name => builder.Sight(name))]).Sights, ["host:3301"]);
    }

    private void Ready(int number)
    {
        string name = builder.Join(number);
        builder.Online(name).Reign($"default_{number}", 1, name);
        ReplicasetRow row = builder.Model.Replicasets[$"default_{number}"];
        builder.Apply(new ProposalBuilder(builder.Model).Put(row with { State = ReplicasetState.Ready, Weight = 1 }));
    }

    private ProposalBuilder Noted(string? holder, params (long, long, string)[] arrived) =>
        BucketAssignment.Note(builder.Model, new Dictionary<string, IReadOnlyCollection<(long, long, string)>> { ["default"] = arrived }, new Holdings(holder is null ? [] : [holder], ["default"]));

    private void Weigh(string name, double weight) => builder.Apply(new ProposalBuilder(builder.Model).Put(builder.Model.Replicasets[name] with { Weight = weight }));

    private void Assign() => builder.Apply(BucketAssignment.Propose(new ProposalBuilder(builder.Model), builder.Model, Tier));

    /// <summary>Assigns, and has all arrive; gives how many buckets moved. What was taken over needs no further change.</summary>
    private long Settle()
    {
        if (BucketAssignment.Decide(builder.Model, Tier) is null)
        {
            return 0;
        }

        Assign();
        ImmutableArray<BucketRow> rows = builder.Model.Buckets;
        Assert.Equal(rows, BucketAssignment.Merge(rows));
        Assert.Equal(1, rows[0].Start);
        Assert.All(rows.Zip(rows.Skip(1)), pair => Assert.Equal(pair.First.End + 1, pair.Second.Start));
        Assert.Equal(3000, rows[^1].End);
        BucketRow[] arrived = [.. rows.Select(row => row with { State = BucketAssignment.Active, CurrentReplicaset = row.Owner, TargetReplicaset = null })];
        builder.Apply(BucketAssignment.Replace(new ProposalBuilder(builder.Model), builder.Model, "default", BucketAssignment.Merge(arrived)));
        Assert.Null(BucketAssignment.Decide(builder.Model, Tier));
        return rows.Where(row => row.State == BucketAssignment.Sending).Sum(row => row.Count);
    }

    private Dictionary<string, long> Owned() => builder.Model.Buckets.GroupBy(row => row.Owner).ToDictionary(group => group.Key, group => group.Sum(row => row.Count));

    private string Counts() => string.Join(", ", Owned().OrderBy(pair => pair.Key, StringComparer.Ordinal).Select(pair => $"{pair.Key} {pair.Value}"));
}
