using Picodata.Core;

namespace Picodata.Sharding;

/// <summary>
/// Checks an owner's heap as a branch grows. No share counts a branch's buffers or its first megabyte of writes and locks, and no session
/// runs here that would check. A small branch is never refused.
/// </summary>
internal struct BranchTraffic
{
    /// <summary>A short row takes about ten times its bytes in locks and in the journal.</summary>
    private const int UncheckedBytes = 8 << 10;

    private long bytes;

    /// <summary>Counts a request or a reply. Throws 53200, but only in calls that read, lock or write rows for a statement.</summary>
    public void Count(BranchCall call, int length, MemoryShare work)
    {
        bool usesRows = call is BranchCall.Get or BranchCall.LookUp or BranchCall.Scan or BranchCall.Continue or BranchCall.Run
            or BranchCall.Lock or BranchCall.LockAll or BranchCall.Write or BranchCall.WriteAll or BranchCall.UpsertAll;
        if (usesRows && (bytes += length) > UncheckedBytes)
        {
            bytes = 0;
            work.RequireHeap(0);
        }
    }
}
