using Picodata.Core;
using ExecutionContext = Picodata.Sql.Execution.ExecutionContext;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Plans;
using Picodata.Sql.Routines;
using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>PREPARE, EXECUTE, cursors, CALL: statements about statements.</summary>
public sealed partial class SqlSession
{
    private void PrepareSql(PrepareStatement prepare)
    {
        if (statements.Contains(prepare.Name))
        {
            throw new DbException(SqlStates.DuplicatePreparedStatement, $"prepared statement \"{prepare.Name}\" already exists");
        }

        SqlType?[] types = [.. prepare.Types.Select(type => Sql.TypeNames.Declared(type, Catalog.Catalog).Type)];
        var prepared = new PreparedStatement(prepare.Name, work.LastQuery, new PlannedStatement(prepare.Target, types, null))
        {
            IsFromSql = true,
            PreparedAt = evaluation.StatementTimestamp,
        };
        Analyze(prepared);
        CheckStatementCount();
        statements.Put(prepared);
    }

    /// <summary>Values of parameters are read by the types as they are now: an enum may have got a label.</summary>
    private PreparedStatement WithCurrentTypes(PreparedStatement prepared)
    {
        for (int i = 0; i < prepared.ParameterTypes.Count; i++)
        {
            if (prepared.ParameterTypes[i] is { IsUserDefined: true } old && Catalog.Catalog.FindType(old.Oid) is { } current && current != old)
            {
                prepared.ParameterTypes = [.. prepared.ParameterTypes.Select(type => type == old ? current : type)];
            }
        }

        return prepared;
    }

    private string Deallocate(DeallocateStatement deallocate)
    {
        if (deallocate.Name is null)
        {
            statements.Clear();
            return "DEALLOCATE ALL";
        }

        FindStatement(deallocate.Name);
        statements.Remove(deallocate.Name);
        return "DEALLOCATE";
    }

    private async ValueTask<UtilityResult> ExecutePreparedAsync(ExecuteStatement execute)
    {
        PreparedStatement prepared = FindStatement(execute.Name);
        await FixMomentAsync().ConfigureAwait(false);
        Revalidate(WithCurrentTypes(prepared), []);
        prepared.Runs++;
        Datum[] arguments = Arguments(execute.Arguments, prepared.ParameterTypes, $"prepared statement \"{execute.Name}\"");
        return await CollectAsync(prepared.Planned, arguments).ConfigureAwait(false);
    }

    /// <summary>Values of arguments that are constant expressions.</summary>
    private Datum[] Arguments(IReadOnlyList<Expr> expressions, IReadOnlyList<SqlType> types, string what)
    {
        if (expressions.Count != types.Count)
        {
            throw new DbException(SqlStates.SyntaxError, $"wrong number of parameters for {what}", $"Expected {types.Count} parameters but got {expressions.Count}.");
        }

        var values = new Datum[types.Count];
        for (int i = 0; i < values.Length; i++)
        {
            BoundExpression bound = new Binder(Catalog.Catalog, FunctionTable.BuiltIn, evaluation).BindConstantExpression(expressions[i], types[i]);
            values[i] = Evaluate(bound);
        }

        return values;
    }

    private Datum Evaluate(BoundExpression expression, Datum[]? parameters = null)
    {
        if (expression is BoundConstant constant)
        {
            return constant.Value;
        }

        if (Conditions.HasSubquery(expression))
        {
            throw new DbException(SqlStates.FeatureNotSupported, "cannot use subquery in an argument of EXECUTE or CALL");
        }

        Transaction current = BeginStatement();
        ExecutablePlan plan = ExecutablePlan.Compile(new ProjectNode(new OneRowNode(), [new PlanOutput("value", expression)]));
        var context = new ExecutionContext(current, evaluation, memory) { Parameters = parameters ?? [] };
        using RowSource rows = plan.Execute(context).Rows!;
        rows.MoveNext();
        Datum value = rows.Current[0];
        transaction.EndStatement();
        return value;
    }

