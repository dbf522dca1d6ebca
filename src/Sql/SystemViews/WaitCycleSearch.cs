namespace Picodata.Sql.SystemViews;

/// <summary>
/// Finds a deadlock between one waiter for an advisory lock and sessions that wait for rows or tables. Neither lock table sees such a
/// cycle alone. The waits are not read at one instant, so a cycle counts when two searches in a row have found it.
/// </summary>
/// <param name="blockersOf">As pg_blocking_pids. It may ask other instances, so a long wait searches less often.</param>
internal sealed class WaitCycleSearch(int processId, Func<int, IEnumerable<int>> blockersOf)
{
    private static readonly TimeSpan Shortest = TimeSpan.FromSeconds(1), Longest = TimeSpan.FromSeconds(8);
    private static readonly TimeSpan Confirmation = TimeSpan.FromMilliseconds(200);

    private TimeSpan due = Shortest;
    private bool wasFound;

    /// <summary>Searches if that is due. True when the cycle is confirmed.</summary>
    public bool IsDeadlocked(TimeSpan waited)
    {
        if (waited < due)
        {
            return false;
        }

        (bool wasFoundBefore, wasFound) = (wasFound, IsInCycle(processId, blockersOf));
        due = waited + (wasFound ? Confirmation : new TimeSpan(Math.Clamp(waited.Ticks / 8, Shortest.Ticks, Longest.Ticks)));
        return wasFoundBefore && wasFound;
    }

    /// <summary>True when a process waits for itself through others.</summary>
    public static bool IsInCycle(int processId, Func<int, IEnumerable<int>> blockersOf)
    {
        var reached = new HashSet<int>();
        var open = new Stack<int>([processId]);
        while (!reached.Contains(processId) && open.TryPop(out int waiter))
        {
            foreach (int blocker in blockersOf(waiter).Where(reached.Add))
            {
                open.Push(blocker);
            }
        }

        return reached.Contains(processId);
    }
}
