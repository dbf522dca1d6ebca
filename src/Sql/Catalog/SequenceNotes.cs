using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>What <c>_sequence</c> has no place for. Kept in <c>_schema</c> as <c>["sql:sequence-notes:&lt;id&gt;", [oid of the type or 0, comment]]</c>, where there is anything to say.</summary>
/// <param name="Type">Null when the bounds tell it.</param>
internal sealed record SequenceNotes(SqlType? Type, string? Comment)
{
    public static readonly SequenceNotes None = new(null, null);

    /// <summary>The type whose limit a sequence has, else bigint.</summary>
    public static SqlType ToldBy(long minimum, long maximum) => Math.Max(maximum, ~minimum) switch
    {
        short.MaxValue => SqlType.Int2,
        int.MaxValue => SqlType.Int4,
        _ => SqlType.Int8,
    };

    /// <summary>The largest value of a type of integers.</summary>
    public static long Most(SqlType type) => long.MaxValue >> (64 - (8 * type.Length));

    public static bool Fits(SqlType type, long minimum, long maximum) => Math.Max(maximum, ~minimum) <= Most(type);

    public static SequenceNotes Read(ref MsgPackReader row)
    {
        row.ReadArrayHead();
        return new SequenceNotes(SqlType.ByOid(row.ReadUInt32()), TableExtras.ReadNullable(ref row));
    }
}
