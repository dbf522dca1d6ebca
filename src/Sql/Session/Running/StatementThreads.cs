using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Routines;

namespace Picodata.Sql;

/// <summary>
/// Chooses the thread for the statement that <see cref="StatementRunner"/> runs.
///
/// 1. A brief local statement stays on the thread of the client's socket.
/// 2. A statement that may take long moves to the pool, if the pool has a seat for it.
/// 3. A statement without a seat, or one that may block for other instances or in a function, gets a thread of its own.
///    If the <see cref="ThreadQuota"/> is used up, it gets 53000.
/// 4. All statements inside of a function run on the thread of the call.
///
/// Only this folder chooses a thread. Other code gets rows, commands and routines by awaiting them, which moves it.
/// </summary>
internal sealed class StatementThreads(
    SqlEngine engine, SessionTransaction transaction, EvaluationContext evaluation, StatementFrame frame, CallThread call)
    : IStatementThreads
{
    /// <summary>Longer texts are not even looked at on a thread that serves many sessions.</summary>
    private const int BriefText = 8192;

    /// <summary>Rows in a commit that is applied in some tens of microseconds.</summary>
    private const int BriefCommit = 64;

    /// <summary>For work that may take long.</summary>
    public StatementThread Reach => Long(endsTransaction: false);

    public StatementThread ReachRows => new(frame.Call?.Thread ?? (RowsNeedThread ? call.Own() : null), mayStay: true, call);

    StatementThread IStatementThreads.ReachRows =>
        new(frame.Call?.Thread ?? (RowsNeedThread ? engine.Quota.Threads : null), mayStay: true, call);

    private bool RowsNeedThread => transaction.WaitsForOwners || call.LacksSeat;

    /// <summary>Calls functions, procedures and triggers, which may block.</summary>
    public OnThread<RoutineCalls> Routines =>
        new(new(frame.Call?.Thread ?? call.Own(), mayStay: true), evaluation.Feature<RoutineCalls>());

    /// <summary>A commit is long if it is large, involves other replicasets, or must first keep a portal's result.</summary>
    public StatementThread ForCommit =>
        LongIf(transaction.Elsewhere is not null || transaction.Storage is { WriteCount: > BriefCommit }, endsTransaction: true);

    public StatementThread For(string sql) => LongIf(sql.Length > BriefText);

    public StatementThread For(Portal portal) =>
        portal.Open is { Plan.IsBrief: true } ? new(null, mayStay: true) : LongIf(portal.State != PortalState.New);

    /// <summary>The end of a prepared transaction blocks for other replicasets while no statement is open. SET LOCAL is brief.</summary>
    public StatementThread For(Statement command) =>
        command is TransactionStatement { Verb: TransactionVerb.CommitPrepared or TransactionVerb.RollbackPrepared }
            ? new(engine.Options.Shards is { HasSpread: true } ? call.Own(endsTransaction: true) : null, mayStay: false)
            : LongIf(command is not SetStatement { Scope: SetScope.Local });

    /// <summary>Any step may have to compute the remaining rows of a running portal first.</summary>
    private StatementThread LongIf(bool isLong, bool endsTransaction = false) =>
        isLong || frame.Running is not null ? Long(endsTransaction) : new(null, mayStay: true);

    private StatementThread Long(bool endsTransaction) => new(
        frame.Call?.Thread ?? (transaction.WaitsForOwners || !call.HasSeat ? call.Own(endsTransaction) : null),
        mayStay: false, call.Long());
}
