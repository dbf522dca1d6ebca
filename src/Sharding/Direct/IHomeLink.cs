using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>What the direct statements of a primary get from the home. Disposing gives the lease up. Thread-safe.</summary>
internal interface IHomeLink : IAsyncDisposable
{
    PlaceLease Lease { get; }

    /// <summary>Returns null when the home does not answer, or the sequence has no more values.</summary>
    /// <param name="count">The values that statements wait for.</param>
    /// <param name="left">The rest of the last range. It is returned if it is still current.</param>
    Task<SequenceRange?> DrawAsync(int count, SequenceRange left);
}
