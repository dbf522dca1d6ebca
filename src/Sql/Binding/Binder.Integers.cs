using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql;

// Expressions of smallint and integer have PostgreSQL's types and are computed in 64 bits: see NarrowIntegers.
public sealed partial class Binder
{
    /// <summary>Parameters that took a narrow type from their place, and not from a cast.</summary>
    private HashSet<int>? narrowParameters;

    /// <summary>The type of a view's column. It grows with the columns below it, and is never narrower than when the view was made.</summary>
    internal static SqlType ViewColumnType(SqlType stored, SqlType found) =>
        NarrowIntegers.DifferInWidthOnly(stored, found) && CastTable.Find(found, stored, CastContext.Implicit) is not null ? stored : found;

    private static BoundConstant BindLiteral(LiteralExpr x) =>
        new(x.Value, x.Type == SqlType.Int8 && !x.Value.IsNull ? NarrowIntegers.OfLiteral(x.Value.AsInt) : x.Type);

    /// <summary>True for a cast, and for arithmetic over casts alone: the user has chosen the width.</summary>
    private static bool HasWrittenType(Expr e)
    {
        StackGuard.Check();
        return e switch
        {
            CastExpr => true,
            UnaryExpr x => HasWrittenType(x.Operand),
            BinaryExpr x => HasWrittenType(x.Right) && HasWrittenType(x.Left),
            FunctionCallExpr x => x.Arguments.Count > 0 && x.Arguments.All(HasWrittenType),
            _ => false,
        };
    }

    /// <summary>Arithmetic on narrow integers is done by the function for bigint. A constant that outgrows its type is a bigint.</summary>
    private BoundExpression FoldArithmetic(BoundCall call, Expr? written)
    {
        bool isArithmetic = call.Type is { IsInteger: true, Length: < 8 } && call.Arguments.All(argument => argument.Type.IsInteger)
            && (call.Operator is not null || call.Function.Name is "abs" or "gcd" or "lcm");
        if (!isArithmetic || (written is not null && HasWrittenType(written)))
        {
            return FoldCall(call);
        }

        ResolvedFunction wide = call.Operator is null ? functions.Resolve(call.Function.Name, [.. call.Arguments.Select(_ => SqlType.Int8)])
            : call.Arguments.Count == 1 ? OperatorTable.ResolvePrefix(call.Operator, SqlType.Int8)
            : OperatorTable.Resolve(call.Operator, SqlType.Int8, SqlType.Int8);
        BoundExpression result = FoldCall(call with { Function = wide });
        return result is BoundConstant constant && !NarrowIntegers.Fits(constant.Value, call.Type) ? constant with { Type = SqlType.Int8 } : result;
    }

    /// <summary>The operand of a written cast. A computed value may have outgrown its narrow type, so the cast has to look at it.</summary>
    private static BoundExpression ForRangeCheck(BoundExpression e, SqlType target)
    {
        bool fits = e is BoundConstant or BoundParameter or BoundArray or BoundCast or BoundColumn { Range.Table: not null };
        return !fits && NarrowIntegers.IsNarrow(target) && NarrowIntegers.IsNarrow(e.Type) ? new BoundRelabel(e, NarrowIntegers.Wide(e.Type)) : e;
    }

    /// <summary>Reads a quoted literal. Unless it is cast, a narrow integer may take 64 bits.</summary>
    private Datum ReadLiteral(string text, SqlType target, int modifier, CastContext how)
    {
        try
        {
            return TypeCodec.For(target).ParseText(text, modifier, LiteralContext(target));
        }
        catch (DbException error) when (error.SqlState == SqlStates.NumericValueOutOfRange && how != CastContext.Explicit && NarrowIntegers.IsNarrow(target))
        {
            return TypeCodec.For(NarrowIntegers.Wide(target)).ParseText(text, context.Types);
        }
    }

    /// <summary>A value on its way into a column. A narrow column takes all that a bigint takes.</summary>
    private BoundExpression CoerceStored(BoundExpression e, SqlType type, int modifier, int position, string? failure)
    {
        if (!NarrowIntegers.IsNarrow(type) || e.Type == type || e.Type == SqlType.Unknown)
        {
            return CoerceTo(e, type, modifier, CastContext.Assignment, position, failure);
        }

        BoundExpression wide = CoerceTo(e, NarrowIntegers.Wide(type), -1, CastContext.Assignment, position, failure);
        return wide is BoundConstant ? wide with { Type = type } : new BoundRelabel(wide, type);
    }

    private SqlType[]? WideParameterTypes(IReadOnlyList<SqlType> types) =>
        narrowParameters is null ? null : [.. types.Select((type, i) => narrowParameters.Contains(i) ? NarrowIntegers.Wide(type) : type)];

    /// <summary>The types of a recursive query whose step gives wider integers than its first part; null when it does not.</summary>
    private static SqlType[]? WidenedByStep(SqlType[] types, IReadOnlyList<ResultColumn> step)
    {
        SqlType[] wider = [.. types.Select((type, i) => i < step.Count && IsWider(step[i].Type, type) ? step[i].Type : type)];
        return wider.SequenceEqual(types) ? null : wider;

        static bool IsWider(SqlType found, SqlType type) =>
            NarrowIntegers.Wide(found) == NarrowIntegers.Wide(type) && CastTable.Find(found, type, CastContext.Implicit) is null;
    }
}
