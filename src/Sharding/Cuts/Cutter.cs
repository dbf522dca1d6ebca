using System.Collections.Concurrent;
using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>Which replicasets a cut includes, and how long it may try.</summary>
public sealed record CutOrder
{
    /// <summary>Replicasets that are included although they hold no rows, if they can be reached.</summary>
    public IReadOnlyCollection<string> Spare { get; init; } = [];

    /// <summary>Replicasets that are known to be unreachable. They are left out without a try.</summary>
    public IReadOnlyCollection<string> Absent { get; init; } = [];

    /// <summary>A replicaset that holds rows and cannot be reached is left out. Otherwise the cut fails with 08006.</summary>
    public bool IsPartial { get; init; }

    /// <summary>After so many void cuts, the order fails with 55P03.</summary>
    public int Attempts { get; init; } = int.MaxValue;

    /// <inheritdoc cref="MomentSearch.MostFailures"/>
    public int MostFailures { get; init; } = MomentSearch.UsualFailures;
}

/// <summary>Opens images of all replicasets at one cut, for a backup or a mark (docs/internals/sharded-backup.md). Used once.</summary>
internal sealed class Cutter(Coordinator coordinator, CutOrder order, CancellationToken cancel)
{
    private readonly Dictionary<string, Place> places = [];
    private readonly ConcurrentDictionary<string, long> activities = new();

    /// <summary>Replicasets of 0.2.0 have no images of their own: the home reads their rows from views.</summary>
    private readonly bool hasParts = coordinator.KnowsParts;

    public async Task<ClusterCut> CutAsync()
    {
        var search = new MomentSearch(coordinator, ViewUses.Image, cancel)
        {
            MostFailures = order.MostFailures,
            MayLeaveOut = (name, error) =>
                error.SqlState == SqlStates.ConnectionFailure && (order.IsPartial || !coordinator.OwnersNow().Contains(name)),
        };
        search.Away.UnionWith(order.Absent);
        for (int attempt = 0; attempt < order.Attempts; attempt++)
        {
            ClusterCut? cut = null;
            try
            {
                if ((cut = await TryCutAsync(search).ConfigureAwait(false)) is not null)
                {
                    return cut;
                }
            }
            finally
            {
                if (cut is null)
                {
                    EndBranches();
                }
            }
        }

        throw new DbException(SqlStates.LockNotAvailable,
            "timed out taking a consistent snapshot of the cluster: a replicaset or a large commit is too slow");
    }

    private async Task<ClusterCut?> TryCutAsync(MomentSearch search)
    {
        // A spare replicaset that was left out may have got rows since.
        search.Away.RemoveWhere(name => !order.IsPartial && !order.Absent.Contains(name) && coordinator.OwnersNow().Contains(name));
        foreach (string name in coordinator.OwnersNow().Union(hasParts ? order.Spare : []).Except(search.Away).ToArray())
        {
            await search.ReachAsync(name, BeginBranchAsync).ConfigureAwait(false);
        }

        using IMoment moment = await search.NextAsync(places.Keys, usesGate: !hasParts).ConfigureAwait(false);
        var cut = new ClusterCut(coordinator, moment.Home!.View.OpenImage(), places, cancel)
        {
            Time = moment.Home.Time,
            HasParts = hasParts,
            Unreached = [.. search.Away.Where(name => order.IsPartial || order.Absent.Contains(name))],
            Activities = activities,
        };
        bool isWhole = false;
        try
        {
            isWhole = cut.AccountsForAllOwners
                && await search.TryOpenAsync(moment, [.. places.Values], OpenImageAsync).ConfigureAwait(false);
            return isWhole ? cut : null;
        }
        finally
        {
            if (!isWhole)
            {
                cut.Image.Dispose();
            }
        }
    }

    private async ValueTask<Place> BeginBranchAsync(string name) =>
        places[name] = await coordinator.Owner(name).BeginAsync(IsolationLevel.RepeatableRead, cancel).ConfigureAwait(false);

    private async Task<bool> OpenImageAsync(Place place, long cut)
    {
        if (!hasParts)
        {
            return await place.OpenViewAsync(1, cut, default, cancel).ConfigureAwait(false);
        }

        long? activity = await place.AskAsync(branch => branch.OpenImageAsync(cut, cancel)).ConfigureAwait(false);
        activities[place.Owner.Name] = activity ?? 0;
        return activity is not null;
    }

    private void EndBranches()
    {
        foreach (Place place in places.Values)
        {
            _ = place.RollbackAsync();
        }

        places.Clear();
    }
}
