using System.Collections.Concurrent;
using Picodata.Core;

namespace Picodata.Storage;

/// <summary>
/// All tables in memory. Life: construct; <see cref="LoadSnapshotRow"/>*; <see cref="FinishSnapshot"/>;
/// <see cref="ApplyRecovered"/>*; <see cref="FinishRecovery"/>; <see cref="Start"/>; then transactions.
/// Recovery calls come from one thread. A new directory does the same with the bootstrap rows as its snapshot.
///
/// Invariants:
/// N1 committed state (catalog, trees, sequences, locks) changes only under <see cref="Gate"/>, one commit after another, each as a whole;
/// N2 rows that a commit replaced live until the commit is released, so that it can be taken back exactly;
/// N3 after commits were taken back, no transaction that was open then can commit writes, and no view that was open then can be
///    shown (<see cref="Generation"/>).
/// </summary>
internal sealed partial class Engine : IDisposable
{
    /// <summary>Replaced rows that one commit or closed view frees at most.</summary>
    private const int DrainAtOnce = 512, MuchReleased = 8 * DrainAtOnce;

    private readonly RootTable roots = new(256);
    private readonly Stack<int> freeSlots = [];
    private readonly List<int> retiredSlots = [];
    private readonly ConcurrentQueue<CommitUndo> released = new();
    private readonly Stack<CommitUndo> spareUndo = [];
    private readonly Stack<ReadView> spareViews = [];
    private CommitUndo? draining;
    private int drained;
    private readonly Queue<(nint Row, long Sequence)> graveyard = [];
    private readonly Epochs epochs;
    private readonly int maxTupleSize;
    private int usedSlots;
    private long appliedLsn;
    private long generation;
    private long releasedSteps;
    private long holderSequence;
    private Catalog catalog;
    private ICommitLog? log;

    /// <param name="memoryLimit">Bytes of rows and indexes; recovery is not refused by it.</param>
    /// <param name="maxTupleSize">Largest row in bytes.</param>
    public Engine(long memoryLimit, int maxTupleSize)
    {
        Room = new RowRoom(Arena, FreeReplaced, () => Catalog.SystemBytes) { Limit = memoryLimit };
        this.maxTupleSize = maxTupleSize;
        epochs = new Epochs(Arena);
        Alteration = new SpaceAlteration(Arena, new PrivateVersions(Arena));
        Sequences = new SequenceTable(this);
        catalog = new Catalog(0, []);
        DefineCoreSpaces();
    }

    /// <summary>The one engine lock: all changes of committed state happen under it. Never held while waiting for anything.</summary>
    public Lock Gate { get; } = new();

    public RowRoom Room { get; }

    /// <inheritdoc cref="StorageEnvironment.WorkMemory"/>
    public MemoryShare WorkMemory { get; init; } = MemoryShare.Free;

    /// <summary>Bytes of rows and indexes in use.</summary>
    public long UsedMemory => Arena.UsedBytes;

    /// <summary>Largest row in bytes.</summary>
    internal int MaxTupleSize => maxTupleSize;

    /// <summary>Number that the newest applied commit got from <see cref="ICommitLog.Append"/>.</summary>
    public long AppliedLsn => Volatile.Read(ref appliedLsn);

    /// <summary>The newest committed schema.</summary>
    public DatabaseSchema Schema => Catalog.Schema;

    internal Catalog Catalog => Volatile.Read(ref catalog);

    internal RowArena Arena { get; } = new();

    internal LockTable Locks { get; } = new();

    internal Certifier Certifier { get; } = new();

    /// <summary>What reads of single rows have to wait for.</summary>
    internal KeyLsns KeyLsns { get; } = new();

    internal SpaceAlteration Alteration { get; }

    internal SequenceTable Sequences { get; }

    /// <summary>How often commits were taken back.</summary>
    internal long Generation => Volatile.Read(ref generation);

    /// <summary>Under the gate: the epoch of the nodes and rows that are written now.</summary>
    internal long WriteEpoch => epochs.WriteEpoch;

    internal bool IsStarted => log is not null;

    /// <summary>From here on transactions may write.</summary>
    /// <param name="log">Where commits go.</param>
    /// <param name="appliedLsn">LSN that recovery reached.</param>
    public void Start(ICommitLog log, long appliedLsn)
    {
        lock (Gate)
        {
            this.appliedLsn = appliedLsn;
            this.log = log;
            Alteration.BuildsSecondary = true;
        }
    }

    /// <summary>Where commits go; null before <see cref="Start"/>.</summary>
    internal ICommitLog? Log => log;

    /// <summary>O(1) image of all spaces at the newest applied commit, for checkpoints and hot reads.</summary>
    public ReadView OpenReadView()
    {
        lock (Gate)
        {
            var view = new ReadView(this, roots.RentCopy());
            Open(view);
            return view;
        }
    }

