using Picodata.Core;

namespace Picodata.Sql.Functions;

/// <summary>Equality of rows that no function can tell apart: 1.0 is not 1.00, and a day is not 24 hours.</summary>
internal sealed class RowIdentity : IEqualityComparer<Datum[]>
{
    public static readonly RowIdentity Instance = new();

    public static void Add(FunctionBuilder builder) => builder.Generic(
        "record_image_eq", [SqlType.Record, SqlType.Record], SqlType.Bool, (_, _) => (rows, _) => Datum.Bool(Same(rows[0], rows[1])));

    public static bool Same(in Datum left, in Datum right) => left.Kind == right.Kind && left.Kind switch
    {
        DatumKind.Text => left.AsText == right.AsText,
        DatumKind.Numeric => left.AsNumeric.Scale == right.AsNumeric.Scale && DatumComparer.Equal(left, right),
        DatumKind.Interval => left.AsInterval.Months == right.AsInterval.Months && left.AsInterval.Days == right.AsInterval.Days
            && DatumComparer.Equal(left, right),
        DatumKind.Bytes or DatumKind.Uuid => DatumComparer.Equal(left, right),
        DatumKind.Custom => Types.CustomCodec.TextOf(left) == Types.CustomCodec.TextOf(right),
        DatumKind.Record => Instance.Equals(left.AsRecord, right.AsRecord),
        DatumKind.Array => DatumComparer.Equal(left, right) && Instance.Equals(left.AsArray.Elements, right.AsArray.Elements),
        _ => left.AsInt == right.AsInt,
    };

    public bool Equals(Datum[]? x, Datum[]? y)
    {
        StackGuard.Check();
        bool isSame = x!.Length == y!.Length;
        for (int i = 0; isSame && i < x.Length; i++)
        {
            isSame = Same(x[i], y[i]);
        }

        return isSame;
    }

    public int GetHashCode(Datum[] row) => RowEquality.Instance.GetHashCode(row);
}
