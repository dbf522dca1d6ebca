using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>What a name means that is both a variable and a column.</summary>
internal enum NameConflict
{
    Error,
    UseVariable,
    UseColumn,
}

/// <summary>The variables that can be named at one place of a body, the innermost first.</summary>
/// <param name="Label">Of the block, loop or function that declares it.</param>
/// <param name="Slot">Its place among the values of a call.</param>
internal sealed record VisibleName(VisibleName? Outer, string Name, string? Label, int Slot)
{
    /// <summary>The variable that a dotted name begins with, and how many parts name it; null when there is none.</summary>
    /// <param name="isRow">Tells whether the variable of a slot may have fields.</param>
    public static (int Slot, int Parts)? Find(VisibleName? names, IReadOnlyList<string> parts, Func<int, bool> isRow)
    {
        for (VisibleName? name = names; name is not null; name = name.Outer)
        {
            if (name.Name == parts[0] && (parts.Count == 1 || (parts.Count == 2 && isRow(name.Slot))))
            {
                return (name.Slot, 1);
            }

            if (parts.Count is 2 or 3 && name.Label == parts[0] && name.Name == parts[1])
            {
                return (name.Slot, 2);
            }
        }

        return null;
    }
}

/// <summary>A statement in a body. An expression is a SELECT of one column.</summary>
/// <param name="Number">Counts those of one body from 0.</param>
internal sealed record RoutineSql(int Number, string Text, Statement Statement, VisibleName? Names)
{
    /// <summary>What the parser has refused with 0A000: an error only when it is reached.</summary>
    public DbException? Refusal { get; init; }
}

/// <summary>The parsed body of a function, procedure or DO block. Immutable; shared by sessions.</summary>
/// <param name="Variables">By slot. The parameters come first.</param>
/// <param name="Statements">All that it has, by number. Those of an SQL function run in this order.</param>
/// <param name="Block">Null for a function in SQL.</param>
internal sealed record RoutineBody(IReadOnlyList<PlVariable> Variables, IReadOnlyList<RoutineSql> Statements, PlBlock? Block, NameConflict Conflict)
{
    /// <summary>How many can be said as <c>$n</c>.</summary>
    public required int ParameterCount { get; init; }

    /// <inheritdoc cref="VariableBindings.IsKeptText"/>
    public bool IsKeptText { get; init; }

    /// <summary>Parses the body of a function; 42601.</summary>
    public static RoutineBody Of(StoredFunction function) => function.Language == StoredFunction.Plpgsql ? PlParser.Parse(function) : OfSql(function);

    private static RoutineBody OfSql(StoredFunction function)
    {
        PlVariable[] inputs = [.. function.Parameters.Where(parameter => parameter.IsInput).Select((parameter, slot) => new PlVariable(parameter.Name, slot))];
        VisibleName? names = null;
        foreach (PlVariable input in inputs.Where(input => input.Name.Length > 0))
        {
            names = new VisibleName(names, input.Name, function.Name, input.Slot);
        }

        IEnumerable<Statement> statements = SqlParser.ParseRoutineText(function.Body, function.HasStandardBody).Where(statement => statement is not EmptyStatement);
        RoutineSql[] numbered = [.. statements.Select((statement, number) => new RoutineSql(number, function.Body, statement, names))];
        return new RoutineBody(inputs, numbered, null, NameConflict.UseColumn) { ParameterCount = inputs.Length };
    }
}

/// <summary>The value of an array or jsonb after <c>target[i] := value</c>.</summary>
internal sealed record PartAssignmentExpr(SubscriptExpr Target, Expr Value) : Expr;

/// <summary>The arguments of CALL, as one record in the order of the procedure's parameters.</summary>
internal sealed record ProcedureArgumentsExpr(FunctionCallExpr Call) : Expr
{
    /// <summary>The query that chooses the procedure and computes them.</summary>
    public static QueryStatement QueryOf(CallStatement call)
    {
        var written = new FunctionCallExpr(call.Name, call.Arguments) { ArgumentNames = call.ArgumentNames, IsVariadic = call.IsVariadic, Position = call.Name.Position };
        var body = new SelectBody([new SelectItem(new ProcedureArgumentsExpr(written), "call")], [], null);
        return new QueryStatement(new Query(null, body, [], null, null, [])) { ParameterCount = call.ParameterCount };
    }
}