    /// <summary>The commit is durable: what it replaced may go. Cheap, takes no lock; any thread.</summary>
    public void Release(CommitUndo undo)
    {
        Interlocked.Add(ref releasedSteps, undo.Count);
        released.Enqueue(undo);
    }

    /// <summary>Large commits have replaced more than small ones have freed since.</summary>
    public bool HasMuchReleased => Interlocked.Read(ref releasedSteps) >= MuchReleased;

    /// <summary>
    /// Frees a piece of what durable commits have replaced, unless somebody has the gate or a reader wants it: false then. A statement that finds the memory full can free it too, but not what was made before its own view: of that nobody knows any more whether it sees it.
    /// </summary>
    public bool TryFreeReleased()
    {
        if (HasWaitingReaders || !Gate.TryEnter())
        {
            return false;
        }

        try
        {
            DrainReleased(DrainAtOnce);
            return true;
        }
        finally
        {
            Gate.Exit();
        }
    }

    /// <summary>
    /// Takes applied commits back. Under the gate it calls <paramref name="takeNewestFirst"/>, which empties the log's queue of everything
    /// that is not and will not be written, and undoes them in that order (newest first). Transactions that are open now
    /// cannot commit writes any more (40001), and what they read cannot be shown.
    /// </summary>
    public void Undo(Func<IReadOnlyList<CommitUndo>> takeNewestFirst)
    {
        lock (Gate)
        {
            IReadOnlyList<CommitUndo> commits = takeNewestFirst();
            if (commits.Count == 0)
            {
                return;
            }

            Volatile.Write(ref generation, generation + 1);
            int catalogChanges = commits.Count(ChangesCatalog);
            foreach (CommitUndo undo in commits)
            {
                TakeBack(undo, buriesRows: true);
            }

            KeyLsns.TakeBack(appliedLsn);
            Sequences.FollowUndo();
            Volatile.Write(ref foreignCatalogChanges, foreignCatalogChanges + catalogChanges);
        }
    }

    /// <summary>
    /// Before a clean stop or never: logs the exact last values of sequences that had values logged ahead, so that no numbers are skipped.
    /// </summary>
    public void FlushSequences()
    {
        lock (Gate)
        {
            Sequences.LogExactValues();
        }
    }

    /// <summary>Rows and bytes of a space.</summary>
    /// <remarks>Beside a large commit the figures are those of some moment within it.</remarks>
    public SpaceStatistics Statistics(uint spaceId)
    {
        using (EnterToRead())
        {
            return Catalog.Find(spaceId) is not { } space
                ? default
                : new SpaceStatistics(
                    space.Primary?.Count ?? 0,
                    space.State.RowBytes,
                    space.IndexBytes,
                    space.State.Writes);
        }
    }

    public void Dispose()
    {
        lock (Gate)
        {
            Arena.Dispose();
        }
    }

    /// <summary>As <see cref="OpenReadView"/>, for transactions: the object may have been used before, and goes back by <see cref="ReturnView"/>. With <paramref name="same"/> it copies that open view.</summary>
    internal ReadView RentView(ReadView? same = null)
    {
        using ReadersTurn turn = EnterToRead();
        ReadView view = spareViews.TryPop(out ReadView? spare) ? spare : new ReadView(this, new RootTable(0));
        if ((same ?? turn.Lent) is { } shown)
        {
            view.FillAs(shown);
            Epochs.OpenBefore(view, shown);
        }
        else
        {
            Open(view);
        }

        return view;
    }

    /// <summary>Closes a rented view; the caller forgets it.</summary>
    internal void ReturnView(ReadView view)
    {
        using (ReadersTurn turn = EnterToRead())
        {
            Close(view, turn.Lent is null ? DrainAtOnce : 0);
            if (view.Garbage.Count == 0 && spareViews.Count < 256)
            {
                spareViews.Push(view);
                view = null!;
            }
        }

        FreeGarbage(view);
        Arena.RemoveReader();
    }

    internal void CloseView(ReadView view)
    {
        lock (Gate)
        {
            if (!view.IsOpen)
            {
                return;
            }

            Close(view, DrainAtOnce);
            roots.Return(view.Roots); // The view itself is not used again, because its owner may dispose of it twice.
        }

        FreeGarbage(view);
        Arena.RemoveReader();
    }

    /// <summary>Outside of the gate: frees what closing a view left, and dropped trees.</summary>
    internal void FreeGarbage(ReadView? view)
    {
        if (view is { Garbage.Count: > 0 })
        {
            epochs.FreeAll(view.Garbage);
        }

        epochs.FreeDropped();
    }

    /// <summary>Under the gate: a transaction begins to hold locks or wait for them.</summary>
    internal void RegisterHolder(Transaction transaction)
    {
        transaction.HolderSequence = ++holderSequence;
        Locks.Register(transaction);
    }

