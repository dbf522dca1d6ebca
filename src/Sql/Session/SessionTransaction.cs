using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>
/// The transaction of a session: one that ends with its message, or a block that BEGIN has opened. One after the other lives in the same object.
///
/// Storage's transaction is the part of it that is here. Beside it stand its parts at other places, from the first statement that needs one (docs/internals/sharding.md).
///
/// 1. At most one statement is open, beside those that are suspended, between <see cref="BeginStatement"/> and <see cref="EndStatement"/> or <see cref="RollbackStatement"/>.
/// 2. What was shown to the client, and what was committed, is durable before the client is told of it: who answers awaits <see cref="WaitDurableAsync"/> first.
/// 3. An error in a block leaves it failed, with what its savepoints hold; an error outside of one leaves nothing.
/// Used by one thread at a time.
/// </summary>
internal sealed class SessionTransaction(SqlEngine engine, SessionSettings settings, EvaluationContext evaluation, SessionPath path)
{
    private sealed record SavepointEntry(string Name, long Stamp, TransactionMark Storage, int Elsewhere, int Settings, int AuditedChanges)
    {
        public bool HasUserChanges { get; init; }

        public TransactionCharacteristics Modes { get; init; }

        public int Channels { get; init; }
    }

    private readonly List<SavepointEntry> savepoints = [];
    private readonly List<AuditEvent> auditedChanges = [];

    /// <summary><see cref="WaitsForOwners"/> of each suspended statement, and the mark of <see cref="Channels"/> at its beginning.</summary>
    private readonly Stack<(bool WaitsForOwners, int Channels)> suspended = [];
    private CatalogState? own;
    private DbException? loss;
    private bool isStatementOpen;
    private bool hasCheckedMembers;
    private int channelsAtStatement;
    private TransactionCharacteristics? modes;
    private (int OfSettings, TransactionCharacteristics Modes) defaults = (-1, default);

    /// <summary>Everything shown to the client so far rests on commits up to here.</summary>
    private long shownLsn;

    /// <summary>LSN that a commit of ours has to become durable at.</summary>
    private long committedLsn;

    /// <summary>The newest transaction has committed something, or may have. Otherwise a failed wait can be answered with 40001.</summary>
    private bool mayHaveCommitted;

    /// <summary>What the client is told next is what the cluster has decided, and nothing of this database's rows: true whatever becomes of this instance.</summary>
    private bool restsOnClusterOnly;

    /// <summary>Storage's transaction; null while nothing has been read or written.</summary>
    public Transaction? Storage { get; private set; }

    /// <summary>Its parts at other places; null as long as no statement needed any.</summary>
    public IShardedTransaction? Elsewhere { get; private set; }

    /// <summary>What LISTEN and NOTIFY have said in it is taken back with its statements and savepoints.</summary>
    public required SessionChannels Channels { get; init; }

    /// <summary>Its session runs direct statements: it may write where other sessions only read.</summary>
    public bool IsDirect { get; init; }

    public bool IsStatementOpen => isStatementOpen;

    /// <summary>BEGIN was said.</summary>
    public bool InBlock { get; private set; }

    /// <summary>Only the end of the block is accepted.</summary>
    public bool IsFailed { get; private set; }

    /// <summary>The session's defaults until the transaction begins, or is given others.</summary>
    public TransactionCharacteristics Modes
    {
        get => modes ?? DefaultModes();
        set => modes = value;
    }

    /// <summary>It has begun, or was given modes: it has to be ended.</summary>
    public bool HasBegun => modes is not null;

    public bool IsReadOnly => Modes.IsReadOnly;

    public IsolationLevel Isolation => Modes.Isolation;

    /// <summary>
    /// Grows with each transaction and each savepoint of the session. Cursors and locks carry the stamp under which they came: a rollback takes
    /// those from the stamp of its savepoint on.
    /// </summary>
    public long Stamp { get; private set; }

    /// <summary>The <see cref="Stamp"/> with which the transaction began.</summary>
    public long FirstStamp { get; private set; }

    /// <summary>Name of the newest savepoint; null when there is none.</summary>
    public string? LastSavepoint => savepoints.Count > 0 ? savepoints[^1].Name : null;

