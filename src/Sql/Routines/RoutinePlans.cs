using Picodata.Core;
using Picodata.Sql.Execution;

namespace Picodata.Sql.Routines;

/// <summary>
/// Counts the plans of a session's functions in its share. A user cannot deallocate them, so they are all discarded when they exceed a
/// quarter of the share. Used by one thread at a time.
/// </summary>
internal sealed class RoutinePlans(MemoryShare session)
{
    private readonly MemoryShare share = new("", 0, session);
    private readonly HashSet<KeptBody> bodies = [];

    /// <summary>Stores a statement that has no plan yet under its number in a body.</summary>
    public void Keep(KeptBody body, int number, PlannedStatement planned)
    {
        Trim();
        bodies.Add(body);
        body.Plans[number]?.Release();
        body.Plans[number] = planned;
        planned.Keep(share);
    }

    public void Trim()
    {
        if (session.Limit > 0 && share.Used > session.Limit / 4)
        {
            Clear();
        }
    }

    /// <summary>Discards the plans of one body. If it is running, it makes them again.</summary>
    public void Forget(KeptBody body)
    {
        bodies.Remove(body);
        Array.ForEach(body.Plans, planned => planned?.Release());
        Array.Clear(body.Plans);
        Array.Clear(body.Expressions);
    }

    public void Clear()
    {
        foreach (KeptBody body in bodies)
        {
            Forget(body);
        }
    }
}
