using Picodata.Sql;

namespace Picodata.Sharding;

/// <summary>
/// Statements inside of a running one. An owner hears of it only when one of them comes there: the suspended statements are then begun there, unless they were, and
/// suspended. So each takes back, with its own writes, those that were made inside of it.
/// </summary>
internal sealed partial class ShardedTransaction
{
    private readonly List<SuspendedStatement> suspended = [];
    private int lastStatement;

    public void Suspend()
    {
        suspended.Add(new SuspendedStatement(isRunning ? statement : ++lastStatement, cancel, meters, locked)
        {
            Reach = [.. reach],
            Unheard = [.. unheard],
            Fragments = [.. fragments],
        });
        unheard.Clear();
        fragments.Clear();
        isRunning = false;
    }

    public void Resume()
    {
        locks.StopWaiting();
        EndStatement();
        SuspendedStatement outer = suspended[^1];
        suspended.RemoveAt(suspended.Count - 1);
        outer.Places.ForEach(place => place.Resume());
        (statement, isRunning, cancel, meters, locked) = (outer.Number, true, outer.Cancel, outer.Meters, outer.Locked);
        newest.Clear();
        keyPlaces.Clear();
        reach.Clear();
        outer.Reach.ForEach(table => reach.Add(table.Key, table.Value));
        unheard.Clear();
        unheard.AddRange(outer.Unheard);
        fragments.AddRange(outer.Fragments);
    }

    /// <summary>Before anything is asked of a place for a statement inside of others.</summary>
    private Place Entered(Place place)
    {
        foreach (SuspendedStatement outer in suspended)
        {
            if (outer.Places.Contains(place))
            {
                continue;
            }

            if (place.Statement != outer.Number)
            {
                place.BeginStatement(outer.Number, IsForLife, outer.Cancel);
            }

            place.Suspend();
            outer.Places.Add(place);
        }

        return place;
    }

    /// <param name="Number">One that needs no other place gets a number too: what runs inside of it may.</param>
    private sealed record SuspendedStatement(
        int Number, CancellationToken Cancel, SortedDictionary<string, PlaceMeter>? Meters, LockBatch? Locked)
    {
        public required List<KeyValuePair<uint, Reach>> Reach { get; init; }

        public required Task<BranchAnswer>[] Unheard { get; init; }

        public required PlaceCursor[] Fragments { get; init; }

        /// <summary>Where it was suspended.</summary>
        public List<Place> Places { get; } = [];
    }
}