    /// <summary>It has changed the catalog.</summary>
    public bool HasDdl { get; private set; }

    /// <summary>It has named a restore point, which needs a mark on a sharded cluster.</summary>
    public bool HasRestorePoint { get; set; }

    /// <summary>It has changed users or rights: nobody else can, until it ends.</summary>
    public bool HasUserChanges { get; set; }

    /// <summary>Users and rights as they are now, whatever moment the transaction reads, with what it has changed itself.</summary>
    public UserCatalog Users => HasUserChanges ? Catalog.Users : engine.State.Users;

    /// <summary>It has changed parameters of ALTER SYSTEM.</summary>
    public bool HasChangedParameters { get; set; }

    /// <summary>The open statement may wait for other instances.</summary>
    public bool WaitsForOwners { get; set; }

    /// <summary>Counts the session's transactions.</summary>
    public long Number { get; private set; }

    /// <summary>Microseconds since 2000; null when none is open.</summary>
    public long? StartedAt => Storage is null ? null : evaluation.TransactionTimestamp;

    /// <summary>True when an implicit transaction has to be ended behind its message.</summary>
    public bool IsImplicitlyOpen => !InBlock && Storage is not null;

    // ---- beginning

    /// <summary>What is done from here on ends together, in the modes that are set.</summary>
    public void OpenBlock()
    {
        InBlock = true;
        modes = Modes;
        evaluation.TransactionTimestamp = evaluation.StatementTimestamp;
    }

    /// <summary>Opens a block that was begun at another instance.</summary>
    /// <param name="storage">Where its statements have run, to be given back by <see cref="HandOver"/>; null at the home.</param>
    public void OpenBlock(BlockState block, Transaction? storage = null)
    {
        modes = Modes with { IsReadOnly = block.IsReadOnly ?? IsReadOnly };
        OpenBlock();
        Storage = storage;
        if (storage is not null || block.Parts.Count > 0)
        {
            evaluation.TransactionTimestamp = (block.StartedAt.UtcTicks - EvaluationContext.Epoch.Ticks) / TimeSpan.TicksPerMicrosecond;
        }
    }

    /// <summary>Storage's transaction, begun when there is none.</summary>
    public Transaction Ensure()
    {
        if (Storage is { } present)
        {
            return present;
        }

        if (!InBlock)
        {
            modes = Modes;
            evaluation.TransactionTimestamp = evaluation.StatementTimestamp;
        }

        mayHaveCommitted = committedLsn != 0 || restsOnClusterOnly;
        restsOnClusterOnly = false;
        Number++;
        Storage = engine.Database.BeginTransaction(Isolation, IsReadOnly);
        Storage.IsDeferrable = Modes.IsDeferrable;
        return Storage;
    }

    /// <summary>The modes of a transaction that says nothing about them.</summary>
    private TransactionCharacteristics DefaultModes()
    {
        if (defaults.OfSettings != settings.Version)
        {
            bool isReadOnly = (engine.IsStandby && !IsDirect) || settings.GetBool("default_transaction_read_only");
            defaults = (settings.Version, new(settings.Get("default_transaction_isolation"), isReadOnly, settings.GetBool("default_transaction_deferrable")));
        }

        return defaults.Modes;
    }

    // ---- statement by statement

    public Transaction BeginStatement()
    {
        Transaction current = Ensure();
        current.BeginStatement();
        channelsAtStatement = Channels.Mark;
        isStatementOpen = true;
        if (engine.IsStandby)
        {
            // definitions change without locks here: the statement keeps to those of its rows
            current.OpenView();
        }

        return current;
    }

    /// <summary>Does nothing when no statement is open.</summary>
    public void EndStatement()
    {
        if (isStatementOpen)
        {
            isStatementOpen = false;
            Storage!.EndStatement();
            Elsewhere?.EndStatement();
            WaitsForOwners = false;
            shownLsn = Math.Max(shownLsn, Storage.ReadLsn);
        }
    }

    /// <summary>Does nothing when no statement is open.</summary>
    public void RollbackStatement()
    {
        if (isStatementOpen)
        {
            isStatementOpen = false;
            Storage!.RollbackStatement();
            Elsewhere?.RollbackStatement();
            Channels.RollbackTo(channelsAtStatement);
            WaitsForOwners = false;
        }
    }

