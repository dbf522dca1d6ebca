using Picodata.Core;
using Picodata.Sql.Commands;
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
/// 4. In a rented session nothing is committed, rolled back or awaited before the end of the round (<see cref="RoundTransaction"/>).
/// Used by one thread at a time.
/// </summary>
internal sealed class SessionTransaction(
    SqlEngine engine, SessionSettings settings, EvaluationContext evaluation, SessionPath path, RoundTransaction? round, MemoryShare share)
    : ICommandTransaction
{
    private readonly TransactionBlock block = new(settings, onlyReads: engine.IsStandby && round is null);
    private readonly CatalogChanges changes = new();
    private readonly DurableAnswers answers = new(engine.Database, engine.Options.Shards);
    private readonly SavepointStack savepoints = new(share);

    /// <summary><see cref="WaitsForOwners"/> of each suspended statement, and the mark of <see cref="Channels"/> at its beginning.</summary>
    private readonly Stack<(bool WaitsForOwners, int Channels)> suspended = [];
    private bool isStatementOpen;
    private int channelsAtStatement;

    /// <summary>Storage's transaction; null while nothing has been read or written.</summary>
    public Transaction? Storage { get; private set; }

    /// <summary>Its parts at other places; null as long as no statement needed any.</summary>
    public IShardedTransaction? Elsewhere { get; private set; }

    /// <summary>What LISTEN and NOTIFY have said in it is taken back with its statements and savepoints.</summary>
    public required SessionChannels Channels { get; init; }

    public TransactionIdentity Identity { get; } = new(engine.Sessions.Ids);

    /// <summary>Its session is a rented one: it may write where other sessions only read.</summary>
    public bool IsDirect => round is not null;

    public bool InBlock => block.IsOpen;

    public bool IsFailed => block.IsFailed;

    /// <inheritdoc cref="TransactionBlock.Modes"/>
    public TransactionCharacteristics Modes { get => block.Modes; set => block.Modes = value; }

    /// <inheritdoc cref="TransactionBlock.HasBegun"/>
    public bool HasBegun => block.HasBegun;

    public bool HasDdl => changes.HasDdl;

    public bool HasUserChanges { get => changes.HasUserChanges; set => changes.HasUserChanges = value; }

    public bool HasChangedParameters { get => changes.HasChangedParameters; set => changes.HasChangedParameters = value; }

    public bool HasRestorePoint { get => changes.HasRestorePoint; set => changes.HasRestorePoint = value; }

    public List<uint> DropAtCommit => changes.DropAtCommit;

    public bool IsStatementOpen => isStatementOpen;

    /// <inheritdoc cref="TransactionBlock.IsAlone"/>
    public bool IsAlone { get => block.IsAlone; set => block.IsAlone = value; }

    public bool IsInAnyBlock => InBlock || !IsAlone;

    public bool IsReadOnly => Modes.IsReadOnly;

    public IsolationLevel Isolation => Modes.Isolation;

    /// <summary>
    /// Grows with each transaction and each savepoint of the session. Cursors and locks carry the stamp under which they came: a rollback takes
    /// those from the stamp of its savepoint on.
    /// </summary>
    public long Stamp { get; private set; }

    /// <summary>The <see cref="Stamp"/> with which the transaction began.</summary>
    public long FirstStamp { get; private set; }

    /// <summary>Oldest first.</summary>
    public IReadOnlyList<Savepoint> Savepoints => savepoints.All;

    /// <summary>Name of the newest savepoint; null when there is none.</summary>
    public string? LastSavepoint => savepoints.Count > 0 ? savepoints[^1].Name : null;

    /// <summary>Users and rights as they are now, whatever moment the transaction reads, with what it has changed itself.</summary>
    public UserCatalog Users => HasUserChanges ? Catalog.Users : engine.State.Users;

    /// <summary>The open statement may wait for other instances.</summary>
    public bool WaitsForOwners { get; set; }

    /// <summary>Counts the session's transactions.</summary>
    public long Number { get; private set; }

    /// <summary>Microseconds since 2000; null when none is open.</summary>
    public long? StartedAt => Storage is null ? null : evaluation.TransactionTimestamp;

    // ---- beginning

    /// <summary>What is done from here on ends together, in the modes that are set.</summary>
    public void OpenBlock()
    {
        block.IsOpen = true;
        block.Modes = Modes;
        evaluation.TransactionTimestamp = evaluation.StatementTimestamp;
        round?.BeginBlock(IsReadOnly);
    }

    /// <summary>Opens a block that was begun at another instance.</summary>
    public void OpenBlock(BlockState begun)
    {
        // A Parse at rest may have begun an empty transaction, which lacks the block's isolation level.
        Storage?.Dispose();
        Storage = null;
        block.Modes = Modes with { IsolationName = begun.Isolation ?? Modes.IsolationName, IsReadOnly = begun.IsReadOnly ?? IsReadOnly };
        block.IsOpen = true;
        evaluation.TransactionTimestamp = begun.Timestamp;
        if (!IsDirect && Isolation != IsolationLevel.ReadCommitted)
        {
            Identity.NoteEarlierView(engine.Sessions.Ids.ClockAt(begun.Timestamp));
        }
    }

    /// <summary>Storage's transaction, begun when there is none.</summary>
    public Transaction Ensure() => Storage ?? Begin(null);

    /// <summary>Makes the home's part of a direct block storage's transaction. There must be none yet.</summary>
    public void Adopt(Transaction part) => Begin(part);

    private Transaction Begin(Transaction? adopted)
    {
        if (!InBlock)
        {
            block.Modes = Modes;
            evaluation.TransactionTimestamp = evaluation.StatementTimestamp;
        }

        answers.Begin();
        Number++;
        Storage = adopted ?? round?.Open(InBlock, Modes) ?? engine.Database.BeginTransaction(Isolation, IsReadOnly);
        Storage.IsDeferrable = Modes.IsDeferrable;
        return Storage;
    }

    // ---- statement by statement

    public Transaction BeginStatement()
    {
        Transaction current = Ensure();
        current.BeginStatement();
        if (suspended.Count == 0)
        {
            Identity.NoteView(current.KeepsView);
        }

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
            answers.NoteShown(Storage.ReadLsn);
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
    public IShardedTransaction EnsureElsewhere(ISpreadAccess shards)
    {
        if (Elsewhere is null)
        {
            Elsewhere = shards.Begin(Ensure(), Isolation);
            Identity.NoteView(isForLife: true);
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
        if (Isolation == IsolationLevel.Serializable && !changes.HasCheckedMembers)
        {
            MemberVersions.Require(Storage!, ClusterFeature.SerializableShards);
            changes.HasCheckedMembers = true;
        }
    }

    // ---- the catalog that it sees

    /// <summary>The catalog that the next statement sees.</summary>
    public CatalogState Catalog => See(WholeCatalog);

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

            return changes.Own is { } loaded && loaded.SchemaVersion == version && !IsOutdated(loaded, current) ? loaded : LoadOwn();
        }
    }

    /// <summary>A revoke holds at once, also for a transaction that keeps the catalog of its snapshot.</summary>
    private CatalogState See(CatalogState whole) =>
        path.See(whole, Storage is { KeepsView: true } && !HasUserChanges ? engine.State.Users : whole.Users);

    /// <summary>True when a load would show more of other transactions' DDL. Not all DDL changes the version of the spaces.</summary>
    private bool IsOutdated(CatalogState own, Transaction current) =>
        own.Lsn < engine.State.Lsn && (!current.HasView || own.Lsn < current.ViewLsn) && !current.IsResumed;

    private CatalogState LoadOwn()
    {
        bool begins = !isStatementOpen;
        if (begins)
        {
            BeginStatement();
        }

        changes.Own = engine.Load(Storage!, changes.Latest);
        if (begins)
        {
            EndStatement();
        }

        return changes.Own;
    }

    /// <summary>It has changed the catalog: the next statement loads its own, unless the last load has all these changes.</summary>
    public void MarkDdl(IEnumerable<AuditEvent>? audited = null, bool isShared = true)
    {
        evaluation.RequireHome();
        changes.HasDdl = true;
        changes.HasSharedDdl |= isShared;
        if (changes.WritesInOwn != Storage?.WriteCount)
        {
            changes.Own = null;
        }

        changes.Audited.AddRange(audited ?? []);
    }

    /// <summary>Loads the catalog in the middle of a statement that changes it. A load takes time for every table of the cluster.</summary>
    public CatalogState Reload()
    {
        changes.HasDdl = true;
        Transaction current = Storage!;
        if (changes.Own is not { } own || changes.WritesInOwn != current.WriteCount || own.SchemaVersion != current.Schema.Version
            || own.Lsn < ((IInstance)engine).CatalogWriters.LastCommit || IsOutdated(own, current))
        {
            changes.Own = own = engine.Load(current, changes.Latest);
            changes.WritesInOwn = current.WriteCount;
        }

        return See(own);
    }

    /// <summary>What the open statement has done to the catalog is taken back.</summary>
    public void ForgetCatalog() => changes.Own = null;

    // ---- savepoints

    /// <summary>The number of audit events that wait for the commit.</summary>
    public int AuditMark => changes.Audited.Count;

    public void ForgetAudited(int mark) => changes.Audited.RemoveRange(mark, changes.Audited.Count - mark);

    /// <summary>Begins a <see cref="Stamp"/> that nothing carries yet.</summary>
    public long NextStamp() => ++Stamp;

    public void SetSavepoint(string name) => SetSavepoint(name, round?.Block?.Parts ?? []);

    /// <param name="parts">As <see cref="Savepoint.Parts"/>.</param>
    /// <param name="mark">Its position in an adopted transaction; null for the present one.</param>
    public void SetSavepoint(string name, BlockPart[] parts, TransactionMark? mark = null)
    {
        RunningStatement.CheckHeap();
        mark ??= (IsDirect ? Storage : Ensure())?.Mark();
        savepoints.Add(new Savepoint(name, NextStamp(), mark, Elsewhere?.Savepoint() ?? 0, settings.Mark, AuditMark)
        {
            HasUserChanges = HasUserChanges,
            Modes = Modes,
            Channels = Channels.Mark,
            Parts = parts,
        });
    }

    public void Release(string name)
    {
        int at = Find(name);
        block.Modes = savepoints[at].Modes;
        Elsewhere?.Release(savepoints[at].Elsewhere);
        savepoints.Keep(at);
    }

    /// <summary>Frees their memory when the session ends.</summary>
    public void ForgetSavepoints() => savepoints.Keep(0);

    /// <summary>The <see cref="Stamp"/> of a savepoint; 3B001 when there is none.</summary>
    public long StampOf(string name) => savepoints[Find(name)].Stamp;

    /// <summary>What came behind the savepoint is undone, its locks go, and a failed block goes on.</summary>
    public void RollbackTo(string name)
    {
        int at = Find(name);
        Savepoint entry = savepoints[at];
        RollbackStatement();
        block.Modes = entry.Modes;
        if (entry.Storage is null)
        {
            RollbackRound(entry.Parts);
        }
        else
        {
            Elsewhere?.RollbackTo(entry.Elsewhere);

            // an older owner keeps its locks, and only here are circles of waiters found
            Storage!.RollbackTo(entry.Storage, keepsLocks: Elsewhere is not null && !AllMembersKnow(ClusterFeature.WorkAtOwners));
            Storage.KeepSequenceValues();
        }

        settings.RollbackTo(entry.Settings);
        Channels.RollbackTo(entry.Channels);
        ForgetAudited(entry.AuditedChanges);
        savepoints.Keep(at + 1);
        block.IsFailed = false;
        HasUserChanges = entry.HasUserChanges;
        changes.Own = null;
    }

    /// <summary>Goes by the versions that are committed now.</summary>
    public bool AllMembersKnow(ClusterFeature feature)
    {
        using Transaction look = engine.Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: true);
        return MemberVersions.Know(look, feature);
    }

    private int Find(string name)
    {
        int at = savepoints.LastIndexOf(name);
        return at >= 0 ? at
            : throw block.LostBy ?? new DbException(SqlStates.InvalidSavepointSpecification, $"savepoint \"{name}\" does not exist");
    }

    // ---- ends

    /// <summary>Commits it, here and at the other places. What that has made is durable behind <see cref="WaitDurableAsync"/>.</summary>
    public async ValueTask CommitAsync()
    {
        if (IsDirect)
        {
            CommitRound();
            return;
        }

        // no owner goes by the old definitions, rights or parameters once anybody can see the new ones
        using IDisposable? announced = changes.NeedsAnnouncement && engine.Options.Shards is { } shards
            ? await shards.AnnounceChangeAsync().ConfigureAwait(false)
            : null;
        using IDisposable? announcedRows = engine.Options.Shards is { } cluster && Storage?.WrittenGlobalTables() is { } written
            ? await cluster.AnnounceRowsAsync(written).ConfigureAwait(false)
            : null;
        if (changes.NeedsMark && engine.Options.Shards is { HasSpread: true } sharded)
        {
            // a restore can then reach the state just before this commit
            await sharded.MarkAsync().ConfigureAwait(false);
        }

        (Transaction? here, IShardedTransaction? elsewhere) = (Storage, Elsewhere);
        (Storage, Elsewhere) = (null, null);
        (bool hasDdl, bool hasChangedParameters, bool hasWrites) = (HasDdl, HasChangedParameters, here?.HasWrites == true);
        AuditEvent[] audited = [.. changes.Audited];
        answers.NoteCommitting(hasWrites || elsewhere?.HasWrites == true || Channels.Mark != 0);
        try
        {
            if (here is not null)
            {
                if (hasDdl)
                {
                    // A writer that has waited for the table's lock must not go on by the old constraints.
                    here.WhenApplied(engine.CatalogChanged);
                }

                answers.NoteShown(here.ReadLsn);
                answers.NoteCommitted(elsewhere is not null ? await elsewhere.CommitAsync().ConfigureAwait(false)
                    : PollingThread.IsCurrent && !hasDdl && Channels.Mark == 0 ? here.CommitOnOwnThread() : here.Commit());
            }

            settings.Commit();
            Identity.End(isCommitted: true);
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

        if (audited.Length > 0)
        {
            engine.Options.Audit?.TellEverywhere(audited);
        }

        Publish(hasDdl, hasWrites, hasChangedParameters);
    }

    /// <summary>Makes the engine go by what was committed. The commit's announcement still stands.</summary>
    private void Publish(bool hasDdl, bool hasWrites, bool hasChangedParameters)
    {
        if (hasDdl && !hasWrites)
        {
            engine.CatalogChanged();
        }

        if (hasChangedParameters)
        {
            engine.Parameters.Apply();
        }

        if (hasDdl && engine.Named.LackLocks)
        {
            // Loading the catalog takes these locks, and other replicasets must hear of them before they go on.
            _ = engine.State;
        }
    }

    /// <summary>It is prepared, or left to its round, and no longer the session's. Its settings stay, as at a commit.</summary>
    public void HandOver()
    {
        (Storage, Elsewhere) = (null, null);
        settings.Commit();
        Identity.Detach();
        Leave();
    }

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
        if (IsDirect)
        {
            RollbackRound(null);
        }
        else if (Storage is { } ending)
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

        Identity.End(isCommitted: false);
    }

    /// <summary>An error in a block, whose work was rolled back to its newest savepoint, or given up.</summary>
    public void Fail()
    {
        block.IsFailed = true;
        if (savepoints.Count == 0)
        {
            settings.Rollback();
        }
    }

    /// <summary>As <see cref="Fail"/>, between two statements: the client is still to be told.</summary>
    public void Lose(DbException reason)
    {
        savepoints.Keep(0);
        Fail();
        block.KeepLoss(reason);
    }

    /// <summary>True when a rented session cannot change to these modes, because a direct block could not carry that.</summary>
    public bool NeedsHomeFor(TransactionCharacteristics next) => round is not null
        && (!round.IsUnused || savepoints.Count > 0 || next.Isolation == IsolationLevel.Serializable
            || next.IsDeferrable != Modes.IsDeferrable);

    /// <summary>True when an error ends a rented session's round, so that the home repeats it.</summary>
    public bool LeavesToHome(Exception error) => round?.MayAnswerWith(error) == false;

    /// <summary>What <see cref="Lose"/> was given, once; else null.</summary>
    public DbException? TakeLoss() => block.TakeLoss();

    /// <inheritdoc/>
    public void CloseBlock() => block.IsOpen = false;

    private void CommitRound()
    {
        // The end of a message commits also when a ROLLBACK has left nothing.
        bool isOpen = InBlock || Storage is not null;
        evaluation.RequireHome(when: !isOpen && Channels.Mark > 0);
        if (isOpen)
        {
            round!.Commit(Channels.Sent);
        }

        HandOver();
    }

    /// <inheritdoc cref="RoundTransaction.RollbackTo"/>
    private void RollbackRound(BlockPart[]? savepoint)
    {
        RollbackStatement();
        (Storage, Elsewhere) = (null, null);
        round!.RollbackTo(savepoint);
    }

    private void Leave()
    {
        (changes.HasCheckedMembers, FirstStamp) = (false, ++Stamp);
        Identity.End(isCommitted: null);
        savepoints.Keep(0);
        changes.Clear();
        block.Clear();
        evaluation.Types.EndTransaction();
        RunningStatement.EndTransaction();
        Channels.RollbackTo(0);
        (isStatementOpen, WaitsForOwners) = (false, false);
    }

    // ---- what the client may be told

    /// <inheritdoc/>
    public void AwaitToo(long lsn)
    {
        answers.NoteCommitting(hasWrites: true);
        answers.NoteCommitted(lsn);
    }

    /// <inheritdoc cref="DurableAnswers.NoteSequenceSet"/>
    public void NoteSequenceSet(uint sequenceId) => answers.NoteSequenceSet(sequenceId);

    /// <inheritdoc cref="DurableAnswers.RestOnClusterOnly"/>
    public void RestOnClusterOnly() => answers.RestOnClusterOnly();

    /// <inheritdoc cref="DurableAnswers.WaitAsync"/>
    public ValueTask WaitDurableAsync() => IsDirect ? default : answers.WaitAsync(Storage?.ReadLsn ?? 0);

    /// <summary>As <see cref="WaitDurableAsync"/>, where nothing but the answer is left to do.</summary>
    public ValueTask WaitDurableLastAsync() => IsDirect ? default : answers.WaitLastAsync(Storage?.ReadLsn ?? 0);

    /// <summary>The one wait of a rented session: for what its round has shown, and for the round's commit.</summary>
    public ValueTask WaitRoundAsync(long committedLsn, bool hasWrites)
    {
        answers.NoteCommitting(hasWrites);
        answers.NoteCommitted(committedLsn);
        return answers.WaitLastAsync(0);
    }

    /// <inheritdoc/>
    public ValueTask WaitShownAsync(CancellationToken cancel) => IsDirect ? default : answers.WaitShownAsync(Storage?.ReadLsn ?? 0, cancel);

    /// <inheritdoc cref="DurableAnswers.WaitReadAsync"/>
    public ValueTask WaitReadAsync() => IsDirect ? default : answers.WaitReadAsync(Storage?.RestsOnLsn ?? 0);
}