    /// <summary>Runs a planned statement and takes its rows into memory.</summary>
    /// <param name="mostRows">It stops behind so many; 0 makes all and keeps none.</param>
    private async ValueTask<UtilityResult> CollectAsync(PlannedStatement planned, Datum[] parameters, long mostRows = long.MaxValue)
    {
        transaction.Ensure();
        ExecutionContext context = TakeContext();
        (CachedPlan plan, StatementOutcome outcome) = await StartAsync(planned, parameters, context).ConfigureAwait(false);
        await ReachRows;
        var kept = new List<Datum[]>();
        long count = 0;
        using (RowSource? rows = outcome.Rows)
        {
            for (; (count < mostRows || mostRows == 0) && rows?.MoveNext() == true; count++)
            {
                if (mostRows > 0)
                {
                    Datum[] row = rows.Current.ToArray();
                    memory.Charge(StatementMemory.SizeOf(row));
                    kept.Add(row);
                }
            }
        }

        transaction.EndStatement();
        Release(context);
        return new UtilityResult(Tag(plan.Tag, plan.Plan.IsWrite ? outcome.AffectedRows : count), plan.Columns, kept);
    }

    // ---- cursors

    /// <param name="inBody">The statement as a function keeps it; null for a client's.</param>
    private async ValueTask<string> DeclareAsync(DeclareCursorStatement declare, string sql, SqlType?[] types, Datum[] parameters, PlannedStatement? inBody = null)
    {
        if (!declare.IsHold && !IsInAnyBlock)
        {
            NeedBlock("DECLARE CURSOR");
        }

        if (portals.ContainsKey(declare.Name))
        {
            throw new DbException(SqlStates.DuplicateCursor, $"cursor \"{declare.Name}\" already exists");
        }

        if (declare.Query is not QueryStatement)
        {
            throw new DbException(SqlStates.InvalidObjectDefinition, "DECLARE CURSOR must not contain data-modifying statements", position: declare.Query.Position);
        }

        if (parameters.Length == 0)
        {
            CheckNoParameters(declare.Query);
        }

        PlannedStatement planned = inBody ?? new PlannedStatement(declare, types, null);
        if (PlanOf(planned).Bound.HasWritingCtes)
        {
            throw new DbException(SqlStates.FeatureNotSupported, "DECLARE CURSOR must not contain data-modifying statements in WITH");
        }

        UtilityResult result = await CollectAsync(planned, parameters).ConfigureAwait(false);
        var keys = new CursorKeys(((BoundQuery)planned.Plan!.Bound).CursorTables, result.Rows);
        var prepared = new PreparedStatement("", sql, planned) { Columns = [.. result.Columns!.SkipLast(keys.Width)] };
        counts.Count(SqlEvent.PortalOpened);
        portals[declare.Name] = new Portal(declare.Name, prepared, [], declare.IsBinary ? [1] : [])
        {
            Stamp = transaction.Stamp,
            IsCursor = true,
            Keys = keys,
            IsHold = declare.IsHold,
            IsBinary = declare.IsBinary,
            IsScroll = declare.IsScroll,
            CreatedAt = evaluation.StatementTimestamp,
            Kept = result.Rows,
            State = PortalState.Running,
        };
        return "DECLARE CURSOR";
    }

    private string CloseCursor(CloseCursorStatement close)
    {
        if (close.Cursor is null)
        {
            CloseAllPortals(true);
            return "CLOSE CURSOR ALL";
        }

        if (!portals.ContainsKey(close.Cursor))
        {
            throw new DbException(SqlStates.InvalidCursorName, $"cursor \"{close.Cursor}\" does not exist");
        }

        ClosePortal(close.Cursor);
        return "CLOSE CURSOR";
    }

    private Portal FindCursor(string name) => portals.GetValueOrDefault(name) ?? throw new DbException(SqlStates.InvalidCursorName, $"cursor \"{name}\" does not exist");

    Datum SystemViews.ISystemAccess.CursorKey(string cursor, TableDef table, int part)
    {
        Portal found = FindCursor(cursor);
        return CursorKeys.Current(found, table, part, isHeld: found.Stamp < transaction.FirstStamp);
    }

