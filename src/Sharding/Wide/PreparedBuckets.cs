using System.Collections.Immutable;
using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// The buckets that an owner's prepared transactions write. Another place may show its part of one already, so direct statements
/// keep away from them. Thread-safe.
/// </summary>
internal sealed class PreparedBuckets(Database database, TimeProvider time)
{
    /// <summary>A transaction with more writes counts as writing all buckets of its tables.</summary>
    private const int MostWrites = 256;

    private const int AnyBucket = SpreadTable.AllBuckets;

    private readonly Lock gate = new();

    /// <summary>The tables that direct statements have used.</summary>
    private readonly SpaceCache<SpreadTable> tables = new();

    private volatile Look now = new(new Link(new Entry([]), 0), ImmutableDictionary<Guid, Entry>.Empty);

    public Look Now => now;

    /// <summary>From here on the buckets of this table are told apart.</summary>
    public void Learn(SpreadTable table)
    {
        if (!tables.TryGet(table.SpaceId, out SpreadTable? known) || !ReferenceEquals(known, table))
        {
            tables.SweepIfDue(database, static all => all.Schema);
            tables.Put(table.SpaceId, table);
        }
    }

    /// <summary>What <see cref="Add"/> needs of a transaction.</summary>
    /// <param name="named">Its tables, as its coordinator has described them.</param>
    public HashSet<(uint SpaceId, int Bucket)> Of(Transaction transaction, IReadOnlyList<SpreadTable> named) =>
        transaction.WriteCount > MostWrites
            ? [.. transaction.TablesLockedForWrites().Select(spaceId => (spaceId, AnyBucket))]
            : [.. Enumerable.Range(0, transaction.WriteCount).Select(position => BucketOf(transaction, position, named))];

    /// <summary>Before the decider hears that a transaction is prepared.</summary>
    /// <param name="buckets">Null for all.</param>
    public Entry Add(Guid id, HashSet<(uint SpaceId, int Bucket)>? buckets)
    {
        lock (gate)
        {
            var added = new Entry(buckets) { PreparedAt = time.GetTimestamp() };
            Link last = now.Last.Next = new Link(added, now.Last.Number + 1);
            now = new Look(last, now.Open.SetItem(id, added));
            return added;
        }
    }

    public void Remove(Guid id)
    {
        lock (gate)
        {
            Entry? ended = now.Open.GetValueOrDefault(id);
            now = now with { Open = now.Open.Remove(id) };
            ended?.Ended.SetResult();
        }
    }

    /// <summary>The space and the bucket of a transaction's write.</summary>
    public (uint SpaceId, int Bucket) BucketOf(Transaction transaction, int position, IReadOnlyList<SpreadTable>? named = null)
    {
        ReadOnlySpan<byte> row = transaction.WrittenRow(position, out uint spaceId);

        // A whole table may have a distribution key again before the transaction ends.
        return ((named is null ? null : Find(named, spaceId)) ?? Learnt(spaceId)) is { IsWhole: false } table
            ? (spaceId, BucketHash.Of(row, table.KeyFields, table.BucketCount))
            : (spaceId, AnyBucket);
    }

    private static SpreadTable? Find(IReadOnlyList<SpreadTable> named, uint spaceId) =>
        named.FirstOrDefault(table => table.SpaceId == spaceId);

    private SpreadTable? Learnt(uint spaceId) =>
        tables.TryGet(spaceId, out SpreadTable? table)
        && (table.Definition is null || ReferenceEquals(table.Definition, database.Schema.Space(spaceId)))
            ? table
            : null;

    /// <summary>One prepared transaction.</summary>
    /// <param name="buckets">Null for all.</param>
    public sealed class Entry(HashSet<(uint SpaceId, int Bucket)>? buckets)
    {
        /// <summary>A timestamp. For a transaction of an earlier reign, it is the beginning of this one.</summary>
        public long PreparedAt { get; init; }

        public TaskCompletionSource Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public bool WritesAnywhere => buckets is null;

        public bool Touches(ReadScope scope) =>
            scope == default || buckets is null
            || buckets.Contains((scope.SpaceId, scope.Bucket)) || buckets.Contains((scope.SpaceId, AnyBucket))
            || ((scope.SpaceId == 0 || scope.Bucket == AnyBucket) && HasAnyIn(scope));

        private bool HasAnyIn(ReadScope scope) => buckets!.Any(written =>
            scope.SpaceId == 0 ? written.Bucket == scope.Bucket || written.Bucket == AnyBucket : written.SpaceId == scope.SpaceId);
    }

    /// <summary>
    /// A place in the order of prepared transactions. It keeps all later ones in memory, so only a <see cref="Look"/> may hold it.
    /// An <see cref="Entry"/> can wait for its decider for hours.
    /// </summary>
    /// <param name="number">Counts the entries of this reign.</param>
    public sealed class Link(Entry entry, long number)
    {
        private volatile Link? next;

        public Entry Entry => entry;

        public long Number => number;

        public Link? Next { get => next; set => next = value; }
    }

    /// <summary>The prepared transactions of one moment.</summary>
    /// <param name="Last">The last one that was prepared until then, ended or not.</param>
    public sealed record Look(Link Last, ImmutableDictionary<Guid, Entry> Open)
    {
        /// <summary>It has none, and is never outdated.</summary>
        public static Look None { get; } = new(new Link(new Entry([]), 0), ImmutableDictionary<Guid, Entry>.Empty);

        /// <summary>It takes the place of one that was dropped, so it admits no bucket and is outdated in all.</summary>
        public static Look Forgotten { get; } = new(
            new Link(new Entry([]), 0) { Next = new Link(new Entry(null), 1) }, None.Open.Add(Guid.Empty, new Entry(null)));

        /// <summary>One is the home's, from an earlier reign here. It has lost the locks of the rows that it did not write.</summary>
        public bool HasLostLocks => Open.Values.Any(entry => entry.WritesAnywhere);

        /// <summary>Completes when those that write there have ended; null when there is none.</summary>
        public Task? EndOfThoseIn(ReadScope scope) => Open.IsEmpty ? null : EndOfOpenIn(scope);

        /// <summary>True when one that writes there has been prepared since.</summary>
        public bool IsOutdatedIn(ReadScope scope)
        {
            Link? later = Last.Next;
            while (later is not null && !later.Entry.Touches(scope))
            {
                later = later.Next;
            }

            return later is not null;
        }

        private Task? EndOfOpenIn(ReadScope scope)
        {
            Task? all = null;
            foreach ((_, Entry entry) in Open)
            {
                if (entry.Touches(scope))
                {
                    all = all is null ? entry.Ended.Task : Task.WhenAll(all, entry.Ended.Task);
                }
            }

            return all;
        }
    }
}
