using Picodata.Core;

namespace Picodata.Sql;

/// <summary>
/// An ordinary session that runs one round for a client whose own session is at the home (docs/internals/direct.md).
/// It reports only successes. A round that fails, needs the client's session, or waits or runs for long, is taken back as a whole.
/// Used by one thread at a time.
/// </summary>
public sealed class RentedSession
{
    private readonly SessionCore core;
    private readonly SessionParts parts;
    private readonly DirectAdmission admission;
    private readonly CarriedBlock carried;
    private readonly byte[] profile;
    private BlockState? entered;

    /// <param name="adopted">The settings of the client's profile.</param>
    internal RentedSession(SessionCore core, byte[] profile, List<(string Name, string Value)> adopted)
    {
        (this.core, this.profile, admission) = (core, profile, core.Direct!);
        parts = new SessionParts(core);
        carried = new CarriedBlock(core.Settings, core.Transaction);
        Sql = new SqlSession(core, parts);
        Keys = new KeyFinder(core, parts.Plans, parts.Rights);
        adopted.ForEach(setting => core.Settings.Adopt(setting.Name, setting.Value));
        _ = core.Settings.TakeReports();
    }

    /// <summary>Give it messages only within <see cref="RunAsync"/>.</summary>
    public ISqlSession Sql { get; }

    public KeyFinder Keys { get; }

    /// <summary>
    /// Runs a round. Outside a block it also commits. The output may be shown unless the outcome has a refusal.
    /// A <see cref="DbException"/> is the end of a commit, which the client has to be told.
    /// </summary>
    /// <param name="messages">Gives the round's messages to <see cref="Sql"/>.</param>
    public async ValueTask<RoundOutcome> RunAsync(RoundTerms terms, Func<ValueTask> messages)
    {
        var round = new RoundTransaction(core.Engine.Database, terms, entered);
        DirectLimits limits = core.Work.DirectLimits!;
        (HomeReason? refusal, BlockEnd end) = (HomeReason.Error, BlockEnd.None);
        Keys.Clear();
        limits.Begin(entered is null ? DirectLimits.LongestRun : DirectLimits.LongestRunInBlock);
        Sql.Enter();
        try
        {
            admission.Begin(terms, round, limits, core.Transaction, core.Login.UserId);
            for (int i = 0; i < terms.Prepared.Count; i++)
            {
                await PrepareAsync(terms.Prepared[i].Name, terms.Prepared[i].Text).ConfigureAwait(false);
            }

            await messages().ConfigureAwait(false);
            end = Conclude(round);
            refusal = !round.HasRows || await TryKeepAsync(round, terms.Ticket!).ConfigureAwait(false) ? null
                : admission.Refusal ?? (limits.HasWaited ? HomeReason.LockWait : HomeReason.Unavailable);
        }
        catch (Exception error) when (!round.HasCommittedWrites && HomeReasons.Of(error) is { } reason)
        {
            refusal = admission.Refusal
                ?? (!core.Evaluation.NeedsHome ? reason : core.Transaction.IsStatementOpen ? HomeReason.Function : HomeReason.Command);
        }
        finally
        {
            limits.End();
            await EndAsync(round, isAnswered: refusal is null).ConfigureAwait(false);
        }

        return new RoundOutcome(refusal) { Drawn = [.. admission.Drawn], Block = refusal is null ? round.Block : null, End = end };
    }

    /// <inheritdoc cref="DirectAdmission.Refuse"/>
    public DbException Refuse(HomeReason reason) => admission.Refuse(reason);

