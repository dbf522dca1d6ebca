using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql;

/// <summary>Tells the functions and casts that would be immutable if the time zone were fixed. A fragment can carry that setting.</summary>
internal static class ZonedExpressions
{
    /// <summary>Looks at one node, without its operands.</summary>
    public static bool Include(BoundExpression node) => node switch
    {
        BoundCast { Cast.Volatility: Volatility.Stable } cast => IsTime(cast.Type) && IsTime(cast.Operand.Type),
        BoundCall { Function: { Volatility: Volatility.Stable, Definition.Stored: null } function } call =>
            (function.Name is "extract" or "date_part" or "date_trunc" or "to_char" || call.Operator is not (null or "||"))
            && call.Arguments.Any(argument => argument.Type == SqlType.TimestampTz),
        _ => false,
    };

    private static bool IsTime(SqlType type) =>
        type == SqlType.TimestampTz || type == SqlType.Timestamp || type == SqlType.Date || type == SqlType.Time;
}
