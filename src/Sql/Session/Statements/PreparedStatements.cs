using Picodata.Core;
using Picodata.Sql.Commands;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>Prepares statements, for the extended protocol and for PREPARE, and keeps them valid when the catalog changes.</summary>
internal sealed class PreparedStatements(
    SessionTransaction transaction, EvaluationContext evaluation, SessionWork work, SqlStripe counts, SpreadStatements spread,
    SessionPlans plans, StatementRunner runner, KeptStatements statements, TransactionControl control, Lazy<SessionCommands> commands,
    SessionSettings settings) : IPreparedStatements
{
    public PreparedStatement Find(string name) => statements.Find(name) switch
    {
        null => throw Missing(name),
        { Failure: { } failure } => throw failure,
        var found => found,
    };

    public PreparedStatement? TryFind(string name) => statements.Find(name);

    public void Remove(string name) => statements.Remove(name);

    /// <summary>Parses and analyzes the text of a Parse message.</summary>
    public PreparedStatement Prepare(string name, string sql, IReadOnlyList<uint> oids, string key)
    {
        if (name.Length == 0)
        {
            // As in PostgreSQL, a Parse that fails leaves no unnamed statement.
            statements.Remove(name);
        }
        else if (statements.Contains(name))
        {
            throw new DbException(SqlStates.DuplicatePreparedStatement, $"prepared statement \"{name}\" already exists");
        }

        CachedPlan? cached = transaction.HasDdl ? null : plans.Find(key);
        counts.Count(SqlEvent.PlanFound, cached is null ? 0 : 1);
        work.IsParsing = true;
        Statement statement = cached?.Statement ?? SqlParser.ParseStatement(sql);
        work.IsParsing = false;
        control.CheckNotFailed(statement);
        var planned = new PlannedStatement(
            statement, plans.Declared(oids, statement), StatementKinds.IsData(statement) ? key : null)
        { Plan = cached };
        var prepared = new PreparedStatement(name, sql, planned)
        {
            PreparedAt = evaluation.StatementTimestamp,
            ReadUnder = transaction.HasDdl ? null : PlanSettings.Of(settings.Types),
        };
        Analyze(prepared);
        CheckStatementCount();
        work.ThrowIfCancelWasMissed();
        statements.Put(prepared);
        return prepared;
    }

    public PreparedStatement Prepare(string name, DirectText text) => Prepare(name, text.Sql, text.ParameterOids!, text.PlanKey);

    /// <summary>Replaces a statement by one that a direct round has prepared. One that waits for a retry stays after an error.</summary>
    /// <param name="told">The types that the client knows; null when it knows none.</param>
    public PreparedStatement PrepareAsTold(string name, DirectText text, ToldTypes? told)
    {
        PreparedStatement? before = statements.Find(name);
        try
        {
            statements.Remove(name);
            PreparedStatement again = Prepare(name, text);
            if (told is not null && DirectText.ShapeOf(again, definitions: 0) != text.Shape)
            {
                // Definitions have changed since the description. Bind decides whether the result still fits.
                statements.Remove(name);
                again = ReferenceEquals(told, ToldTypes.OnlyShape)
                    ? throw ResultColumn.TypeChanged()
                    : Prepare(name, new DirectText(text.Sql, told.ParameterOids));
                again.Columns = ToldColumns(again.Columns, told);
            }

            again.Definitions = settings.InvalidatesStatements && again.Planned.Plan is { } plan ? DefinitionStamp.Of(plan) : 0;
            return again;
        }
        catch when (before?.Retry is not null)
        {
            statements.Put(before);
            throw;
        }
    }

    public string PrepareSql(PrepareStatement prepare)
    {
        if (statements.Contains(prepare.Name))
        {
            throw new DbException(SqlStates.DuplicatePreparedStatement, $"prepared statement \"{prepare.Name}\" already exists");
        }

        SqlType?[] types = [.. prepare.Types.Select(type => Sql.TypeNames.Declared(type, transaction.Catalog.Catalog).Type)];
        var prepared = new PreparedStatement(prepare.Name, work.LastQuery, new PlannedStatement(prepare.Target, types, null))
        {
            IsFromSql = true,
            PreparedAt = evaluation.StatementTimestamp,
        };
        Analyze(prepared);
        CheckStatementCount();
        statements.Put(prepared);
        return "PREPARE";
    }

    public async ValueTask<UtilityResult> ExecuteAsync(ExecuteStatement execute)
    {
        PreparedStatement prepared = Find(execute);
        await spread.FixMomentAsync().ConfigureAwait(false);
        Revalidate(WithCurrentTypes(prepared), []);
        prepared.Runs++;
        Datum[] arguments = await ArgumentsOfAsync(execute).ConfigureAwait(false);
        return await runner.CollectAsync(prepared.Planned, arguments).ConfigureAwait(false);
    }

    public string Deallocate(string name) => statements.Remove(name) ? "DEALLOCATE" : throw Missing(name);

    public PlannedStatement TargetOf(ExecuteStatement execute) => Find(execute).Planned;

    /// <summary>The query that EXECUTE stands for inside another statement, with its arguments; 42809 for other statements.</summary>
    public async ValueTask<(QueryStatement Query, SqlType?[] Types, Datum[] Values)> QueryOfAsync(ExecuteStatement execute) =>
        WithCurrentTypes(Find(execute)) is { Planned.Statement: QueryStatement select } prepared
            ? (select, [.. prepared.ParameterTypes], await ArgumentsOfAsync(execute).ConfigureAwait(false))
            : throw new DbException(SqlStates.WrongObjectType, "prepared statement is not a SELECT");

    /// <summary>An argument may call a function, which reads in the transaction's snapshot.</summary>
    public async ValueTask<Datum[]> ArgumentsOfAsync(ExecuteStatement execute)
    {
        await spread.FixMomentAsync().ConfigureAwait(false);
        return Arguments(execute.Arguments, Find(execute).ParameterTypes, $"prepared statement \"{execute.Name}\"");
    }

    /// <summary>Updates the user-defined types of the parameters: an enum may have gained a label.</summary>
    public PreparedStatement WithCurrentTypes(PreparedStatement prepared)
    {
        for (int i = 0; i < prepared.ParameterTypes.Count; i++)
        {
            if (prepared.ParameterTypes[i] is { IsUserDefined: true } old && transaction.Catalog.Catalog.FindType(old.Oid) is { } current
                && current != old)
            {
                prepared.ParameterTypes = [.. prepared.ParameterTypes.Select(type => type == old ? current : type)];
            }
        }

        return prepared;
    }

    /// <summary>Plans again after DDL; 0A000 when the columns have changed. Returns the columns of a result in these formats.</summary>
    public IReadOnlyList<ResultColumn>? Revalidate(PreparedStatement prepared, IReadOnlyList<short> formats)
    {
        if (!StatementKinds.IsData(prepared.Planned.Statement))
        {
            return prepared.Columns;
        }

        CachedPlan plan = prepared.Definitions == 0 ? plans.PlanOf(prepared.Planned) : PlanWithSameDefinitions(prepared);
        return ReferenceEquals(plan.Columns, prepared.Columns) || SameColumns(plan.Columns, prepared.Columns)
            ? prepared.Columns = plan.Columns
            : WidenedResult(prepared.Columns, plan.Columns, formats);
    }

    public static bool SameColumns(IReadOnlyList<ResultColumn>? left, IReadOnlyList<ResultColumn>? right)
    {
        if (left is null || right is null || left.Count != right.Count)
        {
            return left is null && right is null;
        }

        for (int i = 0; i < left.Count; i++)
        {
            if (left[i].Name != right[i].Name || left[i].Type.Oid != right[i].Type.Oid)
            {
                return false;
            }
        }

        return true;
    }

    private PreparedStatement Find(ExecuteStatement execute) =>
        statements.Find(execute.Name)?.Retry is var (text, told) ? PrepareAsTold(execute.Name, text, told) : Find(execute.Name);

    private ResultColumn[]? ToldColumns(IReadOnlyList<ResultColumn>? now, ToldTypes told) =>
        (now?.Count ?? 0) != told.Columns.Count ? throw ResultColumn.TypeChanged() : now?.Zip(told.Columns, (column, old) => column with
        {
            Name = old.Name,
            Type = transaction.Catalog.Catalog.FindType(old.Oid) ?? throw ResultColumn.TypeChanged(),
        }).ToArray();

    private static DbException Missing(string name) => new(
        SqlStates.InvalidSqlStatementName,
        name.Length == 0 ? "unnamed prepared statement does not exist" : $"prepared statement \"{name}\" does not exist");

    public static DbException Invalidated(string name) => new(
        SqlStates.StatementInvalidated, $"prepared statement {name} has been invalidated",
        hint: "close the statement and prepare it again");

    /// <summary>42999 when the statement's tables have changed since Parse.</summary>
    private CachedPlan PlanWithSameDefinitions(PreparedStatement prepared)
    {
        CachedPlan? plan = null;
        try
        {
            plan = plans.PlanOf(prepared.Planned);
        }
        catch (DbException error) when (error.SqlState is (['4', '2', ..] and not SqlStates.InsufficientPrivilege) or ['3', 'F', ..])
        {
            // The text no longer fits the catalog. The driver's next Parse reports why.
        }

        return plan is not null && DefinitionStamp.Of(plan) == prepared.Definitions ? plan : throw Invalidated(prepared.Name);
    }

    private void CheckStatementCount()
    {
        const int mostStatements = 100_000;
        if (statements.Count >= mostStatements)
        {
            throw new DbException(SqlStates.ConfigurationLimitExceeded, $"a session may have at most {mostStatements} prepared statements");
        }
    }

    /// <summary>Finds out the statement's parameters and columns.</summary>
    private void Analyze(PreparedStatement prepared)
    {
        PlannedStatement planned = prepared.Planned;
        if (planned.Statement is DeclareCursorStatement { ParameterCount: > 0 } declare)
        {
            prepared.ParameterTypes = plans.PlanOf(new PlannedStatement(declare.Query, planned.Declared, null)).ParameterTypes;
            return;
        }

        if (planned.Statement is ExplainStatement { ParameterCount: > 0 } explain && StatementKinds.IsData(explain.Target))
        {
            CommandTable.Describe(commands.Value, prepared);
            if (settings.Types.Rules.ArePostgres)
            {
                prepared.ParameterTypes = plans.PlanOf(new PlannedStatement(explain.Target, planned.Declared, null)).ParameterTypes;
            }

            return;
        }

        if (StatementKinds.IsData(planned.Statement))
        {
            CachedPlan plan = plans.PlanOf(planned);
            prepared.ParameterTypes = plan.ParameterTypes;
            prepared.Columns = plan.Columns;
            planned.FixTypes(ResolvedTypes(planned.Declared, plan.ParameterTypes));
            return;
        }

        CommandTable.Describe(commands.Value, prepared);
    }

    /// <summary>The plan's types, except where the client has declared a user-defined one.</summary>
    private static SqlType?[] ResolvedTypes(IReadOnlyList<SqlType?> declared, IReadOnlyList<SqlType> planned)
    {
        var types = new SqlType?[planned.Count];
        for (int i = 0; i < types.Length; i++)
        {
            types[i] = i < declared.Count && declared[i] is { IsUserDefined: true } own ? own : planned[i];
        }

        return types;
    }

    /// <summary>Values of arguments that are constant expressions.</summary>
    private Datum[] Arguments(IReadOnlyList<Expr> expressions, IReadOnlyList<SqlType> types, string what)
    {
        if (expressions.Count != types.Count)
        {
            throw new DbException(
                SqlStates.SyntaxError, $"wrong number of parameters for {what}",
                $"Expected {types.Count} parameters but got {expressions.Count}.");
        }

        var values = new Datum[types.Count];
        for (int i = 0; i < values.Length; i++)
        {
            BoundExpression bound = new Binder(transaction.Catalog.Catalog, FunctionTable.BuiltIn, evaluation)
                .BindConstantExpression(expressions[i], types[i]);
            values[i] = runner.Evaluate(bound);
        }

        return values;
    }

    /// <summary>
    /// The result of a prepared statement whose integers have changed their width; 0A000 for other changes.
    /// Text reads the same in every width. Binary values keep the width that the client knows, as long as they fit.
    /// </summary>
    private static ResultColumn[] WidenedResult(
        IReadOnlyList<ResultColumn>? told, IReadOnlyList<ResultColumn>? now, IReadOnlyList<short> formats)
    {
        if (told is null || now is null || told.Count != now.Count)
        {
            throw ResultColumn.TypeChanged();
        }

        var columns = new ResultColumn[now.Count];
        for (int i = 0; i < columns.Length; i++)
        {
            bool isBinary = formats.Count > 0 && formats[Math.Min(i, formats.Count - 1)] == 1;
            columns[i] = told[i].Name != now[i].Name || !NarrowIntegers.DifferInWidthOnly(told[i].Type, now[i].Type)
                ? throw ResultColumn.TypeChanged()
                : !isBinary || told[i].Type == now[i].Type ? now[i]
                : told[i].Type.IsInteger && now[i].Type.IsInteger ? told[i] with { IsOutdated = true }
                : throw ResultColumn.TypeChanged();
        }

        return columns;
    }
}
