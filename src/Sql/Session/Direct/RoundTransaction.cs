using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>
/// Owns the rows that the current round of a rented session reads and writes. That session's commit or rollback changes none of them.
/// So the whole round can be taken back until <see cref="TryKeepAsync"/>.
/// </summary>
internal sealed class RoundTransaction(SqlEngine engine, EvaluationContext evaluation, RoundRefusal refusal, CarriedSession carried)
{
    /// <summary>Each request and each reply of a block carries its notifications.</summary>
    private const long MostNotifiedBytes = 64 * 1024;

    private RoundTerms terms = RoundTerms.None;
    private RoundMeans means;
    private IDirectBlock? part;
    private Transaction? storage;
    private IShardedTransaction? elsewhere;

    /// <summary>The snapshot that this round has taken. It becomes the block's when the round is kept.</summary>
    private BlockSnapshot? taken;

    private bool commits, isGivenUp, undoesEarlierRounds, isKept;

    /// <summary>The client's block, also after the round has ended it. Null when the round has had none.</summary>
    public BlockState? Block { get; set; }

    /// <summary>What the client's instance has to do to a block that the session has left.</summary>
    public BlockEnd End => Block is null ? BlockEnd.None : commits ? BlockEnd.Commit : BlockEnd.Rollback;

    /// <summary>True when <see cref="TryKeepAsync"/> has committed writes.</summary>
    public bool HasCommittedWrites { get; private set; }

    /// <summary>True from the first use of rows. A round has at most one transaction.</summary>
    public bool HasRows { get; private set; }

    /// <summary>True until the transaction has run a query or a write.</summary>
    public bool IsUnused => !HasRows && Block?.Parts is null or [];

    /// <summary>True in a REPEATABLE READ block whose part is open, until the block has a snapshot.</summary>
    public bool LacksSnapshot => part is { Transaction.KeepsView: true } && (Block!.Snapshot ?? taken) is null;

    /// <summary>True when a query has read other replicasets at a moment that no later statement could share, but would have to.</summary>
    public bool HasLostMoment => elsewhere is not null && Block is null && storage!.KeepsView;

    /// <summary>Those that the round commits outside of a block.</summary>
    public Notification[] Notifications { get; private set; } = [];

    /// <summary>The process id for notifications. It leaves the round to the home when that has to send them.</summary>
    public int Sender => means.Courier is not null && terms.Client.SenderId is { } id ? id : throw refusal.Refuse(HomeReason.Session);

    /// <summary>
    /// False in a block that may have to be handed over soon, which a stream would prevent: others wait for its rows, or its snapshot ends.
    /// </summary>
    public bool MayStream =>
        terms.MayStream && part is not { Transaction.KeepsView: true } && Block?.Parts.Any(other => other.HasWritten) != true;

    public RoundClient Client => terms.Client;

    public IDirectTicket Ticket => means.Ticket!;

    private bool HasWrites => storage?.HasWrites == true || elsewhere?.HasWrites == true;

    public void Begin(RoundTerms ofClient, RoundMeans ofOwner) => (terms, means) = (ofClient, ofOwner);

    /// <summary>Runs BEGIN. The round must not have had a transaction, or have changed its session.</summary>
    public void BeginBlock(bool isReadOnly)
    {
        refusal.Require(Block is null && !HasRows && !carried.IsInUse, HomeReason.Command);
        Block = new BlockState(evaluation.Chance.NextUuid(), EvaluationContext.MomentOf(evaluation.TransactionTimestamp), isReadOnly);
    }

