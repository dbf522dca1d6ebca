using Picodata.Core;
using Picodata.Sql.Commands;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>
/// Plans and runs direct statements for a client's session on another instance (docs/internals/direct.md).
/// It reports only successes. A statement that fails, or waits or runs for long, is rolled back and left to the home,
/// which has the errors, the lock queues and the means to cancel.
/// </summary>
internal sealed class DirectSession(
    SqlEngine engine, SessionLogin login, SessionTransaction transaction, EvaluationContext evaluation, SessionSequences sequences,
    MemoryShare share, SessionWork work, StatementClock clock, SqlStripe counts, PendingNotices notices, StatementLimits limits,
    SessionPlans plans, StatementRunner runner, TransactionControl control, TransactionUndo undo, StatementRights rights,
    DirectAdmission admission, DirectSettings settings, byte[] profile) : IDirectSession
{
    private static readonly string[] DirectBeginnings = ["select", "insert", "update", "delete", "merge", "with", "/*", "--"];

    /// <summary>No cancel reaches a direct statement. A block also has to reach the home before the lease can run out.</summary>
    private static readonly TimeSpan LongestDirectRun = TimeSpan.FromMilliseconds(500), LongestRunInBlock = TimeSpan.FromMilliseconds(100);

    public TypeContext Types => evaluation.Types;

    public MemoryShare Memory => share;

    public HomeReason Reason { get; private set; }

    public IReadOnlyList<DrawnValue> Drawn => admission.Drawn;

    public LocalSetting[] Changed => settings.Changed;

    /// <summary>Opens a session with the user and the settings of a client's profile.</summary>
    public static DirectSession Open(
        SqlEngine engine, UserEntry user, uint databaseOid, string database, byte[] profile, List<(string Name, string Value)> adopted)
    {
        var core = new SessionCore(engine, new SessionOptions(user.Name, database), user, databaseOid, new DirectAdmission());
        var parts = new SessionParts(core);
        adopted.ForEach(setting => core.Settings.Adopt(setting.Name, setting.Value));
        var settings = new DirectSettings(core.Settings, core.Evaluation, core.Transaction, core.Notices, parts.SettingCommands);
        settings.Reset();
        return new DirectSession(core.Engine, core.Login, core.Transaction, core.Evaluation, core.Sequences, core.Share, core.Work,
            core.Clock, core.Counts, core.Notices, parts.Limits, parts.Plans, parts.Runner, parts.Control, parts.Undo, parts.Rights,
            core.Direct!, settings, profile);
    }

    /// <summary>Takes the time and the settings of a statement's transaction. Returns false when the memory for them is lacking.</summary>
    /// <param name="block">Null when the statement is a transaction by itself.</param>
    public bool TryEnter(BlockState? block)
    {
        evaluation.TransactionTimestamp = block?.Timestamp ?? evaluation.ClockTimestamp();
        return settings.TryRepeat(block?.Settings ?? []);
    }

    public bool TrySet(BlockCommand command, BlockState state) => settings.TrySet(command, state);

    public void GiveBack()
    {
        settings.Reset();
        sequences.Forget();
        admission.Drawn.Clear();
        engine.Direct.GiveBack(profile, this);
    }

    public async ValueTask<DirectStatement?> PlanAsync(DirectText text)
    {
        Reason = HomeReason.Command;
        if (text.Sql.Length > DirectText.Longest || !MayBeDirect(text.Sql))
        {
            return null;
        }

        try
        {
            if (text.ParameterOids is null && plans.TryNormalize(text.Sql)
                && (plans.KeptPlan() ?? await PlanAnewAsync(null).ConfigureAwait(false)) is { Plan: { } plan } normalized
                && !plan.WantsConstants && plans.TryTakeLiterals(plan, out Datum[] literals))
            {
                return StatementOf(normalized, literals);
            }

            PlannedStatement? planned = KeptPlanOf(text) ?? await PlanAnewAsync(text).ConfigureAwait(false);

            // The session would add notices to a simple query with unused clauses, and refuse one with parameters.
            return text.ParameterOids is not null ? StatementOf(planned, literals: null)
                : planned?.Statement is { ParameterCount: 0, Unused.Count: 0 } ? StatementOf(planned, [])
                : null;
        }
        catch (Exception wrong) when (IsLeftToHome(wrong))
        {
            Reason = ReasonOf(wrong);
            return null;
        }
    }

    public async ValueTask<DrawnValue?> DrawAsync(DirectStatement statement, IDirectRows rows)
    {
        SequenceDef sequence;
        try
        {
            // A statement that the home would refuse must not use up a value.
            login.Recognize();
            rights.Check(statement.Plan);
            sequence = sequences.FindToDraw(statement.SequenceOid);
        }
        catch (DbException)
        {
            return null;
        }

        // With CACHE 1 the home could often not use the value for a row of its own buckets, which would leave a gap.
        return sequence.Cache > 1 ? await DirectAdmission.DrawAsync(rows, sequence).ConfigureAwait(false) : null;
    }

    public int? BucketOf(DirectStatement statement, Datum[] parameters) =>
        statement.Plan.Keyed!.BucketOf(parameters, evaluation, statement.Drawn?.Value);

    public IReadOnlyList<ShardAccess> AccessesOf(DirectStatement statement, Datum[] parameters) =>
        statement.Plan.Keyed!.AccessesOf(parameters, evaluation, statement.Drawn?.Value) ?? [];

    public Reader ReaderOf(DirectStatement statement, Datum[] parameters)
    {
        try
        {
            return statement.MayWrite || statement.Plan.Keyed!.Draws ? Reader.Leader : Enum.Parse<Reader>(
                ReadPreference.Of(statement.Plan.Statement, parameters) ?? evaluation.Settings!.Get("read_preference")!, ignoreCase: true);
        }
        catch (DbException)
        {
            return Reader.Leader; // The value is invalid.
        }
    }

    public async ValueTask<bool> RunAsync(DirectStatement statement, Datum[] parameters, IDirectTicket ticket, ISessionOutput output)
    {
        clock.Begin();
        bool isDone = false;
        try
        {
            isDone = await TryRunDirectAsync(statement, parameters, ticket, block: null, output).ConfigureAwait(false)
                && await transaction.TryCommitAsync(ticket).ConfigureAwait(false);
        }
        catch (DbException)
        {
            // Nothing was committed, and the home will raise the same error.
        }
        finally
        {
            if (transaction.HasBegun)
            {
                undo.Rollback();
            }
        }

        try
        {
            ValueTask acknowledged = isDone ? transaction.WaitDurableLastAsync() : default;
            await (!acknowledged.IsCompleted && ticket.Patience is { } limit
                ? new ValueTask(acknowledged.AsTask().WaitAsync(limit, engine.Time))
                : acknowledged).ConfigureAwait(false);
        }
        catch (Exception unknown) when (unknown is TimeoutException || (unknown is DbException && !statement.MayWrite))
        {
            isDone = false;
        }
        catch (DbException)
        {
            clock.Fail();
            throw;
        }

        return CountDirect(isDone, ticket);
    }

    public async ValueTask<bool> RunAsync(
        DirectStatement statement, Datum[] parameters, IDirectTicket ticket, IDirectBlock block, BlockState state, ISessionOutput output)
    {
        clock.Begin();
        try
        {
            bool isKept = await TryKeepAsync(statement, parameters, ticket, block, state, output).ConfigureAwait(false);
            await (isKept ? transaction.WaitDurableLastAsync() : default).ConfigureAwait(false);
            return CountDirect(isKept, ticket);
        }
        catch (DbException)
        {
            block.GiveUp();
            return CountDirect(isDone: false, ticket);
        }
    }

    public async ValueTask<bool> CommitAsync(IDirectBlock block, IReadOnlyList<BlockPart> others)
    {
        if (await block.CommitAsync(others).ConfigureAwait(false) is not { } lsn)
        {
            return false;
        }

        // Everything that the block has read was durable before it was shown.
        await (lsn == 0 ? default : engine.Database.WaitDurableBrieflyAsync(lsn)).ConfigureAwait(false);
        counts.Count(SqlEvent.DirectBlock);
        counts.Count(SqlEvent.WideBlock, Math.Min(others.Count, 1));
        return true;
    }

    /// <summary>Closes the session. It has no transaction, statements or locks to end.</summary>
    public void Close()
    {
        work.Dispose();
        settings.End();
    }

    private static bool IsLeftToHome(Exception error) =>
        error is DbException or OperationCanceledException or InsufficientExecutionStackException or OutOfMemoryException;

    private HomeReason ReasonOf(Exception error) => error switch
    {
        OperationCanceledException or DbException { SqlState: SqlStates.QueryCanceled or SqlStates.ProgramLimitExceeded } =>
            HomeReason.TooLong,
        DbException { SqlState: SqlStates.LockNotAvailable or SqlStates.DeadlockDetected } => HomeReason.LockWait,
        DbException { SqlState: SqlStates.ConnectionFailure } => HomeReason.Unavailable,
        _ => evaluation.NeedsHome ? HomeReason.Function : HomeReason.Error,
    };

    private bool MayBeDirect(string sql)
    {
        ReadOnlySpan<char> start = sql.AsSpan().TrimStart();
        foreach (string beginning in DirectBeginnings)
        {
            if (start.StartsWith(beginning, StringComparison.OrdinalIgnoreCase))
            {
                return !BackslashStrings.AreIn(sql, evaluation.Settings);
            }
        }

        return false;
    }

    private DirectStatement? StatementOf(PlannedStatement? planned, Datum[]? literals)
    {
        Reason = planned?.Plan?.Obstacle?.Reason ?? Reason;
        return planned?.Plan is { Keyed: not null } ? new DirectStatement(planned, literals) : null;
    }

    private PlannedStatement? KeptPlanOf(DirectText text)
    {
        string key = SessionPlans.PlanKeyOf(text.Sql, text.ParameterOids ?? []);
        return plans.Find(key) is { HasOldStatistics: false } kept
            ? new PlannedStatement(kept.Statement, plans.Declared(text.ParameterOids ?? [], kept.Statement), key) { Plan = kept }
            : null;
    }

    /// <param name="text">Null for the text that was normalized last.</param>
    private async ValueTask<PlannedStatement?> PlanAnewAsync(DirectText? text)
    {
        await PoolThread.Anew;
        work.Begin(null);
        work.DirectLimits!.Begin(LongestDirectRun);
        try
        {
            return text is null ? plans.NormalizedPlan() : PlanAsWritten(text);
        }
        finally
        {
            work.DirectLimits.End();
            work.End();
        }
    }

    private PlannedStatement? PlanAsWritten(DirectText text)
    {
        if (SqlParser.ParseScript(text.Sql) is not [var statement] || !StatementKinds.IsData(statement))
        {
            return null;
        }

        uint[] oids = text.ParameterOids ?? [];
        var planned = new PlannedStatement(statement, plans.Declared(oids, statement), SessionPlans.PlanKeyOf(text.Sql, oids));
        plans.PlanOf(planned);
        return planned;
    }

    private async ValueTask<bool> TryKeepAsync(
        DirectStatement statement, Datum[] parameters, IDirectTicket ticket, IDirectBlock block, BlockState state, ISessionOutput output)
    {
        transaction.OpenBlock(state, block.Transaction);
        bool isKept = false;
        try
        {
            return isKept = await TryRunDirectAsync(statement, parameters, ticket, state, output).ConfigureAwait(false)
                && await block.TryKeepAsync(ticket).ConfigureAwait(false);
        }
        finally
        {
            if (!isKept)
            {
                transaction.RollbackStatement();
                await block.TakeBackAsync(ticket).ConfigureAwait(false);
                undo.Leave();
            }

            transaction.HandOver();
        }
    }

    /// <summary>False when the statement must be rolled back.</summary>
    private async ValueTask<bool> TryRunDirectAsync(
        DirectStatement statement, Datum[] parameters, IDirectTicket ticket, BlockState? block, ISessionOutput output)
    {
        CachedPlan plan = statement.Plan;
        evaluation.NeedsHome = false;
        work.Begin(null);
        evaluation.StatementTimestamp = transaction.InBlock ? evaluation.StatementTimestamp : evaluation.TransactionTimestamp;
        work.DirectLimits!.Begin(block is null ? LongestDirectRun : LongestRunInBlock, plan.IsBrief);
        try
        {
            login.Recognize();
            if (!admission.TryBegin(new(statement, ticket, block, evaluation, work.DirectLimits))
                || (statement.MayWrite && transaction.Users.AreWritesAudited(login.UserId))
                || limits.Of(plan, parameters).Motion.IsWished)
            {
                Reason = admission.Refusal ?? HomeReason.Session;
                return false;
            }

            string tag = await runner.RunAsync(statement.Planned, parameters, output).ConfigureAwait(false);
            notices.SendTo(output);
            output.CommandComplete(tag);

            // A value may have widened its column, which is DDL. The ticket is asked last. A wait for a holder that commits in two
            // phases outlasts it.
            bool isDone = !evaluation.NeedsHome && !transaction.HasDdl && !control.HasDeferredWork && settings.TryKeep();
            Reason = !isDone ? HomeReason.Function : work.DirectLimits.HasWaited ? HomeReason.LockWait : HomeReason.Unavailable;
            return isDone;
        }
        catch (Exception error) when (IsLeftToHome(error))
        {
            Reason = admission.Refusal ?? ReasonOf(error);
            return false;
        }
        finally
        {
            admission.End();
            notices.Clear();
            work.DirectLimits.End();
            work.End();
        }
    }

    private bool CountDirect(bool isDone, IDirectTicket ticket)
    {
        if (isDone)
        {
            counts.Count(SqlEvent.DirectRun);
            clock.End();
        }
        else
        {
            Reason = ticket.Refusal ?? Reason;
            clock.Forget();
        }

        return isDone;
    }
}
