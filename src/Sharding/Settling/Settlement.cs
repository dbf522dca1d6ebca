using Picodata.Core;
using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// The home's part in settling a lost replicaset (docs/internals/settling.md), for one reign. Every step can be repeated. Thread-safe.
///
/// E1 Outcomes are decided only when every surviving replicaset has answered, and knows that the lost one is expelled.
/// E2 They are acknowledged in the home's log before any part is ended.
/// E3 A bucket gets its rows and its new owner in one transaction. Until then its map names the lost replicaset, so it is never empty.
/// E4 No replicaset is filled before the archived decisions of all lost ones are recorded.
/// </summary>
/// <param name="survivors">Gives the replicasets that may have rows, except the home and expelled ones.</param>
/// <param name="allLost">Gives the expelled replicasets that still count as holding rows.</param>
public sealed class Settlement(
    Coordinator coordinator, DoubtCalls calls, Func<IEnumerable<string>> survivors, Func<IEnumerable<(string Name, Guid Uuid)>> allLost)
{
    private readonly SemaphoreSlim deciding = new(1);

    /// <summary>The transactions that any settlement has committed.</summary>
    public IReadOnlyList<Guid> Committed =>
        [.. SettlementRecord.ReadAll(coordinator.Database).Where(one => one.Value).Select(one => one.Key)];

    /// <summary>The buckets of a table that a replicaset had, by the maps in an image of the home.</summary>
    public static IReadOnlyList<int> BucketsIn(DatabaseImage home, uint spaceId, string replicaset) =>
        [.. OwnersIn(home, spaceId).Index().Where(owner => owner.Item == replicaset).Select(owner => owner.Index + 1)];

    /// <summary>The replicaset of each bucket of a table, by its map in an image. Empty if it has no map, or no place yet.</summary>
    public static IReadOnlyList<string> OwnersIn(DatabaseImage image, uint spaceId)
    {
        byte[] key = ShardMap.KeyOf(spaceId);
        using IndexCursor row = image.OpenCursor(SystemSpaces.Schema, new KeyRange(key, true, key, true));
        return row.MoveNext() && ShardMap.Read(row.Current, home: "") is { IsUnplaced: false } map
            ? [.. Enumerable.Range(1, map.BucketCount).Select(map.OwnerOf)]
            : [];
    }

    /// <summary>True while any map names the replicaset.</summary>
    public bool HasBuckets(string replicaset) => Coordinator.OwnersIn(coordinator.Database, coordinator.Home).Contains(replicaset);

    /// <summary>The buckets of a table that its map gives to a replicaset.</summary>
    public IReadOnlyList<int> BucketsAt(SpreadTable table, string replicaset)
    {
        using Transaction transaction = coordinator.Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: true);
        return coordinator.Maps.Seen(transaction, table).BucketsOf(replicaset);
    }

    /// <summary>What <see cref="EndTransactionsAsync"/> would decide now, and the errors of survivors that do not answer.</summary>
    public async Task<(IReadOnlyList<SettledTransaction> Outcomes, IReadOnlyList<DbException> Silent)> PlanAsync(
        SettlementOrder order, CancellationToken cancel)
    {
        (List<OwnerDoubts> heard, List<DbException> silent) = await AskAsync(order.Replicaset, "", cancel).ConfigureAwait(false);
        return (SettlementRules.Decide(order, heard, SettlementRecord.ReadAll(coordinator.Database)), silent);
    }

    /// <summary>Decides and ends the transactions of a replicaset that is expelled. 08006 while a survivor does not answer.</summary>
    /// <param name="uuid">Of that replicaset.</param>
    public async Task<IReadOnlyList<SettledTransaction>> EndTransactionsAsync(SettlementOrder order, Guid uuid, CancellationToken cancel)
    {
        await deciding.WaitAsync(cancel).ConfigureAwait(false);
        try
        {
            // These outcomes need no survivor's answer. Another lost replicaset may have their parts, and is filled before they all answer.
            Dictionary<Guid, bool> logged = SettlementRecord.ReadAll(coordinator.Database);
            Dictionary<Guid, bool> archived = order.Archived.ToDictionary(id => id, _ => true);
            await SettlementRecord.WriteAsync(coordinator.Database, uuid, order.Replicaset, archived).ConfigureAwait(false);
            if (allLost().FirstOrDefault(other => !SettlementRecord.Has(coordinator.Database, other.Uuid)).Name is { } unread)
            {
                throw new DbException(
                    SqlStates.ObjectNotInPrerequisiteState,
                    $"replicaset {unread} is lost too, and its archive may have decisions for {order.Replicaset}",
                    hint: $"settle {unread}, then run this command again");
            }

            // an instance that is only cut off may still have branches, and a lease
            Owner lost = coordinator.Owner(order.Replicaset);
            lost.Doubt(lost.Epoch);
            await coordinator.Leases.DrainAsync(coordinator.SpreadSpaces, cancel).ConfigureAwait(false);

            // No claim waits for the home's own direct transactions, so one of them could still be decided.
            await Task.WhenAll(coordinator.Decisions.All.Where(decision => decision.Places.Contains(order.Replicaset))
                .Select(decision => coordinator.Decisions.WasDecidedAsync(decision.Id, cancel).AsTask())).ConfigureAwait(false);

            (List<OwnerDoubts> heard, List<DbException> silent) =
                await AskAsync(order.Replicaset, order.Replicaset, cancel).ConfigureAwait(false);
            List<SettledTransaction> all = silent.Count == 0 ? SettlementRules.Decide(order, heard, logged) : throw silent[0];
            Dictionary<Guid, bool> outcomes = all.ToDictionary(one => one.Id, one => one.IsCommitted);
            await SettlementRecord.WriteAsync(coordinator.Database, uuid, order.Replicaset, outcomes).ConfigureAwait(false);
            IEnumerable<Task> ends =
                all.SelectMany(one => one.WaitsAt.Select(place => calls.EndAsync(place, one.Id, one.IsCommitted, cancel)));
            await Task.WhenAll(ends).ConfigureAwait(false);
            return all;
        }
        finally
        {
            deciding.Release();
        }
    }

    /// <summary>
    /// Gives buckets of a lost replicaset to other ones, with these rows (E3). Buckets that it has no more are left out, with their rows.
    /// 55P03 when the table is being written by a long transaction.
    /// </summary>
    /// <param name="targets">The new owner of each bucket.</param>
    /// <param name="pages">
    /// Is called under the table's lock. Each page has stored tuples, one after the other. Together they are all rows of these buckets.
    /// </param>
    public Task FillAsync(
        SpreadTable table, string lost, IReadOnlyDictionary<int, string> targets, Func<IReadOnlyList<ReadOnlyMemory<byte>>> pages,
        CancellationToken cancel) =>
        coordinator.ChangeAsync(
            table, TableLockMode.ShareWrite, fill => fill.FillAsync(table, lost, targets, pages()), cancel, isSettling: true);

    private async Task<(List<OwnerDoubts> Heard, List<DbException> Silent)> AskAsync(string lost, string expelled, CancellationToken cancel)
    {
        (List<OwnerDoubts> heard, List<DbException> silent) =
            await calls.AskAsync(survivors().Where(name => name != lost), expelled, cancel).ConfigureAwait(false);
        long generation = coordinator.Database.Generation;
        heard.Add(OwnerDoubts.OfHome(coordinator.Home, coordinator.Database));
        await coordinator.Database.ConfirmReadAsync(generation, cancel).ConfigureAwait(false);
        return (heard, silent);
    }
}
