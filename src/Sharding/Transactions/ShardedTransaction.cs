using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// One transaction over its coordinator's replicaset and others (docs/internals/sharding.md). This class has its life cycle, and leaves
/// views, rows and the commit to the others in this folder.
/// </summary>
internal sealed class ShardedTransaction : IShardedTransaction
{
    private readonly ICoordinator coordinator;
    private readonly Transaction local;
    private readonly TransactionPlaces places;
    private readonly StatementViews views;
    private readonly SpreadReads reads;
    private readonly SpreadLocks locks;
    private readonly SpreadWrites writes;

    /// <summary>Keeps the cut of an adopted block open.</summary>
    private CutLoan? loan;
    private bool isOver;

    /// <param name="local">Its part at the coordinator.</param>
    public ShardedTransaction(ICoordinator coordinator, Transaction local, IsolationLevel isolation)
    {
        (this.coordinator, this.local, places) = (coordinator, local, new TransactionPlaces(coordinator, local, isolation));
        views = new StatementViews(coordinator, local, places);
        var router = new WriteRouter(coordinator, local, places, views);
        reads = new SpreadReads(coordinator, local, places, views, router);
        locks = new SpreadLocks(coordinator, local, places, views, router);
        writes = new SpreadWrites(coordinator, local, places, views, router, locks);
    }

    /// <summary>Set this before the commit if the transaction changes a map.</summary>
    public bool ChangesMap { get; set; }

    public RowMoves Moves => field ??= new RowMoves(coordinator.RequireHome(), local, places, views);

    public bool HasViewsForLife => views.AreOpenForLife;

    public bool HasWrites => places.HasWrites;

    public IReadOnlyList<PlaceFigures> Figures => [.. places.Statement.Meters?.Values.Select(meter => meter.Figures) ?? []];

    /// <summary>For one statement of a block, at an owner whose part has the view of this cut.</summary>
    public static ShardedTransaction InSnapshot(ICoordinator coordinator, Transaction local, long cut)
    {
        var transaction = new ShardedTransaction(coordinator, local, IsolationLevel.RepeatableRead);
        transaction.views.UseSnapshot(cut);
        return transaction;
    }

    public ValueTask BeginStatementAsync(IReadOnlyList<ShardAccess> accesses, bool readsHome, CancellationToken cancel)
    {
        CheckNotOver();
        places.BeginStatement(cancel);
        places.Locks.BeginStatement();
        return views.OpenAsync([.. accesses.Where(access => access.NeedsView)], readsHome);
    }

    public ExportedViews ExportViews(long number) => views.Export(NoCut.Exported(number));

    public async ValueTask ImportViewsAsync(ExportedViews exported, CancellationToken cancel)
    {
        places.BeginStatement(cancel);
        await views.ImportAsync(exported).ConfigureAwait(false);
        places.EndStatement();
    }

    public void EndStatement() => places.EndStatement();

    public void RollbackStatement() => places.EndStatement(takesBack: true);

    public void Suspend() => places.Suspend();

    public void Resume() => places.Resume();

    public int Savepoint() => places.Savepoint();

    public void Release(int savepoint) => places.Release(savepoint);

    public void RollbackTo(int savepoint) => places.RollbackTo(savepoint);

    public void Measure() => places.Statement.Meters = new SortedDictionary<string, PlaceMeter>(StringComparer.Ordinal);

    public bool TryGet(SpreadTable table, uint indexId, ReadOnlySpan<byte> key, out ReadOnlySpan<byte> tuple) =>
        reads.TryGet(table, indexId, key, out tuple);

    public bool TryGetLatest(SpreadTable table, uint indexId, ReadOnlySpan<byte> key, out ReadOnlySpan<byte> tuple) =>
        reads.TryGetLatest(table, indexId, key, out tuple);

    public IndexCursor OpenCursor(SpreadTable table, uint indexId, in KeyRange range, bool descending) =>
        reads.OpenCursor(table, indexId, in range, descending);

    public bool CanLookUp(SpreadTable table) => reads.CanLookUp(table);

    public IKeyedRows LookUp(SpreadTable table, uint indexId, IReadOnlyList<ReadOnlyMemory<byte>> keys) =>
        reads.LookUp(table, indexId, keys);

