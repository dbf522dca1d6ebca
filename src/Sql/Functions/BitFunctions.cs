using System.Globalization;
using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Functions;

/// <summary>Functions, operators and casts of bit strings. Bits count from the left.</summary>
internal static class BitFunctions
{
    private static readonly SqlType Bit = SqlType.Bit, Number = SqlType.Int8;

    private static readonly (string Sign, string Name, Func<int, int, int> Combine)[] Logic =
        [("&", "and", (a, b) => a & b), ("|", "or", (a, b) => a | b), ("#", "xor", (a, b) => a ^ b)];

    public static IEnumerable<Cast> Casts() =>
    [
        new(Bit, SqlType.VarBit, CastContext.Implicit, null),
        new(SqlType.VarBit, Bit, CastContext.Implicit, null),
        new(Bit, SqlType.Int4, CastContext.Explicit, (a, _) => Datum.Int((int)ToInteger(a, SqlType.Int4))),
        new(Bit, SqlType.Int8, CastContext.Explicit, (a, _) => Datum.Int(ToInteger(a, SqlType.Int8))),
        new(SqlType.Int4, Bit, CastContext.Explicit, (a, _) => FromInteger(a, 1)),
        new(SqlType.Int8, Bit, CastContext.Explicit, (a, _) => FromInteger(a, 1)),
    ];

    /// <summary>The lowest bits of an integer, or of each integer of an array. The sign fills the places that are left.</summary>
    public static Datum FromInteger(Datum value, int length)
    {
        StackGuard.Check();
        if (value.Kind == DatumKind.Array)
        {
            BitString.RequireRoom((long)length * value.AsArray.Elements.Length);
            Datum[] elements = Array.ConvertAll(value.AsArray.Elements, element => element.IsNull ? element : FromInteger(element, length));
            return Datum.Array(value.AsArray with { ElementType = Bit, Elements = elements });
        }

        BitString.RequireRoom(length);
        return BitString.Of(Convert.ToString(value.AsInt, 2).PadLeft(length, value.AsInt < 0 ? '1' : '0')[^length..]);
    }

    public static void Add(FunctionBuilder builder)
    {
        builder.Unary("length", Bit, SqlType.Int4, a => Datum.Int(Digits(a).Length));
        builder.Unary("bit_length", Bit, SqlType.Int4, a => Datum.Int(Digits(a).Length));
        builder.Unary("octet_length", Bit, SqlType.Int4, a => Datum.Int((Digits(a).Length + 7) / 8));
        builder.Unary("bit_count", Bit, SqlType.Int8, a => Datum.Int(Digits(a).AsSpan().Count('1')));
        builder.Binary("position", Bit, Bit, SqlType.Int4, (a, b) => Datum.Int(Digits(a).Length == 0 ? 0 : Digits(a).AsSpan().IndexOf(Digits(b)) + 1));
        builder.Binary("substring", Bit, Number, Bit, (a, b) => BitString.Of(Slice(a, b.AsInt, long.MaxValue)));
        builder.Scalar("substring", [Bit, Number, Number], Bit, (a, _) => BitString.Of(Slice(a[0], a[1].AsInt, a[2].AsInt)));
        builder.Scalar("overlay", [Bit, Bit, Number], Bit, (a, _) => Overlay(a[0], Digits(a[1]), a[2].AsInt, Digits(a[1]).Length));
        builder.Scalar("overlay", [Bit, Bit, Number, Number], Bit, (a, _) => Overlay(a[0], Digits(a[1]), a[2].AsInt, a[3].AsInt));
        builder.Binary("get_bit", Bit, Number, SqlType.Int4, (a, b) => Datum.Int(Digits(a)[(int)ByteFunctions.Index(b, Digits(a).Length)] - '0'));
        builder.Scalar("set_bit", [Bit, Number, Number], Bit, (a, _) =>
        {
            long index = ByteFunctions.Index(a[1], Digits(a[0]).Length);
            return Overlay(a[0], ByteFunctions.IsSet(a[2]) ? "1" : "0", index + 1, 1);
        });
        foreach ((_, string name, Func<int, int, int> combine) in Logic)
        {
            builder.Add(Aggregates.Define($"bit_{name}", [Bit], Bit, (_, _, _) => new FoldState((a, b) => Combined(a, b, name, combine))));
        }
    }

    public static void AddPrefix(FunctionBuilder builder) => builder.Unary("~", Bit, Bit, a => Combined(a, a, "not", (bit, _) => 1 - bit));

    public static void AddOperators(FunctionBuilder builder)
    {
        builder.Binary("||", SqlType.VarBit, SqlType.VarBit, SqlType.VarBit, (a, b) => Overlay(b, Digits(a), 1, 0));
        builder.Binary("<<", Bit, Number, Bit, (a, b) => ShiftedLeft(Digits(a), b.AsInt));
        builder.Binary(">>", Bit, Number, Bit, (a, b) => ShiftedLeft(Digits(a), -Math.Max(b.AsInt, int.MinValue)));
        foreach ((string sign, string name, Func<int, int, int> combine) in Logic)
        {
            builder.Binary(sign, Bit, Bit, Bit, (a, b) => Combined(a, b, name, combine));
        }
    }

    private static string Digits(Datum value) => value.As<BitString>().Digits;

    private static long ToInteger(Datum value, SqlType type) => Digits(value).Length <= type.Length * 8
        ? long.Parse("0" + Digits(value), NumberStyles.BinaryNumber, CultureInfo.InvariantCulture)
        : throw new DbException(SqlStates.NumericValueOutOfRange, $"{type.DisplayName} out of range");

    private static string Slice(Datum value, Int128 from, Int128 count)
    {
        string digits = Digits(value);
        return count >= 0
            ? digits[(int)Int128.Clamp(from - 1, 0, digits.Length)..(int)Int128.Clamp(from - 1 + count, 0, digits.Length)]
            : throw new DbException(SqlStates.SubstringError, "negative substring length not allowed");
    }

    private static Datum Overlay(Datum value, string part, Int128 from, long count)
    {
        string before = Slice(value, 1, from - 1), after = Slice(value, from + count, long.MaxValue);
        BitString.RequireRoom((long)before.Length + part.Length + after.Length);
        return BitString.Of(before + part + after);
    }

    private static Datum ShiftedLeft(string digits, long distance)
    {
        int by = (int)Math.Clamp(distance, -digits.Length, digits.Length);
        return BitString.Of(by >= 0 ? digits[by..].PadRight(digits.Length, '0') : digits[..(digits.Length + by)].PadLeft(digits.Length, '0'));
    }

    private static Datum Combined(Datum left, Datum right, string name, Func<int, int, int> combine)
    {
        char[] digits = Digits(left).ToCharArray();
        string others = Digits(right);
        if (digits.Length != others.Length)
        {
            throw new DbException(SqlStates.StringDataLengthMismatch, $"cannot {name.ToUpperInvariant()} bit strings of different sizes");
        }

        for (int i = 0; i < digits.Length; i++)
        {
            RunningStatement.ThrowIfCancelled(i);
            digits[i] = (char)('0' + combine(digits[i] - '0', others[i] - '0'));
        }

        return BitString.Of(new string(digits));
    }
}
