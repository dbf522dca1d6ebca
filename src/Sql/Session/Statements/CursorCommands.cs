using Picodata.Core;
using Picodata.Sql.Commands;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>Runs DECLARE, FETCH, MOVE and CLOSE. DECLARE computes and stores all rows of the cursor.</summary>
internal sealed class CursorCommands(
    SessionTransaction transaction, EvaluationContext evaluation, StatementFrame frame, SessionPlans plans, StatementRunner runner,
    Portals portals)
{
    /// <param name="inBody">The statement as a function keeps it; null for a client's statement.</param>
    public async ValueTask<string> DeclareAsync(
        DeclareCursorStatement declare, string sql, SqlType?[] types, Datum[] parameters, PlannedStatement? inBody = null)
    {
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
        using StoredResult rows = StoredResult.Read(open.Rows!, open.Context);
        open.Complete();
        var keys = new CursorKeys(((BoundQuery)open.Plan.Bound).CursorTables, rows);
        ResultColumn[] columns = [.. open.Plan.Columns!.SkipLast(keys.Width)];
        var prepared = new PreparedStatement("", sql, planned) { Columns = columns, IsOfCursor = true };
        var cursor = new Portal(declare.Name, prepared, [], declare.IsBinary ? [1] : [])
        {
            Stamp = transaction.Stamp,
            IsCursor = true,
            Keys = keys,
            IsHold = declare.IsHold,
            IsBinary = declare.IsBinary,
            IsScroll = declare.IsScroll,
            CreatedAt = evaluation.StatementTimestamp,
            State = PortalState.Running,
        };
        portals.Add(cursor, new ResultRange(rows, columns.Length));
        return "DECLARE CURSOR";
    }

    public string Close(string name)
    {
        if (!portals.Contains(name))
        {
            throw new DbException(SqlStates.InvalidCursorName, $"cursor \"{name}\" does not exist");
        }

        portals.Close(name);
        return "CLOSE CURSOR";
    }

    /// <summary>As <see cref="Fetch"/>, and first starts the query of a portal that the client has bound but not executed.</summary>
    public async ValueTask<UtilityResult> FetchAsync(FetchStatement fetch)
    {
        Portal portal = portals.FindCursor(fetch.Cursor);
        if (portal is { State: PortalState.New, Statement.Planned.Statement: QueryStatement } && frame.Call is null)
        {
            portal.State = PortalState.Running;
            portals.Attach(portal, await runner.StartAsync(portal.Statement.Planned, portal.Parameters));
        }

        return Fetch(fetch);
    }

    public UtilityResult Fetch(FetchStatement fetch)
    {
        Portal cursor = portals.FindCursor(fetch.Cursor);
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
        cursor.At = move.At;
        return fetch.IsMove
            ? UtilityResult.Of($"MOVE {move.Count}")
            : new UtilityResult($"FETCH {move.Count}", cursor.Columns, move.RowsOf(rows));
    }

    /// <summary>The columns that FETCH returns; null for MOVE, and when the cursor does not exist.</summary>
    public IReadOnlyList<ResultColumn>? ColumnsOf(FetchStatement fetch) => fetch.IsMove ? null : portals.TryFind(fetch.Cursor)?.Columns;
}
