using Picodata.Core;

namespace Picodata.Storage;

/// <summary>SERIALIZABLE: notes what is read and written of users' tables, and puts it to the <see cref="Certifier"/>.</summary>
public sealed unsafe partial class Transaction
{
    /// <summary>Scans of one statement that are told apart. A further one counts for its whole table.</summary>
    private const int MostScans = 8192;

    /// <summary>In directories that Tarantool wrote, tables of users begin here.</summary>
    private const uint FirstForeignSpace = 512;

    private ReadWriteSet? readWriteSet;

    /// <summary>Cursors of the running statement: how far they go is known at its end.</summary>
    private List<(TableReads Reads, MergedCursor Cursor)>? scans;

    /// <summary>
    /// With SERIALIZABLE and read-only: the transaction is never refused, and writers that would spoil its view are. To be set before it reads.
    /// </summary>
    public bool IsDeferrable { get; set; }

    /// <summary>The transaction has one view for its whole life.</summary>
    public bool KeepsView => isolation != IsolationLevel.ReadCommitted;

    private bool IsCertified => readWriteSet is { IsUndecided: true };

    /// <summary>
    /// For a part of a serializable transaction that writes, here or elsewhere: 40001 unless all that it has read is unchanged. Serializable
    /// transactions that would change it are refused from now on, until this one ends. Nothing of users' tables is read or written afterwards.
    /// </summary>
    public void CertifyPart()
    {
        CheckNotOver();
        CompleteReadWriteSet();
        lock (engine.Gate)
        {
            Certify(isPart: true);
        }
    }

    /// <summary>A certified part was committed by other means than <see cref="Commit()"/>. Does nothing for other transactions.</summary>
    /// <param name="isKnown">False when it only may have been, and nobody will tell.</param>
    public void NoteCommitted(bool isKnown)
    {
        if (readWriteSet is null)
        {
            return;
        }

        lock (engine.Gate)
        {
            if (IsCertified)
            {
                engine.Certifier.Commit(readWriteSet, isKnown);
                readWriteSet = null;
            }
        }
    }

    private static bool IsOfUsers(Space space) =>
        space.Id >= SystemSpaces.FirstUserSpace || (space.Id >= FirstForeignSpace && !space.Def.Name.StartsWith("_pico_", StringComparison.Ordinal));

    private ReadView OpenSerializableView(SharedView? shared)
    {
        lock (engine.Gate)
        {
            ForgetReadWriteSet();
            if (IsReadOnly && IsDeferrable)
            {
                engine.Certifier.BeginSafe();
            }
            else
            {
                readWriteSet = shared is null ? engine.Certifier.Begin() : engine.Certifier.BeginWith(shared.Start!);
            }

            return engine.RentView(shared?.View);
        }
    }

    private void ForgetReadWriteSet()
    {
        if (readWriteSet is null)
        {
            return;
        }

        lock (engine.Gate)
        {
            engine.Certifier.Forget(readWriteSet);
            readWriteSet = null;
        }
    }

    /// <summary>Where reads of a table are noted; null when they are not.</summary>
    private TableReads? ReadsOf(Space space)
    {
        if (readWriteSet is null || !IsOfUsers(space))
        {
            return null;
        }

        if (!readWriteSet.Reads.TryGetValue(space.Id, out TableReads? reads))
        {
            readWriteSet.Reads.Add(space.Id, reads = new TableReads(space));
        }

        reads.NoteVersion(space);
        return reads;
    }

    private MergedCursor NoteScan(Space space, MergedCursor cursor)
    {
        if (ReadsOf(space) is { IsWhole: false } reads)
        {
            (scans ??= []).Add((reads, cursor));
            if (scans.Count > MostScans)
            {
                reads.TakeWhole();
            }
        }

        return cursor;
    }

    /// <summary>Before rows are freed on which cursors may stand.</summary>
    private void EndScans()
    {
        if (scans is null)
        {
            return;
        }

        foreach ((TableReads reads, MergedCursor cursor) in scans)
        {
            if (!reads.IsWhole && cursor.Scanned() is { } range)
            {
                reads.Add(range);
            }
        }

        scans = null;
    }

    /// <summary>
    /// The outcome of a write whose unique key is taken. The row in the way counts as read. When the transaction has seen that the key is free,
    /// no serial order explains a duplicate: that is a conflict.
    /// </summary>
    private WriteResult Duplicate(Space space, SpaceIndex index, byte* data)
    {
        NoteRead(space.State);
        if (ReadsOf(space) is { } reads && index.Tree!.Find(index.Key!.ProbeRow(data, index.Key.Own)) is not 0 and var taken)
        {
            if (FindInView(index.Tree, data) == 0 && (reads.Covers(taken) || scans?.Exists(scan => scan.Reads == reads) == true))
            {
                return new WriteResult(WriteOutcome.Conflict);
            }

            reads.Add(space.Primary!.Key.HashRow(RowArena.Data(taken)));
        }

        return new WriteResult(WriteOutcome.Duplicate, index.Def);
    }

    /// <summary>SERIALIZABLE: a unique key is free only because of a commit that the view does not have.</summary>
    private bool WasFreedMeanwhile(SpaceOverlay overlay, RowTree tree, byte* data) =>
        readWriteSet is not null && FindInView(tree, data) is not 0 and var seen && overlay.Latest(RowArena.Data(seen)) == 0;

    private nint FindInView(RowTree tree, byte* data) => RowTree.Find(View.RootOf(tree), tree.Key, tree.Key.ProbeRow(data, tree.Key.Own));

    /// <summary>Outside of the gate, before <see cref="Certify"/>.</summary>
    private void CompleteReadWriteSet()
    {
        if (readWriteSet is not { IsUndecided: false } set)
        {
            return;
        }

        EndScans();
        foreach (uint altered in (pending ?? []).Keys)
        {
            set.Writes[altered] = TableWrites.Whole;
        }

        foreach ((uint id, SpaceOverlay overlay) in overlays ?? [])
        {
            if (!overlay.IsEmpty && IsOfUsers(overlay.Space) && !set.Writes.ContainsKey(id))
            {
                set.Writes[id] = TableWrites.Of(overlay, View);
            }
        }
    }

    /// <summary>Under the gate; 40001 when the transaction must not commit.</summary>
    private void Certify(bool isPart)
    {
        if (readWriteSet is not { IsUndecided: false } set)
        {
            return;
        }

        set.IsReadOnly = !isPart && set.Writes.Count == 0;
        if (engine.Certifier.Certify(set, isPart) is { } table)
        {
            throw new DbException(
                SqlStates.SerializationFailure,
                "could not serialize access due to read/write dependencies among transactions",
                detail: $"It conflicts with a concurrent transaction in table \"{(CurrentSpace(table) ?? View.Catalog.Find(table))?.Def.Name}\".",
                hint: "run the transaction again");
        }
    }
}
