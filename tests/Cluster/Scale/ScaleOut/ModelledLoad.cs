using Picodata.ClusterUnit.Sharding;
using Picodata.Harness.Scheduling;

namespace Picodata.ClusterUnit.Scale;

/// <summary>A client of the model: the replicaset that has its rows, and the one that it is connected to.</summary>
/// <param name="Instance">Null when it uses all of them in turn.</param>
internal readonly record struct Seat(int Rows, int? Instance);

/// <summary>Clients that run one workload on a new <see cref="ModelledCluster"/>, without a pause.</summary>
/// <param name="Cache">That of the sequence which the workload draws from.</param>
internal sealed record ModelledLoad(ModelledWork Work, RoundCosts Costs, Prices Prices, int Cache = 1)
{
    public const int ClientsPerReplicaset = 8;

    /// <summary>A run counts at least so many transactions, and so many for each client. Half as many come before.</summary>
    private const int FewestInAll = 3000, FewestOfClient = 12;

    /// <summary>Returns what one transaction has cost each replicaset. A remote row is that of any other client.</summary>
    public async Task<Usage[]> RunAsync(int replicasets, Seat[] seats)
    {
        ModelledCluster cluster = await ModelledCluster.StartAsync(replicasets, Prices, Cache);
        int counted = Math.Max(FewestInAll, FewestOfClient * seats.Length), ended = 0;
        Usage[] before = [], each = [];
        var pace = new EvenPace(seats.Length);
        var over = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await Task.WhenAll(Enumerable.Range(0, seats.Length).Select(async client =>
        {
            for (int count = 1; !over.Task.IsCompleted; await Task.WhenAny(pace.NoteAsync(count++), over.Task))
            {
                await RunTransactionAsync(cluster, seats, client, seats[client].Instance ?? ((client + count) % replicasets));
                if (++ended == counted / 2)
                {
                    before = Array.ConvertAll(cluster.Machines, machine => machine.Used);
                }
                else if (ended == (counted / 2) + counted)
                {
                    each = [.. cluster.Machines.Zip(before, (machine, old) => machine.Used.PerTransaction(old, counted))];
                    over.SetResult();
                }
            }
        }));
        await cluster.DisposeAsync();
        return each;
    }

    private async Task RunTransactionAsync(ModelledCluster cluster, Seat[] seats, int client, int instance)
    {
        Random chance = Surroundings.Chance;
        using var transaction = new ModelledTransaction(cluster, Costs, instance);
        if (TransactionShapes.CommitRounds(Work) == 0)
        {
            await transaction.ReadAsync(seats[client].Rows);
            return;
        }

        foreach (Stretch stretch in TransactionShapes.Next(Work, chance))
        {
            Seat of = seats[stretch.IsRemote ? (client + chance.Next(1, seats.Length)) % seats.Length : client];
            await transaction.RunAsync(stretch, of.Rows, Cache == 1 ? SpreadSequences.Ordered : SpreadSequences.Cached);
        }

        await transaction.CommitAsync();
    }
}
