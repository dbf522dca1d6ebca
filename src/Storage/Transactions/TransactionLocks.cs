using Picodata.Core;

namespace Picodata.Storage;

/// <summary>Locks of a transaction. What is not public is used under the gate by <see cref="LockTable"/>.</summary>
public sealed unsafe partial class Transaction
{
    private HeldRows? heldRows;
    private TransactionMemory memory;
    private List<(SpaceState Space, int Modes)>? heldTables;

    /// <summary>Place in the list of transactions with locks; -1 when it has none.</summary>
    internal int HolderIndex { get; set; } = -1;

    /// <summary>Order in which transactions began to hold locks.</summary>
    internal long HolderSequence { get; set; }

    /// <summary>True when it holds the lock of a row or of a unique key.</summary>
    public bool HasRowLocks => heldRows is { Count: > 0 };

    internal HeldRows HeldRows => heldRows ??= new HeldRows();

    internal List<(SpaceState Space, int Modes)> HeldTables => heldTables ??= [];

    /// <summary>The lock that is waited for.</summary>
    internal LockWait? Waiting { get; set; }

    /// <summary>It has waited for a lock, which another thread may hand to it at any time.</summary>
    internal bool HasWaited { get; set; }

    /// <summary>Its coordinator holds its table locks too, so the home's claims neither stop it nor wait for it.</summary>
    internal bool IsBranch { get; set; }

    /// <inheritdoc cref="HeldRows.BackgroundEnd"/>
    internal TaskCompletionSource? BackgroundEnd => heldRows?.BackgroundEnd;

    /// <inheritdoc cref="HeldRows.DirectEnd"/>
    internal TaskCompletionSource? DirectEnd => heldRows?.DirectEnd;

    public RowLockUse RowLockUse { get; set; }

    /// <summary>The number by which a coordinator knows this holder of locks; 0 for none. A direct transaction has a negative one.</summary>
    public long Ticket { get; set; }

    internal Engine Engine => engine;

    private long MemoryNeeded => TransactionMemory.Needed(journal, heldRows?.Count ?? 0);

    private bool HoldsTablesOnly => !HasWaited && heldRows is not { Count: > 0 } && deletions is null;

    /// <summary>
    /// Locks a row for writing, or the place of one that does not exist. Done: the lock is held and <see cref="TryGetLatest"/> gives the
    /// version to change, or that there is none (any more). Conflict: in REPEATABLE READ, it is not the version that was seen.
    /// </summary>
    public WriteResult LockRow(uint spaceId, ReadOnlySpan<byte> primaryKey, RowLockMode mode = RowLockMode.NoKeyUpdate)
    {
        MakeRoom();
        lock (engine.Gate)
        {
            BeginChange();
            if (OverlayToWrite(spaceId, out SpaceOverlay overlay) is { } wait)
            {
                return MustWait(wait);
            }

            fixed (byte* bytes = primaryKey)
            {
                byte* first = FullKey(overlay.Space, primaryKey, bytes, out Probe probe);
                WriteResult result = LockExisting(overlay, first, in probe, isShown: true, out _, mode);
                return result.Outcome == WriteOutcome.Gone ? default : result;
            }
        }
    }

    /// <summary>
    /// <see cref="LockRow(uint, ReadOnlySpan{byte}, RowLockMode)"/> and <see cref="TryGetLatest(uint, ReadOnlySpan{byte}, out ReadOnlySpan{byte})"/> in one step; Gone
    /// when there is no row.
    /// </summary>
    /// <param name="spaceId">Table.</param>
    /// <param name="primaryKey">Its full primary key.</param>
    /// <param name="isShown">
    /// False promises that nobody is told more of the row than that it is there, until the transaction has committed or reads the row
    /// that it made of it: then nothing waits for the durability of the version that was read.
    /// </param>
    /// <param name="tuple">The newest version; valid until the next call of TryGetLatest or LockRow, or a write.</param>
    /// <param name="mode">The lock's strength.</param>
    public WriteResult LockRow(
        uint spaceId, ReadOnlySpan<byte> primaryKey, bool isShown, out ReadOnlySpan<byte> tuple, RowLockMode mode = RowLockMode.NoKeyUpdate)
    {
        tuple = default;
        MakeRoom();
        lock (engine.Gate)
        {
            BeginChange();
            if (OverlayToWrite(spaceId, out SpaceOverlay overlay) is { } wait)
            {
                return MustWait(wait);
            }

            fixed (byte* bytes = primaryKey)
            {
                byte* first = FullKey(overlay.Space, primaryKey, bytes, out Probe probe);
                WriteResult result = LockExisting(overlay, first, in probe, isShown, out nint row, mode);
                if (result.Outcome == WriteOutcome.Done)
                {
                    tuple = CopyOf(RowArena.Span(row));
                }

                return result;
            }
        }
    }