    /// <summary>The parts at other places, begun when there are none.</summary>
    public IShardedTransaction EnsureElsewhere(IShards shards)
    {
        if (Elsewhere is null)
        {
            Elsewhere = shards.Begin(Ensure(), Isolation);
            for (int i = 0; i < suspended.Count; i++)
            {
                Elsewhere.Suspend();
            }
        }

        return Elsewhere;
    }

    /// <inheritdoc cref="Transaction.Suspend"/>
    public void Suspend(uint[]? spaces, bool sharesView)
    {
        Storage!.Suspend(spaces, sharesView);
        Elsewhere?.Suspend();
        suspended.Push((WaitsForOwners, channelsAtStatement));
        (isStatementOpen, WaitsForOwners) = (false, false);
    }

    /// <summary>The statement that was suspended last is the open one again.</summary>
    public void Resume()
    {
        try
        {
            // it would load a catalog without what has been changed inside of it
            _ = HasDdl ? Catalog : null;
        }
        finally
        {
            Storage!.Resume();
            Elsewhere?.Resume();
            (isStatementOpen, (WaitsForOwners, channelsAtStatement)) = (true, suspended.Pop());
        }
    }

    /// <summary>Before a statement reaches rows at other places: 0A000 when one of them may not know the isolation level.</summary>
    public void CheckMembers()
    {
        if (Isolation == IsolationLevel.Serializable && !hasCheckedMembers)
        {
            MemberVersions.Require(Storage!, "SERIALIZABLE on tables that are sharded over several replicasets");
            hasCheckedMembers = true;
        }
    }

    // ---- the catalog that it sees

    /// <summary>The catalog that the next statement sees.</summary>
    public CatalogState Catalog => path.See(WholeCatalog);

    private CatalogState WholeCatalog
    {
        get
        {
            // the view of a whole transaction is opened by its first query: not by LOCK TABLE or SAVEPOINT
            if (Storage is not { } current || (current is { KeepsView: true, HasView: false } && !isStatementOpen))
            {
                return engine.State;
            }

            long version = current.Schema.Version;
            if (!HasDdl && engine.State is var shared && shared.SchemaVersion == version)
            {
                return shared;
            }

            return own is { } loaded && loaded.SchemaVersion == version ? loaded : LoadOwn();
        }
    }

    private CatalogState LoadOwn()
    {
        bool begins = !isStatementOpen;
        if (begins)
        {
            BeginStatement();
        }

        own = engine.Load(Storage!);
        if (begins)
        {
            EndStatement();
        }

        return own;
    }

    /// <summary>It has changed the catalog: the next statement loads its own.</summary>
    public void MarkDdl(IEnumerable<AuditEvent>? changes = null)
    {
        HasDdl = true;
        own = null;
        auditedChanges.AddRange(changes ?? []);
    }

    /// <summary>Loads the catalog in the middle of a statement that changes it.</summary>
    public CatalogState Reload()
    {
        HasDdl = true;
        return path.See(own = engine.Load(Storage!));
    }

    /// <summary>What the open statement has done to the catalog is taken back.</summary>
    public void ForgetCatalog() => own = null;

    // ---- savepoints

    public void SetSavepoint(string name) =>
        savepoints.Add(new SavepointEntry(name, ++Stamp, Ensure().Mark(), Elsewhere?.Savepoint() ?? 0, settings.Mark, auditedChanges.Count)
        {
            HasUserChanges = HasUserChanges,
            Modes = Modes,
            Channels = Channels.Mark,
        });

    public void Release(string name)
    {
        int at = Find(name);
        modes = savepoints[at].Modes;
        savepoints.RemoveRange(at, savepoints.Count - at);
    }

    /// <summary>The <see cref="Stamp"/> of a savepoint; 3B001 when there is none.</summary>
    public long StampOf(string name) => savepoints[Find(name)].Stamp;

