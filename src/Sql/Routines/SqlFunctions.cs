using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Sql.Types;

namespace Picodata.Sql.Routines;

/// <summary>Functions and procedures in SQL: their statements run in order, and the rows of the last one are the result.</summary>
internal static class SqlFunctions
{
    public static Datum Run(RoutineFrame frame)
    {
        IReadOnlyList<RoutineSql> statements = frame.Kept.Body.Statements;
        bool isVoid = frame.Called.Result.Type == SqlType.Void;
        int number = 0;
        DbException failure;
        try
        {
            for (; number < statements.Count - (isVoid ? 0 : 1); number++)
            {
                frame.Run(frame.Prepare(statements[number]), frame.Values, mostRows: 0, null);
            }

            return isVoid ? Datum.Null : RunLast(frame, statements.Count > 0 ? statements[^1] : throw Mismatch(frame.Called, NoQuery));
        }
        catch (DbException error)
        {
            failure = error;
        }

        throw RoutineErrors.Within(failure, $"SQL function \"{frame.Called.Function.Name}\" statement {number + 1}");
    }

    /// <summary>42P13 unless the columns of the last statement can be assigned to the result.</summary>
    public static void CheckResult(CalledFunction called, IReadOnlyList<ResultColumn>? columns)
    {
        VariableType result = called.Result;
        if (result.Type == SqlType.Void || (columns is [var whole] && result.IsRow && whole.Type.Kind == DatumKind.Record))
        {
            return;
        }

        IReadOnlyList<SqlType>? wanted = result.IsRow ? result.Shape?.Types : [result.Type];
        if (columns is null || (wanted is not null && columns.Count != wanted.Count))
        {
            throw Mismatch(
                called, columns is null ? NoQuery : !result.IsRow ? "Final statement must return exactly one column." : $"Final statement returns too {(columns.Count < wanted!.Count ? "few" : "many")} columns.");
        }

        for (int i = 0; i < wanted?.Count; i++)
        {
            // an untyped literal has become text
            SqlType given = columns[i].Type;
            if (CastTable.Find(given, wanted[i], CastContext.Assignment) is null && !(given == SqlType.Text && columns[i].Name == "?column?") && given.Kind != DatumKind.Record)
            {
                throw Mismatch(
                    called, result.IsRow ? $"Final statement returns {given.DisplayName} instead of {wanted[i].DisplayName} at column {i + 1}." : $"Actual return type is {given.DisplayName}.");
            }
        }
    }

    private const string NoQuery = "Function's final statement must be SELECT or INSERT/UPDATE/DELETE RETURNING.";

    private static Datum RunLast(RoutineFrame frame, RoutineSql last)
    {
        bool isSet = frame.Called.Function.ReturnsSet;
        UtilityResult result = frame.Run(frame.Prepare(last), frame.Values, isSet ? long.MaxValue : 1, null);
        CheckResult(frame.Called, result.Columns);
        VariableType columns = VariableType.Of(result.Columns!);
        if (!isSet)
        {
            return result.Rows.Count == 0 ? Datum.Null : frame.ResultOf(result.Rows[0], columns);
        }

        frame.ReturnAll(result.Rows, columns);
        return Datum.Null;
    }

    private static DbException Mismatch(CalledFunction called, string detail) =>
        new(SqlStates.InvalidFunctionDefinition, $"return type mismatch in function declared to return {called.Result.Declared.DisplayName}", detail);
}