    /// <summary>Locks a row that the statement found in its view. Gone when the newest version is another one.</summary>
    public WriteResult LockFound(uint spaceId, ReadOnlySpan<byte> primaryKey, RowLockMode mode, out ReadOnlySpan<byte> tuple)
    {
        WriteResult result = LockRow(spaceId, primaryKey, isShown: true, out tuple, mode);
        bool isChanged = result.Outcome == WriteOutcome.Done
            && !(TryGet(spaceId, 0, primaryKey, out ReadOnlySpan<byte> seen) && tuple.SequenceEqual(seen));
        return isChanged ? new WriteResult(WriteOutcome.Gone) : result;
    }

    /// <summary>
    /// The newest version of a row that this transaction has locked: its own, else the newest committed one. The span is
    /// valid until the next call of this method or a write.
    /// </summary>
    public bool TryGetLatest(uint spaceId, ReadOnlySpan<byte> primaryKey, out ReadOnlySpan<byte> tuple)
    {
        lock (engine.Gate)
        {
            BeginChange();
            Space space = CurrentSpace(spaceId) ?? throw new DbException(SqlStates.UndefinedTable, $"table {spaceId} does not exist");
            SpaceOverlay? overlay = overlays?.GetValueOrDefault(spaceId);
            fixed (byte* bytes = primaryKey)
            {
                byte* first = FullKey(space, primaryKey, bytes, out Probe probe);
                nint row = Latest(space, overlay, in probe);
                NoteReadOfKey(space, space.Primary!.Key.HashKey(first));
                NoteReadOfOwn();
                tuple = row == 0 ? default : CopyOf(RowArena.Span(row));
                return row != 0;
            }
        }
    }

    /// <summary>
    /// Takes the locks that a write of a row needs, of its primary key and all unique keys, for a row that is kept in another database. MustWait, or Done.
    /// </summary>
    /// <param name="spaceId">Table.</param>
    /// <param name="tuple">The row that comes; empty when one only goes.</param>
    /// <param name="old">The row that goes, whose keys others have to wait for; empty when there is none, or its keys are not given up.</param>
    public WriteResult LockKeys(uint spaceId, ReadOnlySpan<byte> tuple, ReadOnlySpan<byte> old)
    {
        MakeRoom();
        lock (engine.Gate)
        {
            BeginChange();
            if (OverlayToWrite(spaceId, out SpaceOverlay overlay) is { } wait)
            {
                return MustWait(wait);
            }

            Space space = overlay.Space;
            KeyDef primary = space.Writable().Key;
            fixed (byte* data = tuple, gone = old)
            {
                if (data != null)
                {
                    space.Format.Check(tuple);
                    if (LockKey(space, 0, primary.HashRow(data)) is { } waitForNew)
                    {
                        return MustWait(waitForNew);
                    }
                }

                return gone != null && LockKey(space, 0, primary.HashRow(gone)) is { } waitForOld ? MustWait(waitForOld) : LockSecondary(overlay, data, gone);
            }
        }
    }

