using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Routines;

// Statements that go to the session: SQL as it is written or made at run time, CALL, cursors.
internal sealed partial class PlInterpreter
{
    private void RunCommand(PlStatement statement)
    {
        switch (statement)
        {
            case PlRun run:
                RunSql(run);
                break;
            case PlRaise raise:
                Raise(raise);
                break;
            case PlReturnQuery rows:
                ReturnQuery(rows.Query);
                break;
            case PlAssert assert when Session.Evaluation.Settings?.Get("plpgsql.check_asserts") != "off" && !Holds(assert.Condition):
                throw new DbException(SqlStates.AssertFailure, (assert.Message is null ? null : TextOf(assert.Message)) ?? "assertion failed");
            case PlCall call:
                Call(call);
                break;
            case PlDiagnostics diagnostics:
                Diagnose(diagnostics);
                break;
            case PlOpen open:
                Open(open);
                break;
            case PlFetch fetch:
                Fetch(fetch);
                break;
            case PlClose close:
                RunOnCursor(close.Slot, name => new CloseCursorStatement(name));
                break;
            case PlEndTransaction end:
                Session.EndTransaction(end.Commits, end.Chains);
                break;
        }
    }

    private void RunSql(PlRun run)
    {
        UtilityResult done = RunQuery(run.Query, run.Into is null ? 0 : run.Into.IsStrict ? 2 : 1);
        rowCount = RoutineFrame.CountOf(done);
        if (!run.Query.IsDynamic && StatementKinds.IsData(run.Query.Sql.Statement))
        {
            SetFound(rowCount > 0);
        }

        if (run.Into is null)
        {
            if (done.Columns is not null && !run.DropsRows)
            {
                throw new DbException(
                    SqlStates.SyntaxError, "query has no destination for result data", hint: "If you want to discard the results of a SELECT, use PERFORM instead.");
            }

            return;
        }

        VariableType columns = VariableType.Of(done.Columns ?? throw new DbException(SqlStates.SyntaxError, "INTO used with a command that cannot return data"));
        bool isWrite = !run.Query.IsDynamic && run.Query.Sql.Statement is InsertStatement or UpdateStatement or DeleteStatement;
        if (rowCount > 1 && (run.Into.IsStrict || isWrite))
        {
            throw new DbException(SqlStates.TooManyRows, "query returned more than one row", hint: run.Query.IsDynamic ? null : "Make sure the query returns a single row, or use LIMIT 1.");
        }

        Datum[]? row = done.Rows.Count > 0 ? done.Rows[0] : run.Into.IsStrict ? throw new DbException(SqlStates.NoDataFound, "query returned no rows") : null;
        Assign(run.Into.Targets, row, columns);
    }

    /// <summary>Of several statements in one text the last gives the result.</summary>
    private UtilityResult RunQuery(PlQuery query, long mostRows)
    {
        if (!query.IsDynamic)
        {
            return frame.Run(WithCursorName(query.Sql), frame.Values, mostRows, query.Sql.Text);
        }

        (string text, IReadOnlyList<PlannedStatement> statements, Datum[] values) = Prepare(query);
        UtilityResult done = UtilityResult.Of("");
        foreach (PlannedStatement statement in statements)
        {
            done = frame.Run(statement, values, mostRows, text);
        }

        return done;
    }

    /// <summary>WHERE CURRENT OF names a variable, whose value is the name of the cursor.</summary>
    private PlannedStatement WithCursorName(RoutineSql sql)
    {
        PlannedStatement planned = frame.Prepare(sql);
        string? written = (sql.Statement as UpdateStatement)?.CurrentOf ?? (sql.Statement as DeleteStatement)?.CurrentOf;
        if (written is null || VisibleName.Find(sql.Names, [written], _ => false) is not var (slot, _) || CursorName(slot) == written)
        {
            return planned;
        }

        Statement named = sql.Statement is UpdateStatement update ? update with { CurrentOf = CursorName(slot) } : (DeleteStatement)sql.Statement with { CurrentOf = CursorName(slot) };
        return new PlannedStatement(named, planned.Declared, null) { Variables = planned.Variables };
    }

    private (string Text, IReadOnlyList<PlannedStatement> Statements, Datum[] Values) Prepare(PlQuery query)
    {
        string text = TextOf(query.Sql) ?? throw new DbException(SqlStates.NullValueNotAllowed, "query string argument of EXECUTE is null");
        text = ArgumentQueries.StandardText(text, Session.Evaluation);
        (Datum Value, SqlType Type)[] given = [.. query.Using!.Select(frame.Evaluate)];
        VariableType?[] types = [.. given.Select(one => VariableType.Of(one.Value, one.Type))];
        var variables = new VariableBindings(null, types, types.Length, NameConflict.Error) { Tables = frame.Tables, Source = text };
        IEnumerable<Statement> statements = SqlParser.ParseScript(text).Where(statement => statement is not EmptyStatement);
        return (text, [.. statements.Select(statement => new PlannedStatement(statement, variables.ParameterTypes, null) { Variables = variables })], [.. given.Select(one => one.Value)]);
    }

