using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;

namespace Picodata.Sql;

/// <summary>Why a running call of a session is ended early.</summary>
internal enum CancelReason
{
    None,
    User,
    StatementTimeout,
    Terminated,
}

/// <summary>
/// The running call of a session, and what ends it early: cancel requests, time limits, a lost connection. A cancel that arrives between calls does nothing. <see cref="Cancel"/> comes from any thread.
/// </summary>
internal sealed class SessionWork(SqlEngine engine, SessionSettings settings, EvaluationContext evaluation, StatementMemory memory) : IDisposable
{
    private static readonly TimeSpan TellPreparedAfter = TimeSpan.FromSeconds(5);

    private readonly Lock gate = new();
    private readonly RunningStatement.Ending ending = new() { Slice = new TimeSlice(engine.Time, engine.Seats.OutnumberCores) };
    private CancellationTokenSource source = new();
    private CancelReason reason;
    private ITimer? limit;
    private int settingsOfLimit = -1;
    private TimeSpan statementLimit;
    private bool hasSeat, isLong, isAbandoned;

    /// <summary>The thread that the call has moved to; 0: none yet.</summary>
    private int ownThread;

    /// <summary>Of the running call.</summary>
    public CancellationToken Token => source.Token;

    public bool IsRunning { get; private set; }

    public bool IsWaitingForLock { get; private set; }

    /// <summary>The running or the last text, for pg_stat_activity.</summary>
    public string LastQuery { get; private set; } = "";

    /// <summary>Microseconds since 2000; 0 before the first statement.</summary>
    public long QueryStart { get; private set; }

    /// <summary>Microseconds since 2000.</summary>
    public long StateChange { get; private set; } = evaluation.ClockTimestamp();

    public void Cancel(CancelReason why)
    {
        lock (gate)
        {
            if (IsRunning && reason == CancelReason.None)
            {
                reason = why;
                ending.IsWanted = true;
                source.Cancel();
            }
        }
    }

    /// <summary>Ends the running call and each later one: the connection ends, and a call that is about to begin must not miss that.</summary>
    public void Abandon()
    {
        Volatile.Write(ref isAbandoned, true);
        Cancel(CancelReason.User);
    }

    /// <summary>True when the call may go on on a thread of the pool; else it needs one of its own. Asked again it says the same until the call ends.</summary>
    public bool HasSeat
    {
        get
        {
            if (!hasSeat && !LacksSeat)
            {
                hasSeat = engine.Seats.TryTake();
                LacksSeat = !hasSeat;
            }

            return hasSeat;
        }
    }

    /// <summary>
    /// True when the call may take long and this thread may belong to the client's socket. That the call has moved before proves nothing:
    /// when the part that moved ends quickly, its caller goes on on the thread where it began.
    /// </summary>
    public bool MustLeave => isLong && ownThread != Environment.CurrentManagedThreadId;

    /// <summary>From here on the call may take long.</summary>
    public SessionWork Long()
    {
        isLong = true;
        return this;
    }

    /// <summary>The call has moved to this thread, which serves nobody else now.</summary>
    public void Arrived() => ownThread = Environment.CurrentManagedThreadId;

    /// <summary>What follows may run on a thread of the client's socket.</summary>
    public void Flushed() => ownThread = 0;

    /// <summary>The call has asked for a seat and got none.</summary>
    public bool LacksSeat { get; private set; }

    /// <summary>The caller's flow of work is the session's. Each call says so; who has said it before the first one spares them the cost.</summary>
    public void Enter() => RunningStatement.Serve(ending);

    /// <param name="text">Null: a step that is no statement for others.</param>
    public void Begin(string? text)
    {
        lock (gate)
        {
            IsRunning = true;
            if (reason != CancelReason.None)
            {
                reason = CancelReason.None;
                ending.IsWanted = false;
                source.Dispose();
                source = new CancellationTokenSource();
            }
        }

        if (Volatile.Read(ref isAbandoned))
        {
            Cancel(CancelReason.User);
        }

        Enter();
        ending.Slice!.Reset();
        evaluation.Cancel = source.Token;
        evaluation.StatementTimestamp = evaluation.ClockTimestamp();
        QueryStart = evaluation.StatementTimestamp;
        StateChange = QueryStart;
        if (text is not null)
        {
            LastQuery = text;
        }

        memory.Limit = ending.Room = engine.StatementMemoryLimit;
        if (settingsOfLimit != settings.Version)
        {
            settingsOfLimit = settings.Version;
            statementLimit = settings.GetTime("statement_timeout");
        }

        TimeSpan most = statementLimit > TimeSpan.Zero ? statementLimit : engine.StatementTimeout;
        if (most > TimeSpan.Zero)
        {
            limit = engine.Time.CreateTimer(_ => Cancel(CancelReason.StatementTimeout), null, most, Timeout.InfiniteTimeSpan);
        }
    }

    public void End()
    {
        memory.Settle();
        LacksSeat = isLong = false;
        ownThread = 0;
        if (hasSeat)
        {
            hasSeat = false;
            engine.Seats.Leave();
        }

        limit?.Dispose();
        limit = null;
        lock (gate)
        {
            IsRunning = false;
        }
    }

    /// <summary>Waits until a lock may be free; 55P03 after lock_timeout, 57014 when cancelled, 40P01 on a deadlock.</summary>
    public async ValueTask WaitLockAsync(Task wait)
    {
        TimeSpan most = settings.GetTime("lock_timeout");
        IsWaitingForLock = true;

        // a prepared transaction may have been forgotten, and no session shows for it
        using ITimer? telling = wait.IsCompleted || engine.Named.IsEmpty ? null : engine.Time.CreateTimer(_ => TellPrepared(wait), null, TellPreparedAfter, Timeout.InfiniteTimeSpan);
        try
        {
            await (most > TimeSpan.Zero ? wait.WaitAsync(most, engine.Time, Token) : wait.WaitAsync(Token)).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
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
            case OperationCanceledException when reason != CancelReason.None:
            case DbException { SqlState: SqlStates.QueryCanceled } when reason == CancelReason.StatementTimeout:
                return new DbException(SqlStates.QueryCanceled, reason == CancelReason.StatementTimeout
                    ? "canceling statement due to statement timeout"
                    : "canceling statement due to user request");
            case InsufficientExecutionStackException:
                return new DbException(SqlStates.StatementTooComplex, "stack depth limit exceeded", cause: error);
            case OutOfMemoryException:
                return new DbException(SqlStates.OutOfMemory, "out of memory: the process has reached its limit", hint: "commit in smaller transactions, read less at once, or give the instance more memory", cause: error);
            default:
                return error is DbException { Position: > 0 } located && sql is not null && Parsing.TextPosition.InCharacters(sql, located.Position) is int position && position != located.Position
                    ? Moved(located, position)
                    : error;
        }
    }

    public void Dispose() => source.Dispose();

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
