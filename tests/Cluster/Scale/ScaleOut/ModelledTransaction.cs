using Picodata.ClusterUnit.Sharding;
using Picodata.Harness.Scheduling;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Unit.Durability;
using static Picodata.ClusterUnit.Scale.ModelledCluster;

namespace Picodata.ClusterUnit.Scale;

/// <summary>
/// One transaction of a client in a <see cref="ModelledCluster"/>. It takes the way of docs/internals/direct.md: each statement runs at
/// its rows' primary. If one is refused, the client's session at the home takes the block over.
/// </summary>
/// <param name="instance">Where its client is connected.</param>
internal sealed class ModelledTransaction(ModelledCluster cluster, RoundCosts costs, int instance) : IDisposable
{
    /// <summary>A round that meets a prepared part is sent twice more, or waits about as long as three attempts do.</summary>
    private const int Attempts = 3;

    private readonly Guid id = Surroundings.NewGuid();
    private readonly OrderedDictionary<int, (int Statements, bool HasWritten)> parts = [];
    private (Transaction Local, IShardedTransaction Rows)? atHome;

    /// <summary>Runs a read that is a transaction by itself.</summary>
    public async Task ReadAsync(int replicaset)
    {
        await ChargeAsync(replicaset, rounds: 1);
        if (!await cluster.DirectAt(replicaset).TryRunAsync(Table, NewRowAt(replicaset), Nothing))
        {
            await RunAtHomeAsync(new Stretch(1, Writes: false), replicaset);
        }
    }

    /// <param name="sequence">The one that the stretch may draw from.</param>
    public async Task RunAsync(Stretch stretch, int replicaset, uint sequence)
    {
        for (int left = Attempts; left > 0 && atHome is null; left--)
        {
            if (await TryRunAtOwnerAsync(stretch, replicaset, sequence))
            {
                return;
            }
        }

        await RunAtHomeAsync(stretch, replicaset);
    }

    public async Task CommitAsync()
    {
        if (atHome is null && await TryCommitAtOwnersAsync())
        {
            return;
        }

        await ChargeAsync(Home, rounds: 1);
        await cluster.Coordinator.Database.WaitDurableAsync(await (await TakeOverAsync()).Rows.CommitAsync(), CancellationToken.None);
    }

    public void Dispose()
    {
        atHome?.Rows.Dispose();
        atHome?.Local.Dispose();
    }

    private static WriteResult Nothing(Transaction unused) => new(WriteOutcome.Done);

    private byte[] NewRowAt(int replicaset) => TestTables.Tuple(cluster.NewKeyAt(replicaset), 0);

    private async Task<bool> TryRunAtOwnerAsync(Stretch stretch, int owner, uint sequence)
    {
        await ChargeAsync(owner, stretch.Rounds);
        OwnerSessions direct = cluster.DirectAt(owner);
        (int statements, bool hasWritten) = parts.GetValueOrDefault(owner);
        byte[] row = NewRowAt(owner);
        await (owner == Home ? Task.CompletedTask : cluster.OwnerAt(owner).WaitForPreparedAsync(row));
        if ((stretch.Draws && await direct.DrawAsync(sequence) is null)
            || !await direct.TryStepAsync(id, statements, Table, row, stretch.Writes ? part => part.Insert(Table.SpaceId, row) : Nothing))
        {
            return false;
        }

        parts[owner] = (statements + 1, hasWritten || stretch.Writes);
        return true;
    }

    /// <summary>Of the places that have written, the home decides, or else the client's instance, or else the first.</summary>
    private async Task<bool> TryCommitAtOwnersAsync()
    {
        int[] written = [.. parts.Keys.Where(owner => parts[owner].HasWritten)];
        int decider = written.Contains(Home) ? Home : written.Contains(instance) ? instance : written.FirstOrDefault(parts.GetAt(0).Key);
        await ChargeAsync(decider, rounds: 1);
        return await cluster.DirectAt(decider).TryCommitAsync(
            id, parts[decider].Statements,
            [.. written.Except([decider]).Select(owner => new BlockPart(NameOf(owner), parts[owner].Statements, HasWritten: true))]);
    }

    /// <summary>Each statement on the rows of an owner asks its branch once.</summary>
    private async Task RunAtHomeAsync(Stretch stretch, int replicaset)
    {
        await ChargeAsync(Home, stretch.Rounds);
        (Transaction local, IShardedTransaction rows) = await TakeOverAsync();
        for (int left = replicaset == Home ? 1 : stretch.Rounds; left > 0; left--)
        {
            long key = cluster.NewKeyAt(replicaset);
            await SpreadBank.RunAsync(local, rows, CancellationToken.None, () =>
                rows.LockRow(Table, TestTables.Tuple(key), out _) is { Outcome: WriteOutcome.MustWait } wait ? wait
                : stretch.Writes ? rows.Insert(Table, TestTables.Tuple(key, 0))
                : Nothing(local));
        }
    }

    private async Task<(Transaction Local, IShardedTransaction Rows)> TakeOverAsync()
    {
        if (atHome is null)
        {
            IOwnPart? own = parts.Remove(Home, out var here) ? cluster.Coordinator.AdoptOwn(id, here.Statements) : null;
            own?.ConfirmAdoption();
            Transaction local =
                own?.Transaction ?? cluster.Coordinator.Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
            atHome = (local, cluster.Coordinator.Begin(local, IsolationLevel.ReadCommitted));
            foreach ((int owner, (int statements, _)) in parts)
            {
                IAdoptedPart part = await atHome.Value.Rows.AdoptAsync(NameOf(owner), id, statements, [], CancellationToken.None);
                part.Advance();
                await part.ConfirmAsync();
            }
        }

        return atHome.Value;
    }

    /// <summary>Takes the measured time of rounds: at the client's instance, where they run, and between the two.</summary>
    private async Task ChargeAsync(int replicaset, int rounds)
    {
        double trips = rounds * 2 * Machine.Flight;
        RouteCosts each = replicaset == Home ? costs.OfHome : costs.OfOwner;
        if (replicaset != instance)
        {
            await cluster.Machines[instance].WorkAsync(rounds * each.PassedOn, trips);
        }

        await cluster.Machines[replicaset].WorkAsync(rounds * (replicaset == instance ? each.Local : each.Served), trips);
    }
}

/// <summary>The microseconds of one round, without the messages and syncs that the model charges by itself.</summary>
/// <param name="Local">Its client is connected where it runs.</param>
/// <param name="PassedOn">At the client's instance, when it runs elsewhere.</param>
/// <param name="Served">Where it runs then.</param>
internal readonly record struct RouteCosts(double Local, double PassedOn, double Served);

/// <summary>The costs of a round that runs at the home, and of one that runs at another replicaset.</summary>
internal readonly record struct RoundCosts(RouteCosts OfHome, RouteCosts OfOwner);
