using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>Tells the instances of clients when their long blocks need the home (docs/internals/direct.md). Thread-safe.</summary>
/// <param name="hasTime">False when the lease is about to run out.</param>
internal sealed class WatchedBlocks(OwnerReign reign, TimeSpan failoverTime, Func<bool> hasTime)
{
    /// <summary>NOWAIT and SKIP LOCKED wait until a holder that they cannot name is at the home.</summary>
    private const int LooksPerWatch = 50;

    private readonly List<(DirectBlock Block, TaskCompletionSource<bool> MayStay)> watched = [];

    private Lock Turn => reign.Commits.Turn;

    /// <inheritdoc cref="Sql.IDirectRows.WatchAsync"/>
    public Task<bool> WatchAsync(Guid id)
    {
        var mayStay = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        bool isFirst;
        lock (Turn)
        {
            if (reign.Blocks.Find(id) is not { } block)
            {
                return Task.FromResult(false);
            }

            block.HeardAt = reign.Time.GetTimestamp();
            isFirst = watched.Count == 0;
            watched.Add((block, mayStay));
        }

        _ = isFirst ? LookAsync() : null;
        return mayStay.Task;
    }

    /// <summary>Runs until all are answered.</summary>
    private async Task LookAsync()
    {
        while (Answer())
        {
            await reign.Time.WaitAsync(failoverTime / LooksPerWatch, CancellationToken.None).ConfigureAwait(false);
        }
    }

    /// <summary>Returns true when blocks are still watched.</summary>
    private bool Answer()
    {
        lock (Turn)
        {
            // After the end of the reign no block is alive, and the database may be closed.
            HashSet<Transaction>? blockers = null;
            bool NeedsHome(DirectBlock block) => !block.IsAlive || block.IsLarge || block.HasOldSnapshot || !hasTime()
                || (blockers ??= reign.Database.UnnamedBlockers()).Contains(block.Transaction);

            watched.RemoveAll(one => NeedsHome(one.Block) ? one.MayStay.TrySetResult(false)
                : reign.Time.GetElapsedTime(one.Block.HeardAt) >= failoverTime && one.MayStay.TrySetResult(true));
            return watched.Count > 0;
        }
    }
}