    public int FindMissing(SpreadTable table, uint indexId, IReadOnlyList<ReadOnlyMemory<byte>> keys) =>
        reads.FindMissing(table, indexId, keys);

    public void ConfirmViews(IReadOnlyList<SpreadTable> tables) => reads.ConfirmViews(tables);

    public void TryDefinition(SpreadTable table) => reads.TryDefinition(table);

    public void DraftIndex(SpreadTable table, ReadOnlyMemory<byte> indexRow) => reads.DraftIndex(table, indexRow);

    public bool AreTogether(IReadOnlyList<SpreadTable> tables) => reads.AreTogether(tables);

    public ExchangePlaces? PlacesOfExchange(IReadOnlyList<SpreadTable> tables) => reads.PlacesOfExchange(tables);

    public IReadOnlyList<IndexCursor> Run(
        IReadOnlyList<SpreadTable> tables, ShardAccess? only, ReadOnlyMemory<byte> fragment, Func<IndexCursor> atHome) =>
        reads.Run(tables, only, fragment, atHome);

    public IReadOnlyList<IndexCursor> Run(
        ExchangePlaces places, Func<int, byte[]> fragmentFor, Func<byte[], IndexCursor> atHome, bool isHeld) =>
        reads.Run(places, fragmentFor, atHome, isHeld);

    public WriteResult LockRow(SpreadTable table, ReadOnlySpan<byte> primaryKey, out ReadOnlySpan<byte> tuple) =>
        locks.Lock(table, primaryKey, new RowLocking(RowLockMode.NoKeyUpdate, AsFound: false), waits: true, out tuple);

    public WriteResult LockFound(
        SpreadTable table, ReadOnlySpan<byte> primaryKey, RowLockMode mode, bool waits, out ReadOnlySpan<byte> tuple) =>
        locks.Lock(table, primaryKey, new RowLocking(mode, AsFound: true), waits, out tuple);

    public WriteResult LockAllFound(
        SpreadTable table, IReadOnlyList<ReadOnlyMemory<byte>> keys, RowLockMode mode, out IReadOnlyList<ReadOnlyMemory<byte>> tuples,
        bool deletes) => locks.LockAllFound(table, keys, mode, out tuples, deletes);

    public Task? ShareKey(SpreadTable table, ReadOnlySpan<byte> primaryKey, out ReadOnlySpan<byte> latest) =>
        locks.Lock(table, primaryKey, RowLocking.ForKey, waits: true, out latest).Wait;

    public Task? ShareKeys(SpreadTable table, IReadOnlyList<ReadOnlyMemory<byte>> keys, out bool[] exist) =>
        locks.ShareKeys(table, keys, out exist);

    public List<IUnsentRows> Unsent => places.Statement.Unsent;

    public WriteResult Insert(SpreadTable table, ReadOnlySpan<byte> tuple) => writes.Insert(table, tuple);

    public WriteResult InsertAll(SpreadTable table, IReadOnlyList<ReadOnlyMemory<byte>> tuples, out int done) =>
        writes.InsertAll(table, tuples, out done);

    public Task? UpsertAll(SpreadTable table, IReadOnlyList<ReadOnlyMemory<byte>> tuples, UpsertRule rule, out UpsertOutcome[] outcomes) =>
        writes.UpsertAll(table, tuples, rule, out outcomes);

    public WriteResult Update(SpreadTable table, ReadOnlySpan<byte> oldPrimaryKey, ReadOnlySpan<byte> newTuple) =>
        writes.Update(table, oldPrimaryKey, newTuple);

    public WriteResult UpdateAll(
        SpreadTable table, IReadOnlyList<ReadOnlyMemory<byte>> keys, IReadOnlyList<ReadOnlyMemory<byte>> tuples, out int done) =>
        writes.UpdateAll(table, keys, tuples, out done);

    public WriteResult Delete(SpreadTable table, ReadOnlySpan<byte> primaryKey, bool isMove = false) =>
        writes.Remove(table, isMove ? BranchWrite.MoveOut : BranchWrite.Delete, primaryKey);

    public void Settle() => writes.Settle();

