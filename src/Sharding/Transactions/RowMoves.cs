using Picodata.Core;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>
/// Moves rows between places and changes their table's map, within one transaction of the home. That transaction holds a table lock that
/// keeps writers out, so the rows need no locks of their own.
/// </summary>
internal sealed class RowMoves(Coordinator coordinator, Transaction home, TransactionPlaces places, StatementViews views)
{
    /// <summary>Bytes, roughly: of the rows in one page, and of the keys in one request.</summary>
    private const int PageLength = 256 << 10, KeysLength = 64 << 10;

    /// <inheritdoc cref="IShardedTransaction.BringHome"/>
    public void BringHome(SpreadTable table)
    {
        if (places.KeepsViews && !coordinator.Gate.IsUpgraded)
        {
            throw new DbException(
                SqlStates.FeatureNotSupported,
                "while a member runs 0.2.0, a table that is spread over replicasets cannot be changed in REPEATABLE READ or SERIALIZABLE",
                hint: "run it in READ COMMITTED");
        }

        if (places.KeepsViews)
        {
            // The rows are read in the snapshot, so the snapshot must have the newest map and the newest rows.
            Expect(home.LockRow(SystemSpaces.Schema, table.KeyOfMap.Span));
        }

        foreach (string owner in coordinator.Maps.Newest(home, table).Owners.Where(owner => owner != coordinator.Home))
        {
            BringHomeAsync(table, places.Locks.Admit(PlaceOf(owner))).GetAwaiter().GetResult();
        }
    }

    /// <summary>Deletes a table's map, if it still has one.</summary>
    public void DeleteMap(SpreadTable table)
    {
        // The table may be another one now, and its rows are written only at the home.
        coordinator.KeysOf(table.SpaceId)?.End();
        if (home.Delete(SystemSpaces.Schema, ShardMap.KeyOf(table.SpaceId)) is { Outcome: not WriteOutcome.Gone } result)
        {
            Expect(result);
        }

        places.Statement.NewestMaps.Remove(table.SpaceId);
    }

    public void WriteMap(SpreadTable table, ShardMap map)
    {
        byte[] key = ShardMap.KeyOf(table.SpaceId);
        byte[] row = map.ToRow(table.SpaceId, coordinator.Gate.IsUpgraded, coordinator.Database.AppliedLsn);
        bool exists = home.TryGetLatest(SystemSpaces.Schema, key, out _);
        Expect(exists ? home.Update(SystemSpaces.Schema, key, row) : home.Insert(SystemSpaces.Schema, row));
    }

    /// <summary>Finds the rows of buckets that are going to move, in the statement's view.</summary>
    public async Task FindAsync(BucketKeys found, CancellationToken cancel)
    {
        SpreadTable table = found.Table;
        foreach (IGrouping<string, int> group in found.Buckets.GroupBy(coordinator.Maps.Seen(home, table).OwnerOf).ToList())
        {
            if (group.Key == coordinator.Home)
            {
                using IndexCursor rows = home.OpenCursor(table.SpaceId, 0, KeyRange.All, descending: false);
                while (rows.MoveNext())
                {
                    cancel.ThrowIfCancellationRequested();
                    found.Add(rows.Current);
                }

                continue;
            }

            await foreach (ReadOnlyMemory<byte> keys in
                RowPages.ScanAsync(PlaceOf(group.Key), branch => branch.FindAsync(table, [.. group])).ConfigureAwait(false))
            {
                foreach (Range key in RowPages.Split(keys.Span))
                {
                    found.Add(BucketHash.Of(keys.Span[key], table.KeyInPrimary, table.BucketCount), keys.Span[key]);
                }
            }
        }
    }

    /// <summary>Brings buckets to a place, and notes that in the map. Returns the number of rows.</summary>
    public async Task<long> MoveAsync(BucketKeys found, IReadOnlyCollection<int> buckets, string target)
    {
        SpreadTable table = found.Table;
        if (found.IsOver)
        {
            throw BucketKeys.Outdated();
        }

        ShardMap map = coordinator.Maps.Newest(home, table);
        long moved = 0;
        foreach (IGrouping<string, int> group in buckets.Distinct().Where(bucket => map.OwnerOf(bucket) != target).GroupBy(map.OwnerOf))
        {
            Task arrived = Task.CompletedTask;
            foreach (ReadOnlyMemory<byte> keys in found.PagesOf(group))
            {
                for (int start = 0; start < keys.Length;)
                {
                    // The next rows are taken while the last ones are on their way.
                    (ReadOnlyMemory<byte> rows, int taken) = group.Key == coordinator.Home
                        ? TakeHere(table, keys.Span[start..])
                        : await TakeAsync(table, PlaceOf(group.Key), keys[start..]).ConfigureAwait(false);
                    start += taken;
                    await arrived.ConfigureAwait(false);
                    arrived = PutAsync(table, target, rows);
                    moved += RowPages.Split(rows.Span).Count;
                }
            }

            await arrived.ConfigureAwait(false);
        }

        WriteMap(table, map.With(buckets, target));
        return moved;
    }

