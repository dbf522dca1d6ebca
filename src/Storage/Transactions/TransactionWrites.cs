using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Storage;

/// <summary>Writes of rows: locks, checks of unique keys, the overlay. Each write holds the gate once, for about a microsecond.</summary>
public sealed unsafe partial class Transaction
{
    private byte[] latestCopy = [];
    private MsgPackWriter? scratch;

    /// <summary>Adds a row. Locks its unique keys; Duplicate when one is taken.</summary>
    public WriteResult Insert(uint spaceId, ReadOnlySpan<byte> tuple)
    {
        if (IsSchemaSpace(spaceId))
        {
            return WriteSchemaRow(spaceId, tuple, tuple, SchemaWrite.Insert);
        }

        MakeRoom();
        lock (engine.Gate)
        {
            BeginChange();
            return InsertRow(spaceId, tuple);
        }
    }

    /// <summary>Replaces the row with primary key <paramref name="oldPrimaryKey"/> by a tuple whose primary key may differ.</summary>
    public WriteResult Update(uint spaceId, ReadOnlySpan<byte> oldPrimaryKey, ReadOnlySpan<byte> newTuple)
    {
        if (IsSchemaSpace(spaceId))
        {
            return WriteSchemaRow(spaceId, oldPrimaryKey, newTuple, SchemaWrite.Update);
        }

        MakeRoom();
        lock (engine.Gate)
        {
            BeginChange();
            return UpdateRow(spaceId, oldPrimaryKey, newTuple);
        }
    }

    public WriteResult Delete(uint spaceId, ReadOnlySpan<byte> primaryKey)
    {
        if (IsSchemaSpace(spaceId))
        {
            return WriteSchemaRow(spaceId, primaryKey, primaryKey, SchemaWrite.Delete);
        }

        MakeRoom();
        lock (engine.Gate)
        {
            BeginChange();
            return DeleteRow(spaceId, primaryKey);
        }
    }

    /// <summary>
    /// Before every write, under the gate: the transaction may write, in REPEATABLE READ it has its view, and what it has read, or locked, was not taken back
    /// since (40001): else a row that it holds could be gone, and the write would tell something that never was.
    /// </summary>
    internal void BeginChange()
    {
        if (IsReadOnly)
        {
            throw new DbException(SqlStates.ReadOnlySqlTransaction, "cannot write in a read-only transaction");
        }

        CheckNotOver();
        if (!engine.IsStarted)
        {
            throw new DbException(SqlStates.CannotConnectNow, "the database is not started yet");
        }

        if (isolation != IsolationLevel.ReadCommitted)
        {
            EnsureView();
        }
        else if (firstGeneration < 0)
        {
            firstGeneration = engine.Generation;
        }

        if (firstGeneration != engine.Generation)
        {
            throw TakenBack();
        }
    }

    private WriteResult InsertRow(uint spaceId, ReadOnlySpan<byte> tuple)
    {
        if (OverlayToWrite(spaceId, out SpaceOverlay overlay) is { } wait)
        {
            return MustWait(wait);
        }

        Space space = overlay.Space;
        space.Format.Check(tuple);
        engine.CheckRoom(spaceId, tuple.Length, this);
        fixed (byte* data = tuple)
        {
            WriteResult result = LockNewPrimary(overlay, data);
            if (result.Outcome == WriteOutcome.Done)
            {
                result = LockSecondary(overlay, data, old: null);
            }

            if (result.Outcome == WriteOutcome.Done)
            {
                Put(overlay, engine.Arena.AllocateRow(tuple), JournalKind.Put);
            }

            return result;
        }
    }

    private WriteResult UpdateRow(uint spaceId, ReadOnlySpan<byte> oldPrimaryKey, ReadOnlySpan<byte> newTuple)
    {
        if (OverlayToWrite(spaceId, out SpaceOverlay overlay) is { } wait)
        {
            return MustWait(wait);
        }

        Space space = overlay.Space;
        space.Format.Check(newTuple);
        engine.CheckRoom(spaceId, newTuple.Length, this);
        fixed (byte* key = oldPrimaryKey, data = newTuple)
        {
            byte* first = FullKey(space, oldPrimaryKey, key, out Probe probe);
            WriteResult result = LockExisting(overlay, first, in probe, isShown: false, out nint old);
            if (result.Outcome != WriteOutcome.Done)
            {
                return result;
            }

            KeyDef primary = space.Primary!.Key;
            bool keepsKey = primary.CompareRows(RowArena.Data(old), data, primary.Own) == 0;
            if (!keepsKey && LockKey(space, 0, primary.HashKey(first), RowLockMode.Update) is { } waitForKey)
            {
                return MustWait(waitForKey);
            }

            result = keepsKey ? result : LockNewPrimary(overlay, data);
            if (result.Outcome == WriteOutcome.Done)
            {
                result = LockSecondary(overlay, data, RowArena.Data(old));
            }

            if (result.Outcome == WriteOutcome.Done)
            {
                if (!keepsKey)
                {
                    Put(overlay, Tombstone(space, old), JournalKind.Delete);
                }

                Put(overlay, engine.Arena.AllocateRow(newTuple), JournalKind.Put);
            }

            return result;
        }
    }

