using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>A variable or parameter.</summary>
internal sealed record PlVariable(string Name, int Slot)
{
    /// <summary>Null where the call or the statement that makes the variable says it.</summary>
    public PlType? Type { get; init; }

    public bool IsConstant { get; init; }

    public bool IsNotNull { get; init; }

    public RoutineSql? Default { get; init; }

    /// <summary>Of a cursor that is declared with its query.</summary>
    public PlCursor? Cursor { get; init; }
}

/// <summary>A type as DECLARE has it: by its name, or that of a variable, of a column, or of the rows of a table.</summary>
internal sealed record PlType(TypeName Name)
{
    public bool IsOfColumn { get; init; }

    public bool IsOfRows { get; init; }

    /// <summary>The variable, or its field, before <c>%TYPE</c>.</summary>
    public PlTarget? Like { get; init; }

    public static PlType Named(string name) => new(new TypeName(new ObjectName(["pg_catalog", name]), []));
}

internal sealed record PlCursor(IReadOnlyList<PlVariable> Parameters, RoutineSql Query, bool? IsScroll);

/// <summary>What is assigned to: a variable, or a field of one.</summary>
internal sealed record PlTarget(int Slot, IReadOnlyList<string> Fields);

internal sealed record PlInto(IReadOnlyList<PlTarget> Targets, bool IsStrict);

/// <summary>A query as it is written, or the expression that gives its text with the values of USING.</summary>
internal sealed record PlQuery(RoutineSql Sql, IReadOnlyList<RoutineSql>? Using = null)
{
    public bool IsDynamic => Using is not null;
}

internal abstract record PlStatement
{
    /// <summary>In the body, from 1.</summary>
    public int Line { get; init; }

    /// <summary>As the context of errors calls it.</summary>
    public string Kind { get; init; } = "";
}

/// <summary>A block or loop, as EXIT and CONTINUE find it. Compared by identity.</summary>
internal sealed class PlLabel(string? name, bool isLoop)
{
    public string? Name => name;

    public bool IsLoop => isLoop;
}

internal sealed record PlBlock(PlLabel Label, IReadOnlyList<PlVariable> Declared, IReadOnlyList<PlStatement> Body) : PlStatement
{
    public IReadOnlyList<PlCatch> Catches { get; init; } = [];

    /// <summary>Slot of SQLSTATE, before that of SQLERRM.</summary>
    public int ErrorSlot { get; init; }
}

/// <param name="States">SQLSTATEs, of which those that end in 000 stand for their class; null for OTHERS.</param>
internal sealed record PlCatch(IReadOnlyList<string?> States, IReadOnlyList<PlStatement> Body);

internal sealed record PlAssign(PlTarget Target, RoutineSql Value) : PlStatement;

internal sealed record PlBranch(RoutineSql Condition, IReadOnlyList<PlStatement> Body);

/// <summary>IF and CASE.</summary>
/// <param name="Else">Null when it is an error that no branch is taken.</param>
/// <param name="Operand">Of a CASE that has one: gives it to the variable that the conditions read.</param>
internal sealed record PlChoice(IReadOnlyList<PlBranch> Branches, IReadOnlyList<PlStatement>? Else, PlAssign? Operand = null) : PlStatement;

internal sealed record PlLoop(PlLabel Label, PlRounds? Rounds, IReadOnlyList<PlStatement> Body) : PlStatement;

/// <summary>What stands before LOOP.</summary>
internal abstract record PlRounds;

internal sealed record PlWhile(RoutineSql Condition) : PlRounds;

internal sealed record PlRange(int Slot, RoutineSql From, RoutineSql To, RoutineSql? Step, bool IsReverse) : PlRounds;

internal sealed record PlRows(IReadOnlyList<PlTarget> Targets, PlQuery Query) : PlRounds;

internal sealed record PlCursorRows(int Slot, PlOpen Open) : PlRounds;

internal sealed record PlElements(IReadOnlyList<PlTarget> Targets, int Slice, RoutineSql Array) : PlRounds;

internal sealed record PlJump(PlLabel Label, bool IsExit, RoutineSql? Condition) : PlStatement;

/// <summary>RETURN and RETURN NEXT.</summary>
internal sealed record PlReturn(RoutineSql? Value, bool IsNext) : PlStatement;

internal sealed record PlReturnQuery(PlQuery Query) : PlStatement;

/// <summary>RAISE; with neither a state, a format nor options it raises again what was caught.</summary>
/// <param name="Condition">The name or SQLSTATE as it is written.</param>
internal sealed record PlRaise(string Level, string? Condition, string? Format, IReadOnlyList<RoutineSql> Arguments, IReadOnlyList<(string Name, RoutineSql Value)> Options)
    : PlStatement;

internal sealed record PlAssert(RoutineSql Condition, RoutineSql? Message) : PlStatement;

/// <summary>A statement of SQL, PERFORM or EXECUTE.</summary>
internal sealed record PlRun(PlQuery Query, PlInto? Into, bool DropsRows = false) : PlStatement;

/// <param name="Targets">For each argument the variable that it names, or null.</param>
internal sealed record PlCall(RoutineSql Call, IReadOnlyList<PlTarget?> Targets) : PlStatement;

internal sealed record PlDiagnostics(IReadOnlyList<(PlTarget Target, string Item)> Items, bool IsStacked) : PlStatement;

internal sealed record PlOpen(int Slot, PlQuery Query, bool? IsScroll, IReadOnlyList<PlAssign> Arguments) : PlStatement;

/// <summary>FETCH, or MOVE when there are no targets.</summary>
internal sealed record PlFetch(int Slot, FetchDirection Direction, RoutineSql? Count, IReadOnlyList<PlTarget>? Targets) : PlStatement;

internal sealed record PlClose(int Slot) : PlStatement;

internal sealed record PlEndTransaction(bool Commits, bool Chains) : PlStatement;
