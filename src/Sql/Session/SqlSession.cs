using Picodata.Core;
using Picodata.Sql.Commands;
using Picodata.Sql.Execution;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>
/// One client's session. It speaks the simple and the extended protocol, and leaves the work to its parts (<see cref="SessionParts"/>).
///
/// States: <c>Idle</c> (no transaction), <c>Implicit</c> (a transaction that ends with the Query message or with Sync),
/// <c>Block</c> (after BEGIN), <c>Failed</c> (after an error in a block; only the end of the block is accepted).
///
/// Invariants:
/// N1. When a call returns or flushes, everything that it wrote to the output rests on durable commits.
/// N2. At most one statement of storage's transaction is open (<see cref="StatementFrame"/>).
/// N3. An error rolls an implicit transaction back, and makes a block fail.
/// N4. A plan is used only with the catalog that it was made with (<see cref="SessionPlans"/>).
/// </summary>
public sealed partial class SqlSession : ISqlSession
{
    private readonly SessionParts parts;
    private DirectHandover? handover;
    private readonly SessionSettings settings;
    private readonly SessionTransaction transaction;
    private readonly SessionWork work;
    private readonly StatementClock clock;
    private readonly PendingNotices notices;
    private readonly SessionLogin login;
    private readonly SessionPlans plans;
    private readonly StatementRunner runner;
    private readonly Portals portals;
    private readonly PreparedStatements prepared;
    private readonly TransactionControl control;

    internal SqlSession(SessionCore core, SessionParts parts)
    {
        this.parts = parts;
        Memory = core.Share;
        (settings, transaction, work) = (core.Settings, core.Transaction, core.Work);
        (clock, notices, login) = (core.Clock, core.Notices, core.Login);
        (plans, runner, portals, prepared, control) = (parts.Plans, parts.Runner, parts.Portals, parts.Prepared, parts.Control);
    }

    /// <inheritdoc/>
    public int ProcessId => login.ProcessId;

    /// <inheritdoc/>
    public MemoryShare Memory { get; }

    /// <inheritdoc/>
    public TypeContext Types => settings.Types;

    /// <inheritdoc/>
    public TransactionStatus Status =>
        !transaction.InBlock ? TransactionStatus.Idle : transaction.IsFailed ? TransactionStatus.Failed : TransactionStatus.InTransaction;

    /// <inheritdoc/>
    public IReadOnlyDictionary<string, string> ReportedParameters => settings.Reported();

    /// <inheritdoc/>
    public TimeSpan IdleTimeLimit => work.IdleLimit(transaction.InBlock);

    /// <inheritdoc/>
    public Task? NotificationsArrive => transaction.HasBegun ? null : transaction.Channels.Arrival;

    internal SessionLogin Login => login;

    internal SessionActivity Activity => parts.Activity;

    /// <inheritdoc/>
    public DirectHandover Handover => handover ??= parts.NewHandover();

    /// <summary>Its <see cref="DirectHandover.Key"/>, or 0. Any thread may ask.</summary>
    internal long DirectKey => handover?.Key ?? 0;

    /// <inheritdoc/>
    public void Enter() => work.Enter();

    /// <inheritdoc/>
    public void Cancel() => work.Cancel(CancelReason.User);

    /// <inheritdoc/>
    public void Abandon() => work.Abandon();

    /// <inheritdoc/>
    public void SetTerminator(Action<DbException> terminate) => login.Terminate = terminate;

    /// <inheritdoc/>
    public void SetStartupParameter(string name, string value) => settings.SetStartup(name, value);

    /// <inheritdoc/>
    public IEnumerable<Notification> TakeNotifications() => transaction.HasBegun ? [] : transaction.Channels.Take();

    /// <inheritdoc/>
    public void Fail() => parts.Undo.Abort();

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        parts.Close();
        return ValueTask.CompletedTask;
    }

    /// <summary>Applies the settings that ALTER USER or ALTER DATABASE ... SET has stored.</summary>
    internal void Begin(IReadOnlyDictionary<string, string> settingsOfUser)
    {
        foreach ((string name, string value) in settingsOfUser)
        {
            try
            {
                settings.SetStartup(name, value);
            }
            catch (DbException invalid) when (invalid.SqlState == SqlStates.InvalidParameterValue)
            {
                // This machine may lack a time zone. Nobody could log in to reset it.
                notices.Add(NoticeSeverity.Warning, invalid.SqlState, $"the stored setting of {name} is ignored: {invalid.Message}");
            }
        }
    }

    /// <summary>False when the client has allowed reads that are a little old (<c>read_preference</c>).</summary>
    internal bool WantsCurrentRows(string sql) => ReadPreference.WantsCurrent(sql, settings.Get("read_preference"));

    /// <inheritdoc cref="WantsCurrentRows(string)"/>
    internal bool WantsCurrentRows(IPortal portal) =>
        (ReadPreference.Of(((Portal)portal).Statement.Planned.Statement, ((Portal)portal).Parameters)
            ?? settings.Get("read_preference")) == "leader";

    /// <summary>Writes the rows of a statement about plugins, in the open block of a session that <see cref="PluginStore"/> owns.</summary>
    internal async ValueTask WriteAsync(PluginChange change)
    {
        work.Begin(change.Statement.Tag);
        try
        {
            await (await CommandsFor(change.Statement)).Plugins.WriteAsync(change).ConfigureAwait(false);
        }
        catch (Exception error)
        {
            throw AfterError(error, null);
        }
        finally
        {
            work.End();
        }
    }

    private OnThread<SessionCommands> CommandsFor(Statement statement) => runner.EnterAsync(statement, parts.Commands.Value);

    /// <summary>Runs a statement that has no plan.</summary>
    private async ValueTask<UtilityResult> RunUtilityAsync(Statement statement, string sql, Datum[] parameters) =>
        statement is TransactionStatement command && !TwoPhaseCommands.Runs(command)
            ? UtilityResult.Of(await control.RunAsync(command).ConfigureAwait(false))
            : await CommandTable.RunAsync(await CommandsFor(statement), statement, sql, parameters).ConfigureAwait(false);

    /// <summary>
    /// As <see cref="AfterError"/>, for calls that may have shown rows or read some for a message: N1 holds for errors too. When that wait
    /// fails, its error is the one to be told.
    /// </summary>
    private async ValueTask<Exception> AfterErrorAsync(Exception error, string? sql)
    {
        try
        {
            await transaction.WaitReadAsync().ConfigureAwait(false);
        }
        catch (DbException lost)
        {
            return AfterError(lost, null);
        }

        return AfterError(error, sql);
    }

    /// <summary>Puts the transaction into the state that follows an error. Returns the exception to throw.</summary>
    private Exception AfterError(Exception error, string? sql)
    {
        // An error of the parser already has its position in characters.
        Exception told = work.Told(error, work.IsParsing ? null : sql);
        work.IsParsing = false;
        if (transaction.LeavesToHome(told))
        {
            // The home counts and audits the error when it repeats the round.
            return error;
        }

        clock.Fail();
        login.AuditDenial(told);
        parts.Undo.Abort();
        return told;
    }

    /// <summary>Tells the client what it must know besides results: notices and changed settings.</summary>
    private void TellClient(ISessionOutput output)
    {
        notices.SendTo(output);
        foreach ((string name, string value) in settings.TakeReports())
        {
            output.ParameterStatus(name, value);
        }
    }
}