    private WriteResult DeleteRow(uint spaceId, ReadOnlySpan<byte> primaryKey)
    {
        if (OverlayToWrite(spaceId, out SpaceOverlay overlay) is { } wait)
        {
            return MustWait(wait);
        }

        fixed (byte* key = primaryKey)
        {
            byte* first = FullKey(overlay.Space, primaryKey, key, out Probe probe);
            WriteResult result = LockExisting(overlay, first, in probe, isShown: false, out nint old, RowLockMode.Update);
            if (result.Outcome == WriteOutcome.Done)
            {
                result = LockSecondary(overlay, null, RowArena.Data(old));
            }

            if (result.Outcome == WriteOutcome.Done)
            {
                Put(overlay, Tombstone(overlay.Space, old), JournalKind.Delete);
            }

            return result;
        }
    }

    /// <summary>The overlay of a table that is going to be written, with its Write lock; or the task to wait for.</summary>
    internal Task? OverlayToWrite(uint spaceId, out SpaceOverlay overlay)
    {
        if (overlays is not null && overlays.TryGetValue(spaceId, out SpaceOverlay? existing))
        {
            overlay = existing;
            return null;
        }

        overlay = null!;
        Space space = CurrentSpace(spaceId) ?? throw new DbException(SqlStates.UndefinedTable, $"table {spaceId} does not exist");
        space.Writable();
        if (LockTable(space.State, TableLockMode.Write) is { } wait)
        {
            return wait;
        }

        if (isolation != IsolationLevel.ReadCommitted && pending?.ContainsKey(spaceId) != true && !ReferenceEquals(View.Catalog.Find(spaceId), space))
        {
            throw new DbException(SqlStates.SerializationFailure, $"table \"{space.Def.Name}\" was altered after the transaction began");
        }

        overlay = new SpaceOverlay(space, engine.Arena, Versions);
        (overlays ??= []).Add(spaceId, overlay);
        return null;
    }

    /// <summary>Locks the primary key of a new row and checks that it is free.</summary>
    private WriteResult LockNewPrimary(SpaceOverlay overlay, byte* data)
    {
        Space space = overlay.Space;
        RowTree primary = space.Primary!;
        if (LockKey(space, 0, primary.Key.HashRow(data)) is { } wait)
        {
            return MustWait(wait);
        }

        nint own = overlay.Latest(data);
        if (own == 0 ? primary.FindRow(data) != 0 : !SpaceOverlay.IsTombstone(own))
        {
            return Duplicate(space, space.Indexes[0], data);
        }

        return WasFreedMeanwhile(overlay, primary, data) ? new WriteResult(WriteOutcome.Conflict) : default;
    }

    /// <summary>
    /// Locks the unique secondary keys that a write gives up and takes, and checks that the new ones are free. Keys that are given up
    /// are locked so that others who want them wait until it is known whether they become free.
    /// </summary>
    private WriteResult LockSecondary(SpaceOverlay overlay, byte* data, byte* old)
    {
        Space space = overlay.Space;
        for (int i = 1; i < space.Indexes.Length; i++)
        {
            if (space.Indexes[i] is not { Tree: { } tree, Key: { IsUnique: true } key } index)
            {
                continue;
            }

            if (data != null && old != null && key.CompareRows(old, data, key.Own) == 0)
            {
                continue;
            }

            if (old != null && ComputedKeys.CanBeReferred(space.Def, index.Def)
                && LockKey(space, 0, space.Primary!.Key.HashRow(old), RowLockMode.Update) is { } waitForRow)
            {
                return MustWait(waitForRow);
            }

            if (old != null && !key.HasNull(old) && LockKey(space, index.Def.Id, key.HashRow(old)) is { } waitForOld)
            {
                return MustWait(waitForOld);
            }

            if (data == null || key.HasNull(data))
            {
                continue;
            }

            if (LockKey(space, index.Def.Id, key.HashRow(data)) is { } wait)
            {
                return MustWait(wait);
            }

            if (IsTaken(overlay, tree, overlay.Tree(i)!, data))
            {
                return Duplicate(space, index, data);
            }

            if (WasFreedMeanwhile(overlay, tree, data))
            {
                return new WriteResult(WriteOutcome.Conflict);
            }
        }

        return default;
    }

    private static bool IsTaken(SpaceOverlay overlay, RowTree tree, RowTree ownTree, byte* data)
    {
        Probe probe = tree.Key.ProbeRow(data, tree.Key.Own);
        if (ownTree.Find(in probe) != 0)
        {
            return true;
        }

        nint committed = tree.Find(in probe);
        return committed != 0 && overlay.Latest(RowArena.Data(committed)) == 0;
    }

    private void Put(SpaceOverlay overlay, nint row, JournalKind kind)
    {
        overlay.BeginWrite(Statement);
        nint marked = kind == JournalKind.Delete ? row | 1 : row;
        journal.Add(overlay.Space.Id, marked, overlay.Put(marked));
        ownSequences?.NoteChange(overlay.Space.Id, row);
    }

    /// <summary>A row in which only the primary key of another counts.</summary>
    private nint Tombstone(Space space, nint row) =>
        engine.Arena.AllocateRow(space.Primary!.Key.KeyRow(row, scratch ??= new MsgPackWriter(64)));

    private ReadOnlySpan<byte> CopyOf(ReadOnlySpan<byte> tuple)
    {
        // An idle transaction keeps the buffer, and no share counts it.
        const int largestKept = 16 << 10;
        if (tuple.Length > largestKept)
        {
            return tuple.ToArray();
        }

        if (latestCopy.Length < tuple.Length)
        {
            latestCopy = new byte[Math.Max(tuple.Length, 256) * 3 / 2];
        }

        tuple.CopyTo(latestCopy);
        return latestCopy.AsSpan(0, tuple.Length);
    }
}
