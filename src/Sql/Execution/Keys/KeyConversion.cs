using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Types;

namespace Picodata.Sql.Execution;

/// <summary>How a value of a child's column becomes the one that the parent's column would store for it.</summary>
/// <param name="Back">The other way, where the cast may lose something: a timestamp that refers to a date. Else null.</param>
/// <param name="PaddedLength">Of a parent's <c>char(n)</c>; else 0.</param>
internal sealed record KeyConversion(Cast Cast, Cast? Back, int PaddedLength)
{
    /// <summary>Types that PostgreSQL's indexes compare with each other, though only one way is an implicit cast.</summary>
    private static readonly SqlType[][] Families = [[SqlType.Float4, SqlType.Float8], [SqlType.Date, SqlType.Timestamp, SqlType.TimestampTz]];

    public bool KeepsValues => Cast.Apply is null && PaddedLength == 0;

    /// <summary>42804 when the types cannot be compared.</summary>
    public static KeyConversion Of(ForeignKey key, ColumnDef child, ColumnDef parent)
    {
        (SqlType from, SqlType to) = (NarrowIntegers.Wide(child.Type), NarrowIntegers.Wide(parent.Type));
        int length = to == SqlType.Bpchar ? Math.Max(parent.TypeModifier - 4, 0) : 0;
        if (CastTable.Find(from, to, CastContext.Implicit) is { } cast)
        {
            return new KeyConversion(cast, null, length);
        }

        return Array.Exists(Families, family => family.Contains(from) && family.Contains(to))
            ? new KeyConversion(CastTable.Get(from, to, CastContext.Explicit), CastTable.Get(to, from, CastContext.Explicit), length)
            : throw new DbException(
                SqlStates.DatatypeMismatch, $"foreign key constraint \"{key.Name}\" cannot be implemented",
                $"Key columns \"{child.Name}\" and \"{parent.Name}\" are of incompatible types: {child.Type.DisplayName} and {parent.Type.DisplayName}.");
    }

    /// <summary>NULL when no value of the parent's type equals it.</summary>
    public Datum Convert(in Datum value, EvaluationContext evaluation)
    {
        Datum converted = Cast.Convert(value, evaluation);
        return converted.IsNull || (Back is not null && !RowEquality.Same(Back.Convert(converted, evaluation), value)) ? Datum.Null
            : PaddedLength > 0 ? CharPadding.Pad(converted, PaddedLength)
            : converted;
    }
}
