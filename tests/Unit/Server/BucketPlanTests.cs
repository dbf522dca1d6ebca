using Picodata.Cluster;
using Picodata.ClusterUnit;
using Picodata.Server;
using Picodata.Sharding;
using Xunit;

namespace Picodata.Unit.Server;

/// <summary>The catalog never says that a replicaset has no rows while it may have some.</summary>
public sealed class BucketPlanTests
{
    [Fact]
    public async Task A_note_with_an_unknown_outcome_cannot_remove_the_claim_of_a_later_table()
    {
        var cluster = new ClusterBuilder(replicationFactor: 1);
        cluster.Join(1);
        cluster.Join(2);
        cluster.Apply(new ProposalBuilder(cluster.Model).Put(cluster.Model.Replicasets["default_2"] with { State = ReplicasetState.Ready }));
        var catalog = new LateCatalog(cluster);
        var plan = new BucketPlan(
            catalog, new Chance(new Random(2)), new Pulse(), _ => new(new Holdings([], [])), _ => new(new MemoryStream()));
        await plan.ClaimAtAsync("default_2", CancellationToken.None);

        // The placed table has been dropped, so the note says that the replicaset is empty.
        catalog.IsLate = true;
        await Assert.ThrowsAsync<CatalogUnavailableException>(
            async () => await plan.NoteAsync(new Dictionary<string, IReadOnlyList<BucketRange>>(), CancellationToken.None));
        catalog.IsLate = false;
        await plan.ClaimAtAsync("default_2", CancellationToken.None);

        Assert.False(cluster.Offer(catalog.Held!));
        Assert.True(cluster.Model.HoldsRows("default_2"));
    }
}
