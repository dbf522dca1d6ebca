using Picodata.Core;

namespace Picodata.Sql;

/// <summary>What NOTIFY has sent.</summary>
/// <param name="ProcessId">Of the session that sent it.</param>
public sealed record Notification(int ProcessId, string Channel, string Payload)
{
    /// <summary>What it counts for in memory.</summary>
    internal long Bytes => 128 + (2L * (Channel.Length + Payload.Length));
}

/// <summary>
/// Brings notifications from committed transactions to those who listen. All sessions run at one instance, so one hub
/// serves the cluster. Nothing of it is on disk: a primary's listeners end with it. Thread-safe.
///
/// 1. A transaction takes its place in the line as it commits, and its notifications leave the line in that order.
/// 2. They leave when the commit is durable. Those of a commit that failed never do.
/// 3. A listener misses nothing while its connection lasts. One that would, because it does not read or because a commit's outcome is
///    unknown, is disconnected.
/// 4. No sender waits for a listener.
/// </summary>
/// <param name="mostBytes">For the queues of all listeners together; 0 for no limit.</param>
internal sealed class NotificationHub(long mostBytes = 0)
{
    private readonly Lock committing = new(), gate = new();
    private readonly NotificationBacklog backlog = new();
    private readonly Queue<Batch> line = [];
    private readonly Dictionary<(uint Database, string Channel), HashSet<Listener>> listeners = [];

    /// <summary>The memory of all listeners' queues.</summary>
    public long QueuedBytes => backlog.Bytes;

    /// <summary>The share of its limit that the listener who is furthest behind has waiting, from 0 to 1.</summary>
    public double Usage
    {
        get
        {
            lock (gate)
            {
                return Math.Min(1, listeners.Values.SelectMany(all => all).Select(one => (double)one.WaitingBytes / Listener.MostBytes).DefaultIfEmpty().Max());
            }
        }
    }

    /// <summary>Puts a batch into the line and begins its commit, in one step. <see cref="Settle"/> must follow, however that ends.</summary>
    /// <param name="commit">Commits at once, or asks other replicasets to: it does not wait for them before it returns.</param>
    public ValueTask Commit(Batch batch, Func<ValueTask> commit)
    {
        lock (committing)
        {
            Enqueue(batch);
            return commit();
        }
    }

    /// <summary>The same for a transaction that another instance is about to commit.</summary>
    public void Enqueue(Batch batch)
    {
        lock (gate)
        {
            line.Enqueue(batch);
        }
    }

    /// <summary>Tells how the commit of a batch has ended, and delivers all that no open commit is ahead of.</summary>
    public void Settle(Batch batch, CommitOutcome outcome)
    {
        lock (gate)
        {
            batch.Outcome = outcome;
            while (line.TryPeek(out Batch? first) && first.Outcome != CommitOutcome.Open)
            {
                line.Dequeue();
                if (first.Outcome != CommitOutcome.Failed)
                {
                    Deliver(first);
                }
            }
        }
    }

    public void Add(uint database, string channel, Listener listener)
    {
        lock (gate)
        {
            if (!listeners.TryGetValue((database, channel), out HashSet<Listener>? all))
            {
                listeners[(database, channel)] = all = [];
            }

            all.Add(listener);
        }
    }

    public void Remove(uint database, string channel, Listener listener)
    {
        lock (gate)
        {
            if (listeners.TryGetValue((database, channel), out HashSet<Listener>? all) && all.Remove(listener) && all.Count == 0)
            {
                listeners.Remove((database, channel));
            }
        }
    }

    private void Deliver(Batch batch)
    {
        var wanted = new Dictionary<Listener, HashSet<string>>();
        foreach (string channel in batch.Notifications.Select(notification => notification.Channel).Distinct())
        {
            foreach (Listener listener in listeners.GetValueOrDefault((batch.Database, channel)) ?? [])
            {
                wanted.TryAdd(listener, []);
                wanted[listener].Add(channel);
            }
        }

        NotificationBacklog.Entry[] entries = wanted.Count == 0
            ? []
            : Array.ConvertAll(batch.Notifications, notification => new NotificationBacklog.Entry(backlog, notification));
        foreach ((Listener listener, HashSet<string> channels) in wanted)
        {
            if (batch.Outcome == CommitOutcome.Durable)
            {
                listener.Put(entries.Where(entry => channels.Contains(entry.Notification.Channel)));
                KeepLimit();
            }
            else
            {
                listener.End(new DbException(
                    SqlStates.AdminShutdown, "terminating connection because it may have missed a notification",
                    "It is not known whether the transaction that sent it was committed.", "reconnect, run LISTEN, and check the tables for missed changes"));
            }
        }
    }

    /// <summary>Disconnects the listeners with the longest queues until the rest fit.</summary>
    private void KeepLimit()
    {
        if (mostBytes == 0 || backlog.Bytes <= mostBytes)
        {
            return;
        }

        IEnumerable<Listener> longestFirst = listeners.Values.SelectMany(all => all).Distinct().OrderByDescending(one => one.HeldBytes);
        foreach (Listener listener in longestFirst.TakeWhile(one => backlog.Bytes > mostBytes && one.HeldBytes > 0))
        {
            listener.EndAsSlow($"All listeners together had more than {mostBytes >> 20} MiB of them queued, and this one had the most.");
        }
    }

    /// <summary>The notifications of one transaction.</summary>
    internal sealed class Batch(uint database, Notification[] notifications)
    {
        public uint Database => database;

        public Notification[] Notifications => notifications;

        public CommitOutcome Outcome { get; set; }
    }
}
