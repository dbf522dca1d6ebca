using System.Numerics;

namespace Picodata.Sql;

/// <summary>
/// The bytes that rows hold for the values of an enum. They are the digits of a fraction in base 256, at least two.
///
/// 1. Keys compare byte by byte as their values were declared, so an index is in the enum's order.
/// 2. There is a key between any two. So a value is added or renamed without touching a row, an index or a bucket.
/// </summary>
internal static class EnumKeys
{
    /// <summary>The first key leaves room in front of it.</summary>
    private static readonly byte[] First = [0x10, 0x00];

    /// <summary>A key between two neighbours; null stands for none on that side.</summary>
    public static byte[] Between(byte[]? before, byte[]? after)
    {
        if (before is null && after is null)
        {
            return First;
        }

        for (int length = 2; ; length++)
        {
            BigInteger low = before is null ? 0 : Leading(before, length);
            BigInteger high = after is null ? BigInteger.One << (8 * length) : Leading(after, length);
            if (high - low >= 2)
            {
                BigInteger key = after is null ? low + 1 : before is null ? high - 1 : (low + high) / 2;
                byte[] digits = key.ToByteArray(isUnsigned: true, isBigEndian: true);
                return [.. new byte[length - digits.Length], .. digits];
            }
        }
    }

    /// <summary>So many digits of a key, as a whole number.</summary>
    private static BigInteger Leading(byte[] key, int length) =>
        new BigInteger(key, isUnsigned: true, isBigEndian: true) << (8 * length) >> (8 * key.Length);
}
