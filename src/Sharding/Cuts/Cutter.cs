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

    /// <summary>After so many attempts that took too long, the cut fails with 55P03.</summary>
    public int Attempts { get; init; } = int.MaxValue;
}

/// <summary>
/// Opens images of all replicasets at one instant, for a backup or a mark (docs/internals/sharded-backup.md). Used once.
///
/// U1 Commits that concern other replicasets than the home wait from the first image to the last, which is the home's.
/// U2 An attempt holds these commits for a limited time. If a replicaset is slow, the attempt ends and the commits go on.
/// </summary>
internal sealed class Cutter(Coordinator coordinator, CutOrder order, CancellationToken cancel)
{
    /// <summary>Each attempt may take twice as long as the one before, up to so many doublings.</summary>
    private const int MostDoublings = 4;

    private readonly Dictionary<string, Place> places = [];
    private readonly ConcurrentDictionary<string, long> activities = new();
    private readonly HashSet<string> absent = [.. order.Absent];

    /// <summary>Replicasets of 0.2.0 have no images of their own: the home reads their rows from views.</summary>
    private readonly bool hasParts = coordinator.KnowsParts;

    /// <summary>The calls that open the images of the current attempt.</summary>
    private Task opening = Task.CompletedTask;

    public async Task<ClusterCut> CutAsync()
    {
        try
        {
            for (int attempt = 0; attempt < order.Attempts; attempt++)
            {
                await BeginBranchesAsync().ConfigureAwait(false);
                if (await TryCutAsync(attempt).ConfigureAwait(false) is { } cut)
                {
                    return cut;
                }

                // Commits go on meanwhile. A replicaset that cannot open an image says why.
                await opening.WaitAsync(cancel).ConfigureAwait(false);
                EndBranches();
            }

            throw new DbException(SqlStates.LockNotAvailable,
                "timed out taking a consistent snapshot of the cluster: a replicaset or a large commit is too slow");
        }
        catch
        {
            EndBranches();
            throw;
        }
    }

    /// <summary>Runs before commits are held: a handshake may take long.</summary>
    private async Task BeginBranchesAsync()
    {
        IReadOnlyCollection<string> owners = coordinator.OwnersNow();
        foreach (string name in owners.Union(hasParts ? order.Spare : []).Except(absent).ToArray())
        {
            try
            {
                places.Add(name, await coordinator.Owner(name).BeginAsync(IsolationLevel.RepeatableRead, cancel).ConfigureAwait(false));
            }
            catch (DbException away) when (away.SqlState == SqlStates.ConnectionFailure && (order.IsPartial || !owners.Contains(name)))
            {
                absent.UnionWith(order.IsPartial ? [name] : []);
            }
        }
    }

    private async Task<ClusterCut?> TryCutAsync(int attempt)
    {
        using TimeLimit limit = coordinator.Time.Limit(Coordinator.GatePatience * (1 << Math.Min(attempt, MostDoublings)), cancel);
        try
        {
#if PLANTED_BUGS
            using IDisposable? hold = PlantedBugs.CutsUnheld ? null : await coordinator.HoldAsync(limit.Token).ConfigureAwait(false);
#else
            using IDisposable hold = await coordinator.HoldAsync(limit.Token).ConfigureAwait(false);
#endif
            return coordinator.OwnersNow().All(owner => places.ContainsKey(owner) || absent.Contains(owner))
                ? await OpenImagesAsync(attempt, limit.Token).ConfigureAwait(false)
                : null;
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            return null;
        }
    }

    private async Task<ClusterCut?> OpenImagesAsync(int attempt, CancellationToken limit)
    {
        // a commit that has left the gate, because its replicaset was slow, may still be on its way
        await Task.WhenAll(places.Values.Select(place => place.Owner.AppliedAsync())).WaitAsync(limit).ConfigureAwait(false);
        var direct = new CommitHold(coordinator, places.Values, attempt);
        try
        {
            opening = Task.WhenAll(places.Values.Select(OpenImageAsync));
            await opening.WaitAsync(limit).ConfigureAwait(false);
            DateTimeOffset time = coordinator.Time.GetUtcNow();
            DatabaseImage image = coordinator.Database.OpenImage();
            if (await direct.ConfirmAsync().ConfigureAwait(false))
            {
                return new ClusterCut(coordinator, image, places, cancel)
                {
                    Time = time,
                    HasParts = hasParts,
                    Unreached = absent,
                    Activities = activities,
                };
            }

            image.Dispose();
            return null;
        }
        finally
        {
            direct.Release();
        }
    }

    private async Task OpenImageAsync(Place place)
    {
        if (hasParts)
        {
            activities[place.Owner.Name] = await place.AskAsync(branch => branch.CutAsync(cancel)).ConfigureAwait(false);
        }
        else
        {
            await place.OpenViewAsync(1, cancel).ConfigureAwait(false);
        }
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
