using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>Locks rows of spread tables for one transaction, where the rows are (docs/internals/row-locks.md).</summary>
internal sealed class SpreadLocks(
    ICoordinator coordinator, Transaction local, TransactionPlaces places, StatementViews views, WriteRouter router)
{
    private LockClient Client => places.Locks;

    private CancellationToken Cancel => places.Statement.Cancel;

    /// <param name="waits">False when the caller goes on without a lock that is taken.</param>
    public WriteResult Lock(SpreadTable table, ReadOnlySpan<byte> primaryKey, RowLocking locking, bool waits, out ReadOnlySpan<byte> tuple)
    {
        tuple = default;
        WriteResult result = router.OwnerOf(table, primaryKey, isTuple: false, out string? owner, locking);
        if (owner is null)
        {
            return result;
        }

        if (owner == coordinator.Here)
        {
            return locking.Apply(local, table.SpaceId, primaryKey, out tuple);
        }

        using LockClient.Operation operation = Client.Begin(table.SpaceId);
        result = Client.AtHome.LockRow(primaryKey, locking.Mode);
        return result.Outcome == WriteOutcome.Done ? LockAt(owner, table, primaryKey.ToArray(), locking, waits, out tuple) : result;
    }

    /// <inheritdoc cref="IShardedTransaction.ShareKeys"/>
    public Task? ShareKeys(SpreadTable table, IReadOnlyList<ReadOnlyMemory<byte>> keys, out bool[] exist)
    {
        var batch = new LockBatch(local, table.SpaceId, keys, RowLockMode.KeyShare, LockPurpose.Parent);
        exist = batch.Exist;
        return batch.Run(Client, router.ForBatch(table, isTuple: false, batch.Locking), Cancel).Wait;
    }

    /// <inheritdoc cref="IShardedTransaction.LockAllFound"/>
    public WriteResult LockAllFound(
        SpreadTable table, IReadOnlyList<ReadOnlyMemory<byte>> keys, RowLockMode mode, out IReadOnlyList<ReadOnlyMemory<byte>> tuples,
        bool deletes)
    {
        var batch = new LockBatch(local, table.SpaceId, keys, mode, deletes ? LockPurpose.Delete : LockPurpose.Found);
        tuples = batch.Tuples;
        if (mode < RowLockMode.NoKeyUpdate && !Client.LocksAtOwners())
        {
            return LockMissing(table, keys, batch);
        }

        WriteResult result = batch.Run(Client, router.ForBatch(table, isTuple: false, batch.Locking), Cancel);
        result = result.Outcome == WriteOutcome.Done ? LockMissing(table, keys, batch) : result;
        LockedRows? locked = result.Outcome == WriteOutcome.Done ? new LockedRows(local, table.SpaceId, [.. keys], tuples) : null;
        if (deletes)
        {
            places.Statement.ToDelete = batch.LacksKeys && LockedRows.HasOtherUniqueKeys(local, table.SpaceId) ? null : locked;
        }
        else if (mode >= RowLockMode.NoKeyUpdate)
        {
            places.Statement.ToUpdate = locked;
        }

        return result;
    }

    /// <summary>Locks a row at another place, within an operation of the <see cref="LockClient"/>.</summary>
    public WriteResult LockAt(string owner, SpreadTable table, byte[] key, RowLocking locking, bool waits, out ReadOnlySpan<byte> tuple)
    {
        Place place = Client.Admit(views.PlaceOf(owner, needsView: locking.AsFound));
        Func<IBranch, ValueTask<BranchAnswer>> call = place.Ticket == 0 && locking.Mode < RowLockMode.NoKeyUpdate
            ? branch => LockUpgrade.ReadSharedAsync(branch, table.SpaceId, key, locking.AsFound, places.KeepsViews)
            : branch => branch.LockAsync(table.SpaceId, key, locking.AsFound, locking.Mode);
        if (locking == RowLocking.ForKey)
        {
            router.WaitApplied(owner);
        }

        WriteResult result = Ask(place, table, call, waits, out tuple);
        if (result.Outcome == WriteOutcome.Done)
        {
            place.NoteLocked();
        }

        return result;
    }

    /// <summary>Sends a request that locks one row, again after each brief wait.</summary>
    public WriteResult Ask(
        Place place, SpreadTable table, Func<IBranch, ValueTask<BranchAnswer>> call, bool waits, out ReadOnlySpan<byte> tuple)
    {
        while (true)
        {
            BranchAnswer answer = places.Statement.Wait(place.AnswerAsync(call));
            tuple = answer.Outcome == WriteOutcome.Done ? answer.Tuple.Span : default;
            if (Client.ResultOf(answer, place, table.SpaceId, waits, Cancel) is { } result)
            {
                return result;
            }
        }
    }

    /// <summary>Locks and fetches, one by one, the rows that a batch does not have.</summary>
    private WriteResult LockMissing(SpreadTable table, IReadOnlyList<ReadOnlyMemory<byte>> keys, LockBatch batch)
    {
        WriteResult result = default;
        for (int i = 0; i < keys.Count && result.Outcome == WriteOutcome.Done; i++)
        {
            if (batch.Tuples[i].IsEmpty)
            {
                result = Lock(table, keys[i].Span, batch.Locking, waits: true, out ReadOnlySpan<byte> tuple);
                batch.Tuples[i] = tuple.ToArray();
            }
        }

        return result;
    }
}
