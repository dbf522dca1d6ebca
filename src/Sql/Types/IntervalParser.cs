using System.Globalization;
using Picodata.Core;
using static Picodata.Sql.Types.DateTimeTokens;

namespace Picodata.Sql.Types;

/// <summary>
/// Reads intervals: numbers with units in any order, each unit once; <c>ago</c>; SQL's <c>years-months</c> and <c>days hh:mm:ss</c>;
/// ISO 8601's <c>P1Y2M3DT4H5M6S</c>, <c>P0001-02-03T04:05:06</c> and <c>P00010203T040506</c>.
/// Fractions of years round to months. Those of other units go down into smaller ones, where a month has 30 days.
/// </summary>
internal sealed class IntervalParser
{
    private int years, months, days;
    private long micros;

    /// <summary>A bit for each <see cref="DateTimeUnit"/> that the text has given.</summary>
    private int given;

    /// <summary>22007 for bad syntax, 22015 when a field does not fit, 22008 when years and months together do not.</summary>
    /// <param name="modifier">Of the type that it is read for (<see cref="IntervalFields"/>), which tells what a bare number counts.</param>
    /// <param name="style">In the style of the SQL standard, a leading minus that is the only sign counts for all fields.</param>
    public static Interval Parse(string text, int modifier, IntervalStyle style)
    {
        var parser = new IntervalParser();
        try
        {
            if (text.AsSpan().Trim() is ['P' or 'p', _, ..] and { Length: < 1000 } iso)
            {
                parser.ReadIso(iso[1..].ToString().ToUpperInvariant());
            }
            else
            {
                parser.ReadTokens(Split(text, _ => true), modifier, style);
            }
        }
        catch (FormatException)
        {
            throw new DbException(SqlStates.InvalidDatetimeFormat, $"invalid input syntax for type interval: \"{text}\"");
        }
        catch (OverflowException)
        {
            throw new DbException(SqlStates.IntervalFieldOverflow, $"interval field value out of range: \"{text}\"");
        }

        long total = parser.years * 12L + parser.months;
        return total == (int)total
            ? new Interval((int)total, parser.days, parser.micros)
            : throw new DbException(SqlStates.DatetimeFieldOverflow, "interval out of range");
    }

    /// <summary>From the right, so that a unit is known before its number.</summary>
    private void ReadTokens(List<DateTimeToken> tokens, int modifier, IntervalStyle style)
    {
        bool isAgo = tokens.RemoveAll(token => token.Text == "ago") > 0;
        Require(tokens.Count > 0 && tokens[0].Kind != DateTimeTokenKind.Word);
        bool allNegative = style == IntervalStyle.SqlStandard && tokens[0].Text[0] == '-'
            && tokens.Count(token => token.Kind == DateTimeTokenKind.Signed) == 1;
        DateTimeUnit unit = DateTimeUnits.Find(IntervalFields.Unit(modifier));
        for (int i = tokens.Count - 1; i >= 0; i--)
        {
            if (tokens[i].Kind == DateTimeTokenKind.Word)
            {
                unit = DateTimeUnits.Find(tokens[i].Text);
                Require(unit != DateTimeUnit.Unknown && tokens[i - 1].Kind != DateTimeTokenKind.Word);
            }
            else
            {
                unit = ReadTerm(allNegative && i > 0 ? "-" + tokens[i].Text : tokens[i].Text, unit, modifier);
                unit = unit == DateTimeUnit.Hour ? DateTimeUnit.Day : unit;
            }
        }

        if (isAgo)
        {
            (years, months, days, micros) = checked((-years, -months, -days, -micros));
        }
    }

    /// <summary>Adds a number, a clock or years-months. Returns the unit that it had.</summary>
    private DateTimeUnit ReadTerm(string term, DateTimeUnit unit, int modifier)
    {
        int sign = term[0] == '-' ? -1 : 1;
        if (term.Contains(':'))
        {
            micros = checked((long)(micros + sign * Clock(term.TrimStart('+', '-'), IntervalFields.IsMinuteToSecond(modifier))));
            Claim(DateTimeUnit.Microsecond, DateTimeUnit.Hour);
            return DateTimeUnit.Hour;
        }

        int dash = term.IndexOf('-', 1);
        (long whole, double fraction) = Decimal(dash < 0 ? term : term[..dash]);
        if (dash > 0)
        {
            long month = Integer(term.AsSpan(dash + 1));
            Require(fraction == 0);
            RequireInRange(month is >= 0 and < 12);
            (whole, unit) = (checked(whole * 12 + sign * month), DateTimeUnit.Month);
        }

        Add(unit, whole, fraction);
        Claim(unit == DateTimeUnit.Second && fraction != 0 ? DateTimeUnit.Microsecond : unit, unit);
        return unit;
    }

