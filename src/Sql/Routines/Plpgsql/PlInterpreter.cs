using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Routines;

/// <summary>Runs one call of a body in PL/pgSQL by walking its tree. Statements of SQL run to their end, so none is open between two steps.</summary>
internal sealed partial class PlInterpreter(RoutineFrame frame)
{
    private static readonly VariableType Bool = new(SqlType.Bool), Integer = new(SqlType.Int4), Bigint = new(SqlType.Int8), Text = new(SqlType.Text);

    private readonly RoutineBody body = frame.Kept.Body;
    private readonly StoredFunction function = frame.Called.Function;
    private readonly PlInterpreter? caller = frame.Calls.Innermost;

    /// <summary>By slot: a record, or the operand of CASE, which takes the type of what it is given.</summary>
    private readonly bool[] followsValue = new bool[frame.Values.Length];

    private VariableMemory variableMemory = new(frame);

    /// <summary>The statement that runs, or has failed; null between them.</summary>
    private PlStatement? current;

    /// <summary>The block or loop that EXIT or CONTINUE is on its way to.</summary>
    private PlLabel? wanted;
    private Datum result;
    private long rowCount;

    /// <summary>How a statement has ended.</summary>
    private enum Flow
    {
        Next,
        Exit,
        Continue,
        Return,
    }

    private IRoutineSession Session => frame.Session;

    private int FoundSlot => body.ParameterCount;

    /// <summary>The line of the context that this call adds to errors.</summary>
    private string Where => $"PL/pgSQL function {frame.Called.Signature}{(current is null ? "" : $" line {current.Line} at {current.Kind}")}";

    public Datum Run()
    {
        (frame.Types[FoundSlot], frame.Values[FoundSlot]) = (Bool, Datum.False);
        for (int slot = 0; slot < body.ParameterCount; slot++)
        {
            followsValue[slot] = frame.Types[slot]!.Type == SqlType.Record;
        }

        frame.Calls.Innermost = this;
        DbException failure;
        try
        {
            return Finish(hasReturned: RunBlock(body.Block!) == Flow.Return);
        }
        catch (DbException error)
        {
            failure = error;
        }
        finally
        {
            frame.Calls.Innermost = caller;
        }

        throw RoutineErrors.Within(failure, Where);
    }

    private Datum Finish(bool hasReturned)
    {
        current = null;
        return function.ReturnsSet ? Datum.Null
            : function.HasOutputs ? Outputs()
            : frame.Called.Result.Type == SqlType.Void ? Datum.Text("")
            : hasReturned ? result
            : throw new DbException(SqlStates.FunctionExecutedNoReturnStatement, $"control reached end of {(function.IsTrigger ? "trigger procedure" : "function")} without RETURN");
    }

    private Datum Outputs()
    {
        Datum[] values = [.. frame.Values.Take(body.ParameterCount).Where((_, slot) => function.Parameters[slot].IsOutput)];
        return values.Length == 1 && !function.IsProcedure ? values[0] : Datum.Record(values, frame.Called.Result.Shape);
    }

    private Flow RunAll(IReadOnlyList<PlStatement> statements)
    {
        PlStatement? outer = current;
        Flow flow = Flow.Next;
        for (int i = 0; i < statements.Count && flow == Flow.Next; i++)
        {
            frame.Calls.CountStatement();
            PlStatement statement = current = statements[i];
            if (statement is PlAssign assign)
            {
                Assign(assign);
            }
            else
            {
                flow = RunOne(statement);
            }
        }

        current = outer;
        return flow;
    }

    /// <summary>Runs any statement but an assignment, which is the most frequent one and contains no others.</summary>
    private Flow RunOne(PlStatement statement)
    {
        if (!StackGuard.HasRoom())
        {
            throw RoutineErrors.TooDeep();
        }

        switch (statement)
        {
            case PlChoice choice:
                return Choose(choice);
            case PlBlock block:
                return RunBlock(block);
            case PlLoop loop:
                return RunLoop(loop);
            case PlJump jump when jump.Condition is null || Holds(jump.Condition):
                wanted = jump.Label;
                return jump.IsExit ? Flow.Exit : Flow.Continue;
            case PlJump:
                return Flow.Next;
            case PlReturn { IsNext: false } last:
                result = last.Value is null ? Datum.Null : ResultOf(last.Value);
                return Flow.Return;
            case PlReturn next:
                frame.Return(next.Value is null ? Outputs() : ResultOf(next.Value));
                return Flow.Next;
            default:
                RunCommand(statement);
                return Flow.Next;
        }
    }

    private Flow RunBlock(PlBlock block)
    {
        current = block;
        foreach (PlVariable variable in block.Declared)
        {
            Begin(variable);
        }

        Flow flow = block.Catches.Count == 0 ? RunAll(block.Body) : RunCatching(block);
        return flow == Flow.Exit && wanted == block.Label ? Flow.Next : flow;
    }

    private Flow Choose(PlChoice choice)
    {
        if (choice.Operand is { } operand)
        {
            (frame.Types[operand.Target.Slot], followsValue[operand.Target.Slot]) = (Text, true);
            Assign(operand);
        }

        foreach (PlBranch branch in choice.Branches)
        {
            if (Holds(branch.Condition))
            {
                return RunAll(branch.Body);
            }
        }

        return RunAll(choice.Else ?? throw new DbException(SqlStates.CaseNotFound, "case not found", hint: "CASE statement is missing ELSE part."));
    }

    private bool Holds(RoutineSql condition) => frame.Evaluate(condition, Bool) is { IsNull: false, AsBool: true };

    /// <summary>Unlike a variable, a result takes only a row of its own structure.</summary>
    private Datum ResultOf(RoutineSql expression)
    {
        (Datum value, SqlType type) = frame.Evaluate(expression);
        VariableType wantedType = frame.Called.Result;
        if (wantedType.IsRow && !value.IsNull && value.Kind != DatumKind.Record)
        {
            throw new DbException(SqlStates.DatatypeMismatch, "cannot return non-composite value from function returning composite type");
        }

        if (wantedType.Shape is not null && !value.IsNull && !ReferenceEquals(value.Shape, wantedType.Shape))
        {
            string message = function.IsTrigger ? "returned row structure does not match the structure of the triggering table" : "returned record type does not match expected record type";
            CheckColumns(VariableType.Of(value, SqlType.Record).Shape!.Types, wantedType.Shape.Types, message, value.AsRecord);
        }

        return frame.Convert(value, type, wantedType);
    }

    /// <summary>42804 unless the types are the same. Integers of any width are, and so are the kinds of text, which columns here may have become.</summary>
    /// <param name="values">Where known: a NULL fits any type.</param>
    private static void CheckColumns(IReadOnlyList<SqlType> given, IReadOnlyList<SqlType>? expected, string message, Datum[]? values = null)
    {
        if (expected is not null && given.Count != expected.Count)
        {
            throw new DbException(SqlStates.DatatypeMismatch, message, $"Number of returned columns ({given.Count}) does not match expected column count ({expected.Count}).");
        }

        for (int i = 0; i < expected?.Count; i++)
        {
            bool isAlike = given[i].Oid == expected[i].Oid || NarrowIntegers.DifferInWidthOnly(given[i], expected[i]) || (given[i].IsString && expected[i].IsString)
                || (given[i].Kind == DatumKind.Record && expected[i].Kind == DatumKind.Record);
            if (!isAlike && values?[i].IsNull != true)
            {
                throw new DbException(SqlStates.DatatypeMismatch, message, $"Returned type {given[i].DisplayName} does not match expected type {expected[i].DisplayName} in column {i + 1}.");
            }
        }
    }
}
