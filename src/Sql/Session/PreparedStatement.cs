using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>A prepared statement, by Parse or by PREPARE.</summary>
internal sealed class PreparedStatement(string name, string text, PlannedStatement planned) : IPreparedStatement
{
    /// <summary>The bytes of a text and its syntax tree for each character, and of the shortest statement.</summary>
    private const int BytesOfCharacter = 16, LeastBytes = 1024;

    private int keepers;

    public string Name { get; } = name;

    /// <summary>Its SQL text.</summary>
    public string Text { get; } = text;

    public PlannedStatement Planned { get; } = planned;

    public IReadOnlyList<SqlType> ParameterTypes { get; set; } = [];

    public IReadOnlyList<ResultColumn>? Columns { get; set; }

    /// <summary>Null unless it is a DO block, or EXPLAIN of one.</summary>
    public BlockPlan? Block
    {
        get;
        set
        {
            Planned.SetParts(value?.Statements ?? []);
            field = value;
        }
    }

    public StatementRoute? Route { get; set; }

    /// <summary>The <see cref="DefinitionStamp"/> that Bind requires; 0 without <c>pico_stmt_invalidation</c>.</summary>
    public uint Definitions { get; set; }

    /// <summary>Not null when it was parsed elsewhere, and cannot be the same here. It has no plan, and each use raises this.</summary>
    public DbException? Failure { get; init; }

    /// <summary>What to prepare again at its next use, if the <see cref="Failure"/> may pass: its table may come back.</summary>
    public (DirectText Text, ToldTypes? Types)? Retry { get; init; }

    public bool IsFromSql { get; init; }

    /// <summary>The settings under which its text was read; null when that is not known. Its names follow the current path.</summary>
    public PlanSettings? ReadUnder { get; init; }

    /// <summary>What another instance needs to run it; null until that is asked for.</summary>
    public StatementText? Told { get; set; }

    public long PreparedAt { get; init; }

    /// <summary>How often it was bound or executed.</summary>
    public long Runs { get; set; }

    /// <summary>A cursor's text is its whole script, of which it keeps only one statement's tree.</summary>
    public bool IsOfCursor { get; init; }

    public long Bytes =>
        LeastBytes + ((long)sizeof(char) * Name.Length) + ((long)(IsOfCursor ? sizeof(char) : BytesOfCharacter) * Text.Length);

    public StatementName NameInStatistics(string tag) => Planned.Plan is { } plan && StatementKinds.IsData(Planned.Statement)
        ? plan.Plan.Name ??= StatementName.OfText(Text, 0, Planned.Statement.ParameterCount)
        : StatementName.Of(Planned.Statement, Text, 0, tag);

    /// <summary>Counts the statement and its plans until <see cref="Release"/>, or throws 53200. Calls may nest.</summary>
    public void Keep(MemoryShare memory)
    {
        if (keepers == 0)
        {
            memory.Take(Bytes);
            try
            {
                Planned.Keep(memory);
            }
            catch (DbException)
            {
                memory.GiveBack(Bytes);
                throw;
            }
        }

        keepers++;
    }

    public void Release(MemoryShare memory)
    {
        if (--keepers == 0)
        {
            Planned.Release();
            memory.GiveBack(Bytes);
        }
    }
}
