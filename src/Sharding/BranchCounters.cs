using Picodata.Core;

namespace Picodata.Sharding;

/// <summary>How long an owner has taken for the calls that read and write its rows, for monitoring. It outlives reigns. Thread-safe.</summary>
public sealed class BranchCounters
{
    private readonly DurationHistogram[] durations = [new(), new(), new(), new()];

    public DurationHistogram Durations(bool writes, bool hasFailed) => durations[(writes ? 2 : 0) + (hasFailed ? 1 : 0)];

    /// <summary>Calls that begin and end statements and transactions are not counted.</summary>
    internal void Count(BranchCall call, bool hasFailed, TimeSpan duration)
    {
        bool writes = call is BranchCall.Write or BranchCall.WriteAll or BranchCall.UpsertAll;
        if (writes || call is BranchCall.Get or BranchCall.LookUp or BranchCall.Scan or BranchCall.Find or BranchCall.Continue
            or BranchCall.Run)
        {
            Durations(writes, hasFailed).Observe(duration);
        }
    }
}
