using Picodata.Core;
using Picodata.Sql.Routines;

namespace Picodata.Sql;

/// <summary>
/// An ordinary session that runs one round for a client whose own session is at the home (docs/internals/direct.md).
/// A round that needs the client's session, is stopped, or has an error that the home might not raise, is taken back.
/// Used by one thread at a time.
/// </summary>
public sealed class RentedSession
{
    private readonly SessionCore core;
    private readonly SessionParts parts;
    private readonly DirectAdmission admission;
    private readonly RoundTransaction round;
    private readonly RoundRefusal refusal;
    private readonly CarriedBlock carried;
    private readonly PortalReader reader;
    private readonly ClientStatements statements;
    private readonly Func<TimeSpan, HomeReason?> obstacleAfter;
    private readonly RoutineCalls calls;
    private readonly SessionProfile profile;

    internal RentedSession(SessionCore core, SessionProfile profile)
    {
        (this.core, this.profile, admission, round, refusal) = (core, profile, core.Direct!, core.Round!, core.Refusal!);
        (parts, obstacleAfter) = (new SessionParts(core), round.ObstacleAfter);
        calls = core.Evaluation.Feature<RoutineCalls>();
        BlockPortals portals = parts.NewBlockPortals();
        carried = new CarriedBlock(core.Settings, core.Transaction, portals);
        (Sql, Answer) = (new SqlSession(core, parts), new RoundAnswer(core, carried));
        reader = new PortalReader(Sql, parts.Portals, portals, refusal, core.Work.Watch!);
        statements = new ClientStatements(core, parts.Plans, parts.Prepared);
        Keys = new KeyFinder(core, parts.Plans, parts.Rights, statements);
        profile.Settings.ForEach(setting => core.Settings.Adopt(setting.Name, setting.Value));
    }

    /// <summary>Give it messages only within <see cref="RunAsync"/>.</summary>
    public ISqlSession Sql { get; }

    public KeyFinder Keys { get; }

    public RoundAnswer Answer { get; }

    /// <summary>For what a client keeps at this instance after a round.</summary>
    public MemoryShare MemoryOfUser => core.Share.Above ?? MemoryShare.Free;

    /// <summary>What its callers keep for it from one round to the next. It is disposed of with the session.</summary>
    public IDisposable? Protocol { get; set; }

    /// <inheritdoc cref="ClientStatements.Bytes"/>
    internal long KeptBytes => statements.Bytes;

