using Picodata.Cluster;
using Picodata.Harness.Cluster;
using Xunit;

namespace Picodata.ClusterUnit.Raft;

/// <summary>The simulated catalog is a catalog: what is built on it must hold on the real one.</summary>
public sealed class SimulatedCatalogTests
{
    private readonly SimulatedWorld world = new(1);
    private readonly SimulatedNetwork network;
    private readonly SimulatedCatalogGroup group;

    public SimulatedCatalogTests()
    {
        network = new SimulatedNetwork(world);
        group = new SimulatedCatalogGroup(world, network);
    }

    private static CatalogProposal Put(string key, long expected, byte value) =>
        new(Guid.NewGuid(), [new CatalogExpectation("t", key, expected)], [new CatalogChange("t", key, new[] { value })]);

    private SimulatedCatalog Join(string address) => group.Join(address, new SimulatedProcess(world, address), isFirst: address == "a:1");

    private void Do(SimulatedCatalog member, Func<Task> work)
    {
        Task? done = null;
        member.Process.Start(() => done = work());
        Assert.True(world.RunUntil(() => done is { IsCompleted: true }, TimeSpan.FromSeconds(60)));
        done!.GetAwaiter().GetResult();
    }

    private void Wait(double seconds) => world.RunUntil(() => false, TimeSpan.FromSeconds(seconds));

    [Fact]
    public void A_proposal_from_anywhere_is_applied_everywhere_and_a_late_one_fails()
    {
        SimulatedCatalog a = Join("a:1"), b = Join("b:1");
        Do(b, async () =>
        {
            ProposalResult first = await b.ProposeAsync(Put("k", 0, 1), CancellationToken.None);
            Assert.True(first.IsApplied);
            Assert.Equal(first.Index, b.Image.Index);
        });
        Assert.True(a.IsLeader);
        Wait(1);
        Assert.Equal(a.Image.Hash, b.Image.Hash);
        Do(a, async () => Assert.False((await a.ProposeAsync(Put("k", 0, 2), CancellationToken.None)).IsApplied));
    }

    [Fact]
    public void A_leader_that_was_cut_off_believes_in_itself_and_can_do_nothing()
    {
        SimulatedCatalog a = Join("a:1"), b = Join("b:1"), c = Join("c:1");
        Wait(0.1);
        Do(a, async () => await a.SetVotersAsync(["a:1", "b:1", "c:1"], CancellationToken.None));
        foreach (string other in new[] { "b:1", "c:1" })
        {
            network.Cut("a:1", other);
            network.Cut(other, "a:1");
        }

        Do(b, () => UntilAppliedAsync(b, Put("k", 0, 1)));
        Assert.True(a.IsLeader);
        Assert.Equal(0, a.Image.Index);
        Do(a, async () => await Assert.ThrowsAsync<CatalogUnavailableException>(async () => await a.ProposeAsync(Put("x", 0, 1), CancellationToken.None)));
        network.MendAll();
        Wait(1);
        Assert.False(a.IsLeader);
        Assert.True(b.IsLeader || c.IsLeader);
        Assert.Equal(1, a.Image.Index);
    }

    [Fact]
    public void An_unknown_end_may_be_either_and_repeating_it_is_safe()
    {
        SimulatedCatalog a = Join("a:1");
        group.UnknownShare = 0.5;
        int unknown = 0;
        Do(a, async () =>
        {
            for (int i = 0; i < 50; i++)
            {
                unknown += await UntilAppliedAsync(a, Put($"k{i}", 0, 1));
            }
        });
        Assert.Equal(50, a.Image.Table("t").Count());
        Assert.True(unknown > 10 && group.Newest.Index > 50);
    }

    /// <summary>On a busy machine an instance that founds its cluster is answered later than a proposal waits.</summary>
    [Fact]
    public async Task Who_insists_is_answered_when_there_is_a_leader()
    {
        SimulatedCatalog a = Join("a:1"), b = Join("b:1");
        Wait(0.1);
        network.Cut("a:1", "b:1");
        network.Cut("b:1", "a:1");
        Task<ProposalResult>? insisting = null;
        b.Process.Start(() => insisting = b.InsistAsync(Put("k", 0, 1), CancellationToken.None).AsTask());
        Do(b, async () => await Assert.ThrowsAsync<CatalogUnavailableException>(async () => await b.ProposeAsync(Put("x", 0, 1), CancellationToken.None)));
        Wait(10);
        Assert.False(insisting!.IsCompleted);
        network.MendAll();
        Assert.True(world.RunUntil(() => insisting.IsCompleted, TimeSpan.FromSeconds(60)));
        Assert.True((await insisting).IsApplied);
        Assert.NotNull(a.Image.Find("t", "k"));
    }

    /// <summary>How many tries ended unknown.</summary>
    private static async Task<int> UntilAppliedAsync(SimulatedCatalog member, CatalogProposal proposal)
    {
        for (int unknown = 0; ; unknown++)
        {
            try
            {
                Assert.True((await member.ProposeAsync(proposal, CancellationToken.None)).IsApplied);
                return unknown;
            }
            catch (CatalogUnavailableException)
            {
                // repeated with the same id
            }
        }
    }
}
