using System.Globalization;
using Picodata.Core;
using static Picodata.Sql.Types.DateTimeTokens;
using Special = Picodata.Sql.Types.ParsedDateTime.SpecialValue;

namespace Picodata.Sql.Types;

/// <summary>
/// Reads dates and times as leniently as PostgreSQL: ISO 8601, RFC 2822, month names, numbers in DateStyle's order,
/// compact digits, days of the year, Julian days, zone names and offsets, BC, AM/PM and the words now, today, tomorrow,
/// yesterday, epoch, infinity. What a token means depends on the fields that are known before it. No field is given twice.
/// </summary>
internal sealed class DateTimeParser(string text, TypeContext context, bool isTime)
{
    private static readonly string[] MonthNames =
        Array.ConvertAll(CultureInfo.InvariantCulture.DateTimeFormat.MonthNames[..12], name => name.ToLowerInvariant());

    private ParsedDateTime result;
    private Fields known;
    private bool isBc, isPm, hasShortYear, hasMonthName, isJulian;
    private int dayOfYear;

    /// <summary>The word that says what the next number is: <c>t</c>, <c>j</c>, or a unit as in <c>y2024m02d13</c>.</summary>
    private string? label;

    [Flags]
    private enum Fields
    {
        None = 0, Year = 1, Month = 2, Day = 4, Hour = 8, Minute = 16, Second = 32,
        Zone = 64, Era = 128, Meridiem = 256, Weekday = 512, Summer = 1024, Special = 2048,
        Date = Year | Month | Day,
        Time = Hour | Minute | Second,
    }

    /// <summary>False for bad syntax; throws 22008 for fields out of range, 22009 for such offsets and 22023 for unknown zones.</summary>
    /// <param name="isTime">A time of day is wanted: it needs no date, and compact digits are a clock.</param>
    internal static bool TryParse(string text, TypeContext context, bool isTime, out ParsedDateTime result)
    {
        if (IsoDateTime.TryParse(text, isTime, out result))
        {
            return true;
        }

        try
        {
            result = new DateTimeParser(text, context, isTime).Run();
            return true;
        }
        catch (FormatException)
        {
            return false;
        }
        catch (OverflowException)
        {
            throw new DbException(SqlStates.DatetimeFieldOverflow, $"date/time field value out of range: \"{text}\"");
        }
    }

    /// <summary>Seconds east of a sign with <c>h</c>, <c>hmm</c>, <c>hhmmss</c> or <c>h:m[:s]</c>. Null from 16 hours on, and for other texts.</summary>
    internal static int? OffsetOf(string signed)
    {
        string digits = signed[1..];
        string[] parts = digits.Contains(':') || digits.Length < 3 ? digits.Split(':')
            : digits.Length == 6 ? [digits[..2], digits[2..4], digits[4..]]
            : [digits[..^2], digits[^2..]];
        int seconds = 0;
        for (int i = 0; i < 3; i++)
        {
            string part = "0" + parts.ElementAtOrDefault(i);
            if (!int.TryParse(part, NumberStyles.None, CultureInfo.InvariantCulture, out int value) || value >= (i == 0 ? 16 : 60))
            {
                return null;
            }

            seconds = seconds * 60 + value;
        }

        return parts.Length > 3 ? null : signed[0] == '-' ? -seconds : seconds;
    }

    private static int MonthOf(string word) => word == "sept" ? 9
        : Array.FindIndex(MonthNames, name => name == word || (word.Length == 3 && name.StartsWith(word, StringComparison.Ordinal))) + 1;

    private static bool IsWeekday(string word) =>
        word is "sun" or "sunday" or "mon" or "monday" or "tue" or "tues" or "tuesday" or "wed" or "weds" or "wednesday"
            or "thu" or "thur" or "thurs" or "thursday" or "fri" or "friday" or "sat" or "saturday";

