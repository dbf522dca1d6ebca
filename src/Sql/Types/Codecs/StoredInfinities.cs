using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Sql.Types;

/// <summary>
/// NaN and the infinities of numeric in the files, whose decimals are all finite. They are the largest that can be written, 38 digits times 10^37:
/// NaN all nines, the infinities one less. Other numerics are stored below 10^38, so every index, Tarantool's too, has PostgreSQL's order.
/// </summary>
internal static class StoredInfinities
{
    private static readonly MpDecimal NaN = new(MpDecimal.DigitsLimit - 1, MpDecimal.MinScale, IsNegative: false);
    private static readonly MpDecimal Infinity = NaN with { Digits = NaN.Digits - 1 };
    private static readonly MpDecimal NegativeInfinity = Infinity with { IsNegative = true };

    /// <param name="value">Not finite.</param>
    public static MpDecimal Of(Numeric value) => value.IsNaN ? NaN : value.Sign > 0 ? Infinity : NegativeInfinity;

    /// <summary>Null for a decimal that means itself.</summary>
    public static Numeric? Read(in MpDecimal stored) =>
        stored == NaN ? Numeric.NaN : stored == Infinity ? Numeric.Infinity : stored == NegativeInfinity ? Numeric.NegativeInfinity : null;

    /// <summary>True for such a numeric, and for an array with one.</summary>
    public static bool AreIn(in Datum value)
    {
        StackGuard.Check();
        if (value.Kind != DatumKind.Array || value.AsArray.ElementType.Kind != DatumKind.Numeric)
        {
            return value.Kind == DatumKind.Numeric && !value.AsNumeric.IsFinite;
        }

        foreach (Datum element in value.AsArray.Elements)
        {
            if (AreIn(element))
            {
                return true;
            }
        }

        return false;
    }
}