    /// <inheritdoc cref="Coordinator.DeleteStraysAsync"/>
    public async Task<long> DeleteStraysAsync(SpreadTable table, string owner)
    {
        ShardMap map = coordinator.Maps.Newest(home, table);
        int[] foreign = [.. Enumerable.Range(1, table.BucketCount).Where(bucket => map.OwnerOf(bucket) != owner)];
        (Place source, long count) = (PlaceOf(owner), 0);
        await foreach (ReadOnlyMemory<byte> keys in
            RowPages.ScanAsync(source, branch => branch.FindAsync(table, foreign)).ConfigureAwait(false))
        {
            count += RowPages.Split(keys.Span).Count;
            await (keys.IsEmpty ? Task.CompletedTask : WriteAllAsync(source, BranchWrite.Delete, table, keys)).ConfigureAwait(false);
        }

        return count;
    }

    /// <inheritdoc cref="Settlement.FillAsync"/>
    public async Task<long> FillAsync(
        SpreadTable table, string lost, IReadOnlyDictionary<int, string> targets, IReadOnlyList<ReadOnlyMemory<byte>> pages)
    {
        coordinator.KeysOf(table.SpaceId)?.End(); // the mover does not know these rows
        ShardMap map = coordinator.Maps.Newest(home, table);
        long filled = 0;
        foreach (ReadOnlyMemory<byte> page in pages)
        {
            var shares = new Dictionary<string, MsgPackWriter>();
            foreach (Range row in RowPages.Split(page.Span))
            {
                int bucket = BucketHash.Of(page.Span[row], table.KeyFields, table.BucketCount);
                string target = targets.GetValueOrDefault(bucket) ?? throw new DbException(
                    SqlStates.InvalidParameterValue, $"a row belongs to bucket {bucket}, which is not being filled");
                if (map.OwnerOf(bucket) == lost)
                {
                    (shares.GetValueOrDefault(target) ?? (shares[target] = new MsgPackWriter())).WriteRaw(page.Span[row]);
                    filled++;
                }
            }

            foreach ((string target, MsgPackWriter rows) in shares)
            {
                await PutAsync(table, target, rows.WrittenMemory).ConfigureAwait(false);
            }
        }

        if (targets.Where(pair => map.OwnerOf(pair.Key) == lost).Select(pair => (pair.Key, pair.Value)).ToList() is { Count: > 0 } given)
        {
            WriteMap(table, map.With(given));
        }

        return filled;
    }

    /// <summary>The error for a row that could not be moved. Only a transaction with a snapshot meets a conflict.</summary>
    public static DbException Unmoved(WriteOutcome outcome) => outcome == WriteOutcome.Conflict
        ? new DbException(
            SqlStates.SerializationFailure, "could not serialize access: the sharded table has changed since the transaction's snapshot",
            hint: "run the transaction again, or use READ COMMITTED")
        : new DbException(SqlStates.InternalError, $"unexpected result of moving a row: {outcome}");

    /// <summary>Deletes the rows of the first keys at an owner. Returns a page of these rows, and the length of their keys.</summary>
    private static async Task<(ReadOnlyMemory<byte> Rows, int Length)> TakeAsync(SpreadTable table, Place source, ReadOnlyMemory<byte> keys)
    {
        int end = 0;
        while (end < keys.Length && end < KeysLength)
        {
            end += RowPages.LengthOfFirst(keys.Span[end..]);
        }

        source.CountWrites(table.SpaceId, 1);
        BranchRows taken = await RowPages.AskAsync(source, branch => branch.TakeAsync(table.SpaceId, keys[..end])).ConfigureAwait(false);
        return (taken.Rows, taken.Scan == 0 ? end : taken.Scan);
    }

