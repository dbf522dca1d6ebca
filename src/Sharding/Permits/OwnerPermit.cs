using System.Collections.Frozen;
using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// The permit for direct statements as an owner's primary has it (docs/internals/direct.md). Nobody waits for a statement when the permit goes:
/// each looks at its end whether the permit of its beginning still holds. Thread-safe.
/// </summary>
/// <param name="replicaset">This one, as maps name it.</param>
/// <param name="permitTime">About a failover; a grant holds longer (<see cref="PermitWire.LifeOf"/>).</param>
internal sealed class OwnerPermit(OwnerReign reign, string replicaset, TimeProvider time, TimeSpan permitTime)
{
    /// <summary>A block that is older than so many permit times has lost its client's instance: that would have handed it over.</summary>
    private const int BlockLife = 3;

    /// <summary>As long as a direct statement waits for a lock.</summary>
    private static readonly TimeSpan PreparedPatience = TimeSpan.FromMilliseconds(10);

    private volatile Grant? grant;
    private volatile bool isRecalled;

    /// <summary>A statement has begun since this was last set to false.</summary>
    public bool IsUsed { get; set; }

    /// <summary>False when the permit is recalled, or its renewal is so late that it may run out under a new block.</summary>
    public bool TakesBlocks => !isRecalled && grant is { } now && time.GetElapsedTime(now.AskedAt) < PermitWire.LifeOf(permitTime) - (permitTime / 2);

    /// <summary>There is a permit whose time has not run out.</summary>
    public bool IsHeld => grant is { } now && Holds(now);

    public OwnerReign Reign => reign;

    public Ticket Begin(bool isInBlock = false)
    {
        IsUsed = true;
        return new Ticket(this, grant is { } now && Holds(now) && (isInBlock || !isRecalled) ? now : null, reign.Buckets.Now);
    }

    /// <inheritdoc cref="IDirectRows.Enter"/>
    public DirectBlock? Enter(Guid id, int statements, CancellationToken lost)
    {
        if (statements == 0)
        {
            return new DirectBlock(this, id, reign.Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false), lost) { BegunAt = time.GetTimestamp() };
        }

        lock (reign.Commits.Turn)
        {
            return reign.Blocks.Enter(id, statements);
        }
    }

    /// <summary>Takes a grant whose definitions are here.</summary>
    /// <param name="askedAt">A timestamp of before the question.</param>
    /// <param name="lsn">Of the home's log, up to which the definitions are here.</param>
    public void Take(IEnumerable<byte[]> maps, long askedAt, long lsn)
    {
        FrozenDictionary<uint, ShardMap> tables = maps.ToFrozenDictionary(row => ShardMap.SpaceOf(row), row => ShardMap.Read(row, home: ""));
        lock (reign.Commits.Turn)
        {
            // in a gap the home may have changed anything, and so it may a table that is missing now
            bool renews = grant is { } before && Holds(before) && before.Tables.Keys.All(tables.ContainsKey);
            grant = new Grant(renews ? grant!.Permit : new object(), askedAt, lsn, tables);
        }
    }

    /// <summary>Nothing new begins. Completes when the open blocks have ended, or the home has taken them over.</summary>
    public Task RecallAsync()
    {
        lock (reign.Commits.Turn)
        {
            isRecalled = true;
            return reign.Blocks.Emptied;
        }
    }

    /// <summary>From here on no statement that runs is committed or shown, and open blocks are lost.</summary>
    public void Drop()
    {
        lock (reign.Commits.Turn)
        {
            (grant, isRecalled) = (null, false);
            EndLostBlocks();
        }
    }

    /// <summary>Rolls back the blocks that nobody is going to end.</summary>
    public void EndLostBlocks()
    {
        lock (reign.Commits.Turn)
        {
            reign.Blocks.GiveUp(block => !block.IsAlive || block.IsLost || time.GetElapsedTime(block.BegunAt) > permitTime * BlockLife);
        }
    }

    /// <summary>True when a <see cref="Ticket.Permit"/> has held without a gap until now.</summary>
    public bool Holds(object? permit) => grant is { } now && ReferenceEquals(now.Permit, permit) && Holds(now);

    private bool Holds(Grant given) => time.GetElapsedTime(given.AskedAt) < PermitWire.LifeOf(permitTime);

    private bool IsOwn(ShardMap map, SpreadTable table, int bucket) => map.BucketCount == table.BucketCount && map.OwnerOf(bucket) == replicaset;

    private async Task WaitBrieflyAsync(Task end) => await end.WaitAsync(PreparedPatience, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    /// <param name="Permit">The same object in all grants that renew one permit.</param>
    public sealed record Grant(object Permit, long AskedAt, long Lsn, FrozenDictionary<uint, ShardMap> Tables);

    public sealed class Ticket(OwnerPermit owner, Grant? given, PreparedBuckets.Look atStart) : IDirectTicket
    {
        /// <summary>Most statements have one bucket of one table.</summary>
        private ReadScope? admitted;
        private HashSet<ReadScope>? further;

        public object? Permit => given?.Permit;

        public long Lsn => given?.Lsn ?? long.MaxValue;

        /// <summary>What was prepared meanwhile may be applied elsewhere, and missing in the statement's view.</summary>
        public bool Holds => admitted is { } first && owner.Holds(Permit) && !atStart.IsOutdatedIn(first) && further?.Any(atStart.IsOutdatedIn) != true;

        public bool Has(uint spaceId) => given?.Tables.ContainsKey(spaceId) == true;

        public bool Admits(SpreadTable table, int bucket)
        {
            owner.Reign.Buckets.Learn(table);
            var scope = new ReadScope(table.SpaceId, bucket);
            bool isPrepared = atStart.EndOfThoseIn(scope) is not null;
#if PLANTED_BUGS
            isPrepared &= !PlantedBugs.ReadsPastPrepared;
#endif
            if (!Has(table.SpaceId) || !owner.IsOwn(given!.Tables[table.SpaceId], table, bucket) || isPrepared)
            {
                return false;
            }

            if ((admitted ??= scope) != scope)
            {
                (further ??= []).Add(scope);
            }

            return true;
        }

        public Task? WaitForPrepared(SpreadTable[] tables, int bucket)
        {
            foreach (SpreadTable table in tables)
            {
                if (atStart.EndOfThoseIn(new ReadScope(table.SpaceId, bucket)) is { } end)
                {
                    return owner.WaitBrieflyAsync(end);
                }
            }

            return null;
        }

        /// <summary>True when the writes from a savepoint on are in its buckets. A trigger may have changed a key, and a row in the wrong place would be lost.</summary>
        public bool HasAdmitted(Transaction transaction, int first) =>
#if PLANTED_BUGS
            PlantedBugs.WritesOtherBucket ||
#endif
            transaction.WriteCount == first || owner.Reign.Buckets.BucketsOf(transaction, first).All(IsAdmitted);

        public ValueTask<long?> CommitAsync(Transaction transaction) =>
            !transaction.HasWrites ? new ValueTask<long?>(Holds ? transaction.Commit() : null)
            : HasAdmitted(transaction, 0) ? owner.Reign.Commits.ApplyAsync((Ticket: this, Transaction: transaction), static own => own.Ticket.Holds, static own => own.Transaction.Commit())
            : default;

        private bool IsAdmitted((uint SpaceId, int Bucket) written) => new ReadScope(written.SpaceId, written.Bucket) is var scope && (scope == admitted || further?.Contains(scope) == true);
    }
}
