using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Functions;

/// <summary>What a pattern of to_date and to_timestamp gives.</summary>
internal enum TemplateField
{
    Century, Year, Month, Day, DayOfYear, Week, WeekOfMonth, Julian, IsBc,

    /// <summary>1 is Monday, 7 Sunday.</summary>
    Weekday,
    Hour, Minute, Second, SecondOfDay, Millisecond, Microsecond, IsPm, ZoneHour, ZoneMinute,

    /// <summary>Read, but says nothing of the day.</summary>
    Quarter,
}

/// <summary>The fields that a template has read, and the date and time that they make. A field of 0 was not given.</summary>
/// <param name="text">What was read, for errors.</param>
internal sealed class TemplateFields(string text)
{
    private readonly int[] values = new int[(int)TemplateField.Quarter + 1];

    /// <summary>Whether years, weeks and days are those of ISO 8601's week dates; null while no pattern has said so.</summary>
    public bool? IsIso { get; set; }

    public bool HasTwelveHours { get; set; }

    /// <summary>The year was read by YY or Y, so that a century counts.</summary>
    public bool HasShortYear { get; set; }

    /// <summary>1 east, -1 west, 0 without an offset.</summary>
    public int ZoneSign { get; set; }

    /// <summary>Seconds east of UTC; null without an offset.</summary>
    public int? Offset => ZoneSign == 0 ? null : (int)(ZoneSign * (this[TemplateField.ZoneHour] * 3600 + this[TemplateField.ZoneMinute] * 60));

    /// <summary>Digits of a second that the result keeps.</summary>
    public int Precision { get; set; } = 6;

    private long this[TemplateField field] => values[(int)field];

    /// <summary>22007 when the field has another value already.</summary>
    public void Set(TemplateField field, int value, string pattern)
    {
        if (this[field] != 0 && this[field] != value)
        {
            throw Invalid($"conflicting values for \"{pattern}\" field in formatting string");
        }

        values[(int)field] = value;
    }

    /// <summary>Days since 2000-01-01. The time of day is checked too.</summary>
    public int ToDate()
    {
        _ = TimeOfDay();
        long days = Days();
        return days is >= Calendar.MinDays and <= Calendar.MaxDays ? (int)days : throw OutOfRange();
    }

    /// <summary>Microseconds since 2000-01-01 UTC.</summary>
    /// <param name="zone">Counts when the text has no offset.</param>
    public long ToTimestamp(SessionTimeZone zone)
    {
        long hours = this[TemplateField.ZoneHour], minutes = this[TemplateField.ZoneMinute];
        if (hours is < 0 or > 15 || minutes is < 0 or > 59)
        {
            throw new DbException(SqlStates.InvalidTimeZoneDisplacementValue, $"time zone displacement out of range: \"{text}\"");
        }

        long moment = Calendar.Combine(ToDate(), TimeOfDay() - ZoneSign * (hours * 60 + minutes) * Calendar.MicrosPerMinute);
        Datum utc = Datum.Timestamp(ZoneSign == 0 ? zone.ToUtc(moment) : moment);
        return CastTable.ApplyModifier(SqlType.TimestampTz, Precision, utc, true).AsMicroseconds;
    }

    private static DbException Invalid(string message, string? hint = null) => new(SqlStates.InvalidDatetimeFormat, message, hint: hint);

    private DbException OutOfRange() => new(SqlStates.DatetimeFieldOverflow, $"date/time field value out of range: \"{text}\"");

    private long Or(TemplateField field, long otherwise) => this[field] != 0 ? this[field] : otherwise;

    private long TimeOfDay()
    {
        long all = this[TemplateField.SecondOfDay], micros = this[TemplateField.Millisecond] * 1000 + this[TemplateField.Microsecond];
        long hour = Or(TemplateField.Hour, all / 3600), minute = Or(TemplateField.Minute, all / 60 % 60), second = Or(TemplateField.Second, all % 60);
        if (HasTwelveHours)
        {
            hour = hour is >= 1 and <= 12
                ? hour % 12 + this[TemplateField.IsPm] * 12
                : throw Invalid($"hour \"{hour}\" is invalid for the 12-hour clock", "Use the 24-hour clock, or give an hour between 1 and 12.");
        }

        return hour is >= 0 and < 24 && minute is >= 0 and < 60 && second is >= 0 and < 60 && micros is >= 0 and < Calendar.MicrosPerSecond
            ? (hour * 3600 + minute * 60 + second) * Calendar.MicrosPerSecond + micros
            : throw OutOfRange();
    }

    /// <summary>The astronomical year.</summary>
    private int Year()
    {
        long year = this[TemplateField.Year], century = this[TemplateField.Century];
        if (century != 0 && (year == 0 || HasShortYear))
        {
            long within = year == 0 ? (century < 0 != (this[TemplateField.IsBc] != 0) ? 100 : 1) : (year + 99) % 100 + 1;
            year = Math.Sign(century) * ((Math.Abs(century) - 1) * 100 + within);
        }

        year = this[TemplateField.IsBc] != 0 ? -year : year;
        year += year < 0 ? 1 : 0;
        return year is >= Calendar.MinYear and <= Calendar.MaxYear ? (int)year : throw OutOfRange();
    }

    private long Days()
    {
        if (this[TemplateField.Julian] != 0)
        {
            return this[TemplateField.Julian] - Calendar.JulianEpoch;
        }

        int year = Year();
        long week = this[TemplateField.Week];
        long dayOfYear = week == 0 ? this[TemplateField.DayOfYear] : (week - 1) * 7 + (IsIso == true ? Or(TemplateField.Weekday, 1) : 1);
        long month = Or(TemplateField.Month, 1), day = Or(TemplateField.Day, (Or(TemplateField.WeekOfMonth, 1) - 1) * 7 + 1);
        if (dayOfYear != 0 && (month <= 1 || day <= 1))
        {
            if (year == 0 && this[TemplateField.IsBc] == 0 && (IsIso != true || week == 0))
            {
                throw Invalid("cannot calculate day of year without year information");
            }

            int first = Calendar.ToDays(year, 1, 1);
            if (IsIso == true)
            {
                // the first week is the one with January 4
                return first + 3 - Calendar.DayOfWeek(first + 2) + dayOfYear - 1;
            }

            (_, int itsMonth, int itsDay) = dayOfYear > 0 && dayOfYear <= (Calendar.IsLeap(year) ? 366 : 365)
                ? Calendar.FromDays(first + (int)dayOfYear - 1)
                : throw OutOfRange();
            (month, day) = (month <= 1 ? itsMonth : month, day <= 1 ? itsDay : day);
        }

        return month is >= 1 and <= 12 && day >= 1 && day <= Calendar.DaysInMonth(year, (int)month)
            ? Calendar.ToDays(year, (int)month, (int)day)
            : throw OutOfRange();
    }
}
