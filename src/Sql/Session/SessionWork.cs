using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>Why a running call of a session is ended early.</summary>
internal enum CancelReason
{
    None,
    User,
    StatementTimeout,
    Terminated,

    /// <summary>The <see cref="RoundWatch"/> has stopped the round of a rented session.</summary>
    LeftToHome,
}

/// <summary>
/// The running call of a session, and what ends it early: cancel requests, time limits, a lost connection. A cancel that arrives between calls does nothing. <see cref="Cancel"/> comes from any thread.
/// </summary>
internal sealed class SessionWork(
    SqlEngine engine, SessionSettings settings, EvaluationContext evaluation, StatementMemory memory, ValueMemory values) : IDisposable
{
    /// <summary>No share counts what a session keeps between calls: characters of its last text, and bytes of a call's buffers.</summary>
    private const int KeptText = 4096, KeptBytes = 32 << 10;

    private static readonly TimeSpan TellPreparedAfter = TimeSpan.FromSeconds(5);

    /// <summary>At an owner, a lock can outlive its transaction for about so long. A shorter lock_timeout is left to the home.</summary>
    private static readonly TimeSpan LateRelease = TimeSpan.FromMilliseconds(250);

    /// <summary>Numbers the time limits of all sessions.</summary>
    private static long limits;

    private readonly Lock gate = new();
    private readonly RunningStatement.Ending ending = new() { Slice = engine.NewSlice(), Values = values };
    private readonly SessionTimeouts timeouts = new(settings);
    private CancellationTokenSource source = new();
    private CancelReason reason;
    private (long Number, ITimer Timer)? limit;
    private bool isAbandoned;
    private MissedCancel missedCancel;

    /// <summary>Of the running call.</summary>
    public CancellationToken Token => source.Token;

    public required CallThread Thread { get; init; }

    /// <summary>Runs after a call that may have grown the buffers which the session reuses.</summary>
    public required Action DropBuffers { get; init; }

    /// <summary>True while a text is being parsed. An error then comes from the parser.</summary>
    public bool IsParsing { get; set; }

    public bool IsRunning { get; private set; }

    public bool IsWaitingForLock { get; private set; }

    /// <summary>The running text, or the beginning of the last one, for pg_stat_activity.</summary>
    public string LastQuery { get; private set; } = "";

    /// <summary>Microseconds since 2000; 0 before the first statement.</summary>
    public long QueryStart { get; private set; }

    /// <summary>Microseconds since 2000.</summary>
    public long StateChange { get; private set; } = evaluation.ClockTimestamp();

    /// <inheritdoc cref="MissedCancel.FollowsAttempt"/>
    public bool FollowsAttempt => missedCancel.FollowsAttempt;

    /// <summary>Null unless the session is a rented one.</summary>
    public RoundWatch? Watch { get; init; }

    private TimeSpan StatementLimit => timeouts.Statement is { Ticks: > 0 } own ? own : engine.Parameters.StatementTimeout;

    /// <summary>What pg_stat_activity keeps of a statement that has ended.</summary>
    public static string BeginningOf(string text) =>
        text.Length > KeptText ? text[..(char.IsLowSurrogate(text[KeptText]) ? KeptText - 1 : KeptText)] : text;

    /// <summary>How long the session may stay idle between calls; zero for no limit.</summary>
    public TimeSpan IdleLimit(bool inBlock) => timeouts.Idle(inBlock);

    /// <inheritdoc cref="DirectHandover.WatchCancels"/>
    public void WatchCancels(Action<bool> missed) => missedCancel.Watcher = missed;

    /// <param name="call">The number of the time limit that has run out; null for whichever call is running.</param>
    public void Cancel(CancelReason why, long? call = null)
    {
        bool isMissed;
        lock (gate)
        {
            isMissed = !IsRunning && why == CancelReason.User;
            if (isMissed)
            {
                missedCancel.NoteArrival(engine.Time);
            }
            else if (IsRunning && reason == CancelReason.None && (call is null || (limit is not null && call == limit.Value.Number)))
            {
                reason = why;
                ending.IsWanted = true;
                engine.Cancels.Add(ending.Slice!);
                source.Cancel();
            }
        }

        if (isMissed)
        {
            missedCancel.Watcher?.Invoke(Volatile.Read(ref isAbandoned));
        }
    }

    /// <summary>The next call has already run elsewhere for some time. A cancel that has arrived in that time ends it.</summary>
    /// <param name="lastText">A statement that has ended elsewhere; empty for none.</param>
    public void NoteAttempt(TimeSpan length, string lastText)
    {
        LastQuery = lastText.Length > 0 ? lastText : LastQuery;
        lock (gate)
        {
            missedCancel.NoteAttempt(length, engine.Time);
        }
    }

    /// <summary>Passes a user's cancel of the call that has just ended on to the next statement. False when there was none.</summary>
    public bool PassCancelOn()
    {
        lock (gate)
        {
            if (reason == CancelReason.User)
            {
                missedCancel.MakeDue();
            }

            return reason == CancelReason.User;
        }
    }

    /// <summary>Ends the running call and each later one: the connection ends, and a call that is about to begin must not miss that.</summary>
    public void Abandon()
    {
        Volatile.Write(ref isAbandoned, true);
        Cancel(CancelReason.User);
    }

    /// <summary>The caller's flow of work is the session's. Each call says so; who has said it before the first one spares them the cost.</summary>
    public void Enter() => RunningStatement.Serve(ending);

    /// <param name="text">Null: a step that is no statement for others.</param>
    /// <param name="precedesStatement">A cancel that is due for the client's next statement stays due.</param>
    public void Begin(string? text, bool precedesStatement = false)
    {
        bool isCancelled;
        lock (gate)
        {
            (IsRunning, isCancelled) = (true, !precedesStatement && missedCancel.Take());
            if (reason != CancelReason.None)
            {
                reason = CancelReason.None;
                ending.IsWanted = false;
                source.Dispose();
                source = new CancellationTokenSource();
            }
        }

        if (isCancelled || Volatile.Read(ref isAbandoned))
        {
            Cancel(CancelReason.User);
        }
        else if (Watch is { HasStopped: true })
        {
            Cancel(CancelReason.LeftToHome);
        }

        Enter();
        ending.Slice!.Reset();
        ending.Steps = 0;
        evaluation.Cancel = source.Token;
        evaluation.StatementTimestamp = evaluation.ClockTimestamp();
        QueryStart = evaluation.StatementTimestamp;
        StateChange = QueryStart;
        if (text is not null)
        {
            LastQuery = text;
        }

        memory.Limit = engine.Parameters.StatementMemoryLimit;
        ending.Values.Begin(memory.Limit);
        RestartLimit();
    }

    /// <summary>Each statement of a script has its own <c>statement_timeout</c>, as the setting is when it begins.</summary>
    public void RestartLimit()
    {
        TimeSpan most = StatementLimit;
        if (most > TimeSpan.Zero || limit is not null)
        {
            // A timer may fire after it was disposed of, when a rented session serves another client.
            long number = Interlocked.Increment(ref limits);
            lock (gate)
            {
                limit?.Timer.Dispose();
                limit = most <= TimeSpan.Zero ? null : (number, engine.Time.CreateTimer(
                    call => Cancel(CancelReason.StatementTimeout, (long)call!), number, most, Timeout.InfiniteTimeSpan));
            }
        }
    }

    /// <summary>
    /// Ends a Parse or Bind that was cancelled after its last check. The next call would forget the cancel, and most drivers send only one.
    /// The messages that a client has sent before it went away still run.
    /// </summary>
    public void ThrowIfCancelWasMissed()
    {
        if (!isAbandoned)
        {
            evaluation.ThrowIfCancelled();
        }
    }

    /// <summary>One statement of a script has ended, and the call continues.</summary>
    public void EndStatement() => ending.Values.Release();

    /// <param name="keepsText">The next Sync runs deferred triggers, whose audit events need the whole statement.</param>
    public void End(bool keepsText = false)
    {
        memory.Settle();
        ending.Values.End();
        Thread.End();
        if (ending.EndCall() > KeptBytes)
        {
            DropBuffers();
        }

        LastQuery = keepsText ? LastQuery : BeginningOf(LastQuery);
        lock (gate)
        {
            limit?.Timer.Dispose();
            (limit, IsRunning) = (null, false);
            if (reason != CancelReason.None)
            {
                engine.Cancels.Remove(ending.Slice!);
            }
        }
    }

    /// <summary>Waits until a lock may be free; 55P03 after lock_timeout, 57014 when cancelled, 40P01 on a deadlock.</summary>
    public async ValueTask WaitLockAsync(Task wait)
    {
        RunningStatement.CheckHeap();
        TimeSpan most = timeouts.Lock;
        IsWaitingForLock = true;
        (wait.IsCompleted ? null : Watch)?.NoteWait();

        // a prepared transaction may have been forgotten, and no session shows for it
        using ITimer? telling = wait.IsCompleted || engine.Named.IsEmpty ? null : engine.Time.CreateTimer(_ => TellPrepared(wait), null, TellPreparedAfter, Timeout.InfiniteTimeSpan);
        try
        {
            await (most > TimeSpan.Zero ? wait.WaitAsync(most, engine.Time, Token) : wait.WaitAsync(Token)).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            evaluation.NeedsHome |= evaluation.IsAway && most < LateRelease;
            throw new DbException(
                SqlStates.LockNotAvailable, "canceling statement due to lock timeout",
                engine.Named.Holding(wait) is { } name ? $"The lock is held by prepared transaction \"{name}\"." : null);
        }
        finally
        {
            IsWaitingForLock = false;
        }
    }

    private void TellPrepared(Task wait)
    {
        if (engine.Named.Holding(wait) is { } name)
        {
            engine.Log.LogWarning("a statement waits for a lock of prepared transaction {Name}: COMMIT PREPARED or ROLLBACK PREPARED frees it", name.ReplaceLineEndings(" "));
        }
    }

    /// <summary>The error that a client sees for an exception: cancellation told by its reason, positions in characters.</summary>
    /// <param name="sql">Null when the error's position is not one in a text.</param>
    public Exception Told(Exception error, string? sql)
    {
        switch (error)
        {
            case OperationCanceledException or DbException { SqlState: SqlStates.QueryCanceled } when reason == CancelReason.LeftToHome:
                return evaluation.LeaveToHome();
            case OperationCanceledException when reason != CancelReason.None:
            case DbException { SqlState: SqlStates.QueryCanceled } when reason == CancelReason.StatementTimeout:
                return new DbException(SqlStates.QueryCanceled, reason == CancelReason.StatementTimeout
                    ? "canceling statement due to statement timeout"
                    : "canceling statement due to user request");
            case var _ when ResourceErrors.From(error) is { } exhausted:
                return exhausted;
            default:
                return error is DbException { Position: > 0 } located && sql is not null && TextPosition.InCharacters(sql, located.Position) is int position && position != located.Position
                    ? Moved(located, position)
                    : error;
        }
    }

    /// <summary>Releases the memory of the session's statements and functions.</summary>
    public void Dispose()
    {
        memory.End();
        evaluation.Feature<Routines.RoutineCalls>().Plans.Clear();
        source.Dispose();
    }

    private static DbException Moved(DbException error, int position) =>
        new(error.SqlState, error.Message, error.Detail, error.Hint, position, error)
        {
            SchemaName = error.SchemaName,
            TableName = error.TableName,
            ColumnName = error.ColumnName,
            DataTypeName = error.DataTypeName,
            ConstraintName = error.ConstraintName,
            Where = error.Where,
        };
}
