using Picodata.Storage;

namespace Picodata.Sql.Execution;

/// <summary>The spread tables of a running statement, and the transaction that reaches their rows.</summary>
internal sealed class SpreadRows(IShardedTransaction transaction, SpreadTable[] tables)
{
    public IShardedTransaction Transaction => transaction;

    /// <summary>Null for a table whose rows are all here.</summary>
    public SpreadTable? Find(uint spaceId)
    {
        foreach (SpreadTable table in tables)
        {
            if (table.SpaceId == spaceId)
            {
                return table;
            }
        }

        return null;
    }

    /// <summary>Those of some tables whose rows are not all here.</summary>
    public SpreadTable[] FindAll(uint[] spaces) => Array.FindAll(tables, table => Array.IndexOf(spaces, table.SpaceId) >= 0);
}

/// <summary>
/// The one way from operators to rows of tables: those of the storage's transaction, or, for spread tables, those of all places. Protocol, outcomes and life of spans are those of <see cref="Storage.Transaction"/>.
/// </summary>
public sealed partial class ExecutionContext
{
    /// <summary>Null when the statement concerns no spread table.</summary>
    internal SpreadRows? Spread { get; set; }

    /// <summary>Rows that may move between instances; only looked at when there are others.</summary>
    internal MotionLimit Motion { get; set; }

    /// <summary>Runs this instance's own part of fragments; null where plans have none.</summary>
    internal ILocalFragments? Fragments { get; set; }

    internal bool TryGet(uint spaceId, uint indexId, ReadOnlySpan<byte> key, out ReadOnlySpan<byte> tuple) => Spread?.Find(spaceId) is { } table
        ? Spread.Transaction.TryGet(table, indexId, key, out tuple)
        : Transaction.TryGet(spaceId, indexId, key, out tuple);

    internal IndexCursor OpenCursor(uint spaceId, uint indexId, in KeyRange range, bool descending) => Spread?.Find(spaceId) is { } table
        ? Motion.Count(Spread.Transaction.OpenCursor(table, indexId, in range, descending))
        : Transaction.OpenCursor(spaceId, indexId, in range, descending);

    internal WriteResult LockRow(uint spaceId, ReadOnlySpan<byte> primaryKey, bool isShown, out ReadOnlySpan<byte> tuple) => Spread?.Find(spaceId) is { } table
        ? Spread.Transaction.LockRow(table, primaryKey, out tuple)
        : Transaction.LockRow(spaceId, primaryKey, isShown, out tuple);

    /// <summary>Locks a row that the statement found in its view. Gone when its newest version, which <paramref name="latest"/> is, is not that of the view.</summary>
    /// <param name="waits">False when the caller goes on without a lock that is taken. It has to stop the wait then.</param>
    internal WriteResult LockFound(uint spaceId, ReadOnlySpan<byte> primaryKey, RowLockMode mode, bool waits, out ReadOnlySpan<byte> latest)
    {
        RequireUnchanged(spaceId, primaryKey);
        return Spread?.Find(spaceId) is { } table
            ? Spread.Transaction.LockFound(table, primaryKey, mode, waits, out latest)
            : Transaction.LockFound(spaceId, primaryKey, mode, out latest);
    }

    /// <inheritdoc cref="IShardedTransaction.ShareKey"/>
    internal Task? ShareKey(uint spaceId, ReadOnlySpan<byte> primaryKey, out ReadOnlySpan<byte> latest)
    {
        if (Spread?.Find(spaceId) is { } table)
        {
            return Spread.Transaction.ShareKey(table, primaryKey, out latest);
        }

        return Transaction.ShareKey(spaceId, primaryKey, out latest);
    }

    /// <inheritdoc cref="IShardedTransaction.ShareKeys"/>
    internal Task? ShareKeys(uint spaceId, IReadOnlyList<ReadOnlyMemory<byte>> keys) => Spread?.Find(spaceId) is { } table
        ? Spread.Transaction.ShareKeys(table, keys, out _)
        : keys.Select(key => Transaction.ShareKey(spaceId, key.Span, out _)).FirstOrDefault(wait => wait is not null);

    internal ChangedKeys Changed { get; }

    /// <summary>
    /// True for the action of a foreign key. It must also change a row that replaced one it waited for: that row may be an older child
    /// with a new primary key, which no check looks at again.
    /// </summary>
    internal bool IsKeyAction { get; set; }

    /// <summary>True for a row that is not to be locked: the statement has changed it, or <see cref="SuccessorRows.Skips"/> it.</summary>
    internal bool LeavesAlone(uint spaceId, ReadOnlySpan<byte> primaryKey, out Task? again, bool isLimited = false)
    {
        again = null;
        return Changed.HasOwn(spaceId, primaryKey)
            || Changed.Successors.Skips(Transaction, spaceId, primaryKey, mayLeave: !IsKeyAction && !isLimited, out again);
    }

    internal bool TryGetLatest(uint spaceId, uint indexId, ReadOnlySpan<byte> key, out ReadOnlySpan<byte> tuple) => Spread?.Find(spaceId) is { } table
        ? Spread.Transaction.TryGetLatest(table, indexId, key, out tuple)
        : Transaction.TryGetLatest(spaceId, indexId, key, out tuple);

    internal WriteResult Insert(uint spaceId, ReadOnlySpan<byte> tuple) => Spread?.Find(spaceId) is { } table
        ? Spread.Transaction.Insert(table, tuple)
        : Transaction.Insert(spaceId, tuple);

    internal WriteResult Update(uint spaceId, ReadOnlySpan<byte> oldPrimaryKey, ReadOnlySpan<byte> newTuple)
    {
        NoteChanged(spaceId, oldPrimaryKey);
        return Spread?.Find(spaceId) is { } table ? Spread.Transaction.Update(table, oldPrimaryKey, newTuple) : Transaction.Update(spaceId, oldPrimaryKey, newTuple);
    }

    /// <param name="isMove">The row goes to another partition. A waiter follows it, even if it comes back.</param>
    internal WriteResult Delete(uint spaceId, ReadOnlySpan<byte> primaryKey, bool isMove = false)
    {
        NoteChanged(spaceId, primaryKey);
        WriteResult result = Spread?.Find(spaceId) is { } table
            ? Spread.Transaction.Delete(table, primaryKey, isMove)
            : Transaction.Delete(spaceId, primaryKey);
        if (result.Outcome == WriteOutcome.Done && !isMove)
        {
            Transaction.NoteDeleted(spaceId, primaryKey);
        }

        return result;
    }

    internal void NoteChanged(uint spaceId, ReadOnlySpan<byte> primaryKey)
    {
        RequireUnchanged(spaceId, primaryKey);
        TellOuter(spaceId, primaryKey);
        Changed.AddOwn(spaceId, primaryKey);
    }
}
