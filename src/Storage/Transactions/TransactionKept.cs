using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Storage;

/// <summary>One write as <see cref="Transaction.OpenWrites"/> gives it: <c>[space, key, tuple]</c>, both binary.</summary>
/// <param name="Key">Primary key of the row that is changed or deleted; empty for an insert.</param>
/// <param name="Tuple">The new row; empty for a deletion.</param>
public readonly record struct KeptWrite(uint SpaceId, ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Tuple)
{
    /// <summary>Writes that stand one after the other.</summary>
    public static IEnumerable<KeptWrite> ReadAll(ReadOnlyMemory<byte> writes)
    {
        while (!writes.IsEmpty)
        {
            var reader = new MsgPackReader(writes.Span);
            reader.ReadArrayHead();
            uint space = reader.ReadUInt32();
            int keyLength = reader.ReadBinary().Length, keyEnd = reader.Position;
            int tupleLength = reader.ReadBinary().Length, end = reader.Position;
            yield return new KeptWrite(space, writes[(keyEnd - keyLength)..keyEnd], writes[(end - tupleLength)..end]);
            writes = writes[end..];
        }
    }
}

/// <summary>
/// For a transaction that is committed later, perhaps by another process (PREPARE TRANSACTION): its writes and locks are taken down as rows,
/// it goes on holding the locks, and another transaction does the writes under them.
///
/// Row locks are taken down by the hashes of their keys, so <see cref="KeyDef.HashKey"/> is part of the files' format.
/// </summary>
public sealed unsafe partial class Transaction
{
    /// <summary>Another transaction holds the locks for all that this one writes: it takes none, and so never waits.</summary>
    public bool IsUnderOthersLocks { get; set; }

    /// <summary>Longest row that can be written.</summary>
    public int MaxTupleSize => engine.MaxTupleSize;

    /// <summary>
    /// The writes in their order, each a <see cref="KeptWrite"/>. Nothing is written meanwhile. 0A000 when it comes to one of a system table, or
    /// of a table whose rows are not logged.
    /// </summary>
    public IndexCursor OpenWrites() => new JournalCursor(this);

    /// <summary>The row of a write. That of a deletion has only its key's fields. 0A000 as for <see cref="OpenWrites"/>.</summary>
    /// <param name="position">Less than <see cref="WriteCount"/>.</param>
    public ReadOnlySpan<byte> WrittenRow(int position, out uint spaceId)
    {
        JournalEntry entry = journal[position];
        spaceId = LoggedSpaceOf(entry).Def.Id;
        return RowArena.Span(entry.Row);
    }

    /// <summary>Appends the table locks, each as <c>[space, modes]</c>, for <see cref="TakeLocks"/>.</summary>
    public void WriteTableLocks(MsgPackWriter target)
    {
        StopWaiting();
        foreach ((SpaceState space, int modes) in HeldTables.Where(held => held.Modes != 0))
        {
            RemoteLocking.WriteTableLock(target, space.Id, modes);
        }
    }

    /// <summary>Takes locks of tables and rows that were written down, without asking who else has them. Those of tables that are gone are left out.</summary>
    /// <param name="isWanted">Tells by the id of the space which locks to take.</param>
    /// <param name="claimsRows">False when the row locks conflict with none that other replicasets take.</param>
    public void TakeLocks(ReadOnlySpan<byte> locks, Predicate<uint> isWanted, bool claimsRows = true)
    {
        var reader = new MsgPackReader(locks);
        lock (engine.Gate)
        {
            Register();
            while (!reader.AtEnd)
            {
                bool isTable = reader.ReadArrayHead() == 2;
                uint id = reader.ReadUInt32();
                LockKey row = isTable ? default : new LockKey(id, reader.ReadUInt32(), reader.ReadUInt64());
                int mode = (int)reader.ReadInt64();
                if (!isWanted(id) || engine.Catalog.Find(id) is not { } space)
                {
                    continue;
                }

                if (isTable)
                {
                    engine.Locks.Give(this, space.State, mode);
                }
                else
                {
                    // after a restore the rows may be on other replicasets than at PREPARE TRANSACTION
                    engine.Locks.Give(this, space.State, claimsRows ? TableLock.Bit(TableLockMode.LocalRows) : 0);
                    engine.Locks.Give(this, row, (RowLockMode)mode);
                }
            }
        }
    }

    /// <summary>
    /// Behind <see cref="TakeLocks"/>, for a serializable transaction that was certified by another process: it counts as having read all rows of
    /// the tables that it has locked, and as writing all rows of those that it may write.
    /// </summary>
    public void AssumeCertified()
    {
        lock (engine.Gate)
        {
            readWriteSet ??= engine.Certifier.BeginCertified();
            foreach ((SpaceState space, int modes) in HeldTables)
            {
                readWriteSet.Reads[space.Id] = new TableReads(null);
                if ((modes & ~TableLock.Bit(TableLockMode.LocalRows)) != TableLock.Bit(TableLockMode.Shared))
                {
                    readWriteSet.Writes[space.Id] = TableWrites.Whole;
                }
            }
        }
    }

