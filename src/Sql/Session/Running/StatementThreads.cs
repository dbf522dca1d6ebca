using Picodata.Sql.Execution;

namespace Picodata.Sql;

/// <summary>
/// Chooses the thread for the statement that <see cref="StatementRunner"/> runs.
///
/// 1. A brief local statement stays on the thread of the client's socket.
/// 2. A statement that may take long moves to the pool, if the pool has a seat for it.
/// 3. A statement without a seat, or one that may block for other instances or in a function, gets a thread of its own.
/// 4. All statements inside of a function run on the thread of the call.
/// </summary>
internal sealed class StatementThreads(SqlEngine engine, SessionTransaction transaction, StatementFrame frame, CallThread call)
    : IStatementThreads
{
    public StatementThread Reach =>
        new(frame.Call?.Thread ?? (transaction.WaitsForOwners || !call.HasSeat ? engine.WaitingThreads : null), mayStay: false,
            call.Long());

    public StatementThread ReachRows =>
        new(frame.Call?.Thread ?? (transaction.WaitsForOwners || call.LacksSeat ? engine.WaitingThreads : null), mayStay: true, call);

    /// <inheritdoc cref="IStatementRunner.ReachCalls"/>
    public StatementThread ReachCalls => new(frame.Call?.Thread ?? engine.WaitingThreads, mayStay: true);

    /// <inheritdoc cref="IStatementRunner.ReachOwners"/>
    public StatementThread ReachOwners => new(engine.Options.Shards is { HasSpread: true } ? engine.WaitingThreads : null, mayStay: false);
}
