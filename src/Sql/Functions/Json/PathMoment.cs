using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Functions;

/// <summary>What <c>.datetime()</c> makes of a string: it compares as a date or a time, and leaves the path as an ISO string.</summary>
internal sealed class PathMoment : JsonNode
{
    private static readonly string[] IsoTemplates =
    [
        "YYYY-MM-DD",
        .. from date in new[] { "YYYY-MM-DD\"T\"", "YYYY-MM-DD ", "" }
           from time in new[] { "HH24:MI:SS", "HH24:MI:SS.US" }
           from zone in new[] { "", "TZH", "TZH:TZM" }
           select date + time + zone,
    ];

    private bool HasDate { get; init; }

    private bool HasTime { get; init; }

    /// <summary>Microseconds since 2000-01-01, or since midnight, as the clock showed them. Dates go further than 64 bits of them.</summary>
    private Int128 Local { get; init; }

    /// <summary>Seconds east of UTC; null without a zone.</summary>
    private int? Offset { get; init; }

    public override string TypeName => !HasTime ? "date" : $"{(HasDate ? "timestamp" : "time")} {(Offset is null ? "without" : "with")} time zone";

    /// <param name="template">As that of to_timestamp, but it must match exactly (22007). Null: any ISO form (22031).</param>
    public static PathMoment Read(string text, string? template)
    {
        if (template is not null)
        {
            CheckSeparators(template);
            return TryRead(text, template)
                ?? throw new DbException(SqlStates.InvalidDatetimeFormat, $"\"{text}\" does not match the datetime format \"{template}\"");
        }

        try
        {
            return IsoTemplates.Select(iso => TryRead(text, iso)).FirstOrDefault(moment => moment is not null) ?? throw Unrecognized(text);
        }
        catch (DbException error) when (PathRun.IsOfData(error))
        {
            throw Unrecognized(text);
        }
    }

    /// <summary>Null when one has a date and the other has none. 0A000 when a zone is needed and there is no session.</summary>
    public int? CompareTo(PathMoment other, TypeContext? session)
    {
        if (HasDate != other.HasDate)
        {
            return null;
        }

        return Offset is null && other.Offset is null ? Local.CompareTo(other.Local) : InUtc(session).CompareTo(other.InUtc(session));
    }

    /// <summary>Times of day of different zones are never equal: the zone decides last.</summary>
    private (Int128 Micros, int West) InUtc(TypeContext? session)
    {
        if (Offset is null && session is null)
        {
            throw new DbException(
                SqlStates.FeatureNotSupported, $"cannot convert value from {TypeName} without time zone usage", hint: "Use *_tz() function for time zone support.");
        }

        if (Offset is null && HasDate)
        {
            return (Local > long.MaxValue / 2 ? Local : session!.TimeZone.ToUtc((long)Local), 0);
        }

        int offset = Offset ?? session!.TimeZone.OffsetAt(session.TransactionTimestamp);
        return (Local - (offset * Calendar.MicrosPerSecond), HasDate ? 0 : -offset);
    }

    private static DbException Unrecognized(string text) =>
        new(SqlStates.InvalidArgumentForSqlJsonDatetimeFunction, $"datetime format is not recognized: \"{text}\"", hint: "Use a datetime template argument to specify the input data format.");

    private static void CheckSeparators(string template)
    {
        if (Array.Find(DateTimeTemplate.Get(template), each => !each.IsQuoted && !each.Literal.All("-./,':; ".Contains)) is { Literal: not null } part)
        {
            // the cause marks an error of the path, see PathRun.IsOfData
            throw new DbException(SqlStates.InvalidDatetimeFormat, $"invalid datetime format separator: \"{part.Literal}\"", cause: new FormatException());
        }
    }

    private static PathMoment? TryRead(string text, string template)
    {
        TemplatePart[] parts = DateTimeTemplate.Get(template);
        if (!HasShape(text, parts))
        {
            return null;
        }

        string[] patterns = [.. parts.Select(part => part.Pattern.ToUpperInvariant()).Except(["", "TZH", "TZM"])];
        bool hasTime = patterns.Any(IsOfTime), hasDate = !patterns.All(IsOfTime);
        TemplateFields fields = DateTimeTemplateReader.Parse(text, template);
        int? offset = fields.Offset;
        if (!hasTime && (offset is not null || !hasDate))
        {
            throw new DbException(SqlStates.InvalidDatetimeFormat, $"datetime format \"{template}\" has no time");
        }

        long local = hasTime ? fields.ToTimestamp(SessionTimeZone.Utc) + ((offset ?? 0) * Calendar.MicrosPerSecond) : 0;
        local = hasDate ? local : Calendar.Split(local).Micros;
        (SqlType type, Datum value) = !hasTime ? (SqlType.Date, Datum.Date(fields.ToDate()))
            : hasDate ? (SqlType.Timestamp, Datum.Timestamp(local))
            : (SqlType.Time, Datum.Time(local));
        string zone = offset is { } east ? $"{(east < 0 ? '-' : '+')}{Math.Abs(east) / 3600:00}:{Math.Abs(east) / 60 % 60:00}" : "";
        string iso = JsonFunctions.WithT(TypeCodec.For(type).ToText(value, TypeContext.Default), hasZone: false) + zone;
        return new PathMoment { Kind = JsonKind.String, Text = iso, HasDate = hasDate, HasTime = hasTime, Local = hasTime ? local : (Int128)fields.ToDate() * Calendar.MicrosPerDay, Offset = offset };
    }

    private static bool IsOfTime(string pattern) => pattern is ['H' or 'S' or 'F', ..] or "MI" or "MS" or "US" or "AM" or "PM" or "A.M." or "P.M.";

    /// <summary>True when the text has every field and separator, and no more. Of patterns without a separator the first takes all digits.</summary>
    private static bool HasShape(ReadOnlySpan<char> text, TemplatePart[] parts)
    {
        int spareDigits = 0;
        foreach (TemplatePart part in parts)
        {
            string pattern = part.Pattern.ToUpperInvariant();
            text = pattern.Length > 0 ? text.TrimStart() : text;
            int length = pattern.Length > 0 ? FieldLength(text, pattern) + part.Ordinal.Length : part.Literal.Length;
            if (length > text.Length || !text.StartsWith(part.Literal) || (length == 0 && pattern.Length > 0 && spareDigits <= 0))
            {
                return false;
            }

            spareDigits = pattern.Length > 0 ? Math.Max(spareDigits, length) - 2 : 0;
            text = text[length..];
        }

        return text.IsWhiteSpace();
    }

    private static int FieldLength(ReadOnlySpan<char> text, string pattern)
    {
        if (pattern is "MON" or "DY" or "Y,YYY" or ['A' or 'P' or 'B', ..])
        {
            return pattern == "DY" ? 3 : pattern.Length;
        }

        int length = pattern == "TZH" && text is ['+' or '-', ..] ? 1 : 0;
        while (length < text.Length && (pattern is "MONTH" or "DAY" or "RM" ? char.IsAsciiLetter(text[length]) : char.IsAsciiDigit(text[length])))
        {
            length++;
        }

        return length;
    }
}
