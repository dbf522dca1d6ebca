using Picodata.Cluster;
using Picodata.ClusterUnit;
using Picodata.Server;
using Picodata.Sharding;
using Xunit;

namespace Picodata.Unit.Server;

/// <summary>The catalog never says that a replicaset has no rows while it may have some.</summary>
public sealed class BucketPlanTests
{
    private readonly ClusterBuilder cluster = new(replicationFactor: 1);
    private readonly LateCatalog catalog;
    private readonly BucketPlan plan;
    private string[] deciders = [];

    public BucketPlanTests()
    {
        cluster.Join(1);
        cluster.Join(2);
        ReplicasetRow ready = cluster.Model.Replicasets["default_2"] with { State = ReplicasetState.Ready };
        catalog = new LateCatalog(cluster.Apply(new ProposalBuilder(cluster.Model).Put(ready)));
        plan = new BucketPlan(catalog, new Chance(new Random(2)), new Pulse(), _ => new(new Holdings([], [])), _ => new(new MemoryStream()))
        {
            FindDeciders = (empty, _) => Task.FromResult<string[]>([.. empty.Intersect(deciders)]),
        };
    }

    [Fact]
    public async Task A_replicaset_counts_as_a_holder_while_a_part_may_ask_for_its_decision()
    {
        await plan.ClaimAtAsync("default_2", CancellationToken.None);
        deciders = ["default_2"];
        await NoteAsync();
        Assert.True(cluster.Model.HoldsRows("default_2"));

        deciders = [];
        await NoteAsync();
        Assert.False(cluster.Model.HoldsRows("default_2"));
    }

    [Fact]
    public async Task A_note_with_an_unknown_outcome_cannot_remove_the_claim_of_a_later_table()
    {
        await plan.ClaimAtAsync("default_2", CancellationToken.None);

        // The placed table has been dropped, so the note says that the replicaset is empty.
        catalog.IsLate = true;
        await Assert.ThrowsAsync<CatalogUnavailableException>(NoteAsync);
        catalog.IsLate = false;
        await plan.ClaimAtAsync("default_2", CancellationToken.None);

        Assert.False(cluster.Offer(catalog.Held!));
        Assert.True(cluster.Model.HoldsRows("default_2"));
    }

    private Task NoteAsync() => plan.NoteAsync(new Dictionary<string, IReadOnlyList<BucketRange>>(), CancellationToken.None).AsTask();
}
