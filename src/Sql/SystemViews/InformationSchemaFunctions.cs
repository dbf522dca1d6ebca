using Picodata.Core;
using Picodata.Sql.Functions;
using static Picodata.Sql.SystemViews.FunctionRegistration;

namespace Picodata.Sql.SystemViews;

/// <summary>The sizes of types in information_schema: its columns, and the helper functions that tools call for them.</summary>
internal static class InformationSchemaFunctions
{
    private const int MostTextBytes = 1 << 30, DefaultPrecision = 6;

    /// <summary>Each size is computed from a type and its modifier. It is null where it does not apply.</summary>
    public static IReadOnlyList<(string Column, string Function, Func<SqlType, int, long?> Size)> Sizes { get; } =
    [
        ("character_maximum_length", "_pg_char_max_length", (type, modifier) => TypeModifier.Length(type, modifier)),
        ("character_octet_length", "_pg_char_octet_length", (type, modifier) =>
            type.Name is "text" or "varchar" or "bpchar" ? (4L * TypeModifier.Length(type, modifier)) ?? MostTextBytes : null),
        ("numeric_precision", "_pg_numeric_precision", (type, modifier) =>
            type.IsInteger ? 8 * type.Length
            : type.Kind == DatumKind.Double ? (type == SqlType.Float4 ? 24 : 53)
            : TypeModifier.Decimal(type, modifier)?.Precision),
        ("numeric_precision_radix", "_pg_numeric_precision_radix", (type, _) =>
            type.IsInteger || type.Kind == DatumKind.Double ? 2 : type == SqlType.Numeric ? 10 : null),
        ("numeric_scale", "_pg_numeric_scale", (type, modifier) => type.IsInteger ? 0 : TypeModifier.Decimal(type, modifier)?.Scale),
        ("datetime_precision", "_pg_datetime_precision", (type, modifier) =>
            type == SqlType.Date ? 0
            : type.Category is not ('D' or 'T') ? null
            : (modifier & 0xFFFF) == 0xFFFF ? DefaultPrecision
            : modifier & 0xFFFF),
    ];

    public static void Register()
    {
        foreach ((_, string name, Func<SqlType, int, long?> size) in Sizes)
        {
            Add(name, SqlType.Int4, [SqlType.Oid_, SqlType.Int4], (a, _) =>
                SqlType.ByOid(a.Oid(0)) is { } type && size(type, (int)a[1].AsInt) is { } number ? Datum.Int(number) : Datum.Null,
                Volatility.Immutable);
        }

        // The arguments are rows of pg_attribute and pg_type. A domain gives way to its base type.
        Add("_pg_truetypid", SqlType.Oid_, [SqlType.Record, SqlType.Record], (a, _) => Underlying(a, "atttypid", "typbasetype"));
        Add("_pg_truetypmod", SqlType.Int4, [SqlType.Record, SqlType.Record], (a, _) => Underlying(a, "atttypmod", "typtypmod"));
    }

    private static Datum Underlying(ReadOnlySpan<Datum> rows, string ofColumn, string ofDomain) =>
        Field(rows[1], "typtype") is { Kind: DatumKind.Text, AsText: "d" } ? Field(rows[1], ofDomain) : Field(rows[0], ofColumn);

    private static Datum Field(Datum row, string name) => row.Shape?.Names?.ToList().IndexOf(name) is >= 0 and int at
        && row.AsRecord[at] is { Kind: DatumKind.Null or DatumKind.Int or DatumKind.Text } value
        && (value.Kind == DatumKind.Text) == (name == "typtype" && !value.IsNull)
            ? value
            : throw new DbException(
                SqlStates.DatatypeMismatch, $"the row has no field \"{name}\"", hint: "Pass rows of pg_attribute and pg_type.");
}
