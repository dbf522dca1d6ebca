using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>The home, as its own direct statements reach it.</summary>
internal sealed class LocalHome(Coordinator home) : IHomeLink
{
    public PlaceLease Lease => home.Leases.Own;

    public async Task<SequenceRange?> DrawAsync(int count, SequenceRange left)
    {
        try
        {
            (SequenceRange range, long number) = home.Database.NextSequenceRange(count, left);
            if (!home.Database.IsReplicated(number))
            {
                // No cancel reaches a statement that waits for its value.
                using TimeLimit limit = home.Time.Limit(Lease.FailoverTime, CancellationToken.None);
                await home.Database.WaitReplicatedAsync(number, limit.Token).ConfigureAwait(false);

                // The waiters may commit, so they must not continue on the thread that writes the log.
                await PoolThread.Anew;
            }

            return range.Count > 0 ? range : null;
        }
        catch (Exception refused) when (refused is DbException or OperationCanceledException)
        {
            return null; // The client's session repeats the statement, and raises the error.
        }
    }

    public ValueTask DisposeAsync()
    {
        home.Leases.Book.DropOwn();
        return default;
    }
}