    /// <summary>Begins a transaction, or enters this replicaset's part of the block.</summary>
    public Transaction Open(bool inBlock, TransactionCharacteristics modes)
    {
        refusal.Require(means.Ticket is not null && !HasRows && !undoesEarlierRounds && inBlock == (Block is not null), HomeReason.Command);
        HasRows = true;
        bool keepsView = modes.Isolation != IsolationLevel.ReadCommitted;
        part = Block is null ? null : Ticket.Rows.Enter(Block.Id, Block.StatementsAt(Ticket.Rows.Replicaset), means.Lost, keepsView);
        storage = Block is null ? engine.Database.BeginTransaction(modes.Isolation, modes.IsReadOnly) : part?.Transaction;
        refusal.Require(
            storage is not null && (Block?.Snapshot is not { } snapshot || Ticket.TryUseSnapshot(snapshot.Cut, storage)),
            HomeReason.Unavailable);
        storage!.Ticket = terms.LockTicket;
        return storage;
    }

    /// <summary>Takes the snapshot of a block that <see cref="LacksSnapshot"/>.</summary>
    public async ValueTask TakeSnapshotAsync(CancellationToken cancel) =>
        taken = await part!.BorrowSnapshotAsync(Ticket, cancel).ConfigureAwait(false) is { } cut
            ? new BlockSnapshot(Ticket.Rows.Replicaset, cut)
            : throw refusal.Refuse(HomeReason.Unavailable);

    /// <inheritdoc cref="IDirectTicket.Coordinate"/>
    public IShardedTransaction Coordinate(bool isLoneQuery)
    {
        // Outside a block, REPEATABLE READ has no snapshot of other replicasets. For one query, the views of a statement are as good.
        refusal.Require(!storage!.KeepsView || (Block is null ? isLoneQuery : (Block.Snapshot ?? taken) is not null), HomeReason.OtherRows);
        return elsewhere = Ticket.Coordinate(storage, Block?.Id ?? evaluation.Chance.NextUuid(), Block?.Parts ?? [])
            ?? throw refusal.Refuse(HomeReason.OtherRows);
    }

    /// <summary>Runs COMMIT, which takes effect after the round. The home could not repeat it after parts were rolled back.</summary>
    public void Commit(Notification[] sent)
    {
        refusal.Require(!undoesEarlierRounds, HomeReason.Command);
        if (Block is not null)
        {
            Block = sent.Length + Block.Notifications.Length == 0 ? Block : Block with { Notifications = sent };
        }
        else
        {
            // A round without writes is repeated after a lost answer.
            refusal.Require(sent is [] || (terms.MayCommit && HasWrites), HomeReason.Function);
            Notifications = sent;
        }

        commits = true;
    }

    /// <summary>Leaves the round to the home when its transaction has sent too much.</summary>
    public void Admit(long sentBytes) => refusal.Require(sentBytes <= MostNotifiedBytes, HomeReason.Function);

    /// <summary>Gives up the round's own rows, and what earlier rounds have done since a savepoint.</summary>
    /// <param name="savepoint">The block's parts at that time. Null gives up the whole transaction, with its snapshot.</param>
    public void RollbackTo(BlockPart[]? savepoint)
    {
        if (commits)
        {
            return;
        }

        // A snapshot outlasts a savepoint, but a round that is given up leaves nothing.
        _ = taken is not null && savepoint is not null ? refusal.Refuse(HomeReason.Error) : null;
        isGivenUp = HasRows;
        BlockSnapshot? snapshot = savepoint is null ? null : Block?.Snapshot;
        BlockPart[] parts = savepoint is [] && snapshot is not null ? [new(snapshot.Keeper, 1, false)] : savepoint ?? [];
        if (Block is not null && !Block.Parts.SequenceEqual(parts))
        {
            (Block, undoesEarlierRounds) = (Block with { Parts = parts, Snapshot = snapshot }, true);
        }
    }

