namespace Picodata.Sql.Parsing;

/// <summary>A parameter of CREATE FUNCTION.</summary>
/// <param name="Name">Empty when it has none.</param>
/// <param name="Mode">As in pg_proc.proargmodes: i, o, b, v, or t for a column of RETURNS TABLE.</param>
/// <param name="Default">The source of the expression, or null.</param>
public sealed record FunctionParameter(string Name, char Mode, FunctionType Type, string? Default) : SyntaxNode;

/// <param name="IsOfColumn">It is <c>table.column%TYPE</c>.</param>
public sealed record FunctionType(TypeName Name, bool IsOfColumn);

/// <summary>What was said about a function; null: not said.</summary>
public sealed record FunctionOptions
{
    /// <summary>immutable, stable or volatile.</summary>
    public string? Volatility { get; init; }

    public bool? IsStrict { get; init; }

    public bool? IsSecurityDefiner { get; init; }

    public bool? IsLeakproof { get; init; }

    /// <summary>safe, restricted or unsafe.</summary>
    public string? Parallel { get; init; }

    public double? Cost { get; init; }

    public double? Rows { get; init; }

    /// <summary>SET and RESET in their order. No values: the setting is left to the caller; the name <c>all</c> says that of all. Null: FROM CURRENT.</summary>
    public IReadOnlyList<(string Name, IReadOnlyList<string>? Values)> Settings { get; init; } = [];
}

/// <summary>
/// CREATE FUNCTION, CREATE AGGREGATE, and CREATE PROCEDURE other than Picodata's (<see cref="CreateProcedureStatement"/>).
/// </summary>
public sealed record CreateFunctionStatement(ObjectName Name, bool IsProcedure, bool OrReplace, IReadOnlyList<FunctionParameter> Parameters) : Statement
{
    public bool IfNotExists { get; init; }

    /// <summary>Null without RETURNS, and for RETURNS TABLE.</summary>
    public FunctionType? Result { get; init; }

    public bool ReturnsSet { get; init; }

    public string? Language { get; init; }

    public string? Body { get; init; }

    /// <summary>The body is the source of <c>RETURN ...</c> or <c>BEGIN ATOMIC ... END</c>.</summary>
    public bool HasStandardBody { get; init; }

    public FunctionOptions Options { get; init; } = new();

    /// <summary>Null unless it is CREATE AGGREGATE.</summary>
    public AggregateOptions? Aggregate { get; init; }
}

/// <summary>ALTER FUNCTION, PROCEDURE or ROUTINE: options, or one of RENAME TO, OWNER TO and SET SCHEMA.</summary>
/// <param name="ArgumentTypes">Null when there is no list.</param>
public sealed record AlterFunctionStatement(ObjectKind Kind, ObjectName Name, IReadOnlyList<TypeName>? ArgumentTypes, FunctionOptions Options, AlterAction? Action) : Statement;

/// <summary>DO with a body in PL/pgSQL, which is read when it runs. Picodata's blocks are <see cref="DoStatement"/>.</summary>
public sealed record PlpgsqlBlockStatement(string Body) : Statement;

/// <summary>When a trigger fires; the bits of pg_trigger.tgtype.</summary>
[Flags]
public enum TriggerKind
{
    None = 0,
    Row = 1,
    Before = 2,
    Insert = 4,
    Delete = 8,
    Update = 16,
    Truncate = 32,
    Instead = 64,
}

public sealed record CreateTriggerStatement(string Name, bool OrReplace, TriggerKind Kind, IReadOnlyList<Identifier> Columns, ObjectName Table) : Statement
{
    /// <summary>Null unless it is CREATE CONSTRAINT TRIGGER.</summary>
    public Deferral? Deferral { get; init; }

    public string? OldRows { get; init; }

    public string? NewRows { get; init; }

    /// <summary>The source of the condition, or null.</summary>
    public string? When { get; init; }

    public ObjectName Function { get; init; } = new([]);

    public IReadOnlyList<string> Arguments { get; init; } = [];
}

public sealed record DropTriggerStatement(string Name, ObjectName Table, bool IfExists) : Statement;

public sealed record RenameTriggerStatement(string Name, ObjectName Table, string NewName) : Statement;

/// <summary>ENABLE or DISABLE TRIGGER.</summary>
/// <param name="Name">Null for USER.</param>
/// <param name="Firing">As pg_trigger.tgenabled: O, D, R or A.</param>
public sealed record SwitchTriggerAction(string? Name, char Firing) : AlterAction;