    /// <summary>What came behind the savepoint is undone, its locks go, and a failed block goes on.</summary>
    public void RollbackTo(string name)
    {
        int at = Find(name);
        SavepointEntry entry = savepoints[at];
        RollbackStatement();
        modes = entry.Modes;

        // an older owner keeps its locks, and only here are circles of waiters found
        Storage!.RollbackTo(entry.Storage, keepsLocks: Elsewhere is not null && HasOlderMembers());
        Storage.KeepSequenceValues();
        Elsewhere?.RollbackTo(entry.Elsewhere);
        settings.RollbackTo(entry.Settings);
        Channels.RollbackTo(entry.Channels);
        auditedChanges.RemoveRange(entry.AuditedChanges, auditedChanges.Count - entry.AuditedChanges);
        savepoints.RemoveRange(at + 1, savepoints.Count - at - 1);
        IsFailed = false;
        HasUserChanges = entry.HasUserChanges;
        own = null;
    }

    /// <summary>True while a member of the cluster runs an earlier version.</summary>
    public bool HasOlderMembers()
    {
        using Transaction look = engine.Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: true);
        return !MemberVersions.AreCurrent(look);
    }

    private int Find(string name)
    {
        int at = savepoints.FindLastIndex(entry => entry.Name == name);
        return at >= 0 ? at : throw new DbException(SqlStates.InvalidSavepointSpecification, $"savepoint \"{name}\" does not exist");
    }

    // ---- ends

    /// <summary>Commits it, here and at the other places. What that has made is durable behind <see cref="WaitDurableAsync"/>.</summary>
    public async ValueTask CommitAsync()
    {
        // no owner goes by the old definitions, rights or parameters once anybody can see the new ones
        using IDisposable? recalled = (HasDdl || HasUserChanges || HasChangedParameters) && engine.Options.Shards is { } shards
            ? await shards.RecallPermitsAsync().ConfigureAwait(false)
            : null;
        if ((HasDdl || HasUserChanges || HasRestorePoint) && engine.Options.Shards is { HasSpread: true } sharded)
        {
            // a restore can then reach the state just before this commit
            await sharded.MarkAsync().ConfigureAwait(false);
        }

        (Transaction? here, IShardedTransaction? elsewhere) = (Storage, Elsewhere);
        (Storage, Elsewhere) = (null, null);
        (bool hasDdl, bool hasChangedParameters) = (HasDdl, HasChangedParameters);
        AuditEvent[] changes = [.. auditedChanges];
        mayHaveCommitted |= here?.HasWrites == true || elsewhere?.HasWrites == true || Channels.Mark != 0;
        try
        {
            if (here is not null)
            {
                shownLsn = Math.Max(shownLsn, here.ReadLsn);
                committedLsn = Math.Max(committedLsn, elsewhere is not null ? await elsewhere.CommitAsync().ConfigureAwait(false)
                    : PollingThread.IsCurrent && !hasDdl && Channels.Mark == 0 ? here.CommitOnOwnThread() : here.Commit());
            }

            settings.Commit();
        }
        catch (DbException)
        {
            settings.Rollback();
            throw;
        }
        finally
        {
            elsewhere?.Dispose();
            here?.Dispose();
            Leave();
        }

        if (changes.Length > 0)
        {
            engine.Options.Audit?.TellEverywhere(changes);
        }

        if (hasDdl)
        {
            engine.CatalogChanged();
        }

        if (hasChangedParameters)
        {
            engine.ApplyParameters();
        }
    }

    /// <summary>Commits a direct statement. False when its permit has not held: it is still to be rolled back.</summary>
    public async ValueTask<bool> TryCommitAsync(IDirectTicket ticket)
    {
        mayHaveCommitted |= Storage!.HasWrites;
        if (await ticket.CommitAsync(Storage!).ConfigureAwait(false) is not { } lsn)
        {
            return false;
        }

        committedLsn = lsn;
        Storage!.Dispose();
        HandOver();
        return true;
    }

    /// <summary>It is prepared, committed or kept by an owner, and no longer the session's. Its settings stay, as at a commit.</summary>
    public void HandOver()
    {
        (Storage, Elsewhere) = (null, null);
        settings.Commit();
        Leave();
    }

    /// <summary>The error that follows ends the transaction, instead of leaving a failed block.</summary>
    public void CloseBlock() => InBlock = false;

    /// <summary>Gives it up, with the settings that it has changed.</summary>
    public void Rollback()
    {
        GiveUp();
        settings.Rollback();
        Leave();
    }

    /// <summary>Gives up what was read and written; a block stays one.</summary>
    public void GiveUp()
    {
        if (Storage is { } ending)
        {
            Storage = null;
            if (isStatementOpen)
            {
                isStatementOpen = false;
                ending.RollbackStatement();
            }

            Elsewhere?.Dispose();
            Elsewhere = null;
            ending.Rollback();
            ending.Dispose();
        }
    }

    /// <summary>An error in a block, whose work was rolled back to its newest savepoint, or given up.</summary>
    public void Fail()
    {
        IsFailed = true;
        if (savepoints.Count == 0)
        {
            settings.Rollback();
        }
    }

    /// <summary>As <see cref="Fail"/>, between two statements: the client is still to be told.</summary>
    public void Lose(DbException reason)
    {
        Fail();
        loss = reason;
    }

    /// <summary>What <see cref="Lose"/> was given, once; else null.</summary>
    public DbException? TakeLoss() => Interlocked.Exchange(ref loss, null);

    private void Leave()
    {
        (modes, loss, hasCheckedMembers, FirstStamp) = (null, null, false, ++Stamp);
        savepoints.Clear();
        auditedChanges.Clear();
        Channels.RollbackTo(0);
        (InBlock, IsFailed, isStatementOpen, HasDdl, HasUserChanges, HasChangedParameters, WaitsForOwners) = (false, false, false, false, false, false, false);
        HasRestorePoint = false;
        own = null;
    }

    // ---- what the client may be told

    /// <summary>Something was committed beside the transaction that the answer has to wait for.</summary>
    /// <param name="lsn">0 when the caller waits for it itself.</param>
    public void AwaitToo(long lsn) => (committedLsn, mayHaveCommitted) = (Math.Max(committedLsn, lsn), true);

    /// <summary>The answer is the cluster's, and rests on no rows of this database.</summary>
    public void RestOnClusterOnly() => (restsOnClusterOnly, mayHaveCommitted) = (true, true);

    /// <summary>Waits until all that was shown and committed is durable. Nothing ends this wait early: a commit must not be doubted.</summary>
    public ValueTask WaitDurableAsync()
    {
        long lsn = TakeUnsaid();
        return MayAnswer(lsn) ? ValueTask.CompletedTask : Explained(engine.Database.WaitDurableAsync(lsn, CancellationToken.None));
    }

    /// <summary>
    /// As <see cref="WaitDurableAsync"/>, where nothing but the answer is left to do: the call may end on the thread that completes many sessions' waits, one after the other.
    /// </summary>
    public ValueTask WaitDurableLastAsync()
    {
        long lsn = TakeUnsaid();
        return MayAnswer(lsn) ? ValueTask.CompletedTask : Explained(engine.Database.WaitDurableBrieflyAsync(lsn));
    }

    /// <summary>Waits until what was shown is durable; commits are waited for by <see cref="WaitDurableAsync"/>.</summary>
    public ValueTask WaitShownAsync(CancellationToken cancel)
    {
        long lsn = Math.Max(shownLsn, Storage?.ReadLsn ?? 0);
        return MayAnswer(lsn) ? ValueTask.CompletedTask : Explained(engine.Database.WaitDurableAsync(lsn, cancel));
    }

    /// <summary>Waits for all that an error may have shown or read.</summary>
    public ValueTask WaitReadAsync() => Explained(engine.Database.WaitDurableAsync(Math.Max(shownLsn, Storage?.RestsOnLsn ?? 0), CancellationToken.None));

    private ValueTask Explained(ValueTask wait) => mayHaveCommitted ? wait : ReadWait.Retriable(wait);

    private long TakeUnsaid()
    {
        long lsn = Math.Max(Math.Max(shownLsn, committedLsn), Storage?.ReadLsn ?? 0);
        (shownLsn, committedLsn) = (0, 0);
        return lsn;
    }

    private bool MayAnswer(long lsn) => (restsOnClusterOnly && lsn == 0) || engine.Database.MayAnswer(lsn);
}
