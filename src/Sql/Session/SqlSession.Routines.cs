using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Routines;
using ExecutionContext = Picodata.Sql.Execution.ExecutionContext;

namespace Picodata.Sql;

/// <summary>
/// Statements of functions, procedures and triggers (docs/internals/routines.md).
///
/// 1. For the time of a call the open statement is suspended. Those inside run by the same code as a client's, and each is over before the next begins.
/// 2. A call keeps its thread, which is one that may wait: what a statement inside would go on with elsewhere is brought back to it.
/// 3. A statement that has to run again takes back what its calls have written, and the notices that they have raised.
/// </summary>
public sealed partial class SqlSession : IRoutineSession
{
    /// <summary>The innermost call; null when none runs.</summary>
    private CallScope? call;

    /// <summary>What the open statement runs, when that is a plan that calls functions or fires triggers.</summary>
    private (CachedPlan Plan, ExecutionContext Context)? calling;

    /// <summary>The last right to execute that was found to be there.</summary>
    private (UserCatalog? Users, uint Actor, uint Function) mayExecute;
    private long noticeBytes;
    private int subtransactions;

    EvaluationContext IRoutineSession.Evaluation => evaluation;

    CatalogState IRoutineSession.Catalog => Catalog;

    private RoutineCalls Routines => evaluation.Feature<RoutineCalls>();

    /// <summary>Goes on where a call may block.</summary>
    private StatementThread ReachCalls => new(call?.Thread ?? engine.WaitingThreads, mayStay: true);

    CachedPlan IRoutineSession.PlanOf(PlannedStatement statement)
    {
        CachedPlan plan = PlanOf(statement);
        RefuseInsideDirect(when: transaction.IsDirect && plan is { Keyed: null, IsPortable: false });
        return plan;
    }

    bool IRoutineSession.HasCursor(string name)
    {
        RefuseInsideDirect();
        return portals.ContainsKey(name);
    }

