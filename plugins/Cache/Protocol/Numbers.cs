using System.Globalization;
using System.Text;

namespace Picodata.Cache;

/// <summary>Numbers as Redis 7.0 reads and prints them.</summary>
internal static class Numbers
{
    private const string NoInteger = "ERR value is not an integer or out of range", NoFloat = "ERR value is not a valid float";

    private const NumberStyles Real = NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent;

    /// <summary>Only the shortest form is an integer: no plus, blank or leading zero.</summary>
    public static bool TryInteger(ReadOnlySpan<byte> text, out long value)
    {
        value = 0;
        return text is [(byte)'0'] or [>= (byte)'1' and <= (byte)'9', ..] or [(byte)'-', >= (byte)'1' and <= (byte)'9', ..]
            && text[^1] != 0 && long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out value);
    }

    public static long Integer(byte[] text, string error = NoInteger) =>
        TryInteger(text, out long value) ? value : throw new CommandException(error);

    public static long Count(byte[] text) => TryInteger(text, out long count) && count >= 0
        ? count
        : throw new CommandException("ERR value is out of range, must be positive");

    public static double Float(ReadOnlySpan<byte> text, string error = NoFloat) => Encoding.Latin1.GetString(text).ToLowerInvariant() switch
    {
        "inf" or "+inf" or "infinity" or "+infinity" => double.PositiveInfinity,
        "-inf" or "-infinity" => double.NegativeInfinity,
        [.., not '\0'] digits when double.TryParse(digits, Real, CultureInfo.InvariantCulture, out double value)
            && double.IsFinite(value) => value,
        _ => throw new CommandException(error),
    };

    public static byte[] Text(long number) => Encoding.ASCII.GetBytes(number.ToString(CultureInfo.InvariantCulture));

    /// <summary>As C's <c>%.17g</c>.</summary>
    public static byte[] Text(double score) => Encoding.ASCII.GetBytes(
        double.IsInfinity(score) ? (score > 0 ? "inf" : "-inf") : score.ToString("g17", CultureInfo.InvariantCulture));

    public static long Add(long value, long step) => (Int128)value + step is var sum && sum >= long.MinValue && sum <= long.MaxValue
        ? (long)sum
        : throw new CommandException("ERR increment or decrement would overflow");

    /// <summary>The sum of INCRBYFLOAT, with at most 17 decimals and no exponent. It is exact where Redis' long double rounds.</summary>
    public static byte[] AddFloats(byte[] value, byte[] step, string error = NoFloat)
    {
        (double left, double right) = (Float(value, error), Float(step));
        if (!double.IsFinite(left + right))
        {
            throw new CommandException("ERR increment would produce NaN or Infinity");
        }

        CultureInfo plain = CultureInfo.InvariantCulture;
        string sum = Math.Abs(left) + Math.Abs(right) < 1e28
            ? (decimal.Parse(value, Real, plain) + decimal.Parse(step, Real, plain)).ToString("F17", plain)
            : (left + right).ToString("F17", plain);
        return Encoding.ASCII.GetBytes(sum.TrimEnd('0').TrimEnd('.') is var text && text == "-0" ? "0" : text);
    }

    /// <summary>Turns the two ends of LRANGE and its relatives into a first index and a count. Negative ends count from the end.</summary>
    public static (long First, long Count) Range(long start, long stop, long size)
    {
        start = Math.Max(start < 0 ? start + size : start, 0);
        stop = Math.Min(stop < 0 ? stop + size : stop, size - 1);
        return start > stop ? (0, 0) : (start, stop - start + 1);
    }
}
