using System.Globalization;
using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Routines;

/// <summary>What a session keeps of a body from one call to the next: the plans of its statements, and the types of its variables.</summary>
internal sealed class KeptBody(RoutineBody body)
{
    public RoutineBody Body => body;

    /// <summary>By the number of the statement.</summary>
    public PlannedStatement?[] Plans { get; } = new PlannedStatement?[body.Statements.Count];

    /// <summary>By the number of the statement; null unless it has been evaluated as an expression.</summary>
    public ExpressionPlan?[] Expressions { get; } = new ExpressionPlan?[body.Statements.Count];

    /// <summary>By slot, with the catalog that said so.</summary>
    public (CatalogState? Catalog, VariableType Type)[] Declared { get; } = new (CatalogState?, VariableType)[body.Variables.Count];
}

/// <summary>One call: the values of its variables, and the way to run the statements that read them.</summary>
internal sealed class RoutineFrame(RoutineCalls calls, CalledFunction called, KeptBody kept)
{
    private Execution.ExecutionContext? expressions;
    private IDisposable? entered;

    /// <summary>True while the call has not used its session. The calling statement is suspended only when it does.</summary>
    private bool isDeferred;

    public RoutineCalls Calls => calls;

    public CalledFunction Called => called;

    public KeptBody Kept => kept;

    /// <summary>By slot. Statements take this very array as their parameters.</summary>
    public Datum[] Values { get; } = new Datum[kept.Body.Variables.Count];

    /// <summary>By slot. That of a record follows its value.</summary>
    public VariableType?[] Types { get; } = new VariableType?[kept.Body.Variables.Count];

    /// <inheritdoc cref="VariableBindings.Tables"/>
    public IReadOnlyList<VirtualTableDef> Tables { get; init; } = [];

    /// <summary>The rows of a function that returns a set, so far. They are charged to <see cref="RoutineCalls.Memory"/>.</summary>
    public List<Datum> Returned => field ??= [];

    /// <summary>The session, with the calling statement suspended.</summary>
    public IRoutineSession Session
    {
        get
        {
            Enter();
            return calls.Session;
        }
    }

    /// <inheritdoc cref="RoutineCalls.Memory"/>
    public StatementMemory Memory
    {
        get
        {
            Enter();
            return calls.Memory;
        }
    }

    public CatalogState Catalog => calls.Session.Catalog;

    /// <summary>Begins the call. Unless this throws, <see cref="End"/> must follow.</summary>
    public void Begin(bool mayEnterLater)
    {
        isDeferred = true;
        if (!mayEnterLater)
        {
            Enter();
        }
    }

    /// <summary>The statement with its plan, which is made anew when variables that it reads have other types.</summary>
    /// <param name="change">Makes the statement that is planned of the one that was written.</param>
    public PlannedStatement Prepare(RoutineSql sql, Func<Statement, Statement>? change = null)
    {
        return kept.Plans[sql.Number] is { } planned && planned.Variables!.Fit(Types) && calls.MayUseAgain(planned.Plan)
            ? planned
            : PrepareAnew(sql, change);
    }

    private PlannedStatement PrepareAnew(RoutineSql sql, Func<Statement, Statement>? change)
    {
        Statement statement = sql.Refusal is { } refusal ? throw RoutineErrors.Within(refusal, null) : change?.Invoke(sql.Statement) ?? sql.Statement;
        var variables = new VariableBindings(sql.Names, [.. Types], kept.Body.ParameterCount, kept.Body.Conflict)
        {
            Tables = Tables,
            Source = sql.Text,
            IsKeptText = kept.Body.IsKeptText,
        };
        var made = new PlannedStatement(statement, variables.ParameterTypes, null) { Variables = variables };
        calls.Plans.Keep(kept, sql.Number, made);
        return made;
    }

