using Picodata.Core;
using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>The lease and the prepared parts as one direct statement has found them. Used by one thread at a time.</summary>
internal sealed class DirectTicket(DirectRows rows, LeaseView view, PreparedBuckets.Look prepared) : IDirectTicket
{
    /// <summary>The lease is not renewed while a direct commit is applied. The home commits larger transactions.</summary>
    public const int MostWrites = 250_000;

    /// <summary>A ticket keeps the record of each part that is prepared after it.</summary>
    private const int MostPrepared = 10_000;

    /// <summary>A decision usually arrives sooner.</summary>
    private static readonly TimeSpan PreparedPatience = TimeSpan.FromMilliseconds(10);

    /// <summary>Null without a lease, and while new definitions are on their way.</summary>
    private readonly LeasePeriod? period = rows.Lease.Left(view) > TimeSpan.Zero && view.Allows(0, writes: false) ? view.Period : null;

    /// <summary>A sealed ticket drops this record when it has become long.</summary>
    private volatile PreparedBuckets.Look atStart = prepared;

    /// <summary>Most statements have one bucket of one table.</summary>
    private ReadScope? admitted;
    private HashSet<ReadScope>? further;
    private volatile uint[] readCopies = [];
    private bool isTooLarge;
    private volatile bool isSealed;

    public IDirectRows Rows => rows;

    /// <inheritdoc cref="LeasePeriod.Lease"/>
    public object? Lease => period?.Lease;

    public long? Version => period?.Version;

    /// <summary>What was prepared or announced meanwhile may be applied elsewhere, and missing in the statement's view.</summary>
    public bool Holds => MayHold && (isSealed || further?.Any(atStart.IsOutdatedIn) != true);

    /// <summary>Null until the statement needs more than the rows that this ticket admits.</summary>
    public CoordinatedStatement? Coordinated { get; private set; }

    /// <summary>Null unless the statement reads the snapshot of a block.</summary>
    public CutLease? Snapshot { get; private set; }

    /// <summary>The statement may have locked rows in the copy of a global table.</summary>
    public bool LocksCopies { get; private set; }

    public HomeReason? Refusal => isTooLarge ? HomeReason.TooLong : Coordinated?.Refusal;

    public bool IsOvertaken => Coordinated is null && Snapshot is null
        && ((admitted is { } first && atStart.IsOutdatedIn(first)) || further?.Any(atStart.IsOutdatedIn) == true);

    public BlockPart[] OtherParts => Coordinated?.Kept ?? [];

    public bool HasTableClaims => rows.Lease.Now.Standing.Keys.Any(claim => claim.Kind is ClaimKind.Writes or ClaimKind.Whole);

    public bool HasWrittenAtHome => Coordinated?.HasWrittenAtHome == true;

    private OwnerReign Reign => rows.Reign;

    /// <summary>The part of <see cref="Holds"/> that another thread may ask.</summary>
    private bool MayHold => isSealed ? rows.Lease.Holds(period!.Lease)
        : period is not null && !MayMissMove && rows.Lease.Lasts(period)
        && (readCopies is [] || !Array.Exists(readCopies, WasAnnounced)) && (admitted is not { } first || !atStart.IsOutdatedIn(first));

    /// <summary>
    /// Another owner may have given rows away before the new map arrives here. Ask this before <see cref="PlaceLease.Lasts"/>, because
    /// the announcement ends together with the period.
    /// </summary>
    private bool MayMissMove =>
#if PLANTED_BUGS
        !PlantedBugs.MissesMoveElsewhere &&
#endif
        (Coordinated is not null || Snapshot is not null) && rows.Lease.Now.Standing.Keys.Any(claim => claim.Kind == ClaimKind.Change);

    public bool Seal() => isSealed = Snapshot is null && (
#if PLANTED_BUGS
        (PlantedBugs.SealsFailedTicket && period is not null) ||
#endif
        Holds);

    public void Unseal()
    {
#if PLANTED_BUGS
        if (PlantedBugs.KeepsSeal)
        {
            return;
        }
#endif
        isSealed = false;
    }