    private static bool IsLabel(string word) => word is "t" or "j" or "jd" or "julian" or "y" or "m" or "d" or "h" or "mm" or "s";

    private static bool IsKeyword(string word) =>
        IsLabel(word) || IsWeekday(word) || MonthOf(word) > 0 || word is "am" or "pm" or "ad" or "bc" or "at" or "on" or "today" or "tomorrow" or "yesterday";

    private ParsedDateTime Run()
    {
        List<DateTimeToken> tokens = Split(text, IsKeyword);
        bool mayBeDate = tokens.Count > 1 && (tokens[1].Kind == DateTimeTokenKind.Clock || tokens[^1].Kind == DateTimeTokenKind.Compound || tokens[1].Text == "t");
        foreach ((DateTimeTokenKind kind, string token) in tokens)
        {
            switch (kind)
            {
                case DateTimeTokenKind.Word:
                    Word(token);
                    break;
                case DateTimeTokenKind.Signed:
                    Offset(token);
                    break;
                case DateTimeTokenKind.Clock:
                    Require(label is null or "t");
                    SetTime(Clock(token));
                    break;
                case DateTimeTokenKind.Number:
                    Number(token);
                    break;
                case DateTimeTokenKind.Compound when isTime ? mayBeDate : label is null && !Has(Fields.Month | Fields.Day):
                    Date(token);
                    break;
                default:
                    ZoneOrTime(token);
                    break;
            }

            label = kind == DateTimeTokenKind.Word ? label : null;
            mayBeDate = false;
        }

        Require(label is null);
        FinishDate();
        FinishTime();
        return result;
    }

    private bool Has(Fields fields) => (known & fields) == fields;

    private void Claim(Fields fields)
    {
        Require((known & fields) == 0);
        known |= fields;
    }

    private void Set(Fields field, long value)
    {
        Claim(field);
        int number = checked((int)value);
        switch (field)
        {
            case Fields.Year:
                result.Year = number;
                break;
            case Fields.Month:
                result.Month = number;
                break;
            case Fields.Day:
                result.Day = number;
                break;
            default:
                result.Micros += number * Calendar.MicrosPerSecond * (field == Fields.Hour ? 3600 : field == Fields.Minute ? 60 : 1);
                break;
        }
    }

    private void SetDate(int days)
    {
        Claim(Fields.Date);
        (result.Year, result.Month, result.Day) = Calendar.FromDays(days);
    }

    private void SetTime(Int128 micros)
    {
        RequireInRange(micros <= Calendar.MicrosPerDay);
        Claim(Fields.Time);
        result.Micros = (long)micros;
    }

    private void Offset(string token)
    {
        Require(token.AsSpan(1).IndexOfAny('.', '-') < 0);
        result.Offset = OffsetOf(token) ?? throw new DbException(SqlStates.InvalidTimeZoneDisplacementValue, $"time zone displacement out of range: \"{text}\"");
        Claim(Fields.Zone);
    }

    private void Word(string word)
    {
        switch (word)
        {
            case "at" or "on":
                break;
            case "bc" or "ad":
                Claim(Fields.Era);
                isBc = word == "bc";
                break;
            case "am" or "pm":
                Claim(Fields.Meridiem);
                isPm = word == "pm";
                break;
            case "dst":
                Claim(Fields.Summer);
                break;
            case "allballs":
                SetTime(0);
                Offset("+0");
                break;
            case "now":
                (int today, long micros) = Calendar.Split(context.TimeZone.ToLocal(context.TransactionTimestamp));
                SetDate(today);
                SetTime(micros);
                Claim(Fields.Zone);
                result.Offset = context.TimeZone.OffsetAt(context.TransactionTimestamp);
                break;
            case "today" or "tomorrow" or "yesterday" when !isTime:
                SetDate(context.Today + (word == "today" ? 0 : word == "tomorrow" ? 1 : -1));
                break;
            case "epoch" or "infinity" or "+infinity" or "-infinity" or "inf" or "+inf" or "-inf" when !isTime:
                Claim(Fields.Special);
                result.Special = word[0] == 'e' ? Special.Epoch : word[0] == '-' ? Special.NegativeInfinity : Special.Infinity;
                break;
            default:
                Name(word);
                break;
        }
    }

