using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>One reader's attempts to get views of one instant. It remembers what the failed ones have taught. Used by one thread.</summary>
internal sealed class MomentSearch(ICoordinator coordinator, ViewUses uses, CancellationToken cancel)
{
    public const int UsualFailures = 3;

    private readonly HashSet<string> deciders = [];
    private readonly Dictionary<string, int> failures = [];

    /// <summary>Tells whether the reader can go on without a replicaset that is unreachable. Otherwise the reader gets the error.</summary>
    public required Func<string, DbException, bool> MayLeaveOut { get; init; }

    /// <summary>The same may happen to a replicaset that answers with an error, such as that a decider of its parts is away.</summary>
    public bool MayLeaveOutAnswering { get; init; }

    /// <summary>For each replicaset. The first failures may only have found connections to an earlier primary.</summary>
    public int MostFailures { get; init; } = UsualFailures;

    /// <summary>The replicasets that are left out.</summary>
    public HashSet<string> Away { get; } = [];

    /// <summary>Waits until a replicaset answers and the reader has a branch there, or leaves it out. No other reader waits.</summary>
    public async ValueTask ReachAsync(string owner, Func<string, ValueTask<Place>> begin)
    {
        await coordinator.Owner(owner).Answering.WaitAsync(cancel).ConfigureAwait(false);
        try
        {
            await begin(owner).ConfigureAwait(false);
        }
        catch (DbException error) when (MayLeaveOut(owner, error))
        {
            Away.Add(owner);
        }
    }

    /// <summary>Gives a moment that is later than the call.</summary>
    /// <param name="usesGate">False when the reader needs a cut even during an upgrade.</param>
    public async ValueTask<IMoment> NextAsync(IReadOnlyCollection<string> owners, bool usesGate = true) =>
        (usesGate ? await coordinator.Gate.TryOpenMomentAsync(coordinator, uses, cancel).ConfigureAwait(false) : null)
        ?? await coordinator.CutAsync(owners, deciders, uses, cancel).ConfigureAwait(false);

    /// <summary>Opens the moment's views at the owners, and disposes of it. Returns false when the reader needs another moment.</summary>
    /// <param name="open">Gets a place and <see cref="IMoment.Cut"/>.</param>
    public async ValueTask<bool> TryOpenAsync(IMoment moment, Place[] places, Func<Place, long, Task<bool>> open)
    {
        deciders.UnionWith(moment.UnheardDeciders);
        Task?[] obstacles = Array.ConvertAll(places, place => moment.ObstacleAt(place.Owner));
        Task<bool>[] views = Array.TrueForAll(obstacles, obstacle => obstacle is null)
            ? Array.ConvertAll(places, place => open(place, moment.Cut))
            : [];
        bool isWhole = views.Length == places.Length && await moment.ConfirmAsync(places, views, cancel).ConfigureAwait(false);
        if (!isWhole)
        {
            moment.Dispose();
        }

        for (int i = 0; i < places.Length; i++)
        {
            isWhole &= await SucceedsAsync(places[i], views.Length > 0 ? views[i] : null, obstacles[i]).ConfigureAwait(false);
        }

        moment.Dispose();
        return isWhole;
    }

    private async ValueTask<bool> SucceedsAsync(Place place, Task<bool>? view, Task? obstacle)
    {
        string owner = place.Owner.Name;
        try
        {
            await (obstacle ?? Task.CompletedTask).WaitAsync(cancel).ConfigureAwait(false);
            return view is not null && await view.WaitAsync(cancel).ConfigureAwait(false);
        }
        catch (DbException error)
        {
            if ((failures[owner] = failures.GetValueOrDefault(owner) + 1) < MostFailures)
            {
                return false;
            }

            if ((view is not null && !place.IsLost && !MayLeaveOutAnswering) || !MayLeaveOut(owner, error))
            {
                throw;
            }

            Away.Add(owner);
            return false;
        }
    }
}
