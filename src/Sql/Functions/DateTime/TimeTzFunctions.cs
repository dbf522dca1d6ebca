using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Functions;

/// <summary>Functions, operators and casts of time with time zone. A zone with summer time has the offset of today.</summary>
internal static class TimeTzFunctions
{
    private static readonly SqlType Type = SqlType.TimeTz;

    public static IEnumerable<Cast> Casts() =>
    [
        new(Type, SqlType.Time, CastContext.Assignment, (a, _) => Datum.Time(a.As<TimeTz>().Micros)),
        new(SqlType.Time, Type, CastContext.Implicit, (a, context) => OfTime(a.AsMicroseconds, context.Types)) { Volatility = Volatility.Stable },
        new(SqlType.TimestampTz, Type, CastContext.Assignment, (a, context) => OfMoment(a.AsMicroseconds, context.Types.TimeZone)) { Volatility = Volatility.Stable },
    ];

    public static void Add(FunctionBuilder builder)
    {
        builder.Scalar("timezone", [SqlType.Text, Type], Type, (a, context) =>
            AtOffset(a[1].As<TimeTz>().Utc, SessionTimeZone.Find(a[0].AsText).OffsetAt(context.TransactionTimestamp)), Volatility.Stable);
        builder.Binary("timezone", SqlType.Interval, Type, Type, (a, b) => AtOffset(b.As<TimeTz>().Utc, DateTimeFunctions.ZoneOf(a.AsInterval).OffsetAt(0)));
        builder.Binary("timestamptz", SqlType.Date, Type, SqlType.TimestampTz, OnDay);
        builder.Scalar("overlaps", [Type, Type, Type, Type], SqlType.Bool, (a, _) => Overlaps.Test(a[0], a[1], a[2], a[3]), isStrict: false);
    }

    public static void AddOperators(FunctionBuilder builder)
    {
        builder.Binary("+", SqlType.Date, Type, SqlType.TimestampTz, OnDay);
        builder.Binary("+", Type, SqlType.Date, SqlType.TimestampTz, (a, b) => OnDay(b, a));
        builder.Binary("+", Type, SqlType.Interval, Type, (a, b) => Moved(a.As<TimeTz>(), b.AsInterval, 1));
        builder.Binary("+", SqlType.Interval, Type, Type, (a, b) => Moved(b.As<TimeTz>(), a.AsInterval, 1));
        builder.Binary("-", Type, SqlType.Interval, Type, (a, b) => Moved(a.As<TimeTz>(), b.AsInterval, -1));
    }

    private static Datum OfTime(long micros, TypeContext context) => TimeTz.Of(micros, context.TimeZone.OffsetOfLocal(Calendar.Combine(context.Today, micros)));

    private static Datum OfMoment(long utc, SessionTimeZone zone) => Calendar.IsFinite(utc) ? AtOffset(utc, zone.OffsetAt(utc)) : Datum.Null;

    private static Datum AtOffset(long utc, int offset) => TimeTz.Of(Calendar.Split(utc + offset * Calendar.MicrosPerSecond).Micros, offset);

    private static Datum OnDay(Datum date, Datum time) => Datum.Timestamp(DateTimeFunctions.OnDay(date.AsDate, time.As<TimeTz>().Utc));

    private static Datum Moved(TimeTz time, Interval span, int sign) => AtOffset(time.Utc + sign * (span.Microseconds % Calendar.MicrosPerDay), time.Offset);
}
