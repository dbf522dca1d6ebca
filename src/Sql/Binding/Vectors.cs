using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql;

/// <summary><c>ARRAY[...]::oidvector</c>, by which ActiveRecord looks for a function. No other array can be cast to a vector.</summary>
internal static class Vectors
{
    /// <summary>Null unless a vector is wanted of a constructed array of its elements.</summary>
    public static Cast? CastOf(BoundExpression value, SqlType target) =>
        (target == SqlType.OidVector || target == SqlType.Int2Vector) && value is BoundArray { IsNested: false } && value.Type.Element == target.Element
            ? new Cast(value.Type, target, CastContext.Explicit, (array, _) => FromZero(array.AsArray, target))
            : null;

    private static Datum FromZero(DatumArray array, SqlType type) => Array.Exists(array.Elements, element => element.IsNull)
        ? throw new DbException(SqlStates.DatatypeMismatch, $"array is not a valid {type.Name}")
        : Datum.Array(array with { LowerBounds = [0] });
}