    /// <summary>True when the home would raise this error too, as long as the ticket holds, or could not repeat the round.</summary>
    public bool MayAnswerWith(Exception error) => HasRows && !commits && !refusal.IsRefused
        && (error as DbException)?.SqlState switch
        {
            _ when refusal.IsStreaming || error is DbException { IsOfRows: true } => true,
            SqlStates.QueryCanceled or SqlStates.LockNotAvailable => true,
            SqlStates.SerializationFailure => storage is { KeepsView: true },

            // The cycle may pass through the rebalancer's lock, which gives way at the home.
            SqlStates.DeadlockDetected => !Ticket.HasTableClaims,
            _ => DataErrors.AreSameEverywhere(error),
        };

    /// <summary>Why the round must not run or wait any longer; null when it may. Any thread may ask.</summary>
    public HomeReason? ObstacleAfter(TimeSpan age) => TakeStop() ? HomeReason.Unavailable
        : Block is null && means.Ticket is { HasWrittenAtHome: true } ? HomeReason.HomeBucket
        : means.Ticket?.ObstacleAfter(age, storage);

    /// <summary>True when the round has to end early. One that streams cannot be taken back on request. Any thread may ask.</summary>
    public bool TakeStop() => means.Lost.IsCancellationRequested || engine.Direct.Stops.StopsAll
        || (engine.Direct.Stops.Take(terms.LockTicket) && !refusal.IsStreaming);

    /// <summary>
    /// Adds the round to its block, or else commits it. A round that was rolled back only checks what it has read.
    /// Returns the LSN to wait for; null when the round must be repeated.
    /// </summary>
    public async ValueTask<long?> TryKeepAsync()
    {
        // This includes what a statement has read before it failed.
        long read = isGivenUp ? storage!.RestsOnLsn : storage!.ReadLsn;
        if (isGivenUp)
        {
            return await TakeBackAsync().ConfigureAwait(false) && Ticket.Holds ? read : null;
        }

        if (part is not null)
        {
            if (LacksSnapshot || !(isKept = await part.TryKeepAsync(Ticket).ConfigureAwait(false)))
            {
                return null;
            }

            string here = Ticket.Rows.Replicaset;
            Block = taken is null ? Block! : Block! with { Snapshot = taken, Parts = [new(here, 1, false)] };
            Block = Block.With([new BlockPart(here, Block.StatementsAt(here) + 1, part.HasWritten), .. Ticket.OtherParts]);
            return read;
        }

        bool writes = HasWrites;
        if (!commits || (writes && !terms.MayCommit) || await Ticket.CommitAsync(storage).ConfigureAwait(false) is not { } lsn)
        {
            return null;
        }

        storage.Dispose();
        (storage, elsewhere, HasCommittedWrites) = (null, null, writes);
        return Math.Max(read, lsn);
    }

    /// <summary>Takes back what was not kept, and frees the block's part for its next step.</summary>
    /// <param name="isAnswered">False when the client hears nothing of the round.</param>
    public ValueTask EndAsync(bool isAnswered)
    {
        if (!isKept)
        {
            return storage is null && part is null ? default : GiveUpAsync();
        }

        if (!isAnswered)
        {
            part!.GiveUp();
        }

        part!.Dispose();
        return default;

        async ValueTask GiveUpAsync() => await TakeBackAsync().ConfigureAwait(false);
    }

    /// <summary>Forgets the round and the block.</summary>
    public void Clear()
    {
        (terms, means) = (RoundTerms.None, default);
        (part, storage, elsewhere, Block, taken, Notifications) = (null, null, null, null, null, []);
        commits = isGivenUp = undoesEarlierRounds = isKept = HasRows = HasCommittedWrites = false;
    }

    /// <summary>Returns false when another part has not confirmed it.</summary>
    private async ValueTask<bool> TakeBackAsync()
    {
        using IDirectBlock? entered = part;
        using Transaction? own = entered is null ? storage : null;
        bool hasOthers = elsewhere is not null;
        (part, storage, elsewhere) = (null, null, null);
        return await (entered?.TakeBackAsync(Ticket) ?? (hasOthers ? Ticket.TakeBackElsewhereAsync() : new(true))).ConfigureAwait(false);
    }
}
