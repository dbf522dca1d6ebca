using Picodata.Cluster;
using Picodata.Replication;
using Xunit;

namespace Picodata.ClusterUnit;

/// <summary>Member 1 is the primary, 2 is in sync, and 3 is behind. All three vote.</summary>
public sealed class RepairRulesTests
{
    private ClusterBuilder builder = Fill(new(replicationFactor: 3));

    [Fact]
    public void Only_an_in_sync_member_with_its_rows_is_a_source()
    {
        Assert.Equal("default_1_2", Source(Damaged(1), Sight(3), Sight(2)));
        Assert.Equal("default_1_1", Source(Damaged(3), Sight(1)));
        Assert.Null(Source(Damaged(1), Sight(3)));
        Assert.Null(Source(Damaged(1), Sight(2) with { AreRowsOld = true }));
        Assert.Null(Source(Damaged(1), Sight(2) with { Position = null }));
        Assert.Null(Source(Damaged(1) with { Uuid = Guid.Empty }, Sight(2)));
        Assert.Null(Source(Damaged(1)));
    }

    [Fact]
    public void The_newest_catalog_says_who_is_in_sync()
    {
        RecoverySight outdated = Sight(2);
        builder.Reign("default_1", 5, "default_1_1");
        Assert.Null(Source(Damaged(1), outdated, Sight(3)));
    }

    [Fact]
    public void Without_a_majority_the_source_must_know_all_that_the_damaged_member_has_noted()
    {
        RecoverySight alone = Sight(2) with { HasMajority = false };
        Assert.Equal("default_1_2", Source(Damaged(1), alone));
        Assert.Null(Source(Damaged(1), alone with { HasVote = false }));
        Assert.Null(Source(Damaged(1), alone with { Position = new ReplicaPosition(4, 89) }));
        Assert.Null(Source(Damaged(1) with { Position = null }, alone));
        Assert.Null(Source(Damaged(1) with { CatalogIndex = alone.Image.Index + 1 }, alone));
    }

    [Fact]
    public void The_set_of_voters_is_taken_from_a_voter()
    {
        RecoverySight voter = Sight(2) with { HasMajority = false }, other = Sight(3) with { HasMajority = false, HasVote = false };
        string[] withoutDamaged = ["host:3302", "host:3304", "host:3305"];
        Assert.Null(Source(Damaged(1), other, voter with { Voters = [.. withoutDamaged] }));
        Assert.Equal("default_1_2", Source(Damaged(1), other with { Voters = [.. withoutDamaged] }, voter));
    }

    [Fact]
    public void An_asynchronous_replica_is_no_source()
    {
        builder = Fill(new(replicationFactor: 3, TierOptions.Default with { IsAsync = true }));
        Assert.Null(Source(Damaged(1), Sight(2)));
        Assert.Equal("default_1_1", Source(Damaged(2), Sight(1)));
    }

    private static ClusterBuilder Fill(ClusterBuilder empty) =>
        empty.Online(empty.Join(1), empty.Join(2), empty.Join(3)).Reign("default_1", 4, "default_1_1", "default_1_2");

    private InstanceRow Row(int number) => builder.Model.Instances[$"default_1_{number}"];

    private DamagedMember Damaged(int number) => new(Row(number).Uuid, builder.Model.AddressOf(Row(number))!, 0, new(4, 90));

    private RecoverySight Sight(int number) =>
        new(Row(number).Name, Row(number).Uuid, builder.Model.Image, ["host:3301", "host:3302", "host:3303"], true, new(4, 90), null);

    private string? Source(DamagedMember damaged, params RecoverySight[] sights) => RepairRules.FindSource(
        damaged, [.. sights.Select(sight => new RecoveryVoice(builder.Model.AddressOf(builder.Model.Instances[sight.Name])!, sight, null))],
        out _)?.Name;
}
