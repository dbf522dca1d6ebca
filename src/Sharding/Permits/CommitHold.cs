using Picodata.Core;

namespace Picodata.Sharding;

/// <summary>
/// Does for direct commits what the gate does for the coordinator's: owners apply none from their views of one moment until the last view is open, which is the home's.
/// A hold ends by itself, so a home that dies stops nobody for long. Used in the gate, by one thread.
/// </summary>
internal sealed class CommitHold
{
    /// <summary>A hold that has run out too early is twice as long at the next try, so many times.</summary>
    private const int MostDoublings = 6;

    private readonly Coordinator coordinator;
    private readonly Place[] held;
    private readonly long permits;
    private readonly long began;
    private readonly TimeSpan length;
    private bool isReleased;

    /// <summary>The hold goes to the owners with the calls that open their views. Without any permit nothing is sent.</summary>
    /// <param name="failures">Tries before this one whose moment was not whole.</param>
    public CommitHold(Coordinator coordinator, IEnumerable<Place> places, int failures)
    {
        (bool areOut, permits) = coordinator.Permits.State;
        (this.coordinator, held, began) = (coordinator, areOut ? [.. places] : [], coordinator.Time.GetTimestamp());
        TimeSpan most = length = coordinator.HoldTime * (1 << Math.Min(failures, MostDoublings));
        foreach (Place place in held)
        {
            place.Send(branch => branch.HoldAsync(most));
        }
    }

    /// <summary>Behind the last view. True when all views are of one moment. An owner that is lost does not count: nobody reads its view.</summary>
    public async ValueTask<bool> ConfirmAsync()
    {
        if (held.Length == 0)
        {
            return coordinator.Permits.State.Count == permits;
        }

        // each owner has begun to count later than this
        bool isInTime = coordinator.Time.GetElapsedTime(began) < length * 0.9;
#if PLANTED_BUGS
        isInTime |= PlantedBugs.TrustsOldHold;
#endif
        if (isInTime)
        {
            Release();
            return true;
        }

        isReleased = true;
        Task<bool[]> answers = Task.WhenAll(held.Select(WasKeptAsync));
        return await coordinator.EndsSoonAsync(answers).ConfigureAwait(false) && !(await answers.ConfigureAwait(false)).Contains(false);
    }

    /// <summary>Lets the owners go on. Once more does nothing.</summary>
    public void Release()
    {
        if (!isReleased)
        {
            isReleased = true;
            Array.ForEach(held, place => place.Send(branch => branch.ReleaseAsync()));
        }
    }

    private static async Task<bool> WasKeptAsync(Place place)
    {
        try
        {
            return await place.AskAsync(branch => branch.ConfirmHoldAsync()).ConfigureAwait(false);
        }
        catch (DbException)
        {
            return place.IsLost;
        }
    }
}
