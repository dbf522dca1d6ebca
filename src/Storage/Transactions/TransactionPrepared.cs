using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Storage;

/// <summary>The transaction's part in <see cref="PreparedRecord"/>.</summary>
public sealed unsafe partial class Transaction
{
    /// <summary>
    /// Promises to commit: writes the record, by a commit of its own, and gives its number (0 when there was nothing to write). The promise holds when that is acknowledged. From here on the transaction only
    /// holds its locks; <see cref="Rollback"/> frees them. When this throws, nothing has happened, and the transaction is to be rolled back.
    /// </summary>
    /// <param name="always">As for <see cref="Promise"/>.</param>
    /// <param name="precedesDefinitions">The transaction changes definitions at the home.</param>
    public long Prepare(Guid id, bool always = false, bool precedesDefinitions = false)
    {
        long number = Promise(id, note: default, always, precedesDefinitions);
        if (number != 0)
        {
            FreeWrites(rowsWereApplied: false);
            overlays = null;
            versions?.FreeRetired();
            CloseView();
            engine.FreeGarbage(null);
        }

        return number;
    }

    /// <summary>As <see cref="Prepare"/>, but the transaction stays as it is, also when this throws. It can go on when its record was ended without a commit.</summary>
    /// <param name="note">Kept with the record (<see cref="Database.NoteOfPrepared"/>); empty for none.</param>
    /// <param name="always">A transaction without writes gets a record too: its note alone, or one empty part.</param>
    public long Promise(Guid id, ReadOnlySpan<byte> note, bool always = false, bool precedesDefinitions = false)
    {
        CheckNotOver();
        FinishStatement();
        if (journal.Count == 0 && !always)
        {
            return 0;
        }

        bool addsRows = journal.Entries.Any(entry => entry.Kind != JournalKind.Delete);
        var bytes = new MsgPackWriter();
        IEnumerable<RecoveredRow> writes = journal.Entries.Select(entry => WriteToKeep(entry, bytes));
        IEnumerable<RecoveredRow> record = PreparedRecord.Make(
            id, PreparedWrites.Within(engine.Room.LongestCommit, writes), note.ToArray(), precedesDefinitions, engine.MaxTupleSize);
        lock (engine.Gate)
        {
            if (journal.Count > 0)
            {
                CheckStillValid();
            }

            // The record stands for users' rows. One of deletions alone is shorter than what it frees, and must pass when memory is full.
            // The work memory that was counted for the writes covers the parts after the first.
            return engine.CommitForeign(record.Select((row, part) =>
            {
                if (addsRows && part == 0)
                {
                    engine.CheckRoom(SystemSpaces.FirstUserSpace, row.Tuple.Length);
                }

                return row;
            }));
        }
    }

    /// <summary>Under the gate: takes the locks of a record's writes (X2). Who holds one of them has it by a hash that two keys share.</summary>
    internal void LockWrites(IEnumerable<RecoveredRow> writes)
    {
        foreach (RecoveredRow row in writes)
        {
            Space space = engine.Catalog.Find(row.SpaceId) ?? throw new InvalidOperationException($"a prepared transaction writes to table {row.SpaceId}, which does not exist");
            KeyDef primary = space.Writable().Key;
            bool isDelete = row.Operation == RecoveredOperation.Delete;
            fixed (byte* bytes = isDelete ? row.Key.Span : row.Tuple.Span)
            {
                Probe probe = default;
                byte* first = isDelete ? FullKey(space, row.Key.Span, bytes, out probe) : null;
                nint old = isDelete ? space.Primary!.Find(in probe) : space.Primary!.FindRow(bytes);
                LockOrPass(space, 0, isDelete ? primary.HashKey(first) : primary.HashRow(bytes));
                foreach (SpaceIndex index in space.Indexes.Skip(1).Where(index => index is { Tree: not null, Key.IsUnique: true }))
                {
                    LockUnique(space, index, old == 0 ? null : RowArena.Data(old));
                    LockUnique(space, index, isDelete ? null : bytes);
                }
            }
        }
    }

    private void LockUnique(Space space, SpaceIndex index, byte* tuple)
    {
        if (tuple != null && !index.Key!.HasNull(tuple))
        {
            LockOrPass(space, index.Def.Id, index.Key.HashRow(tuple));
        }
    }

    private void LockOrPass(Space space, uint indexId, ulong hash)
    {
        // the record does not say whether a write changes a key
        if (LockKey(space, indexId, hash, RowLockMode.Update) is not null)
        {
            engine.Locks.StopWaiting(this);
        }
    }

    /// <param name="bytes">Holds the result's row or key.</param>
    private RecoveredRow WriteToKeep(JournalEntry entry, MsgPackWriter bytes)
    {
        Space space = overlays![entry.SpaceId].Space;
        if (entry.Change is not null || space.Def.IsLocal || space.Def.IsTemporary)
        {
            throw new DbException(SqlStates.FeatureNotSupported, $"changes of definitions and of \"{space.Def.Name}\" cannot be prepared");
        }

        bytes.Clear();
        if (entry.Kind == JournalKind.Delete)
        {
            space.Primary!.Key.WriteKey(RowArena.Data(entry.Row), bytes);
            return new RecoveredRow(RecoveredOperation.Delete, entry.SpaceId, Key: bytes.WrittenMemory);
        }

        bytes.WriteRaw(RowArena.Span(entry.Row));
        return new RecoveredRow(RecoveredOperation.Replace, entry.SpaceId, bytes.WrittenMemory);
    }

    /// <summary>
    /// Under the gate, before writes are committed: 40001 when something that they were checked against was taken back, or when a table's definition has come from the home's log meanwhile, which waits for no
    /// locks. The home's own locks keep that from happening to any but transactions that it has given up.
    /// </summary>
    private void CheckStillValid()
    {
        if (firstGeneration != engine.Generation)
        {
            throw TakenBack();
        }

        ownSequences?.RequireNotOvertaken();
        foreach ((uint id, SpaceOverlay overlay) in overlays!)
        {
            if (pending?.ContainsKey(id) != true && !ReferenceEquals(engine.Catalog.Find(id), overlay.Space))
            {
                throw new DbException(SqlStates.SerializationFailure, $"table \"{overlay.Space.Def.Name}\" was altered after the transaction began");
            }
        }
    }
}