    /// <summary>
    /// Keeps others from deleting a row, or changing its unique keys, here or in another database; what to wait for, or null when the lock is held.
    /// It is no write: the caller holds any lock on the table, and a change behind the transaction's view is no conflict.
    /// </summary>
    /// <param name="latest">The row's newest version; empty when there is none.</param>
    public Task? ShareKey(uint spaceId, ReadOnlySpan<byte> primaryKey, out ReadOnlySpan<byte> latest)
    {
        latest = default;
        MakeRoom();
        lock (engine.Gate)
        {
            BeginChange();
            if (LockKey(CurrentSpace(spaceId)!, 0, LockKeyOf(spaceId, primaryKey).Hash, RowLockMode.KeyShare) is { } wait)
            {
                return wait;
            }
        }

        TryGetLatest(spaceId, primaryKey, out latest);
        return null;
    }

    /// <summary>The mode in which the transaction holds the lock of a row.</summary>
    public RowLockMode LockModeOf(uint spaceId, ReadOnlySpan<byte> primaryKey)
    {
        lock (engine.Gate)
        {
            return engine.Locks.ModeOf(this, LockKeyOf(spaceId, primaryKey));
        }
    }

    /// <summary>Takes a lock on a whole table until the transaction ends.</summary>
    public WriteResult LockTable(uint spaceId, TableLockMode mode)
    {
        CheckNotOver();
        using (engine.EnterToRead())
        {
            if (!HasWaited && !IsUnderOthersLocks && CurrentSpace(spaceId) is { } free)
            {
                Register();
                if (Storage.LockTable.TryAcquireWeak(this, free.State, mode))
                {
                    return default;
                }
            }
        }

        lock (engine.Gate)
        {
            Space space = CurrentSpace(spaceId) ?? throw new DbException(SqlStates.UndefinedTable, $"table {spaceId} does not exist");
            return LockTable(space.State, mode) is { } wait ? MustWait(wait) : default;
        }
    }

    /// <summary>A position for <see cref="UnlockTablesSince"/>.</summary>
    public int TableMark => heldTables?.Count ?? 0;

    /// <summary>Frees the tables that were first locked since a mark, except some. Nothing of them may have been used.</summary>
    public void UnlockTablesSince(int mark, IEnumerable<uint> kept)
    {
        lock (engine.Gate)
        {
            engine.Locks.ReleaseTablesSince(this, mark, kept);
        }
    }

    /// <summary>Returns a task that ends with the transactions that now conflict with a mode, or null. Nobody is delayed.</summary>
    public Task? WaitForHolders(uint spaceId, TableLockMode mode)
    {
        lock (engine.Gate)
        {
            CheckNotOver();
            Register();
            return CurrentSpace(spaceId) is { } space ? engine.Locks.WatchTable(this, space.State, mode) : null;
        }
    }

    /// <summary>The transactions that this one waits for. Any thread may ask.</summary>
    public IReadOnlyList<Transaction> Blockers()
    {
        lock (engine.Gate)
        {
            return Waiting is { } wait ? [.. engine.Locks.BlockersOf(wait)] : [];
        }
    }

    /// <summary>Table locks that are held or waited for now. Any thread may ask.</summary>
    public IReadOnlyList<(uint SpaceId, TableLockMode Mode, bool IsGranted)> TableLocks()
    {
        lock (engine.Gate)
        {
            List<(uint, TableLockMode, bool)> locks = Waiting is { Space: { } wanted } wait ? [(wanted.Id, wait.Mode, false)] : [];
            foreach ((SpaceState space, int modes) in HeldTables)
            {
                locks.AddRange(Enum.GetValues<TableLockMode>().Where(mode => (modes & TableLock.Bit(mode)) != 0).Select(mode => (space.Id, mode, true)));
            }

            return locks;
        }
    }

    /// <summary>Modes that are held on a table, as a mask.</summary>
    internal int TableModes(SpaceState space)
    {
        foreach ((SpaceState held, int modes) in HeldTables)
        {
            if (ReferenceEquals(held, space))
            {
                return modes;
            }
        }

        return 0;
    }

    internal void AddTableMode(SpaceState space, TableLockMode mode)
    {
        for (int i = 0; i < HeldTables.Count; i++)
        {
            if (ReferenceEquals(HeldTables[i].Space, space))
            {
                HeldTables[i] = (space, HeldTables[i].Modes | TableLock.Bit(mode));
                return;
            }
        }

        HeldTables.Add((space, TableLock.Bit(mode)));
    }

