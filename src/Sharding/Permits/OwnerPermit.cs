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
    /// <summary>A block that is older than so many permits has lost its client's instance: that would have handed it over.</summary>
    private const int BlockLife = 2;

    private volatile Grant? grant;
    private volatile bool isRecalled;

    /// <summary>A statement has begun since this was last set to false.</summary>
    public bool IsUsed { get; set; }

    /// <summary>False when the permit is recalled, or its renewal is so late that it may run out under a new block.</summary>
    public bool TakesBlocks => !isRecalled && grant is { } now && time.GetElapsedTime(now.AskedAt) < permitTime / 2;

    public PreparedBranches Prepared => prepared;

    public Ticket Begin(bool isInBlock = false)
    {
        IsUsed = true;
        return new Ticket(this, grant is { } now && Holds(now) && (isInBlock || !isRecalled) ? now : null, prepared.Buckets.Now);
    }

    /// <inheritdoc cref="IDirectRows.Enter"/>
    public DirectBlock? Enter(Guid id, int statements, CancellationToken lost)
    {
        if (statements == 0)
        {
            return new DirectBlock(this, id, prepared.Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false), lost) { BegunAt = time.GetTimestamp() };
        }

        lock (prepared.Commits.Turn)
        {
            return prepared.Blocks.Enter(id, statements);
        }
    }

    /// <summary>Takes a grant whose definitions are here.</summary>
    /// <param name="askedAt">A timestamp of before the question.</param>
    /// <param name="lsn">Of the home's log, up to which the definitions are here.</param>
    public void Take(IEnumerable<byte[]> maps, long askedAt, long lsn)
    {
        FrozenDictionary<uint, ShardMap> tables = maps.ToFrozenDictionary(row => ShardMap.SpaceOf(row), row => ShardMap.Read(row, home: ""));
        lock (prepared.Commits.Turn)
        {
            // in a gap the home may have changed anything
            grant = new Grant(grant is { } before && Holds(before) ? before.Permit : new object(), askedAt, lsn, tables);
        }
    }

    /// <summary>Nothing new begins. Completes when the open blocks have ended, or the home has taken them over.</summary>
    public Task RecallAsync()
    {
        lock (prepared.Commits.Turn)
        {
            isRecalled = true;
            return prepared.Blocks.Emptied;
        }
    }

    /// <summary>From here on no statement that runs is committed or shown, and open blocks are lost.</summary>
    public void Drop()
    {
        lock (prepared.Commits.Turn)
        {
            (grant, isRecalled) = (null, false);
            EndLostBlocks();
        }
    }

    /// <summary>Rolls back the blocks that nobody is going to end.</summary>
    public void EndLostBlocks()
    {
        lock (prepared.Commits.Turn)
        {
            prepared.Blocks.GiveUp(block => !block.IsAlive || block.IsLost || time.GetElapsedTime(block.BegunAt) > permitTime * BlockLife);
        }
    }

    /// <summary>True when a <see cref="Ticket.Permit"/> has held without a gap until now.</summary>
    public bool Holds(object? permit) => grant is { } now && ReferenceEquals(now.Permit, permit) && Holds(now);

    /// <summary>Commits writes behind the holds that stand. Null when that is not allowed any more.</summary>
    /// <param name="isAllowed">Asked in the turn.</param>
    public async ValueTask<long?> CommitAsync(Transaction transaction, Func<bool> isAllowed)
    {
        if (TryCommit(transaction, isAllowed, out long? number) is { } holds)
        {
            // holds may follow each other without a gap; then the home commits, whose gate takes turns
            await holds.ConfigureAwait(false);
            _ = TryCommit(transaction, isAllowed, out number);
        }

        return number;
    }

    private bool Holds(Grant given) => time.GetElapsedTime(given.AskedAt) < permitTime;

    private bool IsOwn(ShardMap map, SpreadTable table, int bucket) => map.BucketCount == table.BucketCount && map.OwnerOf(bucket) == replicaset;

    /// <summary>Gives the holds that are in the way, or null.</summary>
    private Task? TryCommit(Transaction transaction, Func<bool> isAllowed, out long? number)
    {
        number = null;
        lock (prepared.Commits.Turn)
        {
            if (!isAllowed())
            {
                return null;
            }

            Task? holds = prepared.Commits.TryEnter();
            number = holds is null ? transaction.Commit() : null;
            return holds;
        }
    }

    /// <param name="Permit">The same object in all grants that renew one permit.</param>
    public sealed record Grant(object Permit, long AskedAt, long Lsn, FrozenDictionary<uint, ShardMap> Tables);

    public sealed class Ticket(OwnerPermit owner, Grant? given, PreparedBuckets.Look atStart) : IDirectTicket
    {
        private (uint SpaceId, int Bucket)? admitted;

        public object? Permit => given?.Permit;

        public long Lsn => given?.Lsn ?? long.MaxValue;

        /// <summary>What was prepared meanwhile may be applied elsewhere, and missing in the statement's view.</summary>
        public bool Holds => admitted is not null && owner.Holds(Permit) && owner.Prepared.Buckets.Now.Added == atStart.Added;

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

        /// <summary>True when the writes from a savepoint on are in its bucket. The plan has promised that; a row in the wrong place would be lost.</summary>
        public bool HasAdmitted(Transaction transaction, int first) =>
#if PLANTED_BUGS
            PlantedBugs.WritesOtherBucket ||
#endif
            transaction.WriteCount == first || owner.Prepared.Buckets.BucketsOf(transaction, first).All(written => written == admitted);

        public ValueTask<long?> CommitAsync(Transaction transaction) =>
            !transaction.HasWrites ? new ValueTask<long?>(Holds ? transaction.Commit() : null)
            : HasAdmitted(transaction, 0) ? owner.CommitAsync(transaction, () => Holds)
            : default;
    }
}