    private void ReturnQuery(PlQuery query)
    {
        UtilityResult found = RunQuery(query, long.MaxValue);
        VariableType columns = VariableType.Of(found.Columns ?? throw NoRows(found)), expected = frame.Called.Result;
        CheckColumns(columns.Shape!.Types, expected.IsRow ? expected.Shape?.Types : [expected.Type], "structure of query does not match function result type");
        frame.ReturnAll(found.Rows, columns);
        rowCount = found.Rows.Count;
        SetFound(rowCount > 0);
    }

    private static DbException NoRows(UtilityResult done) => new(SqlStates.InvalidCursorDefinition, $"cannot open {done.Tag.Split(' ')[0]} query as cursor");

    /// <summary>The variables that stand for output parameters get their values.</summary>
    private void Call(PlCall call)
    {
        UtilityResult done = frame.Run(frame.Prepare(call.Call), frame.Values, long.MaxValue, call.Call.Text);
        for (int i = 0; i < done.Columns?.Count; i++)
        {
            PlTarget target = call.Targets.ElementAtOrDefault(done.OutputArguments![i])
                ?? throw new DbException(SqlStates.SyntaxError, $"procedure parameter \"{done.Columns[i].Name}\" is an output parameter but corresponding argument is not writable");
            Assign(target, done.Rows[0][i], done.Columns[i].Type);
        }
    }

    // ---- cursors

    private void Open(PlOpen open)
    {
        RequireCursor(open.Slot);
        string name = frame.Values[open.Slot].IsNull ? $"<unnamed portal {++frame.Calls.UnnamedCursors}>" : frame.Values[open.Slot].AsText;
        if (Session.HasCursor(name))
        {
            throw new DbException(SqlStates.DuplicateCursor, $"cursor \"{name}\" already in use");
        }

        foreach (PlAssign argument in open.Arguments)
        {
            Assign(argument);
        }

        if (open.Query.IsDynamic)
        {
            (_, IReadOnlyList<PlannedStatement> statements, Datum[] values) = Prepare(open.Query);
            PlannedStatement query = statements is [var only] ? only : throw new DbException(SqlStates.InvalidCursorDefinition, "cannot open multi-query plan as cursor");
            Session.OpenCursor(name, new PlannedStatement(Declared(query.Statement), query.Declared, null) { Variables = query.Variables }, values);
        }
        else
        {
            Session.OpenCursor(name, frame.Prepare(open.Query.Sql, Declared), frame.Values);
        }

        frame.Values[open.Slot] = Datum.Text(name);

        Statement Declared(Statement query) => new DeclareCursorStatement(name, IsBinary: false, open.IsScroll, IsHold: false, query);
    }

    private void Fetch(PlFetch fetch)
    {
        Datum count = fetch.Count is null ? Datum.Int(1) : frame.Evaluate(fetch.Count, Bigint);
        long distance = count.IsNull ? throw new DbException(SqlStates.NullValueNotAllowed, "relative or absolute cursor position is null") : count.AsInt;
        UtilityResult done = RunOnCursor(fetch.Slot, name => new FetchStatement(name, fetch.Direction, distance, IsMove: fetch.Targets is null));
        rowCount = RoutineFrame.CountOf(done);
        SetFound(rowCount > 0);
        if (fetch.Targets is not null)
        {
            Assign(fetch.Targets, done.Rows is [var row, ..] ? row : null, VariableType.Of(done.Columns!));
        }
    }

    private UtilityResult RunOnCursor(int slot, Func<string, Statement> make) => frame.Run(new PlannedStatement(make(CursorName(slot)), [], null), [], long.MaxValue, null);

    private string CursorName(int slot)
    {
        RequireCursor(slot);
        return frame.Values[slot].IsNull ? throw new DbException(SqlStates.NullValueNotAllowed, $"cursor variable \"{body.Variables[slot].Name}\" is null") : frame.Values[slot].AsText;
    }

    private void RequireCursor(int slot)
    {
        if (frame.Types[slot]!.Type != SqlType.RefCursor)
        {
            throw new DbException(SqlStates.DatatypeMismatch, $"variable \"{body.Variables[slot].Name}\" must be of type cursor or refcursor");
        }
    }
}
