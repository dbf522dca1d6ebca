using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Functions;

/// <summary>The functions, operators and casts of macaddr and macaddr8.</summary>
internal static class MacAddressFunctions
{
    private static readonly SqlType Short = SqlType.MacAddr, Long = SqlType.MacAddr8;

    public static void Add(FunctionBuilder builder)
    {
        builder.Unary("trunc", Short, Short, address => MacAddressCodec.Of(Short, NumberOf(address) >> 24 << 24));
        builder.Unary("trunc", Long, Long, address => MacAddressCodec.Of(Long, NumberOf(address) >> 40 << 40));
        builder.Unary("macaddr8_set7bit", Long, Long, address => MacAddressCodec.Of(Long, NumberOf(address) | (2UL << 56)));
    }

    public static void AddOperators(FunctionBuilder builder)
    {
        foreach (SqlType type in (SqlType[])[Short, Long])
        {
            builder.Binary("&", type, type, type, (left, right) => MacAddressCodec.Of(type, NumberOf(left) & NumberOf(right)));
            builder.Binary("|", type, type, type, (left, right) => MacAddressCodec.Of(type, NumberOf(left) | NumberOf(right)));
        }
    }

    public static void AddPrefix(FunctionBuilder builder)
    {
        builder.Unary("~", Short, Short, address => MacAddressCodec.Of(Short, ~NumberOf(address) & 0xFFFFFFFFFFFF));
        builder.Unary("~", Long, Long, address => MacAddressCodec.Of(Long, ~NumberOf(address)));
    }

    public static IEnumerable<Cast> Casts() =>
    [
        new(Short, Long, CastContext.Implicit, (address, _) => MacAddressCodec.Of(Long, MacAddressCodec.Widen(NumberOf(address)))),
        new(Long, Short, CastContext.Implicit, (address, _) => Narrow(NumberOf(address))),
    ];

    private static ulong NumberOf(Datum address) => address.As<PositionValue>().Number;

    private static Datum Narrow(ulong number) => (ushort)(number >> 24) == 0xFFFE
        ? MacAddressCodec.Of(Short, (number >> 40 << 24) | (number & 0xFFFFFF))
        : throw new DbException(
            SqlStates.NumericValueOutOfRange, "macaddr8 data out of range to convert to macaddr",
            hint: "Only an address with FF and FE as its fourth and fifth bytes can be converted.");
}
