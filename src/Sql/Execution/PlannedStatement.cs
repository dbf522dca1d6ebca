using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Execution;

/// <summary>A parsed statement that is planned when it is first needed and again when the catalog changes.</summary>
internal sealed class PlannedStatement(Statement statement, SqlType?[] declared, string? cacheKey)
{
    private IReadOnlyList<PlannedStatement> parts = [];

    /// <summary>Counts the plan; null unless the statement is kept.</summary>
    private MemoryShare? share;
    private int keepers;
    private bool hasFixedTypes;

    public Statement Statement { get; } = statement;

    /// <summary>Types of parameters that are fixed; null where they are to be inferred.</summary>
    public SqlType?[] Declared { get; private set; } = declared;

    /// <summary>Key in the shared plan cache; null when the plan is not to be shared.</summary>
    public string? CacheKey =>
        cacheKey is null || !hasFixedTypes ? cacheKey : $"{cacheKey}\0{string.Join(',', Declared.Select(type => type!.Oid))}";

    /// <summary>Setting it throws 53200 if the statement is kept and the new plan does not fit in its share.</summary>
    public CachedPlan? Plan
    {
        get;
        set
        {
            if (share is not null)
            {
                value?.Memory.Hold(share);
                field?.Memory.Release();
            }

            field = value;
        }
    }

    /// <summary>A foreign key runs it (<see cref="KeyStatements"/>): no rights are asked for, and no policy hides a row.</summary>
    public bool IsOfKey { get; init; }

    /// <summary>The statement fills a materialized view.</summary>
    public bool IsOfView { get; init; }

    /// <summary>Null unless it stands in the body of a function.</summary>
    public VariableBindings? Variables { get; init; }

    /// <summary>Of CALL: the query for its arguments, when it has been needed.</summary>
    public PlannedStatement? Arguments
    {
        get;
        set
        {
            SetParts(value is null ? [] : [value]);
            field = value;
        }
    }

    /// <summary>
    /// Sets the types that the client is told. A new statement with this text may infer others, so later plans are not shared with it.
    /// </summary>
    public void FixTypes(SqlType?[] types) => (Declared, hasFixedTypes) = (types, types.Length > 0);

    /// <summary>Names the statements that are kept together with this one. They must have no plans yet.</summary>
    public void SetParts(IReadOnlyList<PlannedStatement> statements)
    {
        CountParts(null);
        parts = statements;
        CountParts(share);
    }

    /// <summary>Counts this and all later plans in a share until <see cref="Release"/>, or throws 53200. Calls may nest.</summary>
    public void Keep(MemoryShare memory)
    {
        if (keepers++ > 0)
        {
            return;
        }

        try
        {
            CountIn(memory);
            CountParts(memory);
        }
        catch (DbException)
        {
            Release();
            throw;
        }
    }

    public void Release()
    {
        if (--keepers == 0)
        {
            CountIn(null);
            CountParts(null);
        }
    }

    private void CountParts(MemoryShare? memory)
    {
        for (int i = 0; i < parts.Count; i++)
        {
            parts[i].CountIn(memory);
        }
    }

    private void CountIn(MemoryShare? memory)
    {
        if (memory is not null)
        {
            Plan?.Memory.Hold(memory);
        }
        else if (share is not null)
        {
            Plan?.Memory.Release();
        }

        share = memory;
    }
}
