using System.Collections.Immutable;
using Picodata.Core;
using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>Moving buckets (docs/internals/buckets.md): ordinary transactions, so that there is nothing to repair when anybody dies.</summary>
public sealed partial class Coordinator
{
    private readonly MoverLocks moving;
    private BucketKeys? keys;

    /// <summary>Other replicasets than the home that the maps in a directory name: for who has no coordinator.</summary>
    public static IReadOnlyCollection<string> OwnersIn(Database database, string home)
    {
        using Transaction transaction = database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: true);
        return new ShardMaps(home).Owners(transaction);
    }

    /// <summary>Who has which buckets of a table now: ranges from bucket 1 on, each by its last one.</summary>
    public IReadOnlyList<(int Last, string Owner)> RangesOf(SpreadTable table)
    {
        using Transaction transaction = Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: true);
        ShardMap map = Maps.Seen(transaction, table);

        // Nobody can write a table whose map names no owner. So it has to move, even if it is placed at the home.
        return map.IsUnplaced && table.Replicaset is not null ? [(map.BucketCount, "nowhere")] : map.Ranges;
    }

    /// <summary>Rows of a table at all places, for the size of a move. An owner's count may be old, and too small a number would make a move too large.</summary>
    /// <remarks>After the first move, the list of keys tells. Otherwise even an empty table would take a hundred moves.</remarks>
    public long RowsToMove(uint spaceId) => KeysOf(spaceId) is { IsOver: false } listed ? listed.EstimatedRows
        : Database.Statistics(spaceId).Rows
            + Math.Max(EstimateRows(spaceId), Maps.Recent(Database, spaceId)?.CountOf(Home) == 0 ? OwnerSamples.UnknownRows : 0);

    /// <inheritdoc cref="MoveAsync(SpreadTable, IReadOnlyCollection{int}, IEnumerable{int}, string, CancellationToken)"/>
    public Task<MovedBuckets> MoveAsync(SpreadTable table, IReadOnlyCollection<int> buckets, string target, CancellationToken cancel) => MoveAsync(table, buckets, [], target, cancel);

    /// <summary>
    /// Brings some buckets of a table to a replicaset, in one transaction: when it ends well they are there. 55P03 soon when the table is being written by a transaction that takes
    /// longer than this may wait (the first move of a table waits for readers too); 08006 when a place is away. Then nothing has happened.
    /// A whole table moves with all its buckets, whichever are named.
    /// </summary>
    /// <param name="next">Buckets of the table that are going to move after these: when the table has to be looked through, their rows are found too.</param>
    public async Task<MovedBuckets> MoveAsync(SpreadTable table, IReadOnlyCollection<int> buckets, IEnumerable<int> next, string target, CancellationToken cancel)
    {
        buckets = table.IsWhole ? [.. Enumerable.Range(1, table.BucketCount)] : buckets;
        await moving.Turn.WaitAsync(cancel).ConfigureAwait(false);
        try
        {
            if (Maps.FindNow(Database, table.SpaceId) is null)
                await SpreadAsync(table, cancel).ConfigureAwait(false);
            BucketKeys found = keys is { } known && known.Covers(table, buckets) ? known : await FindAsync(table, buckets, next, cancel).ConfigureAwait(false);
            TimeSpan keptOut = default;
            long rows = await ChangeAsync(
                table,
                TableLockMode.ShareWrite,
                async move =>
                {
                    long begun = environment.Time.GetTimestamp(), carried = await move.MoveAsync(found, buckets, target).ConfigureAwait(false);
                    keptOut = environment.Time.GetElapsedTime(begun);
                    return carried;
                },
                cancel).ConfigureAwait(false);
            found.Forget(buckets);
            return new MovedBuckets(rows, keptOut);
        }
        catch (DbException unknown) when (unknown.SqlState == SqlStates.StatementCompletionUnknown)
        {
            // The buckets may have a new owner, where no claim keeps their keys complete.
            LetGo();
            throw;
        }
        finally
        {
            moving.Turn.Release();
        }
    }

    /// <summary>Deletes a table's rows at an owner whose buckets the map gives to others, and returns their number.</summary>
    public Task<long> DeleteStraysAsync(SpreadTable table, string owner, CancellationToken cancel) =>
        ChangeAsync(table, TableLockMode.ShareWrite, move => move.DeleteStraysAsync(table, owner), cancel);

    /// <inheritdoc/>
    public bool TryPlace(Transaction home, SpreadTable table)
    {
        // Without a map the table is at the home, where it waits if its replicaset cannot take it.
        if (table.Replicaset is { } placed && (placed == Home || environment.Placements.WhyNotAt(placed) is not null))
            return true;
        IReadOnlyList<BucketRange>? places = table.Replicaset is not { } replicaset ? environment.Tiers.PlacesIn(table.Tier)
            : environment.Placements.IsClaimedAt(replicaset) ? [new BucketRange(1, table.BucketCount, replicaset)]
            : null;
        if (places is null)
            return false;
        ShardMap map = places.Count == 0 ? ShardMap.Unplaced(table.BucketCount, Home) : ShardMap.Of(places);
        ImmutableInterlocked.Update(ref spread, (tables, id) => tables.Add(id), table.SpaceId); // before anybody else can see the table
        return home.Insert(SystemSpaces.Schema, map.ToRow(table.SpaceId, Gate.IsUpgraded)).Outcome == WriteOutcome.Done
            ? true : throw new DbException(SqlStates.InternalError, $"new table {table.SpaceId} already has a bucket map");
    }

    /// <inheritdoc/>
    public ValueTask ClaimAsync(SpreadTable table, CancellationToken cancel) => table.Replicaset is { } replicaset
        ? environment.Placements.ClaimAtAsync(replicaset, cancel)
        : environment.Tiers.ClaimAsync(table.Tier, cancel);

    /// <inheritdoc/>
    public bool IsOnline(string replicaset) => environment.Placements.IsOnline(replicaset);

    /// <inheritdoc/>
    public void CheckPlace(string replicaset)
    {
        if (environment.Placements.WhyNotAt(replicaset) is { } obstacle)
            throw obstacle;
    }

    /// <summary>
    /// Keeps everybody from making or dropping tables until the result is disposed of; those that were being made are committed or gone. Null when that takes long.
    /// </summary>
    public async ValueTask<IDisposable?> HoldTablesAsync(CancellationToken cancel)
    {
        Transaction home = Database.BeginInBackground();
        try
        {
            home.BeginStatement();
            while (CatalogLocks.LockWhole(home) is { } wait)
            {
                await wait.WaitAsync(MoverLocks.ShortestWait, environment.Time, cancel).ConfigureAwait(false);
                home.RollbackStatement();
                home.BeginStatement();
            }
            return home;
        }
        catch (TimeoutException)
        {
            home.Dispose();
            return null;
        }
        catch
        {
            home.Dispose();
            throw;
        }
    }

    /// <summary>Nothing is going to move for now: what was found for moves is let go.</summary>
    public void EndMoves()
    {
        if (!moving.Turn.Wait(0))
            return;
        LetGo();
        moving.Turn.Release();
    }

    /// <summary>What has to be told of new rows of a table.</summary>
    internal BucketKeys? KeysOf(uint spaceId) => Volatile.Read(ref keys) is { } known && known.Table.SpaceId == spaceId ? known : null;

    /// <summary>Finds the rows of some buckets without keeping anybody from writing, but for the moment in which those end whose writes were not noted.</summary>
    private async Task<BucketKeys> FindAsync(SpreadTable table, IReadOnlyCollection<int> buckets, IEnumerable<int> next, CancellationToken cancel)
    {
        LetGo();
        using Transaction home = Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        long rows = RowsToMove(table.SpaceId);
        var found = new BucketKeys(table, buckets.Concat(next), buckets.Distinct().Count(), rows);
        Volatile.Write(ref keys, found); // from here on writes are noted
        try
        {
            using (Transaction writers = Database.BeginInBackground())
            {
                await moving.LockAsync(writers, table.SpaceId, TableLockMode.ShareWrite, cancel).ConfigureAwait(false);

                // The writers of a table without a map may note nothing. A later deletion of the map ends the list.
                if (!writers.TryGetLatest(SystemSpaces.Schema, table.KeyOfMap.Span, out _))
                    throw BucketKeys.Outdated();

                // Only the home notes new rows, so the sources must leave the writes of these buckets to it.
                found.KeepUntilEnd(Leases.ClaimBuckets(table.SpaceId, Maps.Newest(writers, table), found.Buckets));
            }
            using var look = new ShardedTransaction(this, home, IsolationLevel.ReadCommitted);
            home.BeginStatement();
            await moving.LockAsync(home, table.SpaceId, TableLockMode.Shared, cancel).ConfigureAwait(false);
            await look.BeginStatementAsync([new ShardAccess(table, default, NeedsView: true)], readsHome: true, cancel).ConfigureAwait(false);
            await look.Moves.FindAsync(found, cancel).ConfigureAwait(false);

            // A full disk can take a DELETE back, and its rows would be missing from the list.
            await Database.WaitDurableAsync(home.ReadLsn, cancel).ConfigureAwait(false);
            return found;
        }
        catch
        {
            found.End();
            throw;
        }
    }

    private void LetGo() => Interlocked.Exchange(ref keys, null)?.End();

    /// <summary>
    /// Gives a map to a table that has none, because it is new or DDL has deleted it. By that map all rows are at the home as before.
    /// Nobody may hold any lock on the table at that moment: who has found no map reads and writes at the home alone.
    /// </summary>
    private Task<long> SpreadAsync(SpreadTable table, CancellationToken cancel) => ChangeAsync(
        table,
        TableLockMode.Exclusive,
        move =>
        {
            ImmutableInterlocked.Update(ref spread, (tables, id) => tables.Add(id), table.SpaceId);
            move.WriteMap(table, ShardMap.Whole(table.BucketCount, Home));
            return Task.FromResult(0L);
        },
        cancel);

    /// <summary>Runs one transaction that changes a table's map.</summary>
    /// <param name="isSettling">It may take long, and only the owners that it writes to have to be there.</param>
    internal async Task<long> ChangeAsync(
        SpreadTable table, TableLockMode mode, Func<RowMoves, Task<long>> change, CancellationToken cancel, bool isSettling = false)
    {
        using Transaction home =
            isSettling ? Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false) : Database.BeginInBackground();
        using var move = new ShardedTransaction(this, home, IsolationLevel.ReadCommitted) { ChangesMap = true };
        home.BeginStatement();

        // The readers of a partition lock only its root.
        uint FindFirstLock() => mode == TableLockMode.Exclusive ? StoredLinks.RootOf(home, table.SpaceId) : table.SpaceId;
        uint first = FindFirstLock();
        await moving.LockAsync(home, first, mode, cancel).ConfigureAwait(false);
        await moving.LockAsync(home, table.SpaceId, mode, cancel).ConfigureAwait(false);
        if (first != FindFirstLock() || (table.Definition is { } known && !ReferenceEquals(Database.Schema.Space(table.SpaceId), known)))
            throw new DbException(SqlStates.LockNotAvailable, "the table was changed concurrently", hint: "its rows may now have to stay on one replicaset");
        await move.BeginStatementAsync([new ShardAccess(table, default, !isSettling)], readsHome: true, cancel).ConfigureAwait(false);
        long moved = await change(move.Moves).ConfigureAwait(false);
        home.EndStatement();
        uint changed = table.SpaceId;
#if PLANTED_BUGS
        changed = PlantedBugs.MovesUnannounced ? uint.MaxValue : changed;
#endif
        using IDisposable announced = await Leases.AnnounceAsync(changed).ConfigureAwait(false);
        await Database.WaitDurableAsync(await move.CommitAsync().ConfigureAwait(false), CancellationToken.None).ConfigureAwait(false);
        return moved;
    }
}
