using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>A prepared statement, by Parse or by PREPARE.</summary>
internal sealed class PreparedStatement(string name, string text, PlannedStatement planned) : IPreparedStatement
{
    public string Name { get; } = name;

    /// <summary>Its SQL text.</summary>
    public string Text { get; } = text;

    public PlannedStatement Planned { get; } = planned;

    public IReadOnlyList<SqlType> ParameterTypes { get; set; } = [];

    public IReadOnlyList<ResultColumn>? Columns { get; set; }

    /// <summary>Null unless it is a DO block, or EXPLAIN of one.</summary>
    public BlockPlan? Block { get; set; }

    public StatementRoute? Route { get; set; }

    /// <summary>The <see cref="DefinitionStamp"/> that Bind requires; 0 without <c>pico_stmt_invalidation</c>.</summary>
    public uint Definitions { get; set; }

    /// <summary>A resumed session found it invalidated. It has no plan, and can only be closed.</summary>
    public bool IsInvalidated { get; init; }

    public bool IsFromSql { get; init; }

    /// <summary>The plans for the settings and the path under which its text was read; null when that is not known.</summary>
    public PlanCache? ReadUnder { get; init; }

    /// <summary>What another instance needs to run it; null until that is asked for.</summary>
    public StatementText? Told { get; set; }

    public long PreparedAt { get; init; }

    /// <summary>How often it was bound or executed.</summary>
    public long Runs { get; set; }
}

internal enum PortalState { New, Running, Done }

/// <summary>A bound statement that gives its rows in steps; also a cursor of DECLARE.</summary>
internal sealed class Portal(string name, PreparedStatement statement, Datum[] parameters, IReadOnlyList<short> formats) : IPortal
{
    public string Name { get; } = name;

    public PreparedStatement Statement { get; } = statement;

    public Datum[] Parameters { get; } = parameters;

    public IReadOnlyList<ResultColumn>? Columns { get; set; } = statement.Columns;

    public IReadOnlyList<short> ResultFormats { get; } = formats;

    /// <summary>The <see cref="SessionTransaction.Stamp"/> under which it was opened.</summary>
    public required long Stamp { get; init; }

    public PortalState State { get; set; }

    /// <summary>Its statement while that is open and may return more rows; else null.</summary>
    public OpenStatement? Open { get; set; }

    /// <summary>Rows that were taken into memory.</summary>
    public List<Datum[]>? Kept { get; set; }

    /// <summary>Next row of <see cref="Kept"/>. For cursors: number of the row that the cursor stands on, 0 before the first.</summary>
    public int At { get; set; }

    /// <summary>Completion tag without the number of rows; ends with a blank when the number is to be added.</summary>
    public string Tag { get; set; } = "";

    public long Affected { get; set; }

    // ---- cursors

    public bool IsCursor { get; init; }

    public CursorKeys? Keys { get; init; }

    public bool IsHold { get; init; }

    public bool IsBinary { get; init; }

    public bool? IsScroll { get; init; }

    public long CreatedAt { get; init; }
}
