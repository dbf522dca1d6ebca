using Picodata.Core;

namespace Picodata.Sql.Types;

/// <summary>
/// <c>smallint</c> and <c>integer</c>, and arrays of them. Clients know them by PostgreSQL's types, while Picodata gives them 64 bits.
///
/// 1. A narrow type describes a value and does not limit it: any value of such a type may need 64 bits.
/// 2. The range is checked by a cast that the user wrote, and where a value is sent in binary form. No value is ever cut.
/// </summary>
public static class NarrowIntegers
{
    private static readonly SqlType Int8Array = SqlType.ArrayOf(SqlType.Int8);

    /// <summary>True for int2, int4 and their arrays.</summary>
    public static bool IsNarrow(SqlType type) => type != SqlType.Int2Vector && (type.Element ?? type) is { IsInteger: true, Length: < 8 };

    /// <summary>int8 or its array for a narrow type; any other type stays.</summary>
    public static SqlType Wide(SqlType type) => !IsNarrow(type) ? type : type.IsArray ? Int8Array : SqlType.Int8;

    /// <summary>The type of an integer that is written in a statement.</summary>
    public static SqlType OfLiteral(long value) => value == (int)value ? SqlType.Int4 : SqlType.Int8;

    /// <summary>True when the value, or each of its elements, is NULL or in the range of the narrow type.</summary>
    public static bool Fits(in Datum value, SqlType type)
    {
        StackGuard.Check();
        if (value.Kind != DatumKind.Array)
        {
            return value.IsNull || value.AsInt == (type.Length == 2 ? (short)value.AsInt : (int)value.AsInt);
        }

        foreach (Datum element in value.AsArray.Elements)
        {
            if (!Fits(element, type.Element!))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>True when the types are equal, or differ as the results of one query do over integers of two widths. Sums are bigint or numeric.</summary>
    public static bool DifferInWidthOnly(SqlType left, SqlType right) =>
        Wide(left) == Wide(right) || (left == SqlType.Int8 && right == SqlType.Numeric) || (left == SqlType.Numeric && right == SqlType.Int8);

    /// <summary>22003 for a value that the binary form of its type cannot hold.</summary>
    public static DbException CannotSend(long value, SqlType type) => new(
        SqlStates.NumericValueOutOfRange, $"{type.DisplayName} out of range",
        $"The result was described as {type.DisplayName}, whose binary form cannot hold {value}.", "cast it to bigint");
}
