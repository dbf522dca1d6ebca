using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Functions;

/// <summary>The operators and casts of money.</summary>
internal static class MoneyFunctions
{
    private static readonly SqlType Money = SqlType.Money;
    private static readonly Numeric CentsInUnit = Numeric.FromInt64(100);

    public static void AddOperators(FunctionBuilder builder)
    {
        builder.Binary("+", Money, Money, Money, (left, right) => MoneyValue.Of(CentsOf(left) + CentsOf(right)));
        builder.Binary("-", Money, Money, Money, (left, right) => MoneyValue.Of(CentsOf(left) - CentsOf(right)));
        builder.Binary(
            "/", Money, Money, SqlType.Float8, (left, right) => Datum.Double((double)CentsOf(left) / Divisor((double)CentsOf(right))));
        foreach (SqlType integer in (SqlType[])[SqlType.Int2, SqlType.Int4, SqlType.Int8])
        {
            builder.Binary("*", Money, integer, Money, (amount, factor) => MoneyValue.Of(CentsOf(amount) * factor.AsInt));
            builder.Binary("*", integer, Money, Money, (factor, amount) => MoneyValue.Of(CentsOf(amount) * factor.AsInt));
            builder.Binary("/", Money, integer, Money, (amount, parts) => MoneyValue.Of(CentsOf(amount) / Divisor(parts.AsInt)));
        }

        builder.Binary("*", Money, SqlType.Float8, Money, (amount, factor) => Rounded((double)CentsOf(amount) * factor.AsDouble));
        builder.Binary("*", SqlType.Float8, Money, Money, (factor, amount) => Rounded((double)CentsOf(amount) * factor.AsDouble));
        builder.Binary("/", Money, SqlType.Float8, Money, (amount, parts) => Rounded((double)CentsOf(amount) / Divisor(parts.AsDouble)));
    }

    public static IEnumerable<Cast> Casts() =>
    [
        new(SqlType.Int4, Money, CastContext.Assignment, (units, _) => MoneyValue.Of((Int128)units.AsInt * 100)),
        new(SqlType.Int8, Money, CastContext.Assignment, (units, _) => MoneyValue.Of((Int128)units.AsInt * 100)),
        new(SqlType.Numeric, Money, CastContext.Assignment, (units, _) => MoneyValue.Of((units.AsNumeric * CentsInUnit).ToInt64())),
        new(Money, SqlType.Numeric, CastContext.Assignment, (amount, _) => Datum.Numeric(new Numeric(CentsOf(amount), 2))),
    ];

    private static Int128 CentsOf(Datum amount) => amount.As<MoneyValue>().Cents;

    private static T Divisor<T>(T value)
        where T : System.Numerics.INumber<T> =>
            T.IsZero(value) ? throw new DbException(SqlStates.DivisionByZero, "division by zero") : value;

    private static Datum Rounded(double cents) =>
        double.IsFinite(cents) ? MoneyValue.Of(Int128.CreateSaturating(Math.Round(cents))) : throw MoneyValue.OutOfRange();
}
