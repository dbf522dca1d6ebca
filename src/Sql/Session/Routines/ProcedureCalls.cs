using Picodata.Core;
using Picodata.Sql.Commands;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Routines;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>Runs CALL, of stored procedures and of Picodata's procedures, and DO blocks in PL/pgSQL.</summary>
internal sealed class ProcedureCalls(
    SessionTransaction transaction, SessionSettings settings, EvaluationContext evaluation, StatementFrame frame,
    StatementRights rights, SpreadStatements spread, SessionPlans plans, StatementRunner runner)
{
    /// <summary>
    /// True when the call means one of Picodata's procedures. That one wins a shared name, unless it takes a different number of
    /// arguments.
    /// </summary>
    public bool IsOfPicodata(CallStatement procedure) =>
        transaction.Catalog.Catalog.FindRoutine(procedure.Name.Schema, procedure.Name.Name) is { } own
            && procedure is { ArgumentNames: null, IsVariadic: false }
        && (own.Parameters.Count == procedure.Arguments.Count
            || !transaction.Catalog.Catalog.FindFunctions(procedure.Name.Schema, procedure.Name.Name).Any());

    /// <summary>Runs a CALL that was not prepared as the call of a stored procedure.</summary>
    public async ValueTask<UtilityResult> RunAsync(CallStatement call, Datum[] parameters)
    {
        if (IsOfPicodata(call))
        {
            return UtilityResult.Of(await CallAsync(call, parameters).ConfigureAwait(false));
        }

        Refusals.CheckNoParameters(call);
        return await CallStoredAsync(new PlannedStatement(call, [], null), []).ConfigureAwait(false);
    }

    /// <summary>Runs one of Picodata's procedures, whose body is a single statement.</summary>
    public async ValueTask<string> CallAsync(CallStatement call, Datum[] parameters, VariableBindings? variables = null)
    {
        await spread.FixMomentAsync().ConfigureAwait(false);
        RoutineDef routine = transaction.Catalog.Catalog.FindRoutine(call.Name.Schema, call.Name.Name)
            ?? throw new DbException(SqlStates.UndefinedFunction, $"procedure {call.Name.Name} does not exist", position: call.Position);
        rights.Gate.Require(AccessCommand.Call, AccessObject.Of(routine));
        if (call.Arguments.Count != routine.Parameters.Count)
        {
            throw new DbException(
                SqlStates.UndefinedFunction,
                $"expected {routine.Parameters.Count} parameter(s) on call to procedure {routine.Name}, got {call.Arguments.Count}",
                position: call.Position);
        }

        var values = new Datum[routine.Parameters.Count];
        for (int i = 0; i < values.Length; i++)
        {
            values[i] = variables is null && call.Arguments[i] is ParameterExpr parameter
                ? ConvertParameter(parameters[parameter.Number - 1], routine.Parameters[i])
                : runner.Evaluate(BindArgument(call.Arguments[i], routine.Parameters[i], variables), parameters);
        }

        var planned = new PlannedStatement(
            SqlParser.ParseStatement(routine.Body), [.. routine.Parameters], $"{routine.Body}\u0003{string.Join(',', routine.Parameters)}");
        if (call.OptionClause.Count > 0)
        {
            planned = new PlannedStatement(
                planned.Statement with { OptionClause = StatementOptions.WithValues(call, parameters) }, planned.Declared, null);
        }

        await runner.CollectAsync(planned, values).ConfigureAwait(false);
        return "CALL";
    }

    /// <summary>
    /// A separate statement computes the arguments. No statement is open while the procedure runs, so it may end the transaction.
    /// </summary>
    /// <param name="told">The prepared statement whose columns the client already knows, if any.</param>
    public async ValueTask<UtilityResult> CallStoredAsync(PlannedStatement procedure, Datum[] parameters, PreparedStatement? told = null)
    {
        PlannedStatement arguments = ArgumentsOf(procedure);
        UtilityResult given = await runner.CollectAsync(arguments, parameters).ConfigureAwait(false);
        CalledFunction called = ProcedureOf(arguments.Plan!);
        ResultColumn[]? columns = OutputsOf(called);
        if (told is not null && !PreparedStatements.SameColumns(told.Columns, columns))
        {
            throw ResultColumn.TypeChanged();
        }

        Datum outputs = (await runner.Routines).Call(called, given.Rows[0][0].AsRecord);
        List<Datum[]> rows = columns is null ? [] : [outputs.IsNull ? new Datum[columns.Length] : outputs.AsRecord];
        return new UtilityResult("CALL", columns, rows) { OutputArguments = called.OutputArguments };
    }

    public async ValueTask<UtilityResult> RunPlpgsqlAsync(PlpgsqlBlockStatement block)
    {
        frame.Settle();
        transaction.Ensure();
        await spread.FixMomentAsync().ConfigureAwait(false);
        (await runner.Routines).RunBlock(block.Body);
        return UtilityResult.Of("DO");
    }

    public async ValueTask<string> RunAsync(LargeObjectStatement statement)
    {
        frame.Settle();
        transaction.Ensure();
        await spread.FixMomentAsync().ConfigureAwait(false);
        _ = await runner.Routines;
        evaluation.Feature<LargeObjectSession>().Change(statement);
        return statement.Change switch
        {
            LargeObjectChange.Owner => "ALTER LARGE OBJECT",
            LargeObjectChange.Grant => "GRANT",
            _ => "REVOKE",
        };
    }

    /// <summary>Finds the parameters and the columns of a prepared call of a stored procedure.</summary>
    public void Analyze(PreparedStatement prepared)
    {
        PlannedStatement arguments = ArgumentsOf(prepared.Planned);
        CachedPlan plan = plans.PlanOf(arguments);
        (prepared.ParameterTypes, prepared.Columns) = (plan.ParameterTypes, OutputsOf(ProcedureOf(plan)));
        arguments.FixTypes([.. plan.ParameterTypes]);
    }

    /// <summary>Parameters of utility statements arrive as text when the client did not say a type.</summary>
    private Datum ConvertParameter(in Datum value, SqlType type) =>
        value.Kind == DatumKind.Text && type != SqlType.Text && type != SqlType.Varchar
            ? TypeCodec.For(type).ParseText(value.AsText, settings.Types)
            : value;

    private BoundExpression BindArgument(Expr argument, SqlType type, VariableBindings? variables) =>
        new Binder(transaction.Catalog.Catalog, FunctionTable.BuiltIn, evaluation, null, new BindOptions { Variables = variables })
            .BindConstantExpression(argument, type);

    private static PlannedStatement ArgumentsOf(PlannedStatement procedure) =>
        procedure.Arguments ??= new PlannedStatement(ProcedureArgumentsExpr.QueryOf((CallStatement)procedure.Statement), procedure.Declared,
            null)
        { Variables = procedure.Variables };

    private static CalledFunction ProcedureOf(CachedPlan arguments) =>
        ((BoundCall)((BoundSelect)((BoundQuery)arguments.Bound).Body).Targets[0].Expression).Function.Definition.Stored!;

    private static ResultColumn[]? OutputsOf(CalledFunction procedure) =>
        procedure.Result.Columns?.Select(column => new ResultColumn(column.Name, column.Type)).ToArray();
}
