namespace Picodata.Sql.Types;

/// <summary>Reads what drivers send, without allocating: <c>YYYY-MM-DD[ HH:MM:SS[.ffffff][Z|+hh[:mm]]]</c>, or the time alone.</summary>
internal static class IsoDateTime
{
    /// <summary>False for any other form and for a time out of range: <see cref="DateTimeParser"/> judges those.</summary>
    public static bool TryParse(ReadOnlySpan<char> text, bool isTime, out ParsedDateTime result)
    {
        result = default;
        if (isTime)
        {
            return TryClock(text, ref result);
        }

        if (!StartsLike(text, "0000-00-00"))
        {
            return false;
        }

        (result.HasDate, result.Year, result.Month, result.Day) = (true, Two(text, 0) * 100 + Two(text, 2), Two(text, 5), Two(text, 8));
        return result.Year > 0 && (text.Length == 10 || (text[10] is ' ' or 'T' && TryClock(text[11..], ref result)));
    }

    private static bool TryClock(ReadOnlySpan<char> text, ref ParsedDateTime result)
    {
        if (!StartsLike(text, "00:00:00") || Two(text, 0) > 23 || Two(text, 3) > 59 || Two(text, 6) > 59)
        {
            return false;
        }

        result.HasTime = true;
        result.Micros = (Two(text, 0) * 3600 + Two(text, 3) * 60 + Two(text, 6)) * Calendar.MicrosPerSecond;
        text = text[8..];
        if (StartsLike(text, ".0"))
        {
            text = text[1..];
            for (int unit = 100_000; unit > 0 && StartsLike(text, "0"); unit /= 10)
            {
                result.Micros += (text[0] - '0') * unit;
                text = text[1..];
            }
        }

        if (text is "" or "Z")
        {
            result.Offset = text.IsEmpty ? null : 0;
            return true;
        }

        if (text[0] is not ('+' or '-') || text.Length is not (3 or 6) || !StartsLike(text[1..], text.Length == 3 ? "00" : "00:00"))
        {
            return false;
        }

        int hours = Two(text, 1), minutes = text.Length == 6 ? Two(text, 4) : 0;
        result.Offset = (text[0] == '-' ? -60 : 60) * (hours * 60 + minutes);
        return hours < 16 && minutes < 60;
    }

    private static int Two(ReadOnlySpan<char> text, int at) => (text[at] - '0') * 10 + text[at + 1] - '0';

    /// <summary>A zero of the shape stands for any digit.</summary>
    private static bool StartsLike(ReadOnlySpan<char> text, string shape)
    {
        for (int i = 0; i < shape.Length; i++)
        {
            if (i == text.Length || (shape[i] == '0' ? !char.IsAsciiDigit(text[i]) : text[i] != shape[i]))
            {
                return false;
            }
        }

        return true;
    }
}
