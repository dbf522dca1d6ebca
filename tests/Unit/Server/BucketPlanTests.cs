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
    private string[] deciders = [], unarchived = [];
    private IDisposable? hold = Stream.Null;

    public BucketPlanTests()
    {
        cluster.Join(1);
        cluster.Join(2);
        ReplicasetRow ready = cluster.Model.Replicasets["default_2"] with { State = ReplicasetState.Ready };
        catalog = new LateCatalog(cluster.Apply(new ProposalBuilder(cluster.Model).Put(ready)));
        plan = new BucketPlan(catalog, new Chance(new Random(2)), new Pulse(), _ => new(new Holdings([], [])), _ => new(hold))
        {
            FindDeciders = (empty, _) => Task.FromResult<string[]>([.. empty.Intersect(deciders)]),
            FindUnarchived = (empty, _) => Task.FromResult<string[]>([.. empty.Intersect(unarchived)]),
        };
    }

    [Fact]
    public async Task A_replicaset_counts_as_a_holder_while_a_part_may_ask_for_its_decision()
    {
        await plan.ClaimAtAsync("default_2", CancellationToken.None);
        deciders = ["default_2"];
        Assert.StartsWith("default_2 cannot be released yet", await NoteAsync(), StringComparison.Ordinal);
        Assert.True(cluster.Model.HoldsRows("default_2"));

        deciders = [];
        Assert.Null(await NoteAsync());
        Assert.False(cluster.Model.HoldsRows("default_2"));
    }

    [Fact]
    public async Task A_replicaset_counts_as_a_holder_while_its_archive_lags()
    {
        await plan.ClaimAtAsync("default_2", CancellationToken.None);
        unarchived = ["default_2"];
        Assert.Contains("its archive is lagging", await NoteAsync(), StringComparison.Ordinal);
        Assert.True(cluster.Model.HoldsRows("default_2"));

        unarchived = [];
        Assert.Null(await NoteAsync());
        Assert.False(cluster.Model.HoldsRows("default_2"));
    }

    [Fact]
    public async Task An_open_change_of_definitions_is_named_when_it_holds_a_note_up()
    {
        hold = null;
        Assert.Null(await NoteAsync());
        await plan.ClaimAtAsync("default_2", CancellationToken.None);

        Assert.Contains("has changed definitions", await NoteAsync(), StringComparison.Ordinal);
        Assert.True(cluster.Model.HoldsRows("default_2"));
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

    private Task<string?> NoteAsync() =>
        plan.NoteAsync(new Dictionary<string, IReadOnlyList<BucketRange>>(), CancellationToken.None).AsTask();
}
