using System.Collections.Concurrent;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// The coordinator's open transactions that lock rows at owners. An owner names a holder by its branch's ticket. A ticket is withdrawn
/// before the client hears that the branch has freed locks. So a lock under an unknown ticket may be about to go. Thread-safe.
/// </summary>
internal sealed class LockHolders
{
    private readonly ConcurrentDictionary<Transaction, LockClient> clients = new();
    private readonly ConcurrentDictionary<long, Transaction> tickets = new();
    private long lastTicket;

    public LockHolders(LockUpgrade upgrade) => (Upgrade, Deadlocks) = (upgrade, new DeadlockSearch(this));

    public LockUpgrade Upgrade { get; }

    public DeadlockSearch Deadlocks { get; }

    /// <summary>An owner issues no tickets. All branches get the negative one of their direct transaction.</summary>
    public bool IsOfOwner { get; init; }

    public bool IsEmpty => clients.IsEmpty && tickets.IsEmpty;

    public void Add(Transaction home, LockClient client) => clients[home] = client;

    public void Remove(Transaction home) => clients.TryRemove(home, out _);

    public long IssueTicket(Transaction home)
    {
        if (IsOfOwner)
        {
            return home.Ticket;
        }

        long ticket = Interlocked.Increment(ref lastTicket);
        tickets[ticket] = home;
        return ticket;
    }

    public void Withdraw(long ticket) => tickets.TryRemove(ticket, out _);

    /// <summary>The transactions that have these tickets now, each by its part at the home.</summary>
    public IEnumerable<Transaction> Of(IEnumerable<long> named) => named.Select(tickets.GetValueOrDefault).OfType<Transaction>();

    /// <summary>Null when the transaction does not wait at an owner.</summary>
    public OwnerWait? WaitOf(Transaction home) => clients.GetValueOrDefault(home)?.Wait is { Ended.IsCompleted: false } wait ? wait : null;

    /// <summary>Completes when the operations that are running now have ended.</summary>
    public Task DrainAsync(CancellationToken cancel) => Task.WhenAll(clients.Values.Select(client => client.DrainAsync(cancel)));
}
