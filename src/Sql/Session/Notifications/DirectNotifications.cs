using System.Collections.Concurrent;

namespace Picodata.Sql;

/// <summary>
/// Keeps the places of direct transactions in the line of the home's <see cref="NotificationHub"/>
/// (docs/internals/direct.md#notifications). Thread-safe.
/// </summary>
public sealed class DirectNotifications
{
    /// <summary>All later notifications wait for a reserved place, so its sender must not stay silent for longer.</summary>
    internal static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<Guid, TaskCompletionSource<CommitOutcome>> reserved = new();
    private readonly NotificationHub hub;
    private readonly TimeProvider time;

    internal DirectNotifications(NotificationHub hub, TimeProvider time) => (this.hub, this.time) = (hub, time);

    /// <summary>Gives a transaction its place. It holds its locks, so it comes after the transactions that it has waited for.</summary>
    public void Reserve(DirectBatch batch)
    {
        var outcome = new TaskCompletionSource<CommitOutcome>();
        if (reserved.TryAdd(batch.Id, outcome))
        {
            _ = KeepAsync(batch, outcome.Task);
        }
    }

    /// <summary>
    /// Frees a transaction's place. A call without a place is late, repeated, or meant for an earlier primary. Nobody knows then who has
    /// got the notifications, so their listeners are disconnected.
    /// </summary>
    public void Settle(DirectBatch batch, CommitOutcome outcome)
    {
        if (reserved.TryRemove(batch.Id, out TaskCompletionSource<CommitOutcome>? waiting))
        {
            waiting.SetResult(outcome);
        }
        else if (outcome != CommitOutcome.Failed)
        {
            hub.Settle(Enqueue(batch), CommitOutcome.Unknown);
        }
    }

    private NotificationHub.Batch Enqueue(DirectBatch batch)
    {
        var queued = new NotificationHub.Batch(batch.Database, [.. batch.Notifications]);
        hub.Enqueue(queued);
        return queued;
    }

    private async Task KeepAsync(DirectBatch batch, Task<CommitOutcome> outcome)
    {
        NotificationHub.Batch queued = Enqueue(batch);
        using ITimer limit = time.CreateTimer(_ => Expire(batch.Id), null, Patience, Timeout.InfiniteTimeSpan);
        hub.Settle(queued, await outcome.ConfigureAwait(false));
    }

    private void Expire(Guid id)
    {
        if (reserved.TryRemove(id, out TaskCompletionSource<CommitOutcome>? waiting))
        {
            waiting.SetResult(CommitOutcome.Unknown);
        }
    }
}