    private void Name(string word)
    {
        if (IsLabel(word))
        {
            Require(label is null && (word != "t" || isTime || Has(Fields.Date)));
            label = word;
        }
        else if (IsWeekday(word))
        {
            Claim(Fields.Weekday);
        }
        else if (MonthOf(word) is > 0 and var month)
        {
            // in "13 Feb" the number was taken for the month
            if (Has(Fields.Month) && !hasMonthName && result.Month is >= 1 and <= 31)
            {
                Set(Fields.Day, result.Month);
                known &= ~Fields.Month;
            }

            Set(Fields.Month, month);
            hasMonthName = true;
        }
        else
        {
            Claim(Fields.Zone);
            result.Zone = SessionTimeZone.TryFind(word) ?? throw new FormatException();
        }
    }

    private void ZoneOrTime(string token)
    {
        if (char.IsAsciiDigit(token[0]))
        {
            int minus = token.IndexOf('-');
            Require(minus > 0 && !Has(Fields.Time));
            Offset(token[minus..]);
            Require(label is not null || minus >= 4);
            Number(token[..minus]);
        }
        else if (token.Length == 8 && token[..4] is "gmt+" or "gmt-" or "utc+" or "utc-" && token[4..].All(char.IsAsciiDigit))
        {
            // JavaScript's GMT+0300 is east of Greenwich, unlike POSIX's GMT+3
            Offset(token[3..]);
        }
        else
        {
            result.Zone = SessionTimeZone.Find(token);
            Claim(Fields.Zone);
        }
    }

    private void Date(string token)
    {
        string[] parts = token.Split(['-', '/', '.'], StringSplitOptions.RemoveEmptyEntries);
        foreach (string name in parts.Where(part => char.IsAsciiLetter(part[0])))
        {
            Set(Fields.Month, MonthOf(name));
            Require(result.Month > 0);
            hasMonthName = true;
        }

        foreach (string digits in parts.Where(part => !char.IsAsciiLetter(part[0])))
        {
            DatePart(digits);
        }

        // "Feb. 13, 2024" goes on in other tokens
        Require(Has(Fields.Date) || (parts.Length == 1 && hasMonthName));
    }

    private void Number(string token)
    {
        int point = token.IndexOf('.');
        if (label is not (null or "t"))
        {
            Labelled(token);
        }
        else if (isTime || Has(Fields.Date))
        {
            CompactTime(token);
        }
        else if (point >= 0 && (known & Fields.Date) == 0)
        {
            Date(token);
        }
        else if (point >= 0)
        {
            CompactTime(token);
        }
        else if (token.Length >= 6 && ((known & Fields.Date) == 0 || (known & Fields.Time) == 0))
        {
            Set(Fields.Year, Integer(token.AsSpan()[..^4]));
            Set(Fields.Month, Integer(token.AsSpan()[^4..^2]));
            Set(Fields.Day, Integer(token.AsSpan()[^2..]));
            hasShortYear = token.Length == 6;
        }
        else
        {
            DatePart(token);
        }
    }

    private void Labelled(string token)
    {
        (long value, double fraction) = Decimal(token);
        if (label![0] == 'j')
        {
            SetDate(checked((int)value) - Calendar.JulianEpoch);
            isJulian = true;
            if (token.Contains('.'))
            {
                SetTime((long)(fraction * Calendar.MicrosPerDay));
            }

            return;
        }

        Require(fraction == 0 || label == "s");
        result.Micros += Micros(fraction);
        Fields field = label switch
        {
            "y" => Fields.Year,
            "m" when !Has(Fields.Month | Fields.Hour) => Fields.Month,
            "d" => Fields.Day,
            "h" => Fields.Hour,
            "s" => Fields.Second,
            _ => Fields.Minute,
        };
        Set(field, value);
    }