    /// <summary>Throws 53200 when a row of this length does not fit any more, 54000 when it is too long.</summary>
    /// <param name="writer">Null for the record of a prepared part. That and the commit of a prepared transaction need no gap.</param>
    internal void CheckRoom(uint spaceId, int length, Transaction? writer = null)
    {
        // The primary that has prepared a row may have had a higher limit.
        bool isPromised = writer is { IsUnderOthersLocks: true } or { RowLockUse: RowLockUse.Seize };
        if (length > maxTupleSize && !isPromised)
        {
            throw new DbException(
                SqlStates.ProgramLimitExceeded,
                $"row is too long: {length} bytes, at most {maxTupleSize} are allowed",
                hint: "memtx.max_tuple_size sets the limit");
        }

        int size = RowArena.BlockSize(length);
        Room.Require(spaceId, size);
        if (spaceId >= SystemSpaces.FirstUserSpace && writer is not null && !isPromised)
        {
            Room.RequireGap(size);
        }
    }

    private void FreeReplaced()
    {
        DrainReleased(int.MaxValue);
        epochs.FreeDropped();
    }

    private void Open(ReadView view)
    {
        view.Fill(catalog, appliedLsn, generation, roots, usedSlots);
        epochs.Open(view);
    }

    /// <param name="drained">Replaced rows to free besides; none on loan.</param>
    private void Close(ReadView view, int drained)
    {
        view.MarkClosed();
        epochs.Close(view);
        if (drained > 0)
        {
            DrainReleased(drained);
        }
    }

    /// <summary>
    /// Under the gate: frees what durable commits replaced, a bounded number of rows, so that nobody pays for another's large commit.
    /// </summary>
    private void DrainReleased(int budget)
    {
        while (budget > 0 && (draining is not null || released.TryDequeue(out draining)))
        {
            CommitUndo steps = draining;
            ReadView? keeper = epochs.NewestBefore(steps.Epoch);
            while (drained < steps.Count && budget-- > 0)
            {
                CommitUndo.Step step = steps[drained++];
                if (step.Kind == CommitUndo.StepKind.Schema)
                {
                    RetireReplaced(step.Change!, steps.Epoch);
                }
                else if (step.Old != 0)
                {
                    epochs.RetireRow(step.Old, keeper);
                }
            }

            if (drained == steps.Count)
            {
                Interlocked.Add(ref releasedSteps, -drained);
                Recycle(draining);
                draining = null;
                drained = 0;
            }
        }

        while (graveyard.TryPeek(out (nint Row, long Sequence) dead) && !IsHeldSince(dead.Sequence))
        {
            epochs.RetireRow(graveyard.Dequeue().Row);
        }
    }

    private bool IsHeldSince(long sequence) => Locks.Holders.Any(holder => holder.HolderSequence <= sequence);

    /// <summary>The change of a space is durable: trees of the old version that the new one does not share go.</summary>
    private void RetireReplaced(SchemaStep change, long epoch)
    {
        if (change.Before is not { } before)
        {
            return;
        }

        foreach (SpaceIndex index in before.Indexes)
        {
            if (index.Tree is { } tree && change.After?.Has(tree) != true)
            {
                Retire(tree, withRows: change.DropsRows && ReferenceEquals(tree, before.Primary), epoch);
            }
        }
    }

    private void Recycle(CommitUndo undo)
    {
        undo.Clear();
        if (spareUndo.Count < 64)
        {
            spareUndo.Push(undo);
        }
    }

    /// <summary>Makes a version of a space the current one.</summary>
    private void Adopt(uint spaceId, Space? space)
    {
        foreach (SpaceIndex index in space?.Indexes ?? [])
        {
            if (index.Tree is { Slot: < 0 } tree)
            {
                tree.Attach(roots, TakeSlot(), epochs);
            }
        }

        Volatile.Write(ref catalog, catalog.With(spaceId, space));
    }

    private int TakeSlot()
    {
        if (!epochs.HasViews)
        {
            retiredSlots.ForEach(freeSlots.Push);
            retiredSlots.Clear();
        }

        if (freeSlots.TryPop(out int slot))
        {
            return slot;
        }

        if (usedSlots == roots.Capacity)
        {
            roots.Grow(usedSlots * 2);
        }

        return usedSlots++;
    }

    /// <summary>
    /// A tree leaves the newest version. Views that are open find their root by its slot, so that is used again only when there are none.
    /// </summary>
    private void Retire(RowTree tree, bool withRows, long epoch)
    {
        if (tree.Slot >= 0)
        {
            retiredSlots.Add(tree.Slot);
        }

        epochs.RetireTree(tree.TakeNodes(), withRows, epoch);
    }
}
