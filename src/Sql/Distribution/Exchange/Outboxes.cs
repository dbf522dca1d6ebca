using System.Collections.Concurrent;
using Picodata.Core;

namespace Picodata.Sql;

/// <summary>The full outboxes of an instance, by their ids. Thread-safe.</summary>
/// <param name="clientMemory">The instance's memory for clients. Exchanges take half of it at most.</param>
/// <param name="firstId">A random number. Every primary coordinates exchanges, and their ids meet at each place.</param>
public sealed class Outboxes(MemoryShare clientMemory, long firstId)
{
    private readonly ConcurrentDictionary<long, Outbox> full = new();
    private long lastId = firstId;

    /// <summary>How many are held now.</summary>
    public int Count => full.Count;

    /// <summary>Bytes that outboxes take now, with the hash tables and sorts of the fragments that fill or read them.</summary>
    public long Bytes => Memory.Used;

    internal MemoryShare Memory { get; } = new("exchanges", clientMemory.Limit / 2, clientMemory);

    /// <summary>Null when there is none, or none any more.</summary>
    public Outbox? Find(long id) => full.GetValueOrDefault(id);

    /// <summary>At the coordinator.</summary>
    internal long NextId() => Interlocked.Increment(ref lastId);

    /// <summary>False if the id is taken. The coordinator then does without the exchange, so it never reads another's rows.</summary>
    internal bool TryAdd(long id, Outbox outbox) => full.TryAdd(id, outbox);

    internal void Remove(long id, Outbox outbox) => full.TryRemove(KeyValuePair.Create(id, outbox));
}