    private void CompactTime(string token)
    {
        int length = token.Contains('.') ? token.IndexOf('.') : token.Length;
        Require(length is 4 or 6 && !Has(Fields.Time));
        (long value, double fraction) = Decimal(token);
        value *= length == 4 ? 100 : 1;
        SetTime(Clock(value / 10000, value / 100 % 100, value % 100) + Micros(fraction));
    }

    /// <summary>A number that is a year, month or day, by its length, by what is known and by DateStyle.</summary>
    private void DatePart(string digits)
    {
        long value = Integer(digits);
        Fields before = known & Fields.Date;
        if (before == Fields.Year && digits.Length == 3 && value is >= 1 and <= 366)
        {
            Claim(Fields.Month | Fields.Day);
            dayOfYear = (int)value;
            return;
        }

        if (before == (Fields.Year | Fields.Month) && hasMonthName && hasShortYear && digits.Length > 2)
        {
            // 13-Feb-2024 under YMD: the first number was the day
            Set(Fields.Day, result.Year);
            known &= ~Fields.Year;
        }

        bool isYear = digits.Length > 2 || context.DateOrder == DateOrder.Ymd;
        Fields field = (known & Fields.Date) switch
        {
            Fields.None => isYear ? Fields.Year : context.DateOrder == DateOrder.Dmy ? Fields.Day : Fields.Month,
            Fields.Month => isYear && hasMonthName ? Fields.Year : Fields.Day,
            Fields.Year or Fields.Day => Fields.Month,
            Fields.Year | Fields.Month => Fields.Day,
            _ => Fields.Year,
        };
        Set(field, value);
        hasShortYear = field == Fields.Year ? digits.Length <= 2 : hasShortYear;
    }

    private void FinishDate()
    {
        if (Has(Fields.Year) && !isJulian)
        {
            RequireInRange(result.Year > 0 || (hasShortYear && !isBc));
            result.Year = isBc ? 1 - result.Year : !hasShortYear ? result.Year : result.Year + (result.Year < 70 ? 2000 : 1900);
        }

        if (dayOfYear > 0)
        {
            RequireInRange(result.Year is >= Calendar.MinYear and <= Calendar.MaxYear);
            (result.Year, result.Month, result.Day) = Calendar.FromDays(Calendar.ToDays(result.Year, 1, 1) + dayOfYear - 1);
        }

        result.HasDate = Has(Fields.Date);
        RequireInRange(!Has(Fields.Month) || result.Month is >= 1 and <= 12);
        RequireInRange(!Has(Fields.Day) || (result.Day >= 1 && result.Day <= (result.HasDate ? Calendar.DaysInMonth(result.Year, result.Month) : 31)));
        Require(Has(Fields.Special) ? (known & Fields.Date) == 0 : result.HasDate || (isTime && (known & Fields.Date) == 0));
    }

    private void FinishTime()
    {
        if (Has(Fields.Meridiem))
        {
            const long halfDay = 12 * Calendar.MicrosPerHour;
            RequireInRange(result.Micros < halfDay + Calendar.MicrosPerHour);
            result.Micros = result.Micros % halfDay + (isPm ? halfDay : 0);
        }

        if (Has(Fields.Summer))
        {
            Require(Has(Fields.Zone) && result.Zone is not { NeedsDate: true });
            result.Offset = (result.Offset ?? result.Zone!.OffsetAt(context.TransactionTimestamp)) + 3600;
        }

        RequireInRange(result.Micros <= Calendar.MicrosPerDay);
        result.HasTime = Has(Fields.Time);
        Require(!isTime || (result.HasTime && (result.HasDate || result.Zone is not { NeedsDate: true })));
    }
}
