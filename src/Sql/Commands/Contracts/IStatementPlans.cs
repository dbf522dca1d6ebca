using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Commands;

/// <summary>Makes plans with the settings and the rights of a session.</summary>
internal interface IStatementPlans
{
    /// <summary>Makes a new plan, without looking into any cache.</summary>
    CachedPlan MakePlan(Statement statement, IReadOnlyList<SqlType?> declared, CatalogState catalog);
}

/// <summary>The prepared statements of a session.</summary>
internal interface IPreparedStatements
{
    /// <summary>26000 when the session has no statement of that name.</summary>
    PlannedStatement TargetOf(ExecuteStatement execute);

    /// <summary>Evaluates the arguments to the types of the statement's parameters.</summary>
    ValueTask<Datum[]> ArgumentsOfAsync(ExecuteStatement execute);
}