    /// <summary>
    /// Runs a round. Outside a block it also commits. The output may be shown unless the outcome has a refusal.
    /// A <see cref="DbException"/> is the end of a commit, which the client has to be told.
    /// </summary>
    /// <param name="messages">Gives the round's messages to <see cref="Sql"/>.</param>
    public async ValueTask<RoundOutcome> RunAsync(RoundTerms terms, RoundMeans means, Func<ValueTask> messages)
    {
        RoundWatch watch = core.Work.Watch!;
        var outcome = new RoundOutcome(HomeReason.Error);
        Keys.Clear();
        watch.Begin(obstacleAfter);
        Sql.Enter();
        try
        {
            round.Begin(terms, means);
            core.Carried!.Begin(terms.Settings);
            core.Sequences.NoteDraws(terms.Taken, []);
            admission.Begin(terms, means.Ticket, watch, core.Transaction, core.Login.UserId);
            foreach ((string name, DirectText text) in terms.Prepared)
            {
                core.Statements.Put(name, statements.Find(text) ?? await statements.PrepareAsync(name, text).ConfigureAwait(false));
            }

            await messages().ConfigureAwait(false);
            (BlockEnd end, SessionChange? change) = (Conclude(), ChangeOfSession());
            if (!round.HasRows)
            {
                // Nothing has to be kept, as for a lone BEGIN or COMMIT, so the statements count at once.
                core.Clock.BeginEnd();
                core.Clock.CountHeld(hasFailed: false);
            }

            outcome = !round.HasRows || await (round.Notifications is [] ? TryKeepAsync() : TryKeepAndNotifyAsync(means.Courier!))
                .ConfigureAwait(false)
                ? new RoundOutcome(null) { Block = round.Block, End = end, Change = change }
                : new RoundOutcome(means.Ticket!.Refusal ?? (watch.HasWaited ? HomeReason.LockWait : HomeReason.Unavailable));
        }
        catch (Exception error) when (!round.HasCommittedWrites && HomeReasons.Of(error) is { } reason)
        {
            HomeReason own = !refusal.IsRefused || reason == HomeReason.LockWait ? reason
                : core.Transaction.IsStatementOpen ? HomeReason.Function
                : HomeReason.Command;
            outcome = new RoundOutcome(refusal.Reason ?? means.Ticket?.Refusal ?? own) { Owner = refusal.Owner };
        }
        finally
        {
            watch.End();
            try
            {
                // Closing a running portal throws if what it has read was rolled back meanwhile.
                LeaveTransaction();
            }
            finally
            {
                await round.EndAsync(isAnswered: outcome.Refusal is null).ConfigureAwait(false);
            }
        }

        // Another run here would draw new values and leave a gap, and one that has waited for a lock would lose its turn again.
        return admission.Draws.ForReply(isRepeated: outcome.Refusal is not null) is [_, ..] drawn ? outcome with { Drawn = drawn }
            : outcome.Refusal == HomeReason.Unavailable && !watch.HasWaited && means.Ticket is { IsOvertaken: true } overtaken
                ? outcome with { Owner = overtaken.Rows.Replicaset }
            : outcome;
    }

    /// <summary>Call this before the round's Sync. It computes the rows that the client has yet to fetch in a block.</summary>
    public ValueTask ReadPortalsAsync() => core.Transaction.InBlock && parts.Portals.HasUnfinished ? reader.ReadAheadAsync() : default;

    /// <inheritdoc cref="RoundTransaction.MayAnswerWith"/>
    public bool MayAnswerWith(DbException error) => round.MayAnswerWith(error);

    /// <summary>Call this before a Parse. Other sessions will read its text under the settings that the client was told.</summary>
    public void RequireToldSettings() => refusal.Require(!core.Settings.HasReports, HomeReason.Command);

    /// <inheritdoc cref="RoundRefusal.Refuse"/>
    public DbException Refuse(HomeReason reason) => refusal.Refuse(reason);

    /// <summary>
    /// Commits a block. After false it is as it was, and the home has to take it over.
    /// A <see cref="DbException"/> is its end, which the client has to be told.
    /// </summary>
    /// <param name="others">Its parts that have written at other replicasets.</param>
    public async ValueTask<bool> CommitAsync(IDirectBlock block, BlockPart[] others)
    {
        if (await block.CommitAsync(others).ConfigureAwait(false) is not { } lsn)
        {
            return false;
        }

        // Everything that the block has read was durable before it was shown.
        await (lsn == 0 ? default : core.Engine.Database.WaitDurableBrieflyAsync(lsn)).ConfigureAwait(false);
        core.Counts.Count(SqlEvent.DirectBlock);
        core.Counts.Count(SqlEvent.WideBlock, Math.Min(others.Length, 1));
        return true;
    }

    /// <summary>Forgets the client. The session serves others from here on.</summary>
    public void GiveBack()
    {
        LeaveTransaction();
        core.Carried!.End();
        admission.End();
        Keys.Clear();
        core.Statements.Clear();
        core.Sequences.Forget();
        calls.UnnamedCursors = 0;
        core.Notices.Clear();
        core.Clock.Drop();
        _ = core.Settings.TakeReports();
        round.Clear();
        refusal.Clear();
        core.Engine.Direct.GiveBack(profile, this);
    }

