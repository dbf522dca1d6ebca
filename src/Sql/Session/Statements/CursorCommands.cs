using Picodata.Core;
using Picodata.Sql.Commands;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>Runs DECLARE, FETCH, MOVE and CLOSE. A cursor holds all its rows in memory.</summary>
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

        UtilityResult result = await runner.CollectAsync(planned, parameters).ConfigureAwait(false);
        var keys = new CursorKeys(((BoundQuery)planned.Plan!.Bound).CursorTables, result.Rows);
        var prepared = new PreparedStatement("", sql, planned) { Columns = [.. result.Columns!.SkipLast(keys.Width)], IsOfCursor = true };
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
        portals.Add(cursor, result.Rows);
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

    public UtilityResult Fetch(FetchStatement fetch)
    {
        Portal cursor = portals.FindCursor(fetch.Cursor);
        if (ReferenceEquals(frame.Running, cursor))
        {
            frame.Settle();
        }

        List<Datum[]> rows = cursor.Kept ?? [];
        if (cursor.IsScroll == false && CursorMove.IsBackward(fetch, cursor.At, rows.Count))
        {
            throw new DbException(
                SqlStates.ObjectNotInPrerequisiteState, "cursor can only scan forward",
                hint: "Declare it with SCROLL option to enable backward scan.");
        }

        (List<Datum[]> found, int at) = CursorMove.Run(fetch, rows, cursor.At);
        cursor.At = at;
        return fetch.IsMove
            ? UtilityResult.Of($"MOVE {found.Count}")
            : new UtilityResult($"FETCH {found.Count}", cursor.Columns, found);
    }

    /// <summary>The columns that FETCH returns; null for MOVE, and when the cursor does not exist.</summary>
    public IReadOnlyList<ResultColumn>? ColumnsOf(FetchStatement fetch) => fetch.IsMove ? null : portals.TryFind(fetch.Cursor)?.Columns;
}
