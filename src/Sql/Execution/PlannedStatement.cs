using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Execution;

/// <summary>A parsed statement that is planned when it is first needed and again when the catalog changes.</summary>
internal sealed class PlannedStatement(Statement statement, SqlType?[] declared, string? cacheKey)
{
    public Statement Statement { get; } = statement;

    /// <summary>Types of parameters that are fixed; null where they are to be inferred.</summary>
    public SqlType?[] Declared { get; set; } = declared;

    /// <summary>Key in the shared plan cache; null when the plan is not to be shared.</summary>
    public string? CacheKey { get; } = cacheKey;

    public CachedPlan? Plan { get; set; }

    /// <summary>A foreign key runs it (<see cref="KeyStatements"/>): no rights are asked for, and no policy hides a row.</summary>
    public bool IsOfKey { get; init; }

    /// <summary>Null unless it stands in the body of a function.</summary>
    public VariableBindings? Variables { get; init; }

    /// <summary>Of CALL: the query for its arguments, when it has been needed.</summary>
    public PlannedStatement? Arguments { get; set; }
}