    public HomeReason? ObstacleAfter(TimeSpan age, Transaction? local)
    {
        bool keepsTooMuch = Reign.Buckets.Now.Last.Number - atStart.Last.Number > MostPrepared;
        atStart = keepsTooMuch ? PreparedBuckets.Look.Forgotten : atStart;
        return (!isSealed && (keepsTooMuch || MeetsClaim(local))) || !MayHold ? HomeReason.Unavailable
            : local?.WriteCount > MostWrites || Coordinated?.MostWritesElsewhere > MostWrites
                || (Snapshot is not null && age > rows.Others.SnapshotLife / 2) ? HomeReason.TooLong
            : null;
    }

    public IShardedTransaction Coordinate(Transaction local, Guid block, BlockPart[] known) =>
        (Coordinated = new CoordinatedStatement(rows, this, local, block, known)).Rows;

    public ValueTask<bool> TakeBackElsewhereAsync() => Coordinated?.TakeBackAsync() ?? new(true);

    /// <summary>Returns null when the home gives no cut of all replicasets that have buckets.</summary>
    public Task<IMoment?> BorrowSnapshotAsync(CancellationToken cancel) =>
        period is null ? Task.FromResult<IMoment?>(null) : rows.Others.Snapshots.BorrowAsync(rows.OwnersIn(period), [], cancel);

    public bool TryUseSnapshot(long cut, Transaction local)
    {
        Snapshot = Reign.Cuts.Find(cut)?.TryGive(local);
#if PLANTED_BUGS
        if (PlantedBugs.ReadsSnapshotByNewMap)
        {
            return Snapshot is not null;
        }
#endif
        return period is not null && Snapshot?.AtHold.Period == period;
    }

    public bool IsHere(SpreadTable table, int bucket) => IsHere(table.SpaceId, bucket);

    public string? OtherOwnerOf(ShardAccess access) =>
        MapOf(access.Table.SpaceId, writes: false)?.OwnersOf(access) is [var only] && only != rows.Replicaset ? only : null;

    /// <summary>True when this replicaset has buckets of a table.</summary>
    public bool HasBuckets(SpreadTable table) => MapOf(table.SpaceId, writes: true)?.Owners.Contains(rows.Replicaset) == true;

    public bool Has(SpreadTable table, bool writes)
    {
        Reign.Buckets.Learn(table);
        return MapOf(table.SpaceId, writes)?.BucketCount == table.BucketCount;
    }

    public bool Admits(SpreadTable table, int bucket) => Has(table, writes: false) && Admits(table.SpaceId, bucket, writes: false);

    public bool HasCopy(uint spaceId, bool locksKeys)
    {
        LocksCopies |= locksKeys;
        if (!locksKeys && Snapshot is null && !readCopies.Contains(spaceId))
        {
            readCopies = [.. readCopies, spaceId];
        }

#if PLANTED_BUGS
        if (PlantedBugs.ReadsAnnouncedRows)
        {
            return period is not null;
        }
#endif
        return period is not null && view.Allows(spaceId, locksKeys) && Snapshot?.HasCopy(spaceId) != false;
    }

    public Task? WaitForChanges(uint[] spaces) => IsAnnounced(view, spaces) ? WaitForChangesAsync(spaces) : null;

    public Task? WaitForPrepared(uint[] spaces, int bucket)
    {
        foreach (uint space in spaces)
        {
            if (atStart.EndOfThoseIn(new ReadScope(space, bucket)) is { } end)
            {
                return Reign.Time.PauseAsync(PreparedPatience, end).AsTask();
            }
        }

        return null;
    }

    /// <summary>
    /// True when the writes from a savepoint on are in this owner's buckets. A row in the wrong place would be lost. A coordinated
    /// statement has opened its views by the rules for prepared parts, so it need not avoid their buckets.
    /// </summary>
    public bool AdmitsWrites(Transaction transaction, int first)
    {
#if PLANTED_BUGS
        if (PlantedBugs.WritesOtherBucket)
        {
            return true;
        }
#endif
        for (int position = first; position < transaction.WriteCount; position++)
        {
            (uint spaceId, int bucket) = Reign.Buckets.BucketOf(transaction, position);
            if (view.IsClaimed(spaceId, bucket) || !(IsWholeAtHome(spaceId)
                || (Coordinated is null ? Admits(spaceId, bucket, writes: true) : !atStart.HasLostLocks && IsHere(spaceId, bucket))))
            {
                return false;
            }
        }

        return true;
    }