    /// <summary>The plan of an expression, for the present catalog and the present types of the variables.</summary>
    public ExpressionPlan PlanOf(RoutineSql sql)
    {
        PlannedStatement planned = Prepare(sql);
        ExpressionPlan? known = kept.Expressions[sql.Number];
        if (known?.ValueType is null || known.Plan != planned.Plan || !ReferenceEquals(known.Plan.Catalog, Catalog)
            || known.Plan.Settings.Rules != calls.Session.Evaluation.Types.Rules)
        {
            CachedPlan plan = Session.PlanOf(planned);
            return known?.Plan == plan ? known : kept.Expressions[sql.Number] = new ExpressionPlan(plan);
        }

        if (known.NeedsSession)
        {
            Enter();
        }

        return known;
    }

    public (Datum Value, SqlType Type) Evaluate(RoutineSql sql) => Evaluate(sql, PlanOf(sql));

    /// <summary>The value of an expression. One that reads no table is computed here, without a statement.</summary>
    public (Datum Value, SqlType Type) Evaluate(RoutineSql sql, ExpressionPlan expression) =>
        expression.ValueType is { } type ? (Compute(expression.Plan, Values), type) : Query(sql, expression.Plan);

    /// <summary>The value of an expression whose <see cref="ExpressionPlan.ValueType"/> is an integer type.</summary>
    /// <param name="isNull">It is set for NULL, and never cleared.</param>
    public long ComputeInteger(ExpressionPlan expression, ref bool isNull)
    {
        Execution.ExecutionContext context = ContextFor(Values);
        return expression.Plan.Plan.ValueIn(context).EvaluateInt([], context, ref isNull);
    }

    public void End()
    {
        if (expressions is not null)
        {
            calls.ReturnContext(expressions);
            expressions = null;
        }

        isDeferred = false;
        entered?.Dispose();
    }

    public Datum Evaluate(RoutineSql sql, VariableType wanted)
    {
        (Datum value, SqlType type) = Evaluate(sql);
        return Convert(value, type, wanted);
    }

    /// <summary>Runs a statement. A function that is not volatile may only read (0A000).</summary>
    /// <param name="mostRows">As for <see cref="IRoutineSession.Run"/>.</param>
    /// <param name="text">For the context of errors; null for none.</param>
    public UtilityResult Run(PlannedStatement planned, Datum[] parameters, long mostRows, string? text)
    {
        DbException failure;
        try
        {
            planned.Variables?.MostRows = planned.Statement is QueryStatement && mostRows is not (0 or long.MaxValue) ? mostRows : null;
            CheckVolatility(planned);
            return Session.Run(planned, parameters, mostRows);
        }
        catch (DbException error)
        {
            failure = error;
        }

        throw RoutineErrors.Within(failure, text is null || failure.Position > 0 ? null : $"SQL statement \"{text}\"");
    }

    /// <summary>The number that a command tag ends with; 0 when it has none.</summary>
    public static long CountOf(UtilityResult result) =>
        long.TryParse(result.Tag.AsSpan(result.Tag.LastIndexOf(' ') + 1), CultureInfo.InvariantCulture, out long count) ? count : result.Rows.Count;

    /// <summary>True when a type is a plain integer type, and the number is in its range.</summary>
    public static bool Holds(VariableType type, long number) => type.Declared == SqlType.Int8
        || (type.Declared == SqlType.Int4 && number == (int)number) || (type.Declared == SqlType.Int2 && number == (short)number);

    /// <summary>A value as it is assigned to another type. Rows go field by field: missing ones are NULL, and those that are left over are dropped.</summary>
    public Datum Convert(Datum value, SqlType from, VariableType to)
    {
        if (value.Kind == DatumKind.Int && from.IsInteger && Holds(to, value.AsInt))
        {
            return value;
        }

        if (value.Kind == DatumKind.Record && to.IsRow)
        {
            (value, from) = (to.Shape is null || ReferenceEquals(value.Shape, to.Shape) ? value : ConvertFields(value, to), to.Type);
        }

        bool fits = value.IsNull || (from == to.Type && to.Modifier < 0 && (!Sql.Types.NarrowIntegers.IsNarrow(from) || Sql.Types.NarrowIntegers.Fits(value, from)));
        if (fits && !to.HasDomain)
        {
            return value;
        }

        CachedPlan conversion = calls.Session.PlanOf(calls.Conversion(value.IsNull ? to.Type : from, to));
        if (isDeferred && SessionNeeds.OfPlan(conversion.Plan.Root))
        {
            Enter();
        }

        return Compute(conversion, [value]);
    }

