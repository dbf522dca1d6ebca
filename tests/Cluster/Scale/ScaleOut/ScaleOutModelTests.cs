using Picodata.ClusterUnit.Scheduling;
using Xunit;

namespace Picodata.ClusterUnit.Scale;

/// <summary>
/// The model with invented costs, for which the results can be worked out by hand. It runs the real protocols, so these tests also fail
/// when transactions begin to cost the home more.
/// </summary>
[Trait("speed", "long")]
[Trait("slice", "never")]
public sealed class ScaleOutModelTests
{
    private const int Replicasets = 16;

    /// <summary>What passing a transaction on adds, against running it.</summary>
    private const double Hop = 0.5;

    private static readonly Lazy<Task<Prediction[]>> Predictions = new(async () =>
    {
        WorkCosts[] works = [Costs(ModelledWork.Tenant, 700, draw: 110), Costs(ModelledWork.Read, 40), Costs(ModelledWork.TpcC, 2000)];
        var costs = new ModelCosts(SyncWork: 50, SyncWait: 400, DrawMessages: 1, works, [Replicasets]);
        return (await new Seeds(1, 1).PassAsync(ScaleOutModel.RunAsync, costs))[0].Result!;
    });

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 1 + Hop)]
    public async Task Reads_cost_each_replicaset_its_share(bool isRouted, double cost) =>
        Assert.InRange((await FindAsync(ModelledWork.Read, isRouted)).Busiest * Replicasets, cost * 0.98, cost * 1.05);

    [Fact]
    public async Task Tenants_at_their_owners_send_nothing_but_for_a_sequence_without_a_cache()
    {
        Prediction cached = await FindAsync(ModelledWork.Tenant, isRouted: true, ScaleOutModel.LargeCache);
        Prediction ordered = await FindAsync(ModelledWork.Tenant, isRouted: true);

        Assert.InRange(cached.Messages, 0, 0.05);
        Assert.InRange(cached.Busiest * Replicasets, 0.8, 1.1);

        // A draw has two messages. They serve at least two of an owner's eight clients when the home is busy.
        Assert.InRange(ordered.Messages, 2.0 / ModelledLoad.ClientsPerReplicaset, 1);
        Assert.Equal(ordered.Home, ordered.Busiest);
    }

    [Fact]
    public async Task Remote_warehouses_cost_few_messages_and_leave_the_home_its_share()
    {
        Prediction mix = await FindAsync(ModelledWork.TpcC, isRouted: true);

        // About one transaction in nine commits at two places, with four messages.
        Assert.InRange(mix.Messages, 0.3, 1);
        Assert.InRange(mix.Busiest * Replicasets, 1, 1.25);
    }

    private static WorkCosts Costs(ModelledWork work, double single, double draw = 0) => new(
        work, single, OwnerAtOwner: new(draw, single), OwnerAtHome: new(draw + (single * Hop), single), HomeAtHome: new(single, 0),
        HomeAtOwner: new(single, single * Hop));

    private static async Task<Prediction> FindAsync(ModelledWork work, bool isRouted, int cache = 1) =>
        (await Predictions.Value).Single(one => (one.Work, one.IsRouted, one.Cache) == (work, isRouted, cache));
}
