using Picodata.Core;

namespace Picodata.Sql.Execution;

/// <summary>
/// Counts a plan while prepared statements, portals or functions keep it. Sessions share plans, so a plan is counted once: in the share
/// of its first holder, until its last holder releases it. Thread-safe.
/// </summary>
/// <param name="estimated">The bytes of the bound and the compiled statement.</param>
internal sealed class PlanMemory(long estimated, long planningBytes)
{
    /// <summary>What every plan retains.</summary>
    private const int LeastBytes = 768;

    private readonly Lock gate = new();
    private MemoryShare? payer;
    private int holders;

    /// <summary>The bytes that were allocated to make the plan. It retains at most these.</summary>
    public long PlanningBytes => planningBytes;

    private long Bytes => Math.Min(LeastBytes + estimated, planningBytes);

    /// <summary>Throws 53200 if the plan has no holder yet and does not fit in the share.</summary>
    public void Hold(MemoryShare share)
    {
        lock (gate)
        {
            if (holders == 0)
            {
                share.Take(Bytes);
                payer = share;
            }

            holders++;
        }
    }

    public void Release()
    {
        lock (gate)
        {
            if (--holders == 0)
            {
                payer!.GiveBack(Bytes);
                payer = null;
            }
        }
    }
}
