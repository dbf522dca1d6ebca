namespace Picodata.Core;

/// <summary>
/// Bounds a record or an array of records when it is made. Fields share their objects, so a few assignments can make a value
/// of any depth, or one that takes for ever to walk. Code that walks a value relies on these bounds.
/// </summary>
internal static class NestedValues
{
    public const int MostDepth = 100;

    /// <summary>The size with every shared part counted again. PostgreSQL limits a value to the same.</summary>
    private const long MostBytes = 1L << 30;

    private const int BytesOfValue = 32;

    /// <summary>Throws 54001 or 54000. A record of scalars and arrays of scalars is not walked.</summary>
    public static void CheckRecord(Datum[] fields)
    {
        foreach (ref readonly Datum field in fields.AsSpan())
        {
            if (field.Kind == DatumKind.Record || (field.Kind == DatumKind.Array && IsNested(field.AsArray)))
            {
                Measure(fields, depth: 1, before: 0);
                return;
            }
        }
    }

    /// <summary>Throws 54001 or 54000.</summary>
    public static void CheckArray(DatumArray array)
    {
        if (IsNested(array))
        {
            Measure(array.Elements, depth: 1, before: 0);
        }
    }

    private static bool IsNested(DatumArray array) => array.ElementType.Kind is DatumKind.Record or DatumKind.Array;

    /// <summary>Returns <paramref name="before"/> plus the size of the values.</summary>
    private static long Measure(Datum[] values, int depth, long before)
    {
        if (depth > MostDepth)
        {
            throw new DbException(
                SqlStates.StatementTooComplex, $"a value is nested more than {MostDepth} levels deep", hint: "use fewer nested records");
        }

        long size = before + (values.Length * (long)BytesOfValue);
        foreach (ref readonly Datum value in values.AsSpan())
        {
            size = value.Kind switch
            {
                DatumKind.Text => size + value.AsText.Length,
                DatumKind.Bytes => size + value.AsBytes.Length,
                DatumKind.Custom => size + value.As<CustomValue>().Size,
                DatumKind.Array => Measure(value.AsArray.Elements, depth + 1, size),
                DatumKind.Record => Measure(value.AsRecord, depth + 1, size),
                _ => size,
            };
        }

        return size <= MostBytes ? size : throw new DbException(
            SqlStates.ProgramLimitExceeded, "a record or an array of records is larger than 1 GiB", hint: "split it into several rows");
    }
}
