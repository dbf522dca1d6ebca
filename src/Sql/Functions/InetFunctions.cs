using System.Numerics;
using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Functions;

/// <summary>Functions, operators and casts of inet and cidr. A cidr is an inet wherever one is wanted.</summary>
internal static class InetFunctions
{
    private static readonly SqlType Inet = SqlType.Inet, Cidr = SqlType.Cidr;

    public static IEnumerable<Cast> Casts()
    {
        yield return new Cast(Cidr, Inet, CastContext.Implicit, null);
        yield return new Cast(Inet, Cidr, CastContext.Assignment, (a, _) => NetworkOf(a));
        foreach (SqlType text in new[] { SqlType.Text, SqlType.Varchar, SqlType.Bpchar })
        {
            // unlike the text form, the cast always shows the prefix
            yield return new Cast(Inet, text, CastContext.Assignment, (a, _) => Datum.Text(a.As<InetValue>().ToString()));
        }
    }

    public static void Add(FunctionBuilder builder)
    {
        Unary(builder, "host", SqlType.Text, a => Datum.Text(a.Host()));
        Unary(builder, "family", SqlType.Int4, a => Datum.Int(a.Width == 32 ? 4 : 6));
        Unary(builder, "masklen", SqlType.Int4, a => Datum.Int(a.Prefix));
        Unary(builder, "broadcast", Inet, a => a.With(a.Address | a.HostMask));
        Unary(builder, "netmask", Inet, a => a.With(~a.HostMask, a.Width));
        Unary(builder, "hostmask", Inet, a => a.With(a.HostMask, a.Width));
        builder.Unary("network", Inet, Cidr, NetworkOf);
        builder.Unary("abbrev", Inet, SqlType.Text, a => Datum.Text(CustomCodec.TextOf(a)));
        builder.Unary("abbrev", Cidr, SqlType.Text, a => Datum.Text(Abbreviated(a.As<InetValue>())));
        builder.Binary("set_masklen", Inet, SqlType.Int8, Inet, (a, b) => WithPrefix(a.As<InetValue>(), b.AsInt));
        builder.Binary("set_masklen", Cidr, SqlType.Int8, Cidr, (a, b) => NetworkOf(WithPrefix(a.As<InetValue>(), b.AsInt)));
        Test(builder, "inet_same_family", (a, b) => a.Width == b.Width);
        InOneFamily(builder, "inet_merge", Cidr, (a, b) =>
        {
            int common = (int)UInt128.LeadingZeroCount(a.Address ^ b.Address) - (128 - a.Width);
            return NetworkOf(a.With(a.Address, Math.Min(common, Math.Min(a.Prefix, b.Prefix))));
        });
    }

    public static void AddPrefix(FunctionBuilder builder) => Unary(builder, "~", Inet, a => a.With(~a.Address));

    public static void AddOperators(FunctionBuilder builder)
    {
        Test(builder, ">>=", (a, b) => a.Contains(b));
        Test(builder, "<<=", (a, b) => b.Contains(a));
        Test(builder, ">>", (a, b) => a.Contains(b) && a.Prefix < b.Prefix);
        Test(builder, "<<", (a, b) => b.Contains(a) && b.Prefix < a.Prefix);
        Test(builder, "&&", (a, b) => a.Contains(b) || b.Contains(a));
        InOneFamily(builder, "&", Inet, (a, b) => a.With(a.Address & b.Address, Math.Max(a.Prefix, b.Prefix)));
        InOneFamily(builder, "|", Inet, (a, b) => a.With(a.Address | b.Address, Math.Max(a.Prefix, b.Prefix)));
        InOneFamily(builder, "-", SqlType.Int8, (a, b) => Datum.Int((long)InRange((BigInteger)a.Address - b.Address, long.MinValue, long.MaxValue)));
        builder.Binary("+", Inet, SqlType.Int8, Inet, (a, b) => Moved(a.As<InetValue>(), b.AsInt));
        builder.Binary("+", SqlType.Int8, Inet, Inet, (a, b) => Moved(b.As<InetValue>(), a.AsInt));
        builder.Binary("-", Inet, SqlType.Int8, Inet, (a, b) => Moved(a.As<InetValue>(), BigInteger.Negate(b.AsInt)));
    }

    private static void Unary(FunctionBuilder builder, string name, SqlType result, Func<InetValue, Datum> body) =>
        builder.Unary(name, Inet, result, a => body(a.As<InetValue>()));

    private static void Test(FunctionBuilder builder, string name, Func<InetValue, InetValue, bool> holds) =>
        builder.Binary(name, Inet, Inet, SqlType.Bool, (a, b) => Datum.Bool(holds(a.As<InetValue>(), b.As<InetValue>())));

    private static void InOneFamily(FunctionBuilder builder, string name, SqlType result, Func<InetValue, InetValue, Datum> body) =>
        builder.Binary(name, Inet, Inet, result, (a, b) => a.As<InetValue>().Width == b.As<InetValue>().Width
            ? body(a.As<InetValue>(), b.As<InetValue>())
            : throw new DbException(SqlStates.InvalidParameterValue, $"cannot apply {name} to addresses of different families"));

    private static Datum NetworkOf(Datum value) => value.As<InetValue>().With(value.As<InetValue>().Network);

    private static Datum WithPrefix(InetValue value, long prefix) => prefix >= -1 && prefix <= value.Width
        ? value.With(value.Address, prefix < 0 ? value.Width : (int)prefix)
        : throw new DbException(SqlStates.InvalidParameterValue, $"invalid mask length: {prefix}");

    private static Datum Moved(InetValue value, BigInteger distance) => value.With((UInt128)InRange(value.Address + distance, 0, value.AllBits));

    private static BigInteger InRange(BigInteger value, BigInteger least, BigInteger most) =>
        value >= least && value <= most ? value : throw new DbException(SqlStates.NumericValueOutOfRange, "result is out of range");

    /// <summary>IPv4 without the octets behind the prefix. IPv6 stays whole: PostgreSQL's shorter forms do not read back.</summary>
    private static string Abbreviated(InetValue value) => value.Width == 32
        ? $"{string.Join('.', value.Host().Split('.').Take(Math.Max(1, (value.Prefix + 7) / 8)))}/{value.Prefix}"
        : value.ToString();
}
