using System.Globalization;
using System.Text;
using Picodata.Core;

namespace Picodata.Sql.Types;

/// <summary>Text forms of intervals, in the four styles of IntervalStyle.</summary>
internal static class IntervalText
{
    internal static string Format(Interval value)
    {
        var text = new StringBuilder();
        bool isBefore = false;
        Part(text, value.Months / 12, "year", ref isBefore);
        Part(text, value.Months % 12, "mon", ref isBefore);
        Part(text, value.Days, "day", ref isBefore);
        if (text.Length > 0 && value.Microseconds == 0)
        {
            return text.ToString();
        }

        UInt128 micros = (UInt128)Int128.Abs(value.Microseconds);
        text.Append(text.Length > 0 ? " " : "").Append(value.Microseconds < 0 ? "-" : isBefore ? "+" : "");
        long seconds = (long)(micros / 1_000_000);
        text.Append(CultureInfo.InvariantCulture, $"{seconds / 3600:00}:{seconds / 60 % 60:00}:{seconds % 60:00}");
        int fraction = (int)(micros % 1_000_000);
        if (fraction != 0)
        {
            text.Append('.').Append(fraction.ToString("000000", CultureInfo.InvariantCulture).TrimEnd('0'));
        }

        return text.ToString();
    }

    internal static string FormatIso(Interval value)
    {
        var text = new StringBuilder("P");
        Unit(value.Months / 12, 'Y');
        Unit(value.Months % 12, 'M');
        Unit(value.Days, 'D');
        if (value.Microseconds != 0)
        {
            text.Append('T');
            UInt128 micros = (UInt128)Int128.Abs(value.Microseconds);
            long seconds = (long)(micros / 1_000_000), fraction = (long)(micros % 1_000_000), sign = value.Microseconds < 0 ? -1 : 1;
            Unit(sign * (seconds / 3600), 'H');
            Unit(sign * (seconds / 60 % 60), 'M');
            if (seconds % 60 != 0 || fraction != 0)
            {
                text.Append(sign < 0 ? "-" : "").Append(seconds % 60);
                text.Append(fraction == 0 ? "" : "." + fraction.ToString("000000", CultureInfo.InvariantCulture).TrimEnd('0')).Append('S');
            }
        }

        return text.Length == 1 ? "PT0S" : text.ToString();

        void Unit(long number, char unit)
        {
            if (number != 0)
            {
                text.Append(number).Append(unit);
            }
        }
    }

    private static void Part(StringBuilder text, int value, string unit, ref bool isBefore)
    {
        if (value == 0)
        {
            return;
        }

        text.Append(text.Length > 0 ? " " : "").Append(isBefore && value > 0 ? "+" : "").Append(value).Append(' ').Append(unit).Append(value != 1 ? "s" : "");
        isBefore = value < 0;
    }

    internal static string Format(Interval value, IntervalStyle style) => style switch
    {
        IntervalStyle.Iso8601 => FormatIso(value),
        IntervalStyle.SqlStandard => FormatStandard(value),
        IntervalStyle.PostgresVerbose => FormatVerbose(value),
        _ => Format(value),
    };

    /// <summary>The standard has years with months, or days with a time, under one sign. Other values show all three parts with their signs.</summary>
    private static string FormatStandard(Interval value)
    {
        long months = Math.Abs((long)value.Months), days = Math.Abs((long)value.Days), micros = value.Microseconds;
        long minutes = Math.Abs(micros / Calendar.MicrosPerMinute);
        string years = $"{months / 12}-{months % 12}";
        string clock = FormattableString.Invariant($"{minutes / 60}:{minutes % 60:00}:{Math.Abs(Seconds(micros)):00.######}");
        if ((months != 0 && (days != 0 || micros != 0)) || Math.Sign(value.Days) * Math.Sign(micros) < 0)
        {
            return $"{Sign(value.Months)}{years} {Sign(value.Days)}{days} {Sign(micros)}{clock}";
        }

        string sign = value.Months < 0 || value.Days < 0 || micros < 0 ? "-" : "";
        return sign + (months != 0 ? years : days != 0 ? $"{days} {clock}" : micros != 0 ? clock : "0");

        static char Sign(long number) => number < 0 ? '-' : '+';
    }

    /// <summary>When the first field is negative, all signs are turned and <c>ago</c> follows.</summary>
    private static string FormatVerbose(Interval value)
    {
        long minutes = value.Microseconds / Calendar.MicrosPerMinute;
        (decimal Count, string Unit)[] fields =
        [
            (value.Months / 12, "year"), (value.Months % 12, "mon"), (value.Days, "day"),
            (minutes / 60, "hour"), (minutes % 60, "min"), (Seconds(value.Microseconds), "sec"),
        ];
        var text = new StringBuilder("@");
        int sign = 0;
        foreach ((decimal count, string unit) in fields.Where(field => field.Count != 0))
        {
            sign = sign == 0 ? Math.Sign(count) : sign;
            bool isOne = (unit == "sec" ? Math.Abs(count) : count * sign) == 1;
            text.Append(CultureInfo.InvariantCulture, $" {count * sign:0.######} {unit}{(isOne ? "" : "s")}");
        }

        return text.Append(sign == 0 ? " 0" : sign < 0 ? " ago" : "").ToString();
    }

    private static decimal Seconds(long micros) => (decimal)(micros % Calendar.MicrosPerMinute) / Calendar.MicrosPerSecond;

    /// <inheritdoc cref="IntervalParser.Parse"/>
    internal static Interval Parse(string text, int modifier = -1, IntervalStyle style = IntervalStyle.Postgres) => IntervalParser.Parse(text, modifier, style);
}
