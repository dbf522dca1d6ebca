using System.Security.Cryptography;
using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Types;
using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>
/// Lets jsonb, hstore and arrays be parts of a unique key. No tree can order them, so a key field holds the value's image: the SHA-256
/// of a form that equal values share. Rows store images, so that form never changes.
/// </summary>
internal static class KeyImages
{
    private static readonly FunctionDef Definition = new() { Name = "key_image", Parameters = [SqlType.Any], Result = SqlType.Bytea };

    public static bool IsNeeded(SqlType type) => IsDocument(type)
        || (type.Element is { } element && (IsDocument(element) || ColumnCodec.KeyPartType(element) is not null));

    public static BoundCall Of(BoundExpression key)
    {
        ColumnCodec codec = ColumnCodec.For(key.Type.Element ?? key.Type);
        var function = new ResolvedFunction
        {
            Definition = Definition,
            ArgumentTypes = [key.Type],
            ResultType = SqlType.Bytea,
            Body = (values, _) => Image(values[0], codec),
        };
        return new BoundCall(function, [key], SqlType.Bytea);
    }

    /// <summary>The key that an expression is the image of, or the expression itself.</summary>
    public static BoundExpression Original(BoundExpression key) =>
        key is BoundCall call && ReferenceEquals(call.Function.Definition, Definition) ? call.Arguments[0] : key;

    private static bool IsDocument(SqlType type) => type == SqlType.Jsonb || type == SqlType.Hstore;

    private static Datum Image(Datum value, ColumnCodec codec)
    {
        var form = new MsgPackWriter(64);
        DatumArray? array = value.Kind == DatumKind.Array ? value.AsArray : null;
        form.WriteArrayHead(array?.Lengths.Length ?? 0);
        foreach (int number in array?.Lengths.Concat(array.LowerBounds) ?? [])
        {
            form.WriteInt64(number);
        }

        foreach (Datum element in array?.Elements ?? [value])
        {
            RunningStatement.CountStep();
            Write(element, codec, form);
        }

        return Datum.Bytes(SHA256.HashData(form.WrittenSpan));
    }

    private static void Write(Datum value, ColumnCodec codec, MsgPackWriter form)
    {
        switch (value.Kind)
        {
            case DatumKind.Numeric:
                form.WriteString(value.AsNumeric.TrimScale().ToString());
                break;
            case DatumKind.Double:
                form.WriteInt64(double.IsNaN(value.AsDouble) ? -1 : value.AsDouble == 0 ? 0 : value.AsInt);
                break;
            case DatumKind.Interval:
                form.WriteString(DatumComparer.Length(value.AsInterval).ToString(null, System.Globalization.CultureInfo.InvariantCulture));
                break;
            case DatumKind.Custom when codec.Type == SqlType.Jsonb:
                form.WriteBinary(value.As<JsonbValue>().SortKey);
                break;
            case DatumKind.Custom when codec.Type == SqlType.Citext:
                form.WriteString(CaseFolding.Fold(value.As<CitextValue>().Text));
                break;
            default:
                codec.Write(value, form);
                break;
        }
    }
}