    private void Claim(DateTimeUnit smallest, DateTimeUnit largest)
    {
        int bits = (2 << (int)largest) - (1 << (int)smallest);
        Require((given & bits) == 0);
        given |= bits;
    }

    private void ReadIso(string text)
    {
        string[] halves = text.Split('T', 2);
        ReadIsoHalf(halves[0], "YMDW", '-', [DateTimeUnit.Year, DateTimeUnit.Month, DateTimeUnit.Day, DateTimeUnit.Week]);
        ReadIsoHalf(halves.Length > 1 ? halves[1] : "", "HMS", ':', [DateTimeUnit.Hour, DateTimeUnit.Minute, DateTimeUnit.Second]);
    }

    private void ReadIsoHalf(ReadOnlySpan<char> text, string letters, char separator, ReadOnlySpan<DateTimeUnit> units)
    {
        if (text.ContainsAny(letters))
        {
            while (!text.IsEmpty)
            {
                int end = text.IndexOfAny(letters);
                Require(end > 0);
                AddIso(units[letters.IndexOf(text[end])], text[..end]);
                text = text[(end + 1)..];
            }

            return;
        }

        int width = text.Contains('.') ? text.IndexOf('.') : text.Length;
        if (width == (separator == '-' ? 8 : 6) && !text.Contains(separator))
        {
            (long packed, double fraction) = Decimal(text);
            Add(units[0], packed / 10000, 0);
            Add(units[1], packed / 100 % 100, 0);
            Add(units[2], packed % 100, fraction);
            return;
        }

        for (int i = 0; !text.IsEmpty; i++)
        {
            int end = text[1..].IndexOf(separator) + 1;
            Require(i < 3 && text[^1] != separator);
            AddIso(units[i], end > 0 ? text[..end] : text);
            text = end > 0 ? text[(end + 1)..] : [];
        }
    }

    private void AddIso(DateTimeUnit unit, ReadOnlySpan<char> number)
    {
        Require(!number.ContainsAnyExcept("0123456789.+-E"));
        double value = double.Parse(number, NumberStyles.Float, CultureInfo.InvariantCulture);
        RequireInRange(Math.Abs(value) <= 1e15);
        Add(unit, (long)value, value - Math.Truncate(value));
    }

    private void Add(DateTimeUnit unit, long whole, double fraction)
    {
        StackGuard.Check();
        long size = unit switch
        {
            DateTimeUnit.Microsecond or DateTimeUnit.Day or DateTimeUnit.Month or DateTimeUnit.Year => 1,
            DateTimeUnit.Millisecond or DateTimeUnit.Millennium => 1000,
            DateTimeUnit.Second => Calendar.MicrosPerSecond,
            DateTimeUnit.Minute => Calendar.MicrosPerMinute,
            DateTimeUnit.Hour => Calendar.MicrosPerHour,
            DateTimeUnit.Week => 7,
            DateTimeUnit.Decade => 10,
            DateTimeUnit.Century => 100,
            _ => throw new FormatException(),
        };
        double part = fraction * size;
        checked
        {
            switch (unit)
            {
                case <= DateTimeUnit.Hour:
                    micros = micros + whole * size + (long)part + (long)Math.Round(part % 1);
                    break;
                case <= DateTimeUnit.Week:
                    days = days + (int)(whole * size) + (int)part;
                    Add(DateTimeUnit.Microsecond, 0, part % 1 * Calendar.MicrosPerDay);
                    break;
                case DateTimeUnit.Month:
                    months += (int)whole;
                    Add(DateTimeUnit.Day, 0, part * 30);
                    break;
                default:
                    years += (int)(whole * size);
                    months += (int)Math.Round(part * 12);
                    break;
            }
        }
    }
}