    /// <summary>Adds a row to the set that the function returns.</summary>
    public void Return(Datum value)
    {
        Memory.Charge(StatementMemory.SizeOf([value]));
        Returned.Add(value);
    }

    /// <summary>Adds the rows of a query to the set that the function returns.</summary>
    public void ReturnAll(IReadOnlyList<Datum[]> rows, VariableType columns)
    {
        foreach (Datum[] row in rows)
        {
            Return(ResultOf(row, columns));
        }
    }

    /// <summary>A row of a query as the function's result; 42804 unless its columns are those.</summary>
    public Datum ResultOf(Datum[] row, VariableType columns)
    {
        VariableType result = called.Result;
        IReadOnlyList<SqlType> types = columns.Shape!.Types;
        bool isWhole = row.Length == 1 && (!result.IsRow || (types[0].Kind == DatumKind.Record && result.Shape?.Types is not [{ Kind: DatumKind.Record }]));
        return isWhole ? Convert(row[0], types[0], result) : Convert(Datum.Record(row, columns.Shape), SqlType.Record, result);
    }

    private void Enter()
    {
        if (isDeferred)
        {
            entered = calls.Session.Enter(called.Function);
            isDeferred = false;
            expressions?.Memory.Limit = calls.Memory.Limit;
        }
    }

    private (Datum Value, SqlType Type) Query(RoutineSql sql, CachedPlan plan)
    {
        if (plan.Columns is not [_])
        {
            throw new DbException(SqlStates.SyntaxError, $"query returned {plan.Columns?.Count} columns");
        }

        UtilityResult result = Run(Prepare(sql), Values, mostRows: 2, sql.Text);
        return result.Rows.Count > 1
            ? throw new DbException(SqlStates.CardinalityViolation, "query returned more than one row")
            : (result.Rows.Count == 0 ? Datum.Null : result.Rows[0][0], result.Columns![0].Type);
    }

    private Datum ConvertFields(Datum record, VariableType to)
    {
        StackGuard.Check();
        Datum[] given = record.AsRecord;
        var fields = new Datum[to.Shape!.Types.Count];
        for (int i = 0; i < fields.Length; i++)
        {
            fields[i] = i < given.Length ? Convert(given[i], Sql.Types.RecordCodec.TypeOf(record, i), to.Field(i)) : Datum.Null;
        }

        return Datum.Record(fields, to.Shape);
    }

    private Datum Compute(CachedPlan plan, Datum[] parameters)
    {
        Execution.ExecutionContext context = ContextFor(parameters);
        return plan.Plan.ValueIn(context).Evaluate([], context);
    }

    private Execution.ExecutionContext ContextFor(Datum[] parameters)
    {
        expressions ??= calls.RentContext();
        if (expressions.Parameters != parameters)
        {
            expressions.Parameters = parameters;
        }

        return expressions;
    }

    private void CheckVolatility(PlannedStatement planned)
    {
        if (called.Function.Volatility == Functions.Volatility.Volatile || planned.Statement is FetchStatement or CloseCursorStatement or ShowStatement)
        {
            return;
        }

        CachedPlan? plan = StatementKinds.IsData(planned.Statement) ? Session.PlanOf(planned) : null;
        if (plan is null || plan.Bound.Accesses.Any(access => access.Writes || access.Locks))
        {
            string what = plan is null ? "a utility statement" : plan.Plan.IsWrite ? plan.Tag.Split(' ')[0] : plan.Bound.HasWritingCtes ? "SELECT" : "SELECT FOR UPDATE";
            throw new DbException(SqlStates.FeatureNotSupported, $"{what} is not allowed in a non-volatile function", hint: "declare the function VOLATILE");
        }
    }
}
