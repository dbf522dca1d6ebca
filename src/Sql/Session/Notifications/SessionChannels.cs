using Picodata.Core;

namespace Picodata.Sql;

/// <summary>
/// The channels that a session listens on, and what its open transaction has said: LISTEN, UNLISTEN and NOTIFY take effect when it commits.
/// Used by one thread at a time.
/// </summary>
/// <param name="memory">Counts the channels, and what the transaction has said.</param>
internal sealed class SessionChannels(NotificationHub hub, MemoryShare memory, Action<DbException> terminate)
{
    /// <summary>What a name of at most 63 bytes takes in the lists here and in the hub.</summary>
    private const int BytesOfChannel = 512;

    private readonly List<Step> steps = [];

    /// <summary>Without the sender: a resumed session has another process id than the one that its direct rounds give.</summary>
    private readonly HashSet<(string Channel, string Payload)> sent = [];

    private readonly OrderedDictionary<string, uint> databaseOf = new(StringComparer.Ordinal);
    private Listener? listener;

    /// <summary>How much the transaction has said, for <see cref="RollbackTo"/>.</summary>
    public int Mark => steps.Count;

    /// <summary>The notifications of the transaction, oldest first.</summary>
    public Notification[] Sent => steps.Count == 0 ? [] : [.. steps.Select(step => step.Sent).OfType<Notification>()];

    /// <summary>The size of <see cref="Sent"/>.</summary>
    public long SentBytes { get; private set; }

    /// <summary>In the order in which they were first listened on.</summary>
    public IEnumerable<string> Names => databaseOf.Keys;

    /// <summary>Completes when notifications wait; null while it listens on no channel.</summary>
    public Task? Arrival => databaseOf.Count == 0 ? null : listener!.Arrival;

    public void Listen(string channel) => Add(new Step(channel, IsListen: true, null));

    /// <param name="channel">Null for all.</param>
    public void Unlisten(string? channel)
    {
        // pools say UNLISTEN * whenever a connection comes back
        if (databaseOf.Count + steps.Count > 0)
        {
            Add(new Step(channel, IsListen: false, null));
        }
    }

    /// <summary>Does nothing when the transaction has sent the same before.</summary>
    public void Notify(Notification notification)
    {
        if (!sent.Contains((notification.Channel, notification.Payload)))
        {
            Add(new Step(notification.Channel, IsListen: false, notification));
            sent.Add((notification.Channel, notification.Payload));
            SentBytes += notification.Bytes;
        }
    }

    public void RollbackTo(int mark)
    {
        if (mark >= steps.Count)
        {
            return;
        }

        foreach (Step step in steps.Skip(mark))
        {
            memory.GiveBack(step.Bytes);
            if (step.Sent is not null)
            {
                sent.Remove((step.Sent.Channel, step.Sent.Payload));
                SentBytes -= step.Bytes;
            }
        }

        steps.RemoveRange(mark, steps.Count - mark);
        if (mark == 0)
        {
            steps.TrimExcess();
            sent.TrimExcess();
        }
    }

    /// <summary>Commits a transaction that has said something, and waits until that is durable. Only then does it count.</summary>
    public async ValueTask CommitAsync(uint database, Func<ValueTask> commit, Func<ValueTask> waitDurable)
    {
        Step[] said = [.. steps];
        var batch = new NotificationHub.Batch(database, Sent);
        var outcome = CommitOutcome.Unknown;

        // they stay counted until they are delivered
        steps.Clear();
        sent.Clear();
        SentBytes = 0;
        try
        {
            await hub.Commit(batch, commit).ConfigureAwait(false);
            await waitDurable().ConfigureAwait(false);
            outcome = CommitOutcome.Durable;
            foreach (Step step in said.Where(step => step.Sent is null))
            {
                Apply(step, database);
            }
        }
        catch (DbException failure)
        {
            outcome = NotifyingCommit.OutcomeOf(failure.SqlState);
            throw;
        }
        finally
        {
            hub.Settle(batch, outcome);
            memory.GiveBack(said.Where(step => !step.IsKept).Sum(step => step.Bytes));
        }
    }

    /// <summary>What waits on the channels that it still listens on, oldest first.</summary>
    public IEnumerable<Notification> Take() => listener?.Take().Where(notification => databaseOf.ContainsKey(notification.Channel)) ?? [];

    /// <summary>The session ends.</summary>
    public void Close()
    {
        RollbackTo(0);
        Leave(null);
    }

    private void Add(Step step)
    {
        memory.Take(step.Bytes);
        steps.Add(step);
    }

    private void Apply(Step step, uint database)
    {
        if (!step.IsListen)
        {
            Leave(step.Channel);
        }
        else if (databaseOf.TryAdd(step.Channel!, database))
        {
            step.IsKept = true;
            hub.Add(database, step.Channel!, listener ??= new Listener(terminate));
        }
    }

    /// <param name="channel">Null for all.</param>
    private void Leave(string? channel)
    {
        foreach (string name in channel is null ? databaseOf.Keys.Reverse().ToArray() : [channel])
        {
            if (databaseOf.Remove(name, out uint database))
            {
                hub.Remove(database, name, listener!);
                memory.GiveBack(BytesOfChannel);
            }
        }

        if (databaseOf.Count == 0)
        {
            listener?.Close();
            listener = null;
        }
    }

    /// <summary>One LISTEN, UNLISTEN or NOTIFY.</summary>
    private sealed record Step(string? Channel, bool IsListen, Notification? Sent)
    {
        public long Bytes => Sent?.Bytes ?? BytesOfChannel;

        /// <summary>Its bytes are those of a channel now.</summary>
        public bool IsKept { get; set; }
    }
}
