using Picodata.Cluster;
using Picodata.Core;
using Picodata.Replication;
using Xunit;

namespace Picodata.ClusterUnit;

/// <summary>What an administrator's UPDATE may change in the catalog.</summary>
public sealed class EditRulesTests
{
    private readonly ClusterBuilder builder = new();

    public EditRulesTests() => builder.Online(builder.Join(1), builder.Join(2), builder.Join(3)).Reign("default_1", 4, "default_1_1", "default_1_2");

    private ReplicasetRow First => builder.Model.Replicasets["default_1"];

    private TierRow Tier => builder.Model.Tiers["default"];

    [Fact]
    public void Target_master_weight_and_replication_factor_can_be_changed_and_have_the_governor_look()
    {
        long version = First.TargetConfigVersion, sharding = Tier.TargetShardingVersion;
        builder.Apply(Edit(First, First with { TargetMaster = "default_1_2" })!);
        Assert.Equal(("default_1_2", "default_1_1"), (First.TargetMaster, First.CurrentMaster));
        Assert.True(First.TargetConfigVersion > version && !First.IsWeightByUser);
        builder.Apply(Edit(First, First with { Weight = 0.5 })!);
        Assert.True(First is { Weight: 0.5, IsWeightByUser: true } && Tier.TargetShardingVersion > sharding);
        double? topology = builder.Model.NumberProperty(ClusterModel.TopologyVersion);
        builder.Apply(EditRules.Decide(builder.Model, CatalogTables.Tier, [new RowEdit(RowCodec.Encode(Tier), RowCodec.Encode(Tier with { ReplicationFactor = 3 }))])!);
        Assert.Equal(3, Tier.ReplicationFactor);
        Assert.NotEqual(topology, builder.Model.NumberProperty(ClusterModel.TopologyVersion));
    }

    [Fact]
    public void What_the_cluster_has_decided_and_what_makes_no_sense_is_refused()
    {
        Assert.Equal(SqlStates.InsufficientPrivilege, Assert.Throws<DbException>(() => Edit(First, First with { CurrentMaster = "default_1_2" })).SqlState);
        Assert.Equal(SqlStates.InsufficientPrivilege, Assert.Throws<DbException>(() => Edit(First, First with { State = ReplicasetState.Expelled })).SqlState);
        Assert.Contains("is not a member of replicaset 'default_1'", Assert.Throws<DbException>(() => Edit(First, First with { TargetMaster = "default_2_1" })).Message);
        Assert.Throws<DbException>(() => Edit(First, First with { Weight = -1 }));
        Assert.Throws<DbException>(() => EditRules.Decide(builder.Model, CatalogTables.Tier, [new RowEdit(RowCodec.Encode(Tier), RowCodec.Encode(Tier with { ReplicationFactor = 0 }))]));
        Assert.Throws<DbException>(() => EditRules.Decide(builder.Model, CatalogTables.Tier, [new RowEdit(RowCodec.Encode(Tier), RowCodec.Encode(Tier with { CanVote = false }))]));
    }

    [Fact]
    public void What_members_in_sync_writes_need_is_told_with_a_new_epoch()
    {
        long epoch = builder.Model.Reigns["default_1"].Epoch;
        builder.Apply(EditRules.RequireInSync(builder.Model, ["default"], 2));
        Reign reign = builder.Model.ReignOf("default_1")!;
        Assert.Equal((2, epoch + 1), (reign.MinInSync, reign.Epoch));
        Assert.Contains("have 2 members", Assert.Throws<DbException>(() => EditRules.RequireInSync(builder.Model, ["default"], 3)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_replication_factor_does_not_go_below_the_members_that_a_write_needs()
    {
        ProposalBuilder? Lower() => EditRules.Decide(
            builder.Model, CatalogTables.Tier, [new RowEdit(RowCodec.Encode(Tier), RowCodec.Encode(Tier with { ReplicationFactor = 1 }))]);
        builder.Apply(EditRules.RequireInSync(builder.Model, ["default"], 2));

        Assert.Equal("run ALTER SYSTEM SET min_in_sync = 1 FOR TIER \"default\" first", Assert.Throws<DbException>(Lower).Hint);

        builder.Apply(EditRules.RequireInSync(builder.Model, ["default"], 1));
        builder.Apply(Lower()!);
        Assert.Equal(1, Tier.ReplicationFactor);
    }

    [Fact]
    public void A_row_that_was_changed_since_it_was_read_is_not_written_over()
    {
        ReplicasetRow old = First;
        ProposalBuilder late = Edit(old, old with { Weight = 2 })!;
        builder.Apply(Edit(old, old with { TargetMaster = "default_1_2" })!);
        Assert.Null(Edit(old, old with { Weight = 2 }));
        Assert.False(builder.Offer(late));
    }

    private ProposalBuilder? Edit(ReplicasetRow was, ReplicasetRow wanted) =>
        EditRules.Decide(builder.Model, CatalogTables.Replicaset, [new RowEdit(RowCodec.Encode(was), RowCodec.Encode(wanted))]);
}
