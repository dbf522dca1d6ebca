using Picodata.Core;

namespace Picodata.Sql.Types;

/// <summary>
/// What <c>interval day to second(2)</c> says beyond <c>interval</c>: which fields a value keeps, what a bare number counts, and how many digits seconds have. Kept as a type modifier, in PostgreSQL's form:
/// a bit for each field above 16 bits of digits.
/// </summary>
internal static class IntervalFields
{
    private const int Month = 1 << 1, Year = 1 << 2, Day = 1 << 3, Hour = 1 << 10, Minute = 1 << 11, Second = 1 << 12;
    private const int AllFields = 0x7fff, AllDigits = 0xffff;

    private static readonly Dictionary<string, int> Masks = new(StringComparer.Ordinal)
    {
        ["year"] = Year,
        ["month"] = Month,
        ["day"] = Day,
        ["hour"] = Hour,
        ["minute"] = Minute,
        ["second"] = Second,
        ["year to month"] = Year | Month,
        ["day to hour"] = Day | Hour,
        ["day to minute"] = Day | Hour | Minute,
        ["day to second"] = Day | Hour | Minute | Second,
        ["hour to minute"] = Hour | Minute,
        ["hour to second"] = Hour | Minute | Second,
        ["minute to second"] = Minute | Second,
    };

    /// <summary>True for a combination that the SQL standard has, such as <c>day to hour</c>.</summary>
    public static bool Exists(string fields) => Masks.ContainsKey(fields);

    /// <summary>The modifier.</summary>
    /// <param name="fields">As in <see cref="Exists"/>; null for all.</param>
    /// <param name="digits">Digits of a second's fraction, 0 to 6; null for all.</param>
    public static int Modifier(string? fields, int? digits) =>
        fields is null && digits is null ? -1 : ((fields is null ? AllFields : Masks[fields]) << 16) | (digits ?? AllDigits);

    /// <summary>What a number without a unit counts.</summary>
    public static string Unit(int modifier) => modifier < 0 ? "second" : Smallest(modifier) switch
    {
        Year => "year",
        Month => "month",
        Day => "day",
        Hour => "hour",
        Minute => "minute",
        _ => "second",
    };

    /// <summary>In <c>minute to second</c> the clock time 1:30 is a minute and a half.</summary>
    public static bool IsMinuteToSecond(int modifier) => modifier >= 0 && modifier >> 16 == (Minute | Second);

    /// <summary>Drops the fields below the smallest one that is kept, and rounds seconds.</summary>
    public static Interval Fit(Interval value, int modifier)
    {
        if (modifier < 0)
        {
            return value;
        }

        Interval kept = Smallest(modifier) switch
        {
            Year => new Interval(value.Months / 12 * 12, 0, 0),
            Month => new Interval(value.Months, 0, 0),
            Day => value with { Microseconds = 0 },
            Hour => value with { Microseconds = value.Microseconds / Calendar.MicrosPerHour * Calendar.MicrosPerHour },
            Minute => value with { Microseconds = value.Microseconds / Calendar.MicrosPerMinute * Calendar.MicrosPerMinute },
            _ => value,
        };
        int digits = modifier & AllDigits;
        return digits >= 6 ? kept : kept with { Microseconds = Round(kept.Microseconds, (long)Math.Pow(10, 6 - digits)) };
    }

    /// <summary>As it is written behind the type's name: <c> day to second(2)</c>; empty without a modifier.</summary>
    public static string Describe(int modifier)
    {
        if (modifier < 0)
        {
            return "";
        }

        string fields = Masks.FirstOrDefault(pair => pair.Value == modifier >> 16).Key is { } known ? " " + known : "";
        return (modifier & AllDigits) == AllDigits ? fields : $"{fields}({modifier & AllDigits})";
    }

    private static int Smallest(int modifier)
    {
        int mask = modifier >> 16;
        return mask == AllFields || (mask & Second) != 0 ? Second : (mask & Minute) != 0 ? Minute : (mask & Hour) != 0 ? Hour : (mask & Day) != 0 ? Day : (mask & Month) != 0 ? Month : Year;
    }

    private static long Round(long micros, long unit)
    {
        long rest = Math.Abs(micros % unit), whole = micros - (micros % unit);
        Int128 rounded = rest * 2 < unit ? whole : (Int128)whole + (micros < 0 ? -unit : unit);
        return rounded == (long)rounded ? (long)rounded : throw new DbException(SqlStates.DatetimeFieldOverflow, "interval out of range");
    }
}