    public bool BringHome(SpreadTable table, bool mayDrop)
    {
        bool drops = mayDrop && !places.MayHaveWritten(table.SpaceId);
        if (!drops)
        {
            Moves.BringHome(table);
        }

        ChangesMap = true;
        Moves.DeleteMap(table);
        return drops;
    }

    public bool TryAdoptSnapshot(long cut)
    {
        if ((loan = coordinator.RequireHome().Loans.Keep(cut)) is null)
        {
            return false;
        }

#if PLANTED_BUGS
        if (!PlantedBugs.AdoptsWithNewView)
#endif
        {
            local.RenewView(loan.Moment.Home!.View);
        }

        views.UseSnapshot(cut);
        return true;
    }

    public async Task<IAdoptedPart> AdoptAsync(
        string owner, Guid block, int statements, IReadOnlyList<int> savepoints, CancellationToken cancel)
    {
        places.Statement.Cancel = cancel;
        Place place = await places.GetAsync(owner).ConfigureAwait(false);
        IReadOnlyList<AdoptedStage> stages =
            await place.AskAsync(branch => branch.AdoptAsync(block, statements, savepoints)).ConfigureAwait(false);
        (places.Locks.Admit(place).IsUsed, place.HasView) = (true, places.KeepsViews);
        return new AdoptedPart(local, place, stages);
    }

    public async ValueTask<long> CommitAsync()
    {
        CheckNotOver();
        places.Locks.StopWaiting();
        EndStatement();
        isOver = true;
        try
        {
            Coordinator home = coordinator.RequireHome();
            var commit = new HomeCommit(home, local, places, ChangesMap);
            Place[] written = commit.FindNeeded();
            if (!HasWrites && !local.HasWrites)
            {
                // Nothing is to be decided. An answer proves that the row locks were held until now.
                await Task.WhenAll(written.Select(place => place.AskAsync(branch => branch.ProgressAsync()))).ConfigureAwait(false);
                written = [];
            }

            return await (places.IsSerializable
                ? new SerializableCommit(home, local, places, commit).RunAsync(written, views.EarlierCommits, ChangesMap)
                : commit.RunAsync(written)).ConfigureAwait(false);
        }
        finally
        {
            End();
            local.ReleaseLocks();
        }
    }

    public async Task GiveUpWritesAsync(Action<ReadOnlyMemory<byte>> take, CancellationToken cancel)
    {
        await BeginStatementAsync([], readsHome: false, cancel).ConfigureAwait(false);
        Place[] parts = [.. places.All.Where(place => place.IsNeeded).Select(place => views.PlaceOf(place.Owner.Name, needsView: false))];
        foreach (Place place in parts.Where(place => place.Ticket != 0))
        {
            await foreach (ReadOnlyMemory<byte> page in RowPages.ScanAsync(place, branch => branch.RowLocksAsync()).ConfigureAwait(false))
            {
                local.TakeLocks(page.Span, _ => true);
            }
        }

        // An operation that has looked at the home too early must meet the branches' locks. The next requests prove that these stood.
        await coordinator.Locks.DrainAsync(cancel).ConfigureAwait(false);
        foreach (Place place in parts)
        {
            await foreach (ReadOnlyMemory<byte> page in RowPages.ScanAsync(place, branch => branch.WritesAsync()).ConfigureAwait(false))
            {
                take(page);
            }
        }

        Detach();
        loan?.Dispose();
        places.Clear();
    }

    /// <summary>Leaves its branches and its local part to the caller. Returns the tables that it may have written in branches.</summary>
    public SpreadTable[] Detach()
    {
        places.Locks.End();
        EndStatement();
        isOver = true;
        return [.. places.UsedTables.Values];
    }

    public void Rollback()
    {
        if (!isOver)
        {
            isOver = true;
            End();
        }
    }

    public void Dispose() => Rollback();

    /// <summary>Rolls back whatever is not committed.</summary>
    private void End()
    {
        loan?.Dispose();
        places.Locks.End();
        places.EndAll();
        local.Rollback();
    }

    private void CheckNotOver()
    {
        if (isOver)
        {
            throw new InvalidOperationException("the transaction is over");
        }
    }
}