    /// <summary>Before a write or a row lock. A large transaction counts its memory (53200), and lets readers go first.</summary>
    private void MakeRoom()
    {
        const int oneWrite = 16, mostSpins = 20;
        CheckNotOver();
        memory.Adjust(engine.WorkMemory, MemoryNeeded);
        if (journal.Count < Engine.LargeCommit)
        {
            return;
        }

        journal.EnsureCapacity(journal.Count + oneWrite);
        for (SpinWait pause = default; engine.HasWaitingReaders && pause.Count < mostSpins;)
        {
            pause.SpinOnce(sleep1Threshold: -1);
        }
    }

    private static WriteResult MustWait(Task wait) => new(WriteOutcome.MustWait, Wait: wait);

    private Task? LockTable(SpaceState space, TableLockMode mode)
    {
        Register();
        return IsUnderOthersLocks ? null : engine.Locks.AcquireTable(this, space, mode);
    }

    /// <summary>Takes the lock of a row or a unique key, unless the whole table is this transaction's.</summary>
    private Task? LockKey(Space space, uint indexId, ulong hash, RowLockMode mode = RowLockMode.NoKeyUpdate)
    {
        Register();
        return IsUnderOthersLocks || (TableModes(space.State) & TableLock.Bit(TableLockMode.Exclusive)) != 0
            ? null
            : engine.Locks.AcquireRow(this, new LockKey(space.Id, indexId, hash), mode, RowLockUse);
    }

    private void Register()
    {
        if (HolderIndex < 0)
        {
            engine.RegisterHolder(this);
        }
    }

    /// <summary>Locks the row of a key and finds its newest version; Gone or, in REPEATABLE READ, Conflict when it is not the one that was seen.</summary>
    private WriteResult LockExisting(SpaceOverlay overlay, byte* firstKeyValue, in Probe probe, bool isShown, out nint row, RowLockMode mode = RowLockMode.NoKeyUpdate)
    {
        row = 0;
        Space space = overlay.Space;
        RowTree primary = space.Primary!;
        ulong hash = primary.Key.HashKey(firstKeyValue);
        if (LockKey(space, 0, hash, mode) is { } wait)
        {
            return MustWait(wait);
        }

        nint own = overlay.Touched.Find(in probe);
        if (own != 0)
        {
            if (isShown)
            {
                NoteReadOfOwn();
            }

            row = SpaceOverlay.IsTombstone(own) ? 0 : own;
            return row == 0 ? new WriteResult(WriteOutcome.Gone) : default;
        }

        row = primary.Find(in probe);
        if (isShown)
        {
            NoteReadOfKey(space, hash);
        }
        else
        {
            NoteReadToWrite(space, hash);
        }

        if (isolation != IsolationLevel.ReadCommitted && RowTree.Find(View.RootOf(primary), primary.Key, in probe) != row)
        {
            row = 0;
            return new WriteResult(WriteOutcome.Conflict);
        }

        return row == 0 ? new WriteResult(WriteOutcome.Gone) : default;
    }

    private static nint Latest(Space space, SpaceOverlay? overlay, in Probe probe)
    {
        nint own = overlay?.Touched.Find(in probe) ?? 0;
        return own == 0 ? space.Primary!.Find(in probe) : SpaceOverlay.IsTombstone(own) ? 0 : own;
    }

    /// <summary>Checks that a key is full and makes a probe of it; returns its first value.</summary>
    private static byte* FullKey(Space space, ReadOnlySpan<byte> key, byte* bytes, out Probe probe)
    {
        KeyDef primary = space.Writable().Key;
        int count = primary.CheckKey(key);
        if (count != primary.Own)
        {
            throw new DbException(SqlStates.InternalError, $"primary key of \"{space.Def.Name}\" has {primary.Own} parts, key has {count}");
        }

        byte* first = bytes;
        RawTuple.ArrayHead(ref first);
        probe = primary.ProbeKey(first, count);
        return first;
    }
}
