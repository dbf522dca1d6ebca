using System.Collections.Frozen;
using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// The permit for direct statements as an owner's primary has it (docs/internals/direct.md). Nobody waits for a statement when the permit goes:
/// each looks at its end whether the permit of its beginning still holds. Thread-safe.
/// </summary>
/// <param name="replicaset">This one, as maps name it.</param>
/// <param name="permitTime">How long a grant holds, from before it was asked for.</param>
internal sealed class OwnerPermit(PreparedBranches prepared, string replicaset, TimeProvider time, TimeSpan permitTime)
{
    private volatile Grant? grant;

    /// <summary>A statement has begun since this was last set to false.</summary>
    public bool IsUsed { get; set; }

    public IDirectTicket Begin()
    {
        IsUsed = true;
        return new Ticket(this, grant is { } now && Holds(now) ? now : null, prepared.Buckets.Now);
    }

    /// <summary>Takes a grant whose definitions are here.</summary>
    /// <param name="askedAt">A timestamp of before the question.</param>
    public void Take(IEnumerable<byte[]> maps, long askedAt)
    {
        FrozenDictionary<uint, ShardMap> tables = maps.ToFrozenDictionary(row => ShardMap.SpaceOf(row), row => ShardMap.Read(row, home: ""));
        lock (prepared.Commits.Turn)
        {
            // in a gap the home may have changed anything
            grant = new Grant(grant is { } before && Holds(before) ? before.Permit : new object(), askedAt, tables);
        }
    }

    /// <summary>From here on no statement that runs is committed or shown.</summary>
    public void Drop()
    {
        lock (prepared.Commits.Turn)
        {
            grant = null;
        }
    }

    private bool Holds(Grant given) => time.GetElapsedTime(given.AskedAt) < permitTime;

    /// <param name="Permit">The same object in all grants that renew one permit.</param>
    private sealed record Grant(object Permit, long AskedAt, FrozenDictionary<uint, ShardMap> Tables);

    private bool IsOwn(ShardMap map, SpreadTable table, int bucket) => map.BucketCount == table.BucketCount && map.OwnerOf(bucket) == replicaset;

    private PreparedBranches Prepared => prepared;

    private sealed class Ticket(OwnerPermit owner, Grant? given, PreparedBuckets.Look atStart) : IDirectTicket
    {
        private (uint SpaceId, int Bucket)? admitted;

        /// <summary>What was prepared meanwhile may be applied elsewhere, and missing in the statement's view.</summary>
        private bool Holds => admitted is not null && owner.grant is { } now && ReferenceEquals(now.Permit, given!.Permit) && owner.Holds(now)
            && owner.Prepared.Buckets.Now.Added == atStart.Added;

        public bool Has(uint spaceId) => given?.Tables.ContainsKey(spaceId) == true;

        public bool Admits(SpreadTable table, int bucket)
        {
            owner.Prepared.Buckets.Learn(table);
            bool isPrepared = atStart.Touch(table.SpaceId, bucket);
#if PLANTED_BUGS
            isPrepared &= !PlantedBugs.ReadsPastPrepared;
#endif
            admitted = Has(table.SpaceId) && owner.IsOwn(given!.Tables[table.SpaceId], table, bucket) && !isPrepared ? (table.SpaceId, bucket) : null;
            return admitted is not null;
        }

        public ValueTask<long?> CommitAsync(Transaction transaction)
        {
            if (!transaction.HasWrites)
            {
                return new ValueTask<long?>(Holds ? transaction.Commit() : null);
            }

            // the plan has promised that; a row in the wrong place would be lost
            if (owner.Prepared.Buckets.BucketsOf(transaction).Any(written => written != admitted))
            {
                return default;
            }

            return TryCommit(transaction, out long? number) is { } holds ? CommitBehindAsync(holds, transaction) : new ValueTask<long?>(number);
        }

        /// <summary>Holds may follow each other without a gap. Then the statement goes to the home, whose gate takes turns.</summary>
        private async ValueTask<long?> CommitBehindAsync(Task holds, Transaction transaction)
        {
            await holds.ConfigureAwait(false);
            _ = TryCommit(transaction, out long? number);
            return number;
        }

        /// <summary>Gives the holds that are in the way, or null.</summary>
        private Task? TryCommit(Transaction transaction, out long? number)
        {
            number = null;
            DirectCommits commits = owner.Prepared.Commits;
            lock (commits.Turn)
            {
                if (!Holds)
                {
                    return null;
                }

                Task? holds = commits.TryEnter();
                number = holds is null ? transaction.Commit() : null;
                return holds;
            }
        }
    }
}