    private UtilityResult Fetch(FetchStatement fetch)
    {
        Portal cursor = FindCursor(fetch.Cursor);
        if (ReferenceEquals(running, cursor))
        {
            SettleRunning();
        }

        List<Datum[]> rows = cursor.Kept ?? [];
        if (cursor.IsScroll == false && CursorMove.IsBackward(fetch, cursor.At, rows.Count))
        {
            throw new DbException(SqlStates.ObjectNotInPrerequisiteState, "cursor can only scan forward", hint: "Declare it with SCROLL option to enable backward scan.");
        }

        (List<Datum[]> found, int at) = CursorMove.Run(fetch, rows, cursor.At);
        cursor.At = at;
        return fetch.IsMove
            ? UtilityResult.Of($"MOVE {found.Count}")
            : new UtilityResult($"FETCH {found.Count}", cursor.Columns, found);
    }

    // ---- CALL, CREATE TABLE AS

    private async ValueTask<string> CallAsync(CallStatement call, Datum[] parameters, VariableBindings? variables = null)
    {
        await FixMomentAsync().ConfigureAwait(false);
        RoutineDef routine = Catalog.Catalog.FindRoutine(call.Name.Schema, call.Name.Name)
            ?? throw new DbException(SqlStates.UndefinedFunction, $"procedure {call.Name.Name} does not exist", position: call.Position);
        Gate.Require(AccessCommand.Call, AccessObject.Of(routine));
        if (call.Arguments.Count != routine.Parameters.Count)
        {
            throw new DbException(SqlStates.UndefinedFunction, $"expected {routine.Parameters.Count} parameter(s) on call to procedure {routine.Name}, got {call.Arguments.Count}", position: call.Position);
        }

        var values = new Datum[routine.Parameters.Count];
        for (int i = 0; i < values.Length; i++)
        {
            values[i] = variables is null && call.Arguments[i] is ParameterExpr parameter
                ? ConvertParameter(parameters[parameter.Number - 1], routine.Parameters[i])
                : Evaluate(new Binder(Catalog.Catalog, FunctionTable.BuiltIn, evaluation) { Variables = variables }.BindConstantExpression(call.Arguments[i], routine.Parameters[i]), parameters);
        }

        var planned = new PlannedStatement(SqlParser.ParseStatement(routine.Body), [.. routine.Parameters], $"{routine.Body}\u0003{string.Join(',', routine.Parameters)}");
        if (call.OptionClause.Count > 0)
        {
            planned = new PlannedStatement(planned.Statement with { OptionClause = StatementOptions.WithValues(call, parameters) }, planned.Declared, null);
        }

        await CollectAsync(planned, values).ConfigureAwait(false);
        return "CALL";
    }

    /// <summary>Parameters of utility statements arrive as text when the client did not say a type.</summary>
    private Datum ConvertParameter(in Datum value, SqlType type) =>
        value.Kind == DatumKind.Text && type != SqlType.Text && type != SqlType.Varchar ? TypeCodec.For(type).ParseText(value.AsText, settings.Types) : value;

    private async ValueTask<string> CreateTableAsAsync(CreateTableStatement create, Query query, VariableBindings? variables = null, Datum[]? values = null)
    {
        IReadOnlyList<ResultColumn> columns = new Binder(Catalog.Catalog, FunctionTable.BuiltIn, evaluation) { Variables = variables }.Bind(new QueryStatement(query)).ResultColumns!;
        if (create.Columns.Count > columns.Count)
        {
            throw new DbException(SqlStates.SyntaxError, "too many column names were specified", position: create.Columns[columns.Count].Position);
        }

        var definitions = new List<ColumnDefinition>();
        for (int i = 0; i < columns.Count; i++)
        {
            TypeName written = ColumnTypes.Written(columns[i].Type, columns[i].TypeModifier);
            definitions.Add(new ColumnDefinition(i < create.Columns.Count ? create.Columns[i].Name : columns[i].Name, written, []));
        }

        TableDef? made = null;
        await RunDdlAsync(create, context => Done("", () => made = CreateTable(context, create with { AsQuery = null, Columns = definitions }, isFilled: true))).ConfigureAwait(false);
        if (made is null || create.WithNoData)
        {
            return "CREATE TABLE AS";
        }

        var fill = new InsertStatement(new ObjectName([made.Schema, made.Name]), null, [], query) { NewTable = made.Oid };
        UtilityResult inserted = await CollectAsync(new PlannedStatement(fill, [], null) { Variables = variables }, values ?? []).ConfigureAwait(false);
        return "SELECT " + inserted.Tag["INSERT 0 ".Length..];
    }
}
