using Picodata.Cluster;
using Picodata.Replication;
using Xunit;

namespace Picodata.ClusterUnit;

/// <summary>A1: what a primary was told of its in-sync set stays true.</summary>
public sealed class ReignAuthorityTests
{
    [Fact]
    public async Task An_addition_that_ended_unknown_and_was_given_up_is_not_applied_later()
    {
        var cluster = new ClusterBuilder();
        cluster.Join(1, ClusterBuilder.Domain("zone=1"));
        string member = cluster.Join(2, ClusterBuilder.Domain("zone=2"));
        cluster.Apply(new ProposalBuilder(cluster.Model).Put(new ReignRow("default_1", 1, 1, "default_1_1", ["default_1_1"])));
        var catalog = new LateCatalog(cluster) { IsLate = true };
        var authority = new CatalogReignAuthority("default_1", catalog, new Chance(new Random(2)));
        Reign known = cluster.Model.ReignOf("default_1")!;
        await Assert.ThrowsAsync<CatalogUnavailableException>(async () => await authority.AddToInSyncAsync(known, member, CancellationToken.None));
        catalog.IsLate = false;
        Reign told = await authority.RemoveFromInSyncAsync(known, member, "its connection is closed", CancellationToken.None);
        Assert.Equal("default_1_1", Assert.Single(told.InSync));
        Assert.False(cluster.Offer(catalog.Held!));
        Assert.Equal("default_1_1", Assert.Single(cluster.Model.ReignOf("default_1")!.InSync));
    }
}
