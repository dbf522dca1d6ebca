using Picodata.Core;
using Picodata.Sql.Commands;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>
/// Runs DECLARE, FETCH, MOVE and CLOSE. DECLARE stores all rows of the cursor. Side effects and errors of its
/// columns wait for the FETCH that reaches their row.
/// </summary>
internal sealed class CursorCommands(
    SessionTransaction transaction, EvaluationContext evaluation, StatementFrame frame, SessionPlans plans, StatementRunner runner,
    Portals portals, RoundTransaction? round)
{
    /// <param name="inBody">The statement as a function keeps it; null for a client's statement.</param>
    public async ValueTask<string> DeclareAsync(
        DeclareCursorStatement declare, string sql, SqlType?[] types, Datum[] parameters, PlannedStatement? inBody = null)
    {
        // No cursor outlasts a round, and the client's session may have one of this name.
        evaluation.RequireHome(when: declare.IsHold || frame.Call is null || round?.Client.MayHaveCursors == true);
        if (!declare.IsHold && !transaction.IsInAnyBlock)
        {
            transaction.RequireBlock("DECLARE CURSOR");
        }

        if (portals.Contains(declare.Name))
        {
            throw new DbException(SqlStates.DuplicateCursor, $"cursor \"{declare.Name}\" already exists");
        }

        if (declare.Query is not QueryStatement)
        {
            throw new DbException(
                SqlStates.InvalidObjectDefinition, "DECLARE CURSOR must not contain data-modifying statements",
                position: declare.Query.Position);
        }

        if (parameters.Length == 0)
        {
            Refusals.CheckNoParameters(declare.Query);
        }

        PlannedStatement planned = inBody ?? new PlannedStatement(declare, types, null);
        if (plans.PlanOf(planned).Bound.HasWritingCtes)
        {
            throw new DbException(SqlStates.FeatureNotSupported, "DECLARE CURSOR must not contain data-modifying statements in WITH");
        }

        using OpenStatement open = await runner.StartAsync(planned, parameters);
        var query = (BoundQuery)open.Plan.Bound;

        // A failed statement must leave nothing behind that would have to be rolled back.
        bool keepsFailure = !declare.IsHold && inBody is null && !open.Plan.CallsRoutines && open.Context.Spread is null;
        using StoredResult rows = StoredResult.Read(open.Rows!, open.Context, keepsFailure);
        open.Close();
        var keys = new CursorKeys(query.CursorTables, rows);
        int width = open.Plan.Columns!.Count - keys.Width;
        ResultColumn[] columns = [.. open.Plan.Columns!.Take(query.CursorOutputs?.Count ?? width)];
        var prepared = new PreparedStatement("", sql, planned) { Columns = columns, IsOfCursor = true };
        var cursor = new Portal(declare.Name, prepared, [], declare.IsBinary ? [1] : [])
        {
            Stamp = transaction.Stamp,
            IsCursor = true,
            Parts = new CursorParts(keys, query.CursorOutputs is { } outputs ? new FetchedColumns(open.Plan, outputs) : null, rows.Failure),
            IsHold = declare.IsHold,
            IsBinary = declare.IsBinary,
            IsScroll = declare.IsScroll,
            CreatedAt = evaluation.StatementTimestamp,
            State = PortalState.Running,
        };
        portals.Add(cursor, new ResultRange(rows, width));
        return "DECLARE CURSOR";
    }

    public string Close(string name)
    {
        portals.Close(portals.FindCursor(name).Name);
        return "CLOSE CURSOR";
    }

    /// <summary>It first starts the query of a portal that the client has bound but not executed.</summary>
    public async ValueTask<UtilityResult> FetchAsync(FetchStatement fetch)
    {
        Portal cursor = portals.FindCursor(fetch.Cursor);
        if (cursor is { State: PortalState.New, Statement.Planned.Statement: QueryStatement } && frame.Call is null)
        {
            cursor.State = PortalState.Running;
            portals.Attach(cursor, await runner.StartAsync(cursor.Statement.Planned, cursor.Parameters));
        }

        CursorMove move = Move(cursor, fetch);
        IReadOnlyList<Datum[]> rows = fetch.IsMove && cursor.Parts?.Fetched is null ? [] : move.RowsOf(cursor.Kept ?? []);
        if (cursor.Parts?.Fetched is { } late)
        {
            rows = await late.ComputeAsync(rows, keeps: !fetch.IsMove, runner, transaction);
        }

        return fetch.IsMove ? UtilityResult.Of($"MOVE {move.Count}") : new UtilityResult($"FETCH {move.Count}", cursor.Columns, rows);
    }

    /// <summary>The columns that FETCH returns; null for MOVE, and when the cursor does not exist.</summary>
    public IReadOnlyList<ResultColumn>? ColumnsOf(FetchStatement fetch) =>
        fetch.IsMove ? null : portals.TryFindCursor(fetch.Cursor)?.Columns;

    private CursorMove Move(Portal cursor, FetchStatement fetch)
    {
        if (cursor.State == PortalState.New)
        {
            throw Refusals.Unsupported($"FETCH or MOVE in portal \"{cursor.Name}\" before its first Execute message", hint: null);
        }

        if (ReferenceEquals(frame.Running, cursor))
        {
            frame.Settle();
        }

        IReadOnlyList<Datum[]> rows = cursor.Kept ?? [];
        if (cursor.IsScroll == false && CursorMove.IsBackward(fetch, cursor.At, rows.Count))
        {
            throw new DbException(
                SqlStates.ObjectNotInPrerequisiteState, "cursor can only scan forward",
                hint: "Declare it with SCROLL option to enable backward scan.");
        }

        CursorMove move = CursorMove.Of(fetch, rows.Count, cursor.At);
        bool countsFromEnd = fetch is { Direction: FetchDirection.Last } or { Direction: FetchDirection.Absolute, Count: < 0 };
        if (cursor.Parts?.Failure is { } failure && (move.At > rows.Count || countsFromEnd))
        {
            throw failure;
        }

        cursor.At = move.At;
        return move;
    }
}
