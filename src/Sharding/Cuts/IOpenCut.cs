using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>The view of a cut at one primary (docs/internals/cuts.md). Thread-safe.</summary>
internal interface IOpenCut
{
    /// <summary>
    /// Waits for OPEN, and passes the view on. Returns false when there is none, or when the scope is closed in it. Then the reader needs
    /// another cut. The view counts only if the home confirms the cut.
    /// </summary>
    ValueTask<bool> TryUseAsync(ReadScope scope, Action<SharedView> use, CancellationToken cancel);

    /// <summary>
    /// Gives a transaction the view of a confirmed cut. Returns null when the cut has ended, or some buckets are closed in it.
    /// </summary>
    CutLease? TryGive(Transaction transaction);
}