    private static async Task WriteAllAsync(Place place, BranchWrite write, SpreadTable table, ReadOnlyMemory<byte> rows)
    {
        place.CountWrites(table.SpaceId, 1);
        BranchAnswer answer = await place.AskAsync(branch => branch.WriteAllAsync(write, table.SpaceId, rows)).ConfigureAwait(false);
        while (answer.Conflict is { } conflict)
        {
            // Nobody else may write the table, so the end of the holder is on its way.
            rows = rows[RowPages.Split(rows.Span)[answer.Row].Start..];
            await place.AskAsync(branch => branch.AwaitLockAsync(conflict.Request, BranchWire.Heartbeat, default)).ConfigureAwait(false);
            answer = await place.AskAsync(branch => branch.WriteAllAsync(write, table.SpaceId, rows)).ConfigureAwait(false);
        }

        Expect(new WriteResult(answer.Outcome));
    }

    private static void Expect(WriteResult result)
    {
        if (result.Outcome != WriteOutcome.Done)
        {
            throw Unmoved(result.Outcome);
        }
    }

    private Place PlaceOf(string owner) => views.PlaceOf(owner, needsView: false);

    private async Task BringHomeAsync(SpreadTable table, Place source)
    {
        await foreach (ReadOnlyMemory<byte> page in
            RowPages.ScanAsync(source, branch => branch.ScanAsync(table.SpaceId, 0, KeyRange.All, descending: false)).ConfigureAwait(false))
        {
            var keys = new MsgPackWriter();
            foreach (Range row in RowPages.Split(page.Span))
            {
                Expect(home.Insert(table.SpaceId, page.Span[row]));
                BucketKeys.WriteKey(keys, table, page.Span[row]);
            }

            await (page.IsEmpty ? Task.CompletedTask : WriteAllAsync(source, BranchWrite.Delete, table, keys.WrittenMemory))
                .ConfigureAwait(false);
        }

        await (places.KeepsViews ? RequireNoneLeftAsync(table, source) : Task.CompletedTask).ConfigureAwait(false);

        // An empty source is not prepared. Its failover must not bring back rows that no map leads to.
        await RowPages.ConfirmAsync(source, table.SpaceId).ConfigureAwait(false);
    }

    /// <summary>
    /// A row that was inserted after the snapshot has not been moved. A branch with a new view finds it, and that is 40001.
    /// </summary>
    private async Task RequireNoneLeftAsync(SpreadTable table, Place source)
    {
        CancellationToken cancel = places.Statement.Cancel;
        Place newest = await source.Owner.BeginAsync(IsolationLevel.ReadCommitted, cancel).ConfigureAwait(false);
        try
        {
            if (!await newest.OpenViewAsync(statement: 1, NoCut.Alone, new ReadScope(table.SpaceId), cancel).ConfigureAwait(false))
            {
                throw Unmoved(WriteOutcome.Conflict);
            }

            await foreach (ReadOnlyMemory<byte> keys in RowPages.ScanAsync(
                newest, branch => branch.FindAsync(table, [.. Enumerable.Range(1, table.BucketCount)])).ConfigureAwait(false))
            {
                for (int start = 0; start < keys.Length;)
                {
                    (ReadOnlyMemory<byte> left, int taken) = await TakeAsync(table, source, keys[start..]).ConfigureAwait(false);
                    start += left.IsEmpty ? taken : throw Unmoved(WriteOutcome.Conflict);
                }
            }
        }
        finally
        {
            _ = newest.RollbackAsync();
        }
    }

    /// <summary>As <see cref="TakeAsync"/>, for the home's own rows.</summary>
    private (ReadOnlyMemory<byte> Rows, int Length) TakeHere(SpreadTable table, ReadOnlySpan<byte> keys)
    {
        var page = new MsgPackWriter();
        int end = 0;
        while (end < keys.Length && page.Length < PageLength)
        {
            ReadOnlySpan<byte> key = keys.Slice(end, RowPages.LengthOfFirst(keys[end..]));
            end += key.Length;
            if (home.TryGetLatest(table.SpaceId, key, out ReadOnlySpan<byte> row))
            {
                page.WriteRaw(row);
                Expect(home.Delete(table.SpaceId, key));
            }
        }

        return (page.WrittenMemory, end);
    }

    private async Task PutAsync(SpreadTable table, string target, ReadOnlyMemory<byte> rows)
    {
        if (target == coordinator.Home)
        {
            RowPages.Split(rows.Span).ForEach(row => Expect(home.Insert(table.SpaceId, rows.Span[row])));
        }
        else if (!rows.IsEmpty)
        {
            await WriteAllAsync(PlaceOf(target), BranchWrite.Insert, table, rows).ConfigureAwait(false);
        }
    }
}