    IDisposable IRoutineSession.Enter(StoredFunction function, bool asksRight)
    {
        if (asksRight && mayExecute != (transaction.Users, identity.ActorId, function.Id))
        {
            // the right that everybody gets with a new function is among the users' only when that is committed
            if (!IsPublic(function, transaction.Users) && !(transaction.HasDdl && IsPublic(function, Catalog.Users)))
            {
                Gate.Require(AccessCommand.Call, function.AsObject);
            }

            mayExecute = transaction.HasDdl ? default : (transaction.Users, identity.ActorId, function.Id);
        }

        var scope = new CallScope(this, function);
        try
        {
            identity.Definer = ownerRights.DefinerOf(function);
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

    UtilityResult IRoutineSession.Run(PlannedStatement statement, Datum[] parameters, long mostRows) => Wait(RunInsideAsync(statement, parameters, mostRows));

    void IRoutineSession.OpenCursor(string name, PlannedStatement declare, Datum[] parameters)
    {
        RefuseInsideDirect();
        Wait(DeclareAsync((DeclareCursorStatement)declare.Statement with { Name = name }, declare.Variables!.Source, [], parameters, declare));
    }

    void IRoutineSession.Notify(Notice notice)
    {
        const int entryBytes = 128;
        int before = notices.Count;
        AddNotice(notice.Severity, notice.SqlState, notice.Message);
        if (notices.Count == before)
        {
            return;
        }

        // they wait in memory for the end of the client's statement
        notices[^1] = notice;
        noticeBytes = (before == 0 ? 0 : noticeBytes) + entryBytes + (2L * (notice.Message.Length + (notice.Detail?.Length ?? 0) + (notice.Hint?.Length ?? 0)));
        if (engine.StatementMemoryLimit is > 0 and var limit && noticeBytes > limit)
        {
            notices.Clear();
            throw new DbException(SqlStates.OutOfMemory, $"notices of the statement need more than its limit of {limit} bytes of memory", hint: "raise fewer notices, or set client_min_messages");
        }
    }

    string IRoutineSession.BeginSubtransaction()
    {
        // a handler would catch what is meant to send the statement to the home
        RefuseInsideDirect();
        string name = $"\0{++subtransactions}";
        transaction.SetSavepoint(name);
        return name;
    }

    void IRoutineSession.EndSubtransaction(string savepoint, bool takesBack)
    {
        subtransactions--;
        if (takesBack)
        {
            RollbackTo(savepoint);
        }

        transaction.Release(savepoint);
    }

    void IRoutineSession.EndTransaction(bool commits, bool chains)
    {
        if (!call!.MayEndTransaction || subtransactions > 0)
        {
            string message = call.MayEndTransaction ? $"cannot {(commits ? "commit" : "roll back")} while a subtransaction is active" : "invalid transaction termination";
            throw new DbException(SqlStates.InvalidTransactionTermination, message);
        }

        Wait(EndInsideAsync(commits, chains));
    }

    private static bool IsPublic(StoredFunction function, UserCatalog users) => users.Holds(UserCatalog.Public, "execute", "routine", function.Id);

    /// <summary>A statement that fails is taken back, so that the one around it can go on.</summary>
    private T Wait<T>(ValueTask<T> work)
    {
        try
        {
            return call!.Thread.Wait(work);
        }
        finally
        {
            transaction.RollbackStatement();
        }
    }

    private async ValueTask<bool> EndInsideAsync(bool commits, bool chains)
    {
        TransactionCharacteristics modes = transaction.Modes;
        if (commits)
        {
            await CommitAsync().ConfigureAwait(false);
            await transaction.WaitDurableAsync().ConfigureAwait(false);
        }
        else
        {
            Rollback();
        }

        if (chains)
        {
            transaction.Modes = modes;
        }

        transaction.Ensure();
        evaluation.TransactionTimestamp = evaluation.ClockTimestamp();
        await FixMomentAsync().ConfigureAwait(false);
        return true;
    }

    private async ValueTask<UtilityResult> RunInsideAsync(PlannedStatement planned, Datum[] parameters, long mostRows)
    {
        StackGuard.Check();
        RefuseInsideDirect(when: !IsData(planned.Statement));
        if (planned.Statement is PrepareStatement or DeallocateStatement or DiscardStatement or ListenStatement or UnlistenStatement
            or DeclareCursorStatement { IsHold: true })
        {
            ownerRights.RefuseInMaintenance("change the state of the session");
        }

        switch (planned.Statement)
        {
            case var data when IsData(data):
                return await CollectAsync(planned, parameters, mostRows).ConfigureAwait(false);
            case CallStatement procedure when !IsOfPicodata(procedure):
                return await CallStoredAsync(planned, parameters).ConfigureAwait(false);
            case CallStatement procedure:
                return UtilityResult.Of(await CallAsync(procedure, parameters, planned.Variables).ConfigureAwait(false));
            case DeclareCursorStatement declare:
                return UtilityResult.Of(await DeclareAsync(declare, planned.Variables!.Source, [], parameters, planned).ConfigureAwait(false));
            case CreateTableStatement { AsQuery: { } query } create:
                return UtilityResult.Of(await CreateTableAsAsync(create, query, planned.Variables, parameters).ConfigureAwait(false));
            case TransactionStatement or CopyStatement or BackupStatement:
                string what = planned.Statement is TransactionStatement ? "a transaction command" : planned.Statement is CopyStatement ? "COPY" : "BACKUP";
                throw Unsupported($"{what} inside of a function", planned.Statement is TransactionStatement ? "Use a BEGIN block with an EXCEPTION clause instead." : null);
            default:
                return await RunUtilityAsync(planned.Statement, planned.Variables?.Source ?? "", []).ConfigureAwait(false);
        }
    }

    private async ValueTask<UtilityResult> RunPlpgsqlAsync(PlpgsqlBlockStatement block)
    {
        SettleRunning();
        transaction.Ensure();
        await FixMomentAsync().ConfigureAwait(false);
        await ReachCalls;
        Routines.RunBlock(block.Body);
        return UtilityResult.Of("DO");
    }

    /// <summary>Picodata's procedure has its name for itself, unless another takes a different number of arguments.</summary>
    private bool IsOfPicodata(CallStatement procedure) =>
        Catalog.Catalog.FindRoutine(procedure.Name.Schema, procedure.Name.Name) is { } own && procedure is { ArgumentNames: null, IsVariadic: false }
        && (own.Parameters.Count == procedure.Arguments.Count || !Catalog.Catalog.FindFunctions(procedure.Name.Schema, procedure.Name.Name).Any());

    private static PlannedStatement ArgumentsOf(PlannedStatement procedure) =>
        procedure.Arguments ??= new PlannedStatement(ProcedureArgumentsExpr.QueryOf((CallStatement)procedure.Statement), procedure.Declared, null) { Variables = procedure.Variables };

    private static CalledFunction ProcedureOf(CachedPlan arguments) =>
        ((BoundCall)((BoundSelect)((BoundQuery)arguments.Bound).Body).Targets[0].Expression).Function.Definition.Stored!;

    private static ResultColumn[]? OutputsOf(CalledFunction procedure) => procedure.Result.Columns?.Select(column => new ResultColumn(column.Name, column.Type)).ToArray();

    private void AnalyzeCall(PreparedStatement prepared)
    {
        PlannedStatement arguments = ArgumentsOf(prepared.Planned);
        CachedPlan plan = PlanOf(arguments);
        (prepared.ParameterTypes, prepared.Columns, arguments.Declared) = (plan.ParameterTypes, OutputsOf(ProcedureOf(plan)), [.. plan.ParameterTypes]);
    }

    /// <summary>The arguments are computed by a statement of their own: none is open while the procedure runs, so it may end the transaction.</summary>
    /// <param name="told">The columns that the client was told before, if it was.</param>
    private async ValueTask<UtilityResult> CallStoredAsync(PlannedStatement procedure, Datum[] parameters, PreparedStatement? told = null)
    {
        PlannedStatement arguments = ArgumentsOf(procedure);
        UtilityResult given = await CollectAsync(arguments, parameters).ConfigureAwait(false);
        CalledFunction called = ProcedureOf(arguments.Plan!);
        ResultColumn[]? columns = OutputsOf(called);
        if (told is not null && !SameColumns(told.Columns, columns))
        {
            throw ResultColumn.TypeChanged();
        }

        await ReachCalls;
        Datum outputs = Routines.Call(called, given.Rows[0][0].AsRecord);
        List<Datum[]> rows = columns is null ? [] : [outputs.IsNull ? new Datum[columns.Length] : outputs.AsRecord];
        return new UtilityResult("CALL", columns, rows) { OutputArguments = called.OutputArguments };
    }

    /// <summary>The open statement is about to run a plan that calls functions or fires triggers: it needs a thread that may wait.</summary>
    private void PrepareCalls(CachedPlan plan, ExecutionContext context)
    {
        (context.Outer, context.Accesses) = (call?.Writer, plan.Bound.Accesses);
        (context.CallsRoutines, context.WatchedSpaces) = (plan.CallsRoutines, null);
        if (plan.CallsRoutines)
        {
            calling = (plan, context);
            transaction.WaitsForOwners = true;
            context.WatchedSpaces = plan.LockedSpaces;
        }
    }

    /// <summary>Takes back the open statement, which is going to run again.</summary>
    /// <param name="told">So many notices are older.</param>
    private void TakeBackRun(CachedPlan plan, int told)
    {
        transaction.RollbackStatement();
        if (plan.CallsRoutines)
        {
            notices.RemoveRange(told, notices.Count - told);
            transaction.ForgetCatalog();
        }
    }
}
