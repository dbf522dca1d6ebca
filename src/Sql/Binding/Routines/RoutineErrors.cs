using Picodata.Core;

namespace Picodata.Sql;

/// <summary>Errors on their way out of functions.</summary>
internal static class RoutineErrors
{
    /// <summary>The context of a runaway recursion ends at about this many characters.</summary>
    private const int LongestContext = 8192;

    /// <summary>
    /// The error with one more line of context. Its position goes: it is not one in the client's text.
    /// The result is to be thrown outside of the catch clause, which runs on top of the stack of who threw.
    /// </summary>
    /// <param name="where">Null for none.</param>
    public static DbException Within(DbException error, string? where) => new(error.SqlState, error.Message, error.Detail, error.Hint)
    {
        SchemaName = error.SchemaName,
        TableName = error.TableName,
        ColumnName = error.ColumnName,
        DataTypeName = error.DataTypeName,
        ConstraintName = error.ConstraintName,
        Denial = error.Denial,
        IsOfRows = error.IsOfRows,
        Where = error.Where is null ? where : where is null || error.Where.Length > LongestContext ? error.Where : $"{error.Where}\n{where}",
    };

    public static DbException TooDeep() => new(SqlStates.StatementTooComplex, "stack depth limit exceeded", hint: "functions and triggers call each other too deeply");
}
