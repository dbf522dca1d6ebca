using System.Numerics;
using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Functions;

/// <summary>The arithmetic of pg_lsn.</summary>
internal static class LsnFunctions
{
    private static readonly SqlType Lsn = SqlType.PgLsn;

    public static void Add(FunctionBuilder builder)
    {
        builder.Binary("pg_wal_lsn_diff", Lsn, Lsn, SqlType.Numeric, Difference);
    }

    public static void AddOperators(FunctionBuilder builder)
    {
        builder.Binary("-", Lsn, Lsn, SqlType.Numeric, Difference);
        builder.Binary("+", Lsn, SqlType.Numeric, Lsn, (a, b) => Of(NumberOf(a) + b.AsNumeric));
        builder.Binary("+", SqlType.Numeric, Lsn, Lsn, (a, b) => Of(NumberOf(b) + a.AsNumeric));
        builder.Binary("-", Lsn, SqlType.Numeric, Lsn, (a, b) => Of(NumberOf(a) - b.AsNumeric));
    }

    private static Datum Difference(Datum a, Datum b) => Datum.Numeric(NumberOf(a) - NumberOf(b));

    private static Numeric NumberOf(Datum lsn) => new((Int128)lsn.As<PositionValue>().Number, 0);

    private static Datum Of(Numeric number)
    {
        if (!number.IsFinite)
        {
            throw new DbException(SqlStates.FeatureNotSupported, $"cannot convert {(number.IsNaN ? "NaN" : "infinity")} to pg_lsn");
        }

        BigInteger whole = number.Round(0).Unscaled;
        return whole.Sign >= 0 && whole <= ulong.MaxValue ? PositionValue.Lsn((ulong)whole) : throw new DbException(SqlStates.InvalidParameterValue, "pg_lsn out of range");
    }
}
