using Picodata.Core;

namespace Picodata.Sql;

/// <summary>The savepoints of a transaction, oldest first. They count against the session's memory.</summary>
internal sealed class SavepointStack(MemoryShare share)
{
    /// <summary>The first savepoints are free, so that ordinary blocks do not update the shared counters.</summary>
    private const int Free = 64;

    private readonly List<Savepoint> savepoints = [];

    public IReadOnlyList<Savepoint> All => savepoints;

    public int Count => savepoints.Count;

    public Savepoint this[int position] => savepoints[position];

    /// <summary>-1 when there is none.</summary>
    public int LastIndexOf(string name) => savepoints.FindLastIndex(entry => entry.Name == name);

    /// <summary>Throws 53200.</summary>
    public void Add(Savepoint savepoint)
    {
        if (Count >= Free)
        {
            share.Take(SizeOf(savepoint), "release savepoints, commit more often, or raise instance.client_memory");
        }

        savepoints.Add(savepoint);
    }

    /// <summary>Removes all but the first savepoints.</summary>
    public void Keep(int count)
    {
        if (Count > Free)
        {
            share.GiveBack(savepoints.Skip(Math.Max(count, Free)).Sum(SizeOf));
        }

        savepoints.RemoveRange(count, Count - count);
        if (count == 0 && savepoints.Capacity > Free)
        {
            savepoints.Capacity = 0;
        }
    }

    private static long SizeOf(Savepoint savepoint) => 192 + (sizeof(char) * savepoint.Name.Length);
}