    /// <summary>Opens the client's block, if it has one. Returns false when the memory for its settings is lacking.</summary>
    internal bool TryEnter(BlockState? block)
    {
        try
        {
            if ((round.Block = block) is not null)
            {
                core.Transaction.OpenBlock(block!);
            }

            carried.Replay(block);
            return true;
        }
        catch (Exception full) when (HomeReasons.Of(full) is not null)
        {
            return false;
        }
    }

    /// <summary>Closes a session that was given back.</summary>
    internal void Close()
    {
        Protocol?.Dispose();
        statements.Clear();
        core.Work.Dispose();
        core.Settings.End();
    }

    /// <summary>Checks that the round has left nothing in the session that its block cannot carry.</summary>
    private BlockEnd Conclude()
    {
        refusal.Require(!refusal.IsRefused, HomeReason.Function);
        refusal.Require(!round.TakeStop(), HomeReason.Unavailable);
        if (!core.Transaction.InBlock)
        {
            return round.End;
        }

        refusal.Require(!core.Carried!.IsInUse, HomeReason.Command);
        refusal.Require(!parts.Control.HasDeferredWork && !parts.Portals.HasCursors, HomeReason.Function);
        round.Block = carried.TryDescribe(round.Block!) ?? throw refusal.Refuse(HomeReason.Command);
        return BlockEnd.None;
    }

    /// <summary>Requires that the round has left a session whose statements can still be direct.</summary>
    private SessionChange? ChangeOfSession()
    {
        if (core.Carried is not { IsInUse: true } client)
        {
            return null;
        }

        // The client's instance could not tell whether a value or a statement has come before or after the discard.
        Discards added = (admission.Draws.Drawn is [] ? 0 : Discards.Sequences) | (core.Statements.Count > 0 ? Discards.Statements : 0);
        refusal.Require((client.Discards & added) == 0, HomeReason.Command);

        // The client's instance drops the change if a block's commit fails, and a discard has to outlast that.
        refusal.Require(round.Block is null || client.Discards == Discards.None, HomeReason.Command);
        return new SessionChange(
            StoredSettings.Write(core.Settings, (core.Login.UserId, core.Login.DatabaseOid)),
            Sql.Handover!.Profile ?? throw refusal.Refuse(HomeReason.Session), client.Discards);
    }

    private ValueTask<bool> TryKeepAndNotifyAsync(INotificationCourier courier) => courier.CommitAsync(
        new DirectBatch(core.Evaluation.Chance.NextUuid(), core.Login.DatabaseOid, round.Notifications),
        () => refusal.IsRefused || round.TakeStop() ? new(false) : TryKeepAsync(),
        isKept => isKept ? CommitOutcome.Durable : CommitOutcome.Failed);

    /// <summary>Keeps or commits the round, and waits until all that it shows is durable. Returns false when it must be repeated.</summary>
    private async ValueTask<bool> TryKeepAsync()
    {
        core.Clock.BeginEnd();
        core.Audit!.Record();
        if (await round.TryKeepAsync().ConfigureAwait(false) is not { } lsn)
        {
            return false;
        }

        try
        {
            await Answer.WaitDurableAsync(lsn).ConfigureAwait(false);
        }
        catch (Exception unknown) when (unknown is TimeoutException || (unknown is DbException && !round.HasCommittedWrites))
        {
            return false;
        }
        catch (DbException)
        {
            core.Clock.CountHeld(hasFailed: true);
            throw;
        }

        core.Counts.Count(SqlEvent.DirectRun, core.Clock.CountHeld(hasFailed: false));
        return true;
    }

    /// <summary>The rows belong to the <see cref="RoundTransaction"/>, so this undoes only the session's state.</summary>
    private void LeaveTransaction()
    {
        if (core.Transaction.HasBegun || core.Settings.Mark > 0 || parts.Portals.Count > 0)
        {
            parts.Undo.Rollback();
        }
    }
}
