using System.Collections.Concurrent;
using Picodata.Core;

namespace Picodata.Sql;

/// <summary>The full outboxes of an instance, by their ids. Thread-safe.</summary>
/// <param name="clientMemory">The instance's memory for clients. Exchanges take half of it at most.</param>
public sealed class Outboxes(MemoryShare clientMemory)
{
    private readonly ConcurrentDictionary<long, Outbox> full = new();
    private long lastId;

    /// <summary>How many are held now.</summary>
    public int Count => full.Count;

    /// <summary>Bytes that outboxes take now, with the hash tables and sorts of the fragments that fill or read them.</summary>
    public long Bytes => Memory.Used;

    internal MemoryShare Memory { get; } = new("exchanges", clientMemory.Limit / 2, clientMemory);

    /// <summary>Null when there is none, or none any more.</summary>
    public Outbox? Find(long id) => full.GetValueOrDefault(id);

    /// <summary>At the coordinator. An owner drops the outboxes of an earlier coordinator with its branches, so ids need not differ from those.</summary>
    internal long NextId() => Interlocked.Increment(ref lastId);

    internal void Add(long id, Outbox outbox) => full[id] = outbox;

    internal void Remove(long id, Outbox outbox) => full.TryRemove(KeyValuePair.Create(id, outbox));
}
