using System.Collections.Concurrent;
using System.Collections.Immutable;
using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// The buckets that an owner's prepared transactions write. Another place may show its part of one already, so direct statements keep away from them.
/// Thread-safe.
/// </summary>
internal sealed class PreparedBuckets(Database database)
{
    /// <summary>A transaction with more writes counts as writing everything.</summary>
    private const int MostWrites = 256;

    /// <summary>Stands for all buckets of a table.</summary>
    private const int AnyBucket = 0;

    private readonly Lock gate = new();

    /// <summary>The tables that direct statements have used.</summary>
    private readonly ConcurrentDictionary<uint, SpreadTable> tables = new();

    private volatile Look now = new(0, ImmutableDictionary<Guid, HashSet<(uint, int)>?>.Empty);

    public Look Now => now;

    /// <summary>From here on the buckets of this table are told apart.</summary>
    public void Learn(SpreadTable table)
    {
        if (!tables.TryGetValue(table.SpaceId, out SpreadTable? known) || !ReferenceEquals(known, table))
        {
            tables[table.SpaceId] = table;
        }
    }

    /// <summary>Before the transaction is prepared.</summary>
    /// <param name="transaction">Null when its writes are not at hand.</param>
    public void Add(Guid id, Transaction? transaction)
    {
        HashSet<(uint, int)>? buckets = transaction is null || tables.IsEmpty || transaction.WriteCount > MostWrites ? null : [.. BucketsOf(transaction)];
        lock (gate)
        {
            now = new Look(now.Added + 1, now.Open.SetItem(id, buckets));
        }
    }

    public void Remove(Guid id)
    {
        lock (gate)
        {
            now = now with { Open = now.Open.Remove(id) };
        }
    }

    /// <summary>Spaces and buckets of a transaction's writes, from a savepoint on.</summary>
    public IEnumerable<(uint SpaceId, int Bucket)> BucketsOf(Transaction transaction, int first = 0)
    {
        using IndexCursor writes = transaction.OpenWrites(first);
        while (writes.MoveNext())
        {
            KeptWrite write = KeptWrite.ReadAll(writes.Current.ToArray()).First();
            if (!tables.TryGetValue(write.SpaceId, out SpreadTable? table) || (table.Definition is { } known && !ReferenceEquals(known, database.Schema.Space(write.SpaceId))))
            {
                yield return (write.SpaceId, AnyBucket);
                continue;
            }

            if (!write.Key.IsEmpty)
            {
                yield return (write.SpaceId, BucketHash.Of(write.Key.Span, table.KeyInPrimary, table.BucketCount));
            }

            if (!write.Tuple.IsEmpty)
            {
                yield return (write.SpaceId, BucketHash.Of(write.Tuple.Span, table.KeyFields, table.BucketCount));
            }
        }
    }

    /// <summary>The prepared transactions of one moment.</summary>
    /// <param name="Added">How many have been prepared until then.</param>
    /// <param name="Open">For each one its spaces and buckets; null for all.</param>
    public sealed record Look(long Added, ImmutableDictionary<Guid, HashSet<(uint, int)>?> Open)
    {
        public bool Touch(uint spaceId, int bucket)
        {
            foreach ((_, HashSet<(uint, int)>? buckets) in Open)
            {
                if (buckets is null || buckets.Contains((spaceId, bucket)) || buckets.Contains((spaceId, AnyBucket)))
                {
                    return true;
                }
            }

            return false;
        }
    }
}
