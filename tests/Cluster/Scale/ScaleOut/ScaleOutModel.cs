using Picodata.Harness.Scheduling;
using static Picodata.ClusterUnit.Scale.ModelledLoad;

namespace Picodata.ClusterUnit.Scale;

/// <summary>
/// Predicts the figures of <c>bench shards</c> for any number of replicasets (docs/internals/scale.md). It is a scenario of the simulator.
///
/// A measured cost includes messages and syncs, whose number changes with the size of the cluster. So the model first repeats each
/// measurement, counts these, and takes their price out of the cost.
/// </summary>
internal static class ScaleOutModel
{
    /// <summary>The tenants' transaction is also predicted for a sequence with this CACHE.</summary>
    public const int LargeCache = 1000;

    private const int Home = ModelledCluster.Home, Owner = 1;

    public static async Task<Prediction[]> RunAsync(int seed, ModelCosts measured)
    {
        Surroundings.BeSteady();
        Prices prices = await PriceAsync(measured);
        var predictions = new List<Prediction>();
        foreach (WorkCosts costs in measured.Works)
        {
            var load = new ModelledLoad(costs.Work, await FitAsync(costs, prices), prices);
            foreach (int replicasets in measured.Sizes)
            {
                foreach (int cache in costs.Work == ModelledWork.Tenant ? (int[])[1, LargeCache] : [1])
                {
                    predictions.Add(await PredictAsync(load with { Cache = cache }, costs.Single, replicasets, isRouted: true));
                    predictions.Add(await PredictAsync(load with { Cache = cache }, costs.Single, replicasets, isRouted: false));
                }
            }
        }

        return [.. predictions];
    }

    private static async Task<Prediction> PredictAsync(ModelledLoad load, double single, int replicasets, bool isRouted)
    {
        Seat[] seats =
        [
            .. Enumerable.Range(0, replicasets)
                .SelectMany(rows => Enumerable.Repeat(new Seat(rows, isRouted ? rows : null), ClientsPerReplicaset)),
        ];
        Usage[] each = await load.RunAsync(replicasets, seats);
        return new Prediction(
            load.Work, load.Cache, replicasets, isRouted, each.Max(one => one.Work) / single, each[Home].Work / single,
            each.Sum(one => one.Messages) / 2);
    }

    /// <summary>For a tenant at its owner, the home only answers draws. All of that time but the syncs is spent on messages.</summary>
    private static async Task<Prices> PriceAsync(ModelCosts measured)
    {
        WorkCosts tenant = measured.Works.Single(costs => costs.Work == ModelledWork.Tenant);
        double whole = tenant.OwnerAtOwner.Home;
        var guess = new Prices(whole / measured.DrawMessages, measured.SyncWork, measured.SyncWait);
        Usage home = (await RepeatAsync(tenant, guess, new Seat(Owner, Owner)))[Home];
        return guess with { Message = Math.Max(0, whole - (home.Syncs * guess.SyncWork)) / measured.DrawMessages };
    }

    private static async Task<RoundCosts> FitAsync(WorkCosts costs, Prices prices)
    {
        return OfRound(costs with
        {
            OwnerAtOwner = await RestAsync(costs.OwnerAtOwner, new Seat(Owner, Owner)),
            OwnerAtHome = await RestAsync(costs.OwnerAtHome, new Seat(Owner, Home)),
            HomeAtHome = await RestAsync(costs.HomeAtHome, new Seat(Home, Home)),
            HomeAtOwner = await RestAsync(costs.HomeAtOwner, new Seat(Home, Owner)),
        });

        async Task<PairCosts> RestAsync(PairCosts whole, Seat seat)
        {
            Usage[] each = await RepeatAsync(costs, prices, seat);
            return new PairCosts(Rest(whole.Home, each[Home]), Rest(whole.Owner, each[Owner]));
        }

        double Rest(double whole, Usage used) => Math.Max(0, whole - (used.Messages * prices.Message) - (used.Syncs * prices.SyncWork));
    }

    /// <summary>Repeats one measurement. Its costs are a little too high, which hardly changes the number of messages and syncs.</summary>
    private static Task<Usage[]> RepeatAsync(WorkCosts costs, Prices prices, Seat seat) =>
        new ModelledLoad(costs.Work, OfRound(costs), prices).RunAsync(2, [.. Enumerable.Repeat(seat, ClientsPerReplicaset)]);

    private static RoundCosts OfRound(WorkCosts costs)
    {
        double rounds = TransactionShapes.MeanRounds(costs.Work);
        return new RoundCosts(
            OfHome: new(costs.HomeAtHome.Home / rounds, costs.HomeAtOwner.Owner / rounds, costs.HomeAtOwner.Home / rounds),
            OfOwner: new(costs.OwnerAtOwner.Owner / rounds, costs.OwnerAtHome.Home / rounds, costs.OwnerAtHome.Owner / rounds));
    }
}
