using System.Globalization;
using System.Text.RegularExpressions;

namespace Picodata.Sql.Types;

/// <summary>
/// A zone as POSIX writes it: <c>name offset [name [offset] [,start[/time],end[/time]]]</c>, such as <c>CET-1CEST,M3.5.0,M10.5.0/3</c>.
/// Offsets count west of Greenwich. A day is <c>Mmonth.week.weekday</c>, <c>Jn</c> (from 1, without leap days) or <c>n</c> (from 0).
/// Summer time without days follows the rule of the United States.
/// </summary>
internal sealed partial class PosixZone
{
    private const string Clock = "[+-]?(1[0-5][0-9]|16[0-7]|[0-9]{1,2})(:[0-5]?[0-9]){0,2}";
    private const string Day = @"M(1[0-2]|0?[1-9])\.[1-5]\.[0-6]|J?(36[0-5]|3[0-5][0-9]|[0-2]?[0-9]{1,2})";

    private readonly ZonePeriod? summer;
    private readonly Func<int, long> start, end;

    private PosixZone(Match match)
    {
        string? Part(string name) => match.Groups[name] is { Success: true } group ? group.Value.Trim('<', '>') : null;
        Standard = new ZonePeriod(-Seconds(Part("offset")!), false, Part("name")!);
        if (Part("summer") is { } name)
        {
            summer = new ZonePeriod(Part("summerOffset") is { } offset ? -Seconds(offset) : Standard.Offset + 3600, true, name);
        }

        start = Transition(Part("start") ?? "M3.2.0", Seconds(Part("startTime") ?? "2") - Standard.Offset);
        end = Transition(Part("end") ?? "M11.1.0", Seconds(Part("endTime") ?? "2") - (summer ?? Standard).Offset);
    }

    public ZonePeriod Standard { get; }

    public bool HasSummer => summer is not null;

    /// <summary>Null when the text, which is in upper case, is no such zone.</summary>
    public static PosixZone? Parse(string text) => Syntax().Match(text) is { Success: true } match ? new PosixZone(match) : null;

    /// <summary>The period of a moment, in microseconds since 2000-01-01 UTC.</summary>
    public ZonePeriod At(long utc)
    {
        if (summer is null)
        {
            return Standard;
        }

        (int days, long micros) = Calendar.Split(utc);
        int year = Calendar.FromDays(days).Year;
        long now = days * 86400L + micros / Calendar.MicrosPerSecond, from = start(year), to = end(year);
        return (from < to ? now >= from && now < to : now >= from || now < to) ? summer : Standard;
    }

    /// <summary>Gives for a year the transition, in seconds since 2000-01-01 UTC.</summary>
    private static Func<int, long> Transition(string day, int time)
    {
        int[] numbers = Numbers(day.TrimStart('M', 'J'), '.');
        return year => time + 86400L * day[0] switch
        {
            'M' => Weekday(year, numbers[0], numbers[1], numbers[2]),
            'J' => Calendar.ToDays(year, 1, 1) + numbers[0] - (Calendar.IsLeap(year) && numbers[0] >= 60 ? 0 : 1),
            _ => Calendar.ToDays(year, 1, 1) + numbers[0],
        };
    }

    private static int Weekday(int year, int month, int week, int weekday)
    {
        int first = Calendar.ToDays(year, month, 1);
        int after = (weekday - Calendar.DayOfWeek(first) + 7) % 7 + (week - 1) * 7;
        return first + (after < Calendar.DaysInMonth(year, month) ? after : after - 7);
    }

    private static int Seconds(string clock)
    {
        int[] parts = [.. Numbers(clock.TrimStart('+', '-'), ':'), 0, 0];
        return (clock[0] == '-' ? -1 : 1) * (parts[0] * 3600 + parts[1] * 60 + parts[2]);
    }

    private static int[] Numbers(string text, char separator) =>
        Array.ConvertAll(text.Split(separator), part => int.Parse(part, CultureInfo.InvariantCulture));

    [GeneratedRegex(
        "^(?<name><[-+:A-Z0-9]{0,16}>|[A-Z]{0,16})(?<offset>" + Clock + ")((?<summer><[-+:A-Z0-9]{1,16}>|[A-Z]{1,16})(?<summerOffset>" + Clock + ")?"
        + "(,(?<start>" + Day + ")(/(?<startTime>" + Clock + "))?,(?<end>" + Day + ")(/(?<endTime>" + Clock + @"))?)?)?\z",
        RegexOptions.ExplicitCapture)]
    private static partial Regex Syntax();
}
