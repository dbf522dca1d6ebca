using System.Globalization;
using Picodata.Core;

namespace Picodata.Sql.Types;

/// <summary>A time zone by name, abbreviation or offset. Immutable.</summary>
public sealed class SessionTimeZone
{
    public static readonly SessionTimeZone Utc = new("UTC", ZoneRules.Fixed(new ZonePeriod(0, false, "UTC")));

    private readonly ZoneRules rules;
    private readonly bool isAbbreviation;
    private readonly int? fixedOffset;

    internal SessionTimeZone(string name, ZoneRules rules, bool isAbbreviation = false)
    {
        Name = name;
        this.rules = rules;
        this.isAbbreviation = isAbbreviation;
        fixedOffset = rules.IsFixed ? rules.At(0).Offset : null;
    }

    /// <summary>What SHOW TimeZone prints.</summary>
    public string Name { get; }

    /// <summary>True when the offset from UTC is always 0.</summary>
    public bool IsUtc => fixedOffset == 0;

    /// <summary>True when a time of day in this zone says nothing without a date.</summary>
    internal bool NeedsDate => fixedOffset is null && !isAbbreviation;

    /// <summary>
    /// Finds a zone: IANA names in any case, abbreviations (EST, MSK), POSIX rules (<c>UTC+3</c> and
    /// <c>+3</c> are west). 22023 when there is none.
    /// </summary>
    /// <param name="isSetting">For <c>SET TIME ZONE</c>: plain numbers are hours east, and CET has summer time. Behind a timestamp and in AT TIME ZONE an abbreviation is one offset.</param>
    public static SessionTimeZone Find(string name, bool isSetting = false)
    {
        return TryFind(name.Trim(), isSetting)
            ?? throw new DbException(SqlStates.InvalidParameterValue, $"time zone \"{name}\" not recognized") { IsOfRows = false };
    }

    /// <summary>As <see cref="Find"/>; null when there is none.</summary>
    public static SessionTimeZone? TryFind(string name, bool isSetting = false)
    {
        if (name.Equals("utc", StringComparison.OrdinalIgnoreCase))
        {
            return Utc;
        }

        if (isSetting && double.TryParse(name, NumberStyles.Float, CultureInfo.InvariantCulture, out double hours))
        {
            return Math.Abs(hours) < 168 ? Fixed((int)Math.Round(hours * 3600)) : null;
        }

        SessionTimeZone? found = isSetting
            ? ZoneDatabase.Current?.Find(name) ?? ZoneAbbreviations.Find(name)
            : ZoneAbbreviations.Find(name) ?? ZoneDatabase.Current?.Find(name);
        return found ?? FindPosix(name.ToUpperInvariant());
    }

    private static SessionTimeZone? FindPosix(string name) =>
        PosixZone.Parse(name) is { } rule ? new SessionTimeZone(name, new ZoneRules([], [rule.Standard], rule)) : null;

    /// <summary>A zone with a fixed offset, seconds east of UTC.</summary>
    public static SessionTimeZone Fixed(int secondsEast)
    {
        long magnitude = Math.Abs((long)secondsEast);
        string digits = $"{magnitude / 3600:00}" + (magnitude % 3600 == 0 ? "" : $":{magnitude / 60 % 60:00}") + (magnitude % 60 == 0 ? "" : $":{magnitude % 60:00}");
        string east = (secondsEast < 0 ? "-" : "+") + digits;
        return new SessionTimeZone($"<{east}>{(secondsEast < 0 ? "+" : "-")}{digits}", ZoneRules.Fixed(new ZonePeriod(secondsEast, false, east)));
    }

    /// <summary>The offsets that one abbreviation has stood for in this zone.</summary>
    internal SessionTimeZone Abbreviated(string abbreviation) => new(abbreviation, rules, isAbbreviation: true);

    internal ZonePeriod PeriodAt(long utcMicroseconds) => (isAbbreviation ? rules.Meaning(Name, utcMicroseconds) : null) ?? rules.At(utcMicroseconds);

    /// <summary>Seconds east of UTC at a moment (microseconds since 2000-01-01 UTC).</summary>
    public int OffsetAt(long utcMicroseconds) => fixedOffset ?? PeriodAt(utcMicroseconds).Offset;

    /// <summary>Seconds east of UTC at a finite local time; in a gap the clock before it counts, in an overlap the one after it (as PostgreSQL).</summary>
    public int OffsetOfLocal(long localMicroseconds)
    {
        if (fixedOffset is { } always)
        {
            return always;
        }

        int before = rules.At(localMicroseconds - Calendar.MicrosPerDay).Offset;
        int after = rules.At(localMicroseconds + Calendar.MicrosPerDay).Offset;
        int offset = before == after || rules.At(localMicroseconds - after * Calendar.MicrosPerSecond).Offset == after ? after : before;
        return isAbbreviation ? rules.Meaning(Name, localMicroseconds - offset * Calendar.MicrosPerSecond)?.Offset ?? offset : offset;
    }

    /// <summary>UTC moment of a local time; infinities stay. 22008 when it is out of range.</summary>
    public long ToUtc(long localMicroseconds) => Calendar.IsFinite(localMicroseconds)
        ? Calendar.CheckTimestamp(localMicroseconds - OffsetOfLocal(localMicroseconds) * Calendar.MicrosPerSecond)
        : localMicroseconds;

    /// <summary>Local time of a UTC moment; infinities stay.</summary>
    public long ToLocal(long utcMicroseconds) => Calendar.IsFinite(utcMicroseconds)
        ? utcMicroseconds + OffsetAt(utcMicroseconds) * Calendar.MicrosPerSecond
        : utcMicroseconds;
}
