using System.Globalization;
using System.Text;

namespace Picodata.Sql.Types;

/// <summary>How dates are printed: the first half of the setting DateStyle.</summary>
public enum DateStyle { Iso, Sql, Postgres, German }

/// <summary>The setting DateStyle, and dates in its styles other than ISO.</summary>
internal static class DateStyles
{
    private static readonly string[] StyleNames = ["ISO", "SQL", "Postgres", "German"];

    /// <summary>The setting as SHOW prints it; null for unknown words and for words that contradict each other.</summary>
    /// <param name="current">Gives the half that the text leaves out.</param>
    public static string? Normalize(string text, TypeContext current)
    {
        DateStyle? style = null;
        DateOrder? order = null;
        foreach (string word in text.ToUpperInvariant().Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            DateOrder? named = word switch
            {
                "MDY" or "US" or "NONEURO" or "NONEUROPEAN" => DateOrder.Mdy,
                "DMY" or "EURO" or "EUROPEAN" => DateOrder.Dmy,
                "YMD" => DateOrder.Ymd,
                _ => null,
            };
            int index = Array.FindIndex(StyleNames, name => name.Equals(word == "POSTGRESQL" ? "POSTGRES" : word, StringComparison.OrdinalIgnoreCase));
            if (word == "DEFAULT")
            {
                current = TypeContext.Default;
            }
            else if (named is not null ? (order ??= named) != named : index < 0 || (style ??= (DateStyle)index) != (DateStyle)index)
            {
                return null;
            }
        }

        order ??= style == DateStyle.German ? DateOrder.Dmy : current.DateOrder;
        return $"{StyleNames[(int)(style ?? current.DateStyle)]}, {order.Value.ToString().ToUpperInvariant()}";
    }

    /// <summary>The style of a setting that <see cref="Normalize"/> has made.</summary>
    public static DateStyle StyleOf(string setting) => (DateStyle)Array.IndexOf(StyleNames, setting.Split(',')[0]);

    /// <summary>A finite date.</summary>
    public static string Date(int days, TypeContext context) => Numbers(days, context) + Era(days);

    /// <summary>A finite timestamp. One with a zone is in UTC, and is shown in the session's zone.</summary>
    public static string Timestamp(long value, bool hasZone, TypeContext context)
    {
        (int days, long micros) = Calendar.Split(hasZone ? context.TimeZone.ToLocal(value) : value);
        Span<byte> buffer = stackalloc byte[DateTimeText.MaxLength];
        string clock = Encoding.ASCII.GetString(buffer[..DateTimeText.WriteTime(micros, buffer)]);
        string end = (hasZone ? " " + context.TimeZone.PeriodAt(value).Abbreviation : "") + Era(days);
        if (context.DateStyle != DateStyle.Postgres)
        {
            return $"{Numbers(days, context)} {clock}{end}";
        }

        (int year, int month, int day) = Calendar.FromDays(days);
        DateTimeFormatInfo names = DateTimeFormatInfo.InvariantInfo;
        string name = names.GetAbbreviatedMonthName(month), weekday = names.GetAbbreviatedDayName((DayOfWeek)Calendar.DayOfWeek(days));
        string date = context.DateOrder == DateOrder.Dmy ? $"{day:00} {name}" : $"{name} {day:00}";
        return $"{weekday} {date} {clock} {Math.Max(year, 1 - year):0000}{end}";
    }

    private static string Numbers(int days, TypeContext context)
    {
        (int year, int month, int day) = Calendar.FromDays(days);
        char separator = context.DateStyle == DateStyle.Sql ? '/' : context.DateStyle == DateStyle.German ? '.' : '-';
        (int first, int second) = context.DateStyle == DateStyle.German || context.DateOrder == DateOrder.Dmy ? (day, month) : (month, day);
        return $"{first:00}{separator}{second:00}{separator}{Math.Max(year, 1 - year):0000}";
    }

    private static string Era(int days) => Calendar.FromDays(days).Year > 0 ? "" : " BC";
}
