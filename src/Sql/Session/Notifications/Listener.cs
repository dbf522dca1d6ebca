using Picodata.Core;

namespace Picodata.Sql;

/// <summary>The notifications that wait for one session's client. Thread-safe.</summary>
/// <param name="terminate">Ends the session's connection; it must not wait.</param>
internal sealed class Listener(Action<DbException> terminate)
{
    /// <summary>Who has more waiting when another transaction's come is disconnected. One transaction may bring more: its sender has had room for it.</summary>
    public const long MostBytes = 16 << 20;

    private readonly Lock gate = new();
    private List<Notification> waiting = [];
    private TaskCompletionSource? arrival;
    private long waitingBytes;
    private bool isEnded;

    public long WaitingBytes => Volatile.Read(ref waitingBytes);

    /// <summary>Completes when something waits.</summary>
    public Task Arrival
    {
        get
        {
            lock (gate)
            {
                return waiting.Count > 0 ? Task.CompletedTask : (arrival ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
            }
        }
    }

    public void Put(IEnumerable<Notification> notifications)
    {
        if (WaitingBytes > MostBytes)
        {
            End(new DbException(
                SqlStates.ProgramLimitExceeded, "terminating connection because too many notifications are queued for it", $"More than {MostBytes >> 20} MiB of them were not read.",
                "a listener must read from its connection, and must not stay in a transaction"));
        }

        lock (gate)
        {
            foreach (Notification notification in isEnded ? [] : notifications)
            {
                waiting.Add(notification);
                waitingBytes += notification.Bytes;
            }

            arrival?.SetResult();
            arrival = null;
        }
    }

    /// <summary>All that waits, oldest first.</summary>
    public List<Notification> Take()
    {
        lock (gate)
        {
            List<Notification> taken = waiting;
            (waiting, waitingBytes) = ([], 0);
            return taken;
        }
    }

    /// <summary>Nothing waits any more, nothing more is taken, and the client is told why.</summary>
    public void End(DbException reason)
    {
        lock (gate)
        {
            if (isEnded)
            {
                return;
            }

            (isEnded, waiting, waitingBytes) = (true, [], 0);
        }

        // ending a connection cancels its statement, which is no work for the hub's lock
        ThreadPool.UnsafeQueueUserWorkItem(terminate, reason, preferLocal: false);
    }
}
