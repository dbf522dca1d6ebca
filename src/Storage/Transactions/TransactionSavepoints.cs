namespace Picodata.Storage;

/// <summary>The writes and locks of a transaction at one moment between two statements.</summary>
public sealed class TransactionMark
{
    internal int Writes { get; init; }

    internal int Deletions { get; init; }

    internal int RowLocks { get; init; }

    internal int[] TableModes { get; init; } = [];

    /// <summary>See <see cref="WithLocks"/>.</summary>
    internal byte[] LateLocks { get; private init; } = [];

    /// <summary>The same position, with locks that count as taken before it although the transaction has got them later.</summary>
    /// <param name="locks">As <see cref="Transaction.TakeLocks"/> reads them.</param>
    public TransactionMark WithLocks(byte[] locks) =>
        new() { Writes = Writes, Deletions = Deletions, RowLocks = RowLocks, TableModes = TableModes, LateLocks = locks };
}

/// <summary>Savepoints of SQL: the locks that were taken behind one go with it.</summary>
public sealed partial class Transaction
{
    /// <summary>For <see cref="RollbackTo(TransactionMark, bool)"/>; valid until an earlier mark is rolled back to.</summary>
    public TransactionMark Mark()
    {
        lock (engine.Gate)
        {
            int[] modes = new int[HeldTables.Count];
            for (int i = 0; i < modes.Length; i++)
            {
                modes[i] = HeldTables[i].Modes;
            }

            return new TransactionMark
            {
                Writes = journal.Count,
                Deletions = deletions?.Count ?? 0,
                RowLocks = HeldRows.Count,
                TableModes = modes,
            };
        }
    }

    /// <summary>Takes back the writes behind a mark, and frees the locks that were taken there. No statement runs; while one is suspended the locks stay.</summary>
    /// <param name="keepsLocks">The locks stay.</param>
    public void RollbackTo(TransactionMark mark, bool keepsLocks)
    {
        // An error that was caught may tell of the rows that these writes have replaced.
        NoteReadOfOwn();
        RollbackTo(mark.Writes);
        ForgetDeletions(mark.Deletions);
        if (IsSuspended)
        {
            // the suspended statement may stand in an overlay, and goes on under its locks
            return;
        }

        DropEmptyOverlays();

        // A second holder keeps the waiters away from the late locks, which are freed and taken again.
        using Transaction? keeper = mark.LateLocks is [] ? null : new Transaction(engine, IsolationLevel.ReadCommitted, readOnly: false);
        keeper?.TakeLocks(mark.LateLocks, _ => true, claimsRows: false);
        lock (engine.Gate)
        {
            engine.Locks.StopWaiting(this);
            deletedMeanwhile = null;
            if (!keepsLocks)
            {
                engine.Locks.ReleaseRows(this, mark.RowLocks);

                // what a serializable transaction has read still counts, so the table must stay what it is, and where it is
                engine.Locks.ReleaseTables(this, mark.TableModes, keepsShared: isolation == IsolationLevel.Serializable);
            }
        }

        if (keeper is not null)
        {
            TakeLocks(mark.LateLocks, _ => true, claimsRows: false);
        }
    }

    /// <summary>
    /// Behind <see cref="RollbackTo(int)"/>: frees the row locks that were taken behind the last write that is left. For a part of a transaction
    /// whose locks are held in another database too.
    /// </summary>
    public void ReleaseLocksBehindWrites()
    {
        if (IsSuspended)
        {
            return;
        }

        DropEmptyOverlays();
        lock (engine.Gate)
        {
            engine.Locks.StopWaiting(this);
            engine.Locks.ReleaseRows(this, HeldRows.CountBefore(journal.Count));
        }
    }

    /// <summary>An overlay stands for the Write lock of its table, and for the version that this lock keeps.</summary>
    private void DropEmptyOverlays()
    {
        if (overlays is null)
        {
            return;
        }

        foreach ((uint id, SpaceOverlay overlay) in overlays)
        {
            if (overlay.IsEmpty && pending?.ContainsKey(id) != true)
            {
                overlays.Remove(id);
                overlay.Free(engine.Arena);
            }
        }
    }
}
