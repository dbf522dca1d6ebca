using Picodata.Core;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>Rows that change their place. The transaction holds a lock on the table that keeps writers out, so rows need no locks of their own.</summary>
internal sealed partial class ShardedTransaction
{
    /// <summary>Rows go in pages of about this length.</summary>
    private const int PageLength = 256 << 10;

    /// <summary>So many bytes of keys are sent at once.</summary>
    private const int KeysLength = 64 << 10;

    public Task? BringHome(SpreadTable table)
    {
        if (IsForLife)
            throw new DbException(SqlStates.FeatureNotSupported, "a table that is sharded over several replicasets cannot be changed in REPEATABLE READ", hint: "run the statement in READ COMMITTED");
        foreach (string owner in coordinator.Maps.Newest(home, table).Owners.Where(owner => owner != coordinator.Here))
            BringHomeAsync(table, locks.Admit(PlaceOf(owner, needsView: false))).GetAwaiter().GetResult();
        Forget(table);
        return null;
    }

    public void Forget(SpreadTable table)
    {
        ChangesMap = true;
        coordinator.KeysOf(table.SpaceId)?.End(); // the table may be another one now, and rows of it are written at home alone
        if (home.Delete(SystemSpaces.Schema, ShardMap.KeyOf(table.SpaceId)) is { Outcome: not WriteOutcome.Gone } result)
            Expect(result); // a table that came home before has no map any more
        newest.Remove(table.SpaceId);
    }

    /// <summary>Finds the rows of buckets that are going to move, in the statement's view.</summary>
    public async Task FindAsync(BucketKeys found, CancellationToken cancel)
    {
        SpreadTable table = found.Table;
        foreach (IGrouping<string, int> group in found.Buckets.GroupBy(coordinator.Maps.Seen(home, table).OwnerOf).ToList())
        {
            if (group.Key == coordinator.Here)
            {
                using IndexCursor rows = home.OpenCursor(table.SpaceId, 0, KeyRange.All, descending: false);
                while (rows.MoveNext())
                {
                    cancel.ThrowIfCancellationRequested();
                    found.Add(rows.Current);
                }
                continue;
            }
            await foreach (ReadOnlyMemory<byte> keys in PagesAsync(PlaceOf(group.Key, needsView: false), branch => branch.FindAsync(table, [.. group])).ConfigureAwait(false))
            {
                foreach (Range key in RowsOf(keys.Span))
                    found.Add(BucketHash.Of(keys.Span[key], table.KeyInPrimary, table.BucketCount), keys.Span[key]);
            }
        }
    }