    /// <summary>
    /// Gives up the writes, and commits new rows of <c>_schema</c> in their place; gives the number to wait for. The locks stay until
    /// <see cref="EndKept"/>. When this throws no row was written, and the transaction is to be rolled back.
    /// </summary>
    public long KeepLocksOnly(IEnumerable<ReadOnlyMemory<byte>> record)
    {
        CheckNotOver();
        FinishStatement();
        FreeWrites(rowsWereApplied: false);
        overlays = null;
        versions?.FreeRetired();
        CloseView();
        engine.FreeGarbage(null);
        List<RecoveredRow> rows = [.. record.Select(row => new RecoveredRow(RecoveredOperation.Insert, SystemSpaces.Schema, row))];
        lock (engine.Gate)
        {
            if (firstGeneration >= 0 && firstGeneration != engine.Generation)
            {
                throw TakenBack();
            }

            // the rows stand for those of users, and do not get the room that is kept for system tables
            engine.Room.Require(SystemSpaces.FirstUserSpace, rows.Sum(row => (long)RowArena.BlockSize(row.Tuple.Length)));
            return engine.CommitForeign(rows);
        }
    }

    /// <summary>Frees the locks that <see cref="KeepLocksOnly"/> left, or <see cref="TakeLocks"/> took.</summary>
    /// <param name="wasCommitted">Another transaction has committed the writes.</param>
    public void EndKept(bool wasCommitted)
    {
        if (wasCommitted)
        {
            isCommitted = true;
            NoteCommitted(isKnown: true);
        }

        Dispose();
    }

    /// <summary>True when the <see cref="WriteResult.Wait"/> of another transaction is for a lock that this one holds. Any thread may ask.</summary>
    public bool HoldsUp(Task wait)
    {
        lock (engine.Gate)
        {
            return engine.Locks.BlockersOf(wait).Contains(this);
        }
    }

    /// <summary>Equal full keys of an index have the same hash, in every process.</summary>
    public ulong HashOfKey(IndexDef index, ReadOnlySpan<byte> key)
    {
        KeyDef def = IndexToRead(CurrentSpace(index.SpaceId)!, index.Id).Index.Key!;
        if (def.CheckKey(key) < def.Own)
        {
            throw new ArgumentException("the key is not full", nameof(key));
        }

        fixed (byte* bytes = key)
        {
            byte* first = bytes;
            RawTuple.ArrayHead(ref first);
            return def.HashKey(first);
        }
    }

    private Space LoggedSpaceOf(JournalEntry entry)
    {
        Space space = overlays![entry.SpaceId].Space;
        if (!IsOfUsers(space) || space.Def.IsLocal || space.Def.IsTemporary)
        {
            string kind = IsOfUsers(space) ? "unlogged" : "system";
            throw new DbException(
                SqlStates.FeatureNotSupported, $"cannot PREPARE a transaction that has written to {kind} table \"{space.Def.Name}\"");
        }

        return space;
    }

    private sealed class JournalCursor(Transaction owner) : IndexCursor
    {
        private readonly MsgPackWriter current = new(), key = new(32);
        private int next;

        public override ReadOnlySpan<byte> Current => current.WrittenSpan;

        public override bool MoveNext()
        {
            Journal journal = owner.journal;
            if (next == journal.Count)
            {
                return false;
            }

            JournalEntry entry = journal[next++];
            Space space = owner.LoggedSpaceOf(entry);
            key.Clear();
            if (entry.Kind == JournalKind.Delete || Replaces(space, entry))
            {
                space.Primary!.Key.WriteKey(RowArena.Data(entry.Row), key);
            }

            // a new primary key is a deletion and an insert here; done apart, they would ask for unique keys that were never locked
            if (entry.Kind == JournalKind.Delete && next < journal.Count && journal[next] is { Kind: JournalKind.Put } put
                && put.SpaceId == entry.SpaceId && !Replaces(space, put))
            {
                entry = journal[next++];
            }

            current.Clear();
            current.WriteArrayHead(3);
            current.WriteUInt64(entry.SpaceId);
            current.WriteBinary(key.WrittenSpan);
            current.WriteBinary(entry.Kind == JournalKind.Put ? RowArena.Span(entry.Row) : default);
            return true;
        }

        /// <summary>There was a row with the key of this one. The committed one is locked, so it is what it was then.</summary>
        private bool Replaces(Space space, JournalEntry put)
        {
            if (put.Previous != 0)
            {
                return !SpaceOverlay.IsTombstone(put.Previous);
            }

            lock (owner.engine.Gate)
            {
                return space.Primary!.FindRow(RowArena.Data(put.Row)) != 0;
            }
        }
    }
}
