namespace Picodata.Sql;

/// <summary>
/// Keeps the places of direct transactions in the line of the home's <see cref="NotificationHub"/>
/// (docs/internals/direct.md#notifications). Calls may be repeated, and may overtake each other. Thread-safe.
/// </summary>
public sealed class DirectNotifications
{
    /// <summary>All later notifications wait for a reserved place, so its sender must not stay silent for longer.</summary>
    internal static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    /// <summary>A sender repeats its calls for less time than this.</summary>
    private static readonly TimeSpan Memory = TimeSpan.FromSeconds(30);

    private readonly Lock gate = new();
    private readonly Dictionary<Guid, (NotificationHub.Batch Queued, ITimer Limit)> reserved = [];
    private readonly HashSet<Guid> settled = [];
    private readonly Queue<(Guid Id, long At)> settledInOrder = [];
    private readonly NotificationHub hub;
    private readonly TimeProvider time;
    private readonly Func<bool> isPrimary;

    /// <param name="isPrimary">False when this instance may have a successor, which has other listeners.</param>
    internal DirectNotifications(NotificationHub hub, TimeProvider time, Func<bool> isPrimary) =>
        (this.hub, this.time, this.isPrimary) = (hub, time, isPrimary);

    /// <summary>Gives a transaction its place. It holds its locks, so it comes after the transactions that it has waited for.</summary>
    public bool TryReserve(DirectBatch batch)
    {
        bool mayReserve = isPrimary();
        lock (gate)
        {
            if (mayReserve && !settled.Contains(batch.Id) && !reserved.ContainsKey(batch.Id))
            {
                reserved[batch.Id] = (Enqueue(batch), time.CreateTimer(_ => Expire(batch.Id), null, Patience, Timeout.InfiniteTimeSpan));
            }

            return reserved.ContainsKey(batch.Id);
        }
    }

    /// <summary>
    /// Frees a transaction's place. A commit without a place is late, or was reserved at an earlier primary. Nobody knows then who has got
    /// its notifications, so their listeners are disconnected. Returns false when the next primary may have to be told too.
    /// </summary>
    public bool TrySettle(DirectBatch batch, CommitOutcome outcome)
    {
        lock (gate)
        {
            if (TryRemember(batch.Id) && !TryFree(batch.Id, outcome) && outcome != CommitOutcome.Failed)
            {
                hub.Settle(Enqueue(batch), CommitOutcome.Unknown);
            }
        }

        return isPrimary();
    }

    private NotificationHub.Batch Enqueue(DirectBatch batch)
    {
        var queued = new NotificationHub.Batch(batch.Database, [.. batch.Notifications]);
        hub.Enqueue(queued);
        return queued;
    }

    /// <summary>Returns false when the outcome was told before.</summary>
    private bool TryRemember(Guid id)
    {
        while (settledInOrder.TryPeek(out (Guid Id, long At) oldest) && time.GetElapsedTime(oldest.At) > Memory)
        {
            settled.Remove(settledInOrder.Dequeue().Id);
        }

        settledInOrder.Enqueue((id, time.GetTimestamp()));
        return settled.Add(id);
    }

    private bool TryFree(Guid id, CommitOutcome outcome)
    {
        if (!reserved.Remove(id, out (NotificationHub.Batch Queued, ITimer Limit) place))
        {
            return false;
        }

        place.Limit.Dispose();
        hub.Settle(place.Queued, outcome);
        return true;
    }

    private void Expire(Guid id)
    {
        lock (gate)
        {
            TryFree(id, CommitOutcome.Unknown);
        }
    }
}
