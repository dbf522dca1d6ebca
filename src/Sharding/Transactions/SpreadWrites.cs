using Picodata.Core;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>
/// Writes rows of spread tables for one transaction, each at its bucket's place. <see cref="IShardedTransaction"/> documents the members.
/// </summary>
internal sealed class SpreadWrites(
    ICoordinator coordinator, Transaction local, TransactionPlaces places, StatementViews views, WriteRouter router, SpreadLocks locks)
{
    private const int MostUnheardBytes = 4 << 20;

    private ShardedStatement Statement => places.Statement;

    private HomeLocks AtHome => places.Locks.AtHome;

    public WriteResult Insert(SpreadTable table, ReadOnlySpan<byte> tuple)
    {
        WriteResult result = router.OwnerOf(table, tuple, isTuple: true, out string? owner);
        if (owner is null || owner == coordinator.Here)
        {
            return owner is null ? result : local.Insert(table.SpaceId, tuple);
        }

        using LockClient.Operation operation = places.Locks.Begin(table.SpaceId);
        result = AtHome.LockKeys(tuple, default);
        return result.Outcome == WriteOutcome.Done ? Write(table, owner, BranchWrite.Insert, default, tuple) : result;
    }

    public WriteResult InsertAll(SpreadTable table, IReadOnlyList<ReadOnlyMemory<byte>> tuples, out int done)
    {
        var batch = new InsertBatch(local, table.SpaceId, tuples);
        return InBatch(
            () => (batch.Run(places.Locks, router.ForBatch(table, isTuple: true, default), Statement.Cancel), batch.Done), out done);
    }

    public Task? UpsertAll(SpreadTable table, IReadOnlyList<ReadOnlyMemory<byte>> tuples, UpsertRule rule, out UpsertOutcome[] outcomes)
    {
        var batch = new UpsertBatch(local, table.SpaceId, tuples, rule);
        WriteResult result = batch.Run(places.Locks, router.ForBatch(table, isTuple: true, default), Statement.Cancel);
        (outcomes, Statement.ToUpdate) = (batch.Outcomes, batch.Locked());
        return result.Wait;
    }

    public WriteResult Update(SpreadTable table, ReadOnlySpan<byte> oldPrimaryKey, ReadOnlySpan<byte> newTuple)
    {
        WriteResult result = router.OwnerOf(table, oldPrimaryKey, isTuple: false, out string? from);
        if (from is null)
        {
            return result;
        }

        result = router.OwnerOf(table, newTuple, isTuple: true, out string? to);
        if (to is null)
        {
            return result;
        }

        if (from == to)
        {
            return from == coordinator.Here
                ? local.Update(table.SpaceId, oldPrimaryKey, newTuple)
                : Change(table, from, BranchWrite.Update, oldPrimaryKey, newTuple);
        }

        result = locks.Lock(table, oldPrimaryKey, new RowLocking(RowLockMode.Update, AsFound: false), waits: true, out _);
        result = result.Outcome == WriteOutcome.Done ? Insert(table, newTuple) : result;
        return result.Outcome == WriteOutcome.Done ? Remove(table, BranchWrite.MoveOut, oldPrimaryKey) : result;
    }

    public WriteResult UpdateAll(
        SpreadTable table, IReadOnlyList<ReadOnlyMemory<byte>> keys, IReadOnlyList<ReadOnlyMemory<byte>> tuples, out int done) =>
        InBatch(() => (UpdateRows(table, keys, tuples, out int rows), rows), out done);

    /// <param name="write">Tells those who wait for the row whether it was deleted or has gone to another place.</param>
    public WriteResult Remove(SpreadTable table, BranchWrite write, ReadOnlySpan<byte> primaryKey)
    {
        WriteResult result = router.OwnerOf(table, primaryKey, isTuple: false, out string? owner);
        return owner is null ? result
            : owner == coordinator.Here ? local.Delete(table.SpaceId, primaryKey)
            : Change(table, owner, write, primaryKey, default);
    }

    public void Settle()
    {
        Task<BranchAnswer>[] all = [.. Statement.Unheard];
        Statement.Unheard.Clear();
        Statement.UnheardBytes = 0;
        foreach (Task<BranchAnswer> write in all)
        {
            if (Statement.Wait(write).Outcome is not WriteOutcome.Done and var outcome)
            {
                // The locks of a prepared transaction outlast a restore, which can take its rows away.
                throw local.IsUnderOthersLocks
                    ? new DbException(SqlStates.ObjectNotInPrerequisiteState, "a row that it writes was changed")
                    : new DbException(SqlStates.InternalError, $"unexpected result of writing a locked row: {outcome}");
            }
        }
    }

    private static Func<IBranch, ValueTask<BranchAnswer>> CallOf(BranchWrite write, SpreadTable table, byte[] key, byte[] tuple) =>
        branch => branch.WriteAsync(write, table.SpaceId, key, tuple);

    private static bool KeepsKey(SpreadTable table, ReadOnlySpan<byte> key, ReadOnlySpan<byte> tuple)
    {
        var own = new MsgPackWriter(32);
        BucketKeys.WriteKey(own, table, tuple);
        return key.SequenceEqual(own.WrittenSpan);
    }

    /// <summary>Runs a batch of writes, unless one has failed in this statement.</summary>
    private WriteResult InBatch(Func<(WriteResult, int Done)> run, out int done)
    {
#if PLANTED_BUGS
        Statement.FailedBatch = PlantedBugs.RepeatsFailedBatch ? null : Statement.FailedBatch;
#endif
        if (Statement.FailedBatch is { } failed)
        {
            throw failed;
        }

        try
        {
            (WriteResult result, done) = run();
            return result;
        }
        catch (DbException error)
        {
            Statement.FailedBatch = error;
            throw;
        }
    }

    private WriteResult UpdateRows(
        SpreadTable table, IReadOnlyList<ReadOnlyMemory<byte>> keys, IReadOnlyList<ReadOnlyMemory<byte>> tuples, out int done)
    {
        List<ReadOnlyMemory<byte>> steps = [];
        List<int> rowOfStep = [];
        WriteResult routed = default;
        for (done = 0; done < keys.Count; done++)
        {
            ReadOnlySpan<byte> key = keys[done].Span, tuple = tuples[done].Span;
            string? to = null;
            routed = router.OwnerOf(table, key, isTuple: false, out string? from);
            routed = from is null ? routed : router.OwnerOf(table, tuple, isTuple: true, out to);
            if (to is null)
            {
                break;
            }

            steps.AddRange(from == to ? [UpdateBatch.Step(key, tuple)] : [UpdateBatch.Step(key, []), UpdateBatch.Step([], tuple)]);
            rowOfStep.AddRange(from == to ? [done] : [done, done]);
        }

        // The locked versions no longer show which keys the rows have.
        Statement.ToUpdate = null;
        int next = Statement.HasHalfMovedRow ? 1 : 0;
        WriteResult result = DoSteps(table, steps.ToArray(), ref next);
        Statement.HasHalfMovedRow = next > 0 && next < steps.Count && rowOfStep[next] == rowOfStep[next - 1];
        done = next < steps.Count ? rowOfStep[next] : done;
        return next < steps.Count ? result : routed;
    }

    /// <summary>Returns the result of the first step that is not done.</summary>
    private WriteResult DoSteps(SpreadTable table, ArraySegment<ReadOnlyMemory<byte>> steps, ref int done)
    {
        RowRouter route = UpdateBatch.RouterOf(
            router.ForBatch(table, isTuple: false, default), router.ForBatch(table, isTuple: true, default));
        for (; done < steps.Count; done++)
        {
            var batch = new UpdateBatch(local, table.SpaceId, steps[done..]);
            WriteResult result = batch.Run(places.Locks, route, Statement.Cancel);
            done += batch.Done;
            if (result.Outcome != WriteOutcome.Gone)
            {
                return result;
            }

            ReadOnlySpan<byte> step = steps[done].Span;
            result = UpdateBatch.Read(step, out Range key, out Range tuple) switch
            {
                BranchWrite.Insert => Insert(table, step[tuple]),
                BranchWrite.MoveOut => Remove(table, BranchWrite.MoveOut, step[key]),
                _ => Update(table, step[key], step[tuple]),
            };
            if (result.Outcome != WriteOutcome.Done)
            {
                return result;
            }
        }

        return default;
    }

    /// <summary>Updates a row at its owner, or deletes it when the tuple is empty.</summary>
    private WriteResult Change(SpreadTable table, string owner, BranchWrite write, ReadOnlySpan<byte> key, ReadOnlySpan<byte> tuple)
    {
        using LockClient.Operation operation = places.Locks.Begin(table.SpaceId);
        return AtHome.AreAsked && LockChangeAtHome(table, owner, key, tuple) is { Outcome: not WriteOutcome.Done } obstacle
            ? obstacle
            : Write(table, owner, write, key, tuple);
    }

    private WriteResult LockChangeAtHome(SpreadTable table, string owner, ReadOnlySpan<byte> key, ReadOnlySpan<byte> tuple)
    {
        RowLockMode mode = !tuple.IsEmpty && KeepsKey(table, key, tuple) ? RowLockMode.NoKeyUpdate : RowLockMode.Update;
        WriteResult result = AtHome.LockRow(key, mode);
        ReadOnlySpan<byte> old = default;
        if (result.Outcome == WriteOutcome.Done && LockedRows.HasOtherUniqueKeys(local, table.SpaceId))
        {
            result = locks.LockAt(owner, table, key.ToArray(), new RowLocking(mode, AsFound: false), waits: true, out old);
        }

        return result.Outcome == WriteOutcome.Done ? AtHome.LockKeys(tuple, old) : result;
    }

    /// <summary>A branch without a ticket may run 0.2.0. It takes updates one by one, and its waiters are at the home.</summary>
    private WriteResult Write(SpreadTable table, string owner, BranchWrite write, ReadOnlySpan<byte> key, ReadOnlySpan<byte> tuple)
    {
        Place place = places.Locks.Admit(views.PlaceOf(owner, needsView: false));
        write = write == BranchWrite.MoveOut && place.Ticket == 0 ? BranchWrite.Delete : write;
        WriteResult result = default;
        if (!IsCertain(table, write, key, tuple))
        {
            result = locks.Ask(place, table, CallOf(write, table, key.ToArray(), tuple.ToArray()), waits: true, out _);
        }
        else
        {
            Task<BranchAnswer>? call = place.Ticket == 0
                ? place.AskAsync(CallOf(write, table, key.ToArray(), tuple.ToArray()))
                : place.Queue(write, table.SpaceId, key, tuple, keepsOrder: local.IsUnderOthersLocks);
            if (call is not null)
            {
                Statement.Unheard.Add(call);
            }

            Statement.UnheardBytes += key.Length + tuple.Length;
        }

        if (result.Outcome == WriteOutcome.Done)
        {
            place.CountWrites(table.SpaceId, 1);
        }

        if (Statement.Unheard.Count >= coordinator.MostUnheardWrites || Statement.UnheardBytes >= MostUnheardBytes)
        {
            Settle();
        }

        return result;
    }

    /// <summary>True when the row is locked, and the write needs no other lock. So only an error can come of it.</summary>
    private bool IsCertain(SpreadTable table, BranchWrite write, ReadOnlySpan<byte> key, ReadOnlySpan<byte> tuple) =>
        write != BranchWrite.Insert && (local.IsUnderOthersLocks || (write == BranchWrite.Update
            ? Statement.ToUpdate?.CoversUpdate(table.SpaceId, key, tuple) == true
            : Statement.ToDelete?.Contains(table.SpaceId, key) == true));
}
