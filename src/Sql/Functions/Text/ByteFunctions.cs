using System.Text;
using Picodata.Core;

namespace Picodata.Sql.Functions;

/// <summary>Single bytes and bits of bytea, and searches in it. Bits count from the lowest of the first byte.</summary>
internal static class ByteFunctions
{
    public static void Add(FunctionBuilder builder)
    {
        SqlType bytes = SqlType.Bytea, number = SqlType.Int8;
        builder.Binary("position", bytes, bytes, SqlType.Int4, (a, b) => Datum.Int(a.AsBytes.AsSpan().IndexOf(b.AsBytes) + 1));
        builder.Binary("like", bytes, bytes, SqlType.Bool, (a, b) => Datum.Bool(IsLike(a, b)));
        builder.Binary("notlike", bytes, bytes, SqlType.Bool, (a, b) => Datum.Bool(!IsLike(a, b)));
        builder.Binary("like_escape", bytes, bytes, bytes, (a, b) => Datum.Bytes(Encoding.Latin1.GetBytes(LikePattern.WithEscape(Letters(a), Letters(b)))));
        builder.Binary("get_bit", bytes, number, SqlType.Int4, (a, b) => Datum.Int((a.AsBytes[Index(b, a.AsBytes.Length * 8L) / 8] >> (int)(b.AsInt % 8)) & 1));
        builder.Scalar("set_byte", [bytes, number, number], bytes, (a, _) => With(a[0], Index(a[1], a[0].AsBytes.Length), 0xff, a[2].AsInt));
        builder.Scalar("set_bit", [bytes, number, number], bytes, (a, _) =>
            With(a[0], Index(a[1], a[0].AsBytes.Length * 8L) / 8, 1 << (int)(a[1].AsInt % 8), IsSet(a[2]) ? 0xff : 0));
    }

    public static bool IsLike(Datum value, Datum pattern) => LikePattern.Get(Letters(pattern)).Matches(Letters(value));

    /// <summary>An index from 0; 2202E when it is not below the count.</summary>
    public static long Index(Datum index, long count) => index.AsInt >= 0 && index.AsInt < count
        ? index.AsInt
        : throw new DbException(SqlStates.ArraySubscriptError, $"index {index.AsInt} out of valid range, 0..{count - 1}");

    /// <summary>22023 for other numbers than 0 and 1.</summary>
    public static bool IsSet(Datum bit) => bit.AsInt is 0 or 1 ? bit.AsInt == 1 : throw new DbException(SqlStates.InvalidParameterValue, "new bit must be 0 or 1");

    private static string Letters(Datum bytes) => Encoding.Latin1.GetString(bytes.AsBytes);

    private static Datum With(Datum bytes, long index, int mask, long bits)
    {
        byte[] changed = [.. bytes.AsBytes];
        changed[index] = (byte)((changed[index] & ~mask) | ((int)bits & mask));
        return Datum.Bytes(changed);
    }
}
