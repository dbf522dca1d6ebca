using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Routines;

/// <summary>Runs a query for a built-in function as a STABLE function would run it.</summary>
internal sealed class ArgumentQueries(IRoutineSession session) : IArgumentQueries
{
    public QueryRows Run(string function, string sql)
    {
        SessionCalls.Admit(function, session.Evaluation);
        string text = StandardText(sql, session.Evaluation);
        if (SqlParser.ParseScript(text).Where(statement => statement is not EmptyStatement).ToArray() is not [QueryStatement query]
            || query.Query is { Body: SelectBody { Into: not null } }
            || query.Query.With?.Tables.Any(table => table.Statement is not QueryStatement) == true)
        {
            throw new DbException(SqlStates.InvalidParameterValue, $"the argument of {function} must be one query that writes nothing");
        }

        session.Admit(BuiltInRoutines.ArgumentQuery, asksRight: false);
        using IDisposable call = session.Enter(BuiltInRoutines.ArgumentQuery);
        var variables = new VariableBindings(null, [], 0, NameConflict.Error) { Source = text };
        UtilityResult result = session.Run(new PlannedStatement(query, [], null) { Variables = variables }, [], long.MaxValue);
        return new QueryRows([.. result.Columns!.Select(column => column.Type)], result.Rows);
    }

    /// <summary>Rewrites what the session's settings give another meaning in a computed statement.</summary>
    public static string StandardText(string text, EvaluationContext evaluation)
    {
        text = BackslashStrings.AreIn(text, evaluation.Settings) ? BackslashStrings.ToStandard(text) : text;
        return evaluation.Types.Rules.ArePostgres ? PostgresText.ToStandard(text) : text;
    }
}
