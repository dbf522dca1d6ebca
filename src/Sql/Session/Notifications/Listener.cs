using Picodata.Core;

namespace Picodata.Sql;

/// <summary>The notifications that wait for one session's client. Thread-safe.</summary>
/// <param name="terminate">Ends the session's connection; it must not wait.</param>
internal sealed class Listener(Action<DbException> terminate)
{
    /// <summary>
    /// A listener with more waiting is disconnected when the next transaction's notifications come.
    /// One transaction may bring more, because its sender had room for them.
    /// </summary>
    public const long MostBytes = 16 << 20;

    private const int KeptPlaces = 1024;

    private readonly Lock gate = new();
    private readonly Queue<NotificationBacklog.Entry> queue = [];
    private TaskCompletionSource? arrival;
    private long waitingBytes, heldBytes;
    private bool isEnded;

    /// <summary>The size of the notifications that the session has not begun to send.</summary>
    public long WaitingBytes => Volatile.Read(ref waitingBytes);

    /// <summary>The size of the whole queue, with the notifications that are being sent.</summary>
    public long HeldBytes => Volatile.Read(ref heldBytes);

    /// <summary>Completes when something waits.</summary>
    public Task Arrival
    {
        get
        {
            lock (gate)
            {
                return queue.Count > 0 ? Task.CompletedTask : (arrival ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
            }
        }
    }

    public void Put(IEnumerable<NotificationBacklog.Entry> entries)
    {
        if (WaitingBytes > MostBytes)
        {
            EndAsSlow($"More than {MostBytes >> 20} MiB of them were not read.");
        }

        lock (gate)
        {
            foreach (NotificationBacklog.Entry entry in isEnded ? [] : entries)
            {
                entry.Hold();
                queue.Enqueue(entry);
                waitingBytes += entry.Notification.Bytes;
                heldBytes += entry.Notification.Bytes;
            }

            arrival?.SetResult();
            arrival = null;
        }
    }

    /// <summary>
    /// All that waits now, oldest first. Each notification stays in the queue until it is enumerated, so a client that stops reading
    /// holds no uncounted memory.
    /// </summary>
    public IEnumerable<Notification> Take()
    {
        int count;
        lock (gate)
        {
            (count, waitingBytes) = (queue.Count, 0);
        }

        for (; count > 0 && TakeNext() is { } next; count--)
        {
            yield return next;
        }
    }

    public void EndAsSlow(string detail) => End(new DbException(
        SqlStates.ProgramLimitExceeded, "terminating connection because too many notifications are queued for it", detail,
        "a listener must read from its connection, and must not stay in a transaction"));

    /// <summary>Closes the queue, and tells the client why.</summary>
    public void End(DbException reason)
    {
        if (Close())
        {
            // ending a connection cancels its statement, which is no work for the hub's lock
            ThreadPool.UnsafeQueueUserWorkItem(terminate, reason, preferLocal: false);
        }
    }

    /// <summary>Empties the queue, which takes nothing more. Returns false when it was closed before.</summary>
    public bool Close()
    {
        lock (gate)
        {
            bool wasOpen = !isEnded;
            while (queue.TryDequeue(out NotificationBacklog.Entry? entry))
            {
                entry.Release();
            }

            queue.TrimExcess();
            (isEnded, waitingBytes, heldBytes) = (true, 0, 0);
            return wasOpen;
        }
    }

    private Notification? TakeNext()
    {
        lock (gate)
        {
            if (!queue.TryDequeue(out NotificationBacklog.Entry? entry))
            {
                return null;
            }

            entry.Release();
            heldBytes -= entry.Notification.Bytes;
            if (queue.Capacity > KeptPlaces && queue.Count < queue.Capacity / 4)
            {
                queue.TrimExcess();
            }

            return entry.Notification;
        }
    }
}