    /// <summary>Brings buckets to a place, and notes it in the map. Gives the number of rows.</summary>
    public async Task<long> MoveAsync(BucketKeys found, IReadOnlyCollection<int> buckets, string target)
    {
        SpreadTable table = found.Table;
        if (found.IsOver)
            throw new DbException(SqlStates.LockNotAvailable, "the table was changed while the rebalancer was scanning it", hint: "the rebalancer will scan it again");
        ShardMap map = coordinator.Maps.Newest(home, table);
        long moved = 0;
        foreach (IGrouping<string, int> group in buckets.Distinct().Where(bucket => map.OwnerOf(bucket) != target).GroupBy(map.OwnerOf))
        {
            Task arrived = Task.CompletedTask;
            foreach (ReadOnlyMemory<byte> keys in found.PagesOf(group))
            {
                for (int start = 0; start < keys.Length;)
                {
                    (ReadOnlyMemory<byte> rows, int taken) = await TakeAsync(table, group.Key, keys[start..]).ConfigureAwait(false);
                    start += taken;
                    // the next ones are taken while these are on their way
                    await arrived.ConfigureAwait(false);
                    arrived = PutAsync(table, target, rows);
                    moved += RowsOf(rows.Span).Count;
                }
            }
            await arrived.ConfigureAwait(false);
        }
        WriteMap(table, map.With(buckets, target));
        return moved;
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
            foreach (Range row in RowsOf(page.Span))
            {
                int bucket = BucketHash.Of(page.Span[row], table.KeyFields, table.BucketCount);
                string target = targets.GetValueOrDefault(bucket)
                    ?? throw new DbException(SqlStates.InvalidParameterValue, $"a row belongs to bucket {bucket}, which is not being filled");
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

    /// <summary>Writes a table's map.</summary>
    public void WriteMap(SpreadTable table, ShardMap map)
    {
        byte[] key = ShardMap.KeyOf(table.SpaceId);
        byte[] row = map.ToRow(table.SpaceId, coordinator.Gate.IsUpgraded, coordinator.RequireHome().Database.AppliedLsn);
        Expect(home.TryGetLatest(SystemSpaces.Schema, key, out _) ? home.Update(SystemSpaces.Schema, key, row) : home.Insert(SystemSpaces.Schema, row));
    }

    /// <summary>Rows of a page, one after the other.</summary>
    internal static List<Range> RowsOf(ReadOnlySpan<byte> page)
    {
        var ranges = new List<Range>();
        var reader = new MsgPackReader(page);
        while (!reader.AtEnd)
        {
            int start = reader.Position;
            reader.Skip();
            ranges.Add(start..reader.Position);
        }
        return ranges;
    }

    /// <summary>All rows at an owner come home.</summary>
    private async Task BringHomeAsync(SpreadTable table, Place source)
    {
        await foreach (ReadOnlyMemory<byte> page in PagesAsync(source, branch => branch.ScanAsync(table.SpaceId, 0, KeyRange.All, descending: false)).ConfigureAwait(false))
        {
            if (page.IsEmpty)
                continue;
            var keys = new MsgPackWriter();
            foreach (Range row in RowsOf(page.Span))
            {
                Expect(home.Insert(table.SpaceId, page.Span[row]));
                BucketKeys.WriteKey(keys, table, page.Span[row]);
            }
            await WriteAllAsync(source, BranchWrite.Delete, table, keys.WrittenMemory).ConfigureAwait(false);
        }
    }

    /// <summary>What a scan at one place gives, in pages that stay as they are.</summary>
    private static async IAsyncEnumerable<ReadOnlyMemory<byte>> PagesAsync(Place source, Func<IBranch, ValueTask<BranchRows>> begin)
    {
        BranchRows given = default;
        do
        {
            int scan = given.Scan;
            given = await source.AskAsync(async branch =>
            {
                BranchRows rows = await (scan == 0 ? begin(branch) : branch.ContinueAsync(scan)).ConfigureAwait(false);
                return rows with { Rows = rows.Rows.ToArray() };
            }).ConfigureAwait(false);
            yield return given.Rows;
        }
        while (given.Scan != 0);
    }

    /// <summary>Takes rows away from a place, by their keys, as many as make a page; gives them, and the length of the keys that are done.</summary>
    private async Task<(ReadOnlyMemory<byte> Rows, int Length)> TakeAsync(SpreadTable table, string from, ReadOnlyMemory<byte> keys)
    {
        int end = 0;
        if (from != coordinator.Here)
        {
            while (end < keys.Length && end < KeysLength)
                end += Branch.LengthOfFirst(keys.Span[end..]);
            Place source = PlaceOf(from, needsView: false);
            source.CountWrites(1);
            BranchRows taken = await source.AskAsync(async branch =>
            {
                BranchRows rows = await branch.TakeAsync(table.SpaceId, keys[..end]).ConfigureAwait(false);
                return rows with { Rows = rows.Rows.ToArray() };
            }).ConfigureAwait(false);
            return (taken.Rows, taken.Scan == 0 ? end : taken.Scan);
        }
        var page = new MsgPackWriter();
        while (end < keys.Length && page.Length < PageLength)
        {
            int start = end;
            end += Branch.LengthOfFirst(keys.Span[start..]);
            ReadOnlySpan<byte> key = keys.Span[start..end];
            if (!home.TryGetLatest(table.SpaceId, key, out ReadOnlySpan<byte> row))
                continue;
            page.WriteRaw(row);
            Expect(home.Delete(table.SpaceId, key));
        }
        return (page.WrittenMemory, end);
    }

    private async Task PutAsync(SpreadTable table, string target, ReadOnlyMemory<byte> rows)
    {
        if (rows.IsEmpty)
            return;
        if (target != coordinator.Here)
        {
            await WriteAllAsync(PlaceOf(target, needsView: false), BranchWrite.Insert, table, rows).ConfigureAwait(false);
            return;
        }
        foreach (Range row in RowsOf(rows.Span))
            Expect(home.Insert(table.SpaceId, rows.Span[row]));
    }

    private static async Task WriteAllAsync(Place place, BranchWrite write, SpreadTable table, ReadOnlyMemory<byte> rows)
    {
        place.CountWrites(1);
        BranchAnswer answer = await place.AskAsync(branch => branch.WriteAllAsync(write, table.SpaceId, rows)).ConfigureAwait(false);
        while (answer.Conflict is { } conflict)
        {
            // nobody else may write the table: the end of a transaction is on its way
            rows = rows[RowsOf(rows.Span)[answer.Row].Start..];
            await place.AskAsync(branch => branch.AwaitLockAsync(conflict.Request, BranchWire.Heartbeat, default)).ConfigureAwait(false);
            answer = await place.AskAsync(branch => branch.WriteAllAsync(write, table.SpaceId, rows)).ConfigureAwait(false);
        }
        Expect(new WriteResult(answer.Outcome));
    }

    private static void Expect(WriteResult result)
    {
        if (result.Outcome != WriteOutcome.Done)
            throw new DbException(SqlStates.InternalError, $"unexpected result of moving a row: {result.Outcome}");
    }
}