    /// <summary>
    /// Commits a block. After false it is as it was, and the home has to take it over.
    /// A <see cref="DbException"/> is its end, which the client has to be told.
    /// </summary>
    /// <param name="others">Its parts that have written at other replicasets.</param>
    public async ValueTask<bool> CommitAsync(IDirectBlock block, IReadOnlyList<BlockPart> others)
    {
        if (await block.CommitAsync(others).ConfigureAwait(false) is not { } lsn)
        {
            return false;
        }

        // Everything that the block has read was durable before it was shown.
        await (lsn == 0 ? default : core.Engine.Database.WaitDurableBrieflyAsync(lsn)).ConfigureAwait(false);
        core.Counts.Count(SqlEvent.DirectBlock);
        core.Counts.Count(SqlEvent.WideBlock, Math.Min(others.Count, 1));
        return true;
    }

    /// <summary>Forgets the client. The session serves others from here on.</summary>
    public void GiveBack()
    {
        LeaveTransaction();
        admission.End();
        Keys.Clear();
        core.Statements.Clear();
        core.Sequences.Forget();
        core.Notices.Clear();
        core.Clock.Drop();
        _ = core.Settings.TakeReports();
        (entered, core.Evaluation.NeedsHome) = (null, false);
        core.Engine.Direct.GiveBack(profile, this);
    }

    /// <summary>Opens the client's block, if it has one. Returns false when the memory for its settings is lacking.</summary>
    internal bool TryEnter(BlockState? block)
    {
        try
        {
            carried.Open(entered = block);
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
        core.Work.Dispose();
        core.Settings.End();
    }

    /// <summary>Prepares a statement of the client. It must get the types and columns that the client relies on.</summary>
    private async ValueTask PrepareAsync(string name, DirectText text)
    {
        string key = text.PlanKey;
        if (parts.Plans.Find(key) is null && !BriefPlans.IsBriefCommand(text.Sql))
        {
            await PoolThread.Anew;
        }

        core.Work.Begin(null);
        try
        {
            PreparedStatement again = parts.Prepared.Prepare(name, text.Sql, text.ParameterOids!, key);
            uint definitions = text.Definitions != 0 && again.Planned.Plan is { } plan ? DefinitionStamp.Of(plan) : 0;
            admission.Require(DirectText.ShapeOf(again, definitions) == text.Shape, HomeReason.Error);
        }
        finally
        {
            core.Work.End();
        }
    }

    /// <summary>Checks that the round has left nothing in the session that its block cannot carry.</summary>
    private BlockEnd Conclude(RoundTransaction round)
    {
        admission.Require(!core.Evaluation.NeedsHome, HomeReason.Function);
        if (!core.Transaction.InBlock)
        {
            return round.Block is null ? BlockEnd.None : round.Commits ? BlockEnd.Commit : BlockEnd.Rollback;
        }

        admission.Require(!parts.Portals.HasUnfinished, HomeReason.Command);
        admission.Require(!parts.Control.HasDeferredWork, HomeReason.Function);
        round.Block = carried.TryDescribe(round.Block!);
        admission.Require(round.Block is not null, HomeReason.Command);
        return BlockEnd.None;
    }

    /// <summary>Keeps or commits the round, and waits until all that it shows is durable. Returns false when it must be repeated.</summary>
    private async ValueTask<bool> TryKeepAsync(RoundTransaction round, IDirectTicket ticket)
    {
        core.Clock.BeginEnd();
        if (await round.TryKeepAsync().ConfigureAwait(false) is not { } lsn)
        {
            return false;
        }

        try
        {
            ValueTask acknowledged = core.Transaction.WaitRoundAsync(lsn, round.HasCommittedWrites);
            await (!acknowledged.IsCompleted && ticket.Patience is { } limit
                ? new ValueTask(acknowledged.AsTask().WaitAsync(limit, core.Engine.Time))
                : acknowledged).ConfigureAwait(false);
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

    private async ValueTask EndAsync(RoundTransaction round, bool isAnswered)
    {
        try
        {
            // Closing a running portal throws if what it has read was rolled back meanwhile.
            LeaveTransaction();
        }
        finally
        {
            await round.EndAsync(isAnswered).ConfigureAwait(false);
        }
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