    public ValueTask<long?> CommitAsync(Transaction transaction)
    {
        // A statement can pass the limit between two looks of its watch.
        isTooLarge = transaction.WriteCount > MostWrites;
        return isTooLarge ? default : Coordinated?.CommitAsync(transaction) ?? CommitHereAsync(transaction);
    }

    /// <summary>Commits a statement that has no part at another owner.</summary>
    public ValueTask<long?> CommitHereAsync(Transaction transaction) =>
        !transaction.HasWrites ? new ValueTask<long?>(Holds ? transaction.Commit() : null)
        : !AdmitsWrites(transaction, 0) ? default
        : Reign.CommitAloneAsync(
            (Ticket: this, Transaction: transaction), static own => own.Ticket.Holds, static own => own.Transaction.Commit());

    /// <summary>Only the home's own search for deadlocks sees the waits of its table locks. A sealed query is in no cycle.</summary>
    private static bool MeetsClaim(Transaction? local) =>
#if PLANTED_BUGS
        !PlantedBugs.WaitsBeforeClaim &&
#endif
        local?.MeetsTableWait() == true;

    private bool Admits(uint spaceId, int bucket, bool writes)
    {
        var scope = new ReadScope(spaceId, bucket);
        bool isPrepared = atStart.EndOfThoseIn(scope) is not null;
#if PLANTED_BUGS
        isPrepared &= !PlantedBugs.ReadsPastPrepared;
#endif
        if (isPrepared || MapOf(spaceId, writes)?.IsAt(rows.Replicaset, bucket) != true)
        {
            return false;
        }

        if ((admitted ??= scope) != scope)
        {
            (further ??= []).Add(scope);
        }

        return true;
    }

    private bool IsHere(uint spaceId, int bucket) => MapOf(spaceId, writes: true)?.IsAt(rows.Replicaset, bucket) == true;

    /// <summary>A table without a map has all its rows at the home. The write of a global one would need an announcement.</summary>
    private bool IsWholeAtHome(uint spaceId) => rows.IsHome && period is not null && view.Allows(spaceId, writes: true)
        && rows.MapOf(spaceId, period) is null && !Reign.Database.IsGlobalTable(spaceId);

    private ShardMap? MapOf(uint spaceId, bool writes) =>
        period is not null && view.Allows(spaceId, writes) ? rows.MapOf(spaceId, period) : null;

    private bool WasAnnounced(uint globalTable) =>
#if PLANTED_BUGS
        !PlantedBugs.MissesLateAnnouncement &&
#endif
        rows.Lease.Now.AnnouncedRows.GetValueOrDefault(globalTable) != view.AnnouncedRows.GetValueOrDefault(globalTable);

    /// <summary>An announcement usually ends within milliseconds. One that has stood for long is not waited for.</summary>
    private bool IsAnnounced(LeaseView now, uint[] spaces) => now.Standing.Count > 0 && spaces.Append(0u).Any(space =>
        now.AnnouncementOf(space) is { } since && Reign.Time.GetElapsedTime(since) < rows.Lease.FailoverTime / 10);

    private async Task WaitForChangesAsync(uint[] spaces)
    {
        long began = Reign.Time.GetTimestamp();
        TimeSpan Left() => (rows.Lease.FailoverTime / 20) - Reign.Time.GetElapsedTime(began);
        for (LeaseView now = view; IsAnnounced(now, spaces) && Left() > TimeSpan.Zero; now = rows.Lease.Now)
        {
            await Reign.Time.PauseAsync(Left() + TimeSpan.FromMilliseconds(1), now.Outdated.Task).ConfigureAwait(false);
        }
    }
}
