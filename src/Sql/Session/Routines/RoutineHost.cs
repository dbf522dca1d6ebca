using Picodata.Core;
using Picodata.Sql.Commands;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Routines;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>
/// Runs the statements of functions, procedures and triggers in a session (docs/internals/routines.md).
///
/// 1. A call suspends the open statement. Statements inside run through the same code as a client's, one after another.
/// 2. A call keeps its thread, which may block. A statement inside returns to that thread after each wait.
/// 3. A statement that must run again undoes the writes of its calls, and drops the notices that they raised.
/// </summary>
internal sealed class RoutineHost(
    SqlEngine engine, SessionTransaction transaction, SessionSettings settings, EvaluationContext evaluation, OwnerRights ownerRights,
    MemoryShare share, PendingNotices notices, StatementFrame frame, StatementRights rights, SpreadStatements spread,
    SessionPlans plans, StatementRunner runner, Portals portals, TransactionUndo undo, TransactionControl control,
    Lazy<SessionCommands> commands, RoundWatch? watch) : IRoutineSession
{
    private StatementMemory? variables;
    private int subtransactions;

    public EvaluationContext Evaluation => evaluation;

    public CatalogState Catalog => transaction.Catalog;

    public CachedPlan PlanOf(PlannedStatement statement) => plans.PlanOf(statement);

    public bool HasCursor(string name) => portals.Contains(name);

    public void PinCursor(string name, bool isPinned) => portals.TryFind(name)?.Parts?.IsPinned = isPinned;

    public bool Admit(StoredFunction function, bool asksRight)
    {
        if (asksRight)
        {
            rights.CheckExecute(function, settings.Identity!.Code.IsRestricted ? ownerRights.Reader : settings.Identity.ActorId);
        }

        watch?.Start();
        return function.Settings.Count == 0 && ownerRights.Of(function) == settings.Identity!.Code && !transaction.HasDdl;
    }

    public IDisposable Enter(StoredFunction function)
    {
        transaction.Elsewhere?.Unsent.ForEach(rows => rows.SendNow(runner.BlockForLock));
        variables ??= evaluation.Feature<RoutineCalls>().Memory;
        bool hasSpread = engine.Options.Shards?.HasSpread == true || transaction.Elsewhere is not null;
        var scope = new CallScope(function, transaction, frame, settings, variables, share, hasSpread);
        try
        {
            settings.Identity!.Code = ownerRights.Of(function);
            foreach ((string name, string value) in function.Settings)
            {
                settings.Set(name, value, isLocal: true);
            }

            return scope;
        }
        catch
        {
            scope.Dispose();
            throw;
        }
    }

    public UtilityResult Run(PlannedStatement statement, Datum[] parameters, long mostRows) =>
        Wait(RunInsideAsync(statement, parameters, mostRows));

    public void OpenCursor(string name, PlannedStatement declare, Datum[] parameters)
    {
        DeclareCursorStatement named = (DeclareCursorStatement)declare.Statement with { Name = name };
        string source = declare.Variables!.Source;
        if (named.Query is ExecuteStatement execute)
        {
            (QueryStatement query, SqlType?[] types, Datum[] values) = Wait(commands.Value.Prepared.QueryOfAsync(execute));
            Wait(commands.Value.Cursors.DeclareAsync(named with { Query = query }, source, types, values));
        }
        else
        {
            Wait(commands.Value.Cursors.DeclareAsync(named, source, [], parameters, declare));
        }
    }

    public void Notify(Notice notice) => notices.Raise(notice, engine.Parameters.StatementMemoryLimit);

    public string BeginSubtransaction()
    {
        string name = $"\0{++subtransactions}";
        transaction.SetSavepoint(name);
        return name;
    }

    public void EndSubtransaction(string savepoint, bool takesBack)
    {
        subtransactions--;
        if (takesBack)
        {
            undo.RollbackTo(savepoint);
        }

        transaction.Release(savepoint);
    }

    public void EndTransaction(bool commits, bool chains)
    {
        if (!frame.Call!.MayEndTransaction || subtransactions > 0)
        {
            string message = frame.Call.MayEndTransaction
                ? $"cannot {(commits ? "commit" : "roll back")} while a subtransaction is active"
                : "invalid transaction termination";
            throw new DbException(SqlStates.InvalidTransactionTermination, message);
        }

        Wait(EndInsideAsync(commits, chains));
    }

    /// <summary>Blocks until a statement ends. A failed one is rolled back, so that the enclosing statement can continue.</summary>
    private T Wait<T>(ValueTask<T> step)
    {
        try
        {
            return frame.Call!.Thread.Wait(step);
        }
        finally
        {
            transaction.RollbackStatement();
        }
    }

    /// <summary>Copies the rows of FETCH, because a body may close the cursor while it reads them. Throws 53200.</summary>
    private UtilityResult InMemory(UtilityResult fetched)
    {
        var account = new MemoryAccount(frame.Memory);
        var rows = new List<Datum[]>();
        try
        {
            foreach (Datum[] row in fetched.Rows)
            {
                evaluation.ThrowIfCancelled();
                account.Charge(StatementMemory.SizeOf(row));
                rows.Add(row);
            }

            return fetched with { Rows = rows };
        }
        finally
        {
            account.ReleaseAll();
        }
    }

    private async ValueTask<bool> EndInsideAsync(bool commits, bool chains)
    {
        TransactionCharacteristics modes = transaction.Modes;
        if (commits)
        {
            await control.CommitAsync().ConfigureAwait(false);
            await transaction.WaitDurableAsync().ConfigureAwait(false);
        }
        else
        {
            undo.Rollback();
        }

        if (chains)
        {
            transaction.Modes = modes;
        }

        transaction.Ensure();
        evaluation.TransactionTimestamp = evaluation.ClockTimestamp();
        await spread.FixMomentAsync().ConfigureAwait(false);
        return true;
    }

    private async ValueTask<UtilityResult> RunInsideAsync(PlannedStatement planned, Datum[] parameters, long mostRows)
    {
        StackGuard.Check();
        if (planned.Statement is PrepareStatement or DeallocateStatement or DiscardStatement or ListenStatement or UnlistenStatement
            or DeclareCursorStatement { IsHold: true })
        {
            ownerRights.RefuseInMaintenance("change the state of the session");
        }

        switch (planned.Statement)
        {
            case var data when StatementKinds.IsData(data):
                return await runner.CollectAsync(planned, parameters, mostRows).ConfigureAwait(false);
            case CallStatement procedure when !commands.Value.Calls.IsOfPicodata(procedure):
                return await commands.Value.Calls.CallStoredAsync(planned, parameters).ConfigureAwait(false);
            case CallStatement procedure:
                return UtilityResult.Of(
                    await commands.Value.Calls.CallAsync(procedure, parameters, planned.Variables).ConfigureAwait(false));
            case DeclareCursorStatement declare:
                return UtilityResult.Of(
                    await commands.Value.Cursors.DeclareAsync(
                        declare, planned.Variables!.Source, [], parameters, planned).ConfigureAwait(false));
            case FetchStatement fetch:
                return InMemory(await commands.Value.Cursors.FetchAsync(fetch).ConfigureAwait(false));
            case CreateTableStatement { AsQuery: { } query, ViewText: null } create:
                return UtilityResult.Of(
                    await commands.Value.Ddl.Tables.CreateAsAsync(create, query, planned.Variables, parameters).ConfigureAwait(false));
            case TransactionStatement or CopyStatement or BackupStatement:
                string what = planned.Statement is TransactionStatement
                    ? "a transaction command"
                    : planned.Statement is CopyStatement ? "COPY" : "BACKUP";
                throw Refusals.Unsupported($"{what} inside of a function",
                    planned.Statement is TransactionStatement ? "Use a BEGIN block with an EXCEPTION clause instead." : null);
            default:
                return await CommandTable.RunAsync(
                    commands.Value, planned.Statement, planned.Variables?.Source ?? "", []).ConfigureAwait(false);
        }
    }
}
