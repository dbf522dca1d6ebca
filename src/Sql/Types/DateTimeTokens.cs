using System.Globalization;

namespace Picodata.Sql.Types;

internal enum DateTimeTokenKind
{
    /// <summary>Digits with at most one point.</summary>
    Number,

    /// <summary>Digits with colons.</summary>
    Clock,

    /// <summary>Parts with punctuation between them: <c>2024-02-13</c>, <c>feb/13/2024</c>, <c>europe/moscow</c>.</summary>
    Compound,

    /// <summary>A sign and digits: an offset, or a part of an interval.</summary>
    Signed,

    /// <summary>Letters, maybe after a sign.</summary>
    Word,
}

/// <param name="Text">In lower case.</param>
internal readonly record struct DateTimeToken(DateTimeTokenKind Kind, string Text);

/// <summary>
/// Cuts the text of a date, time or interval into tokens, and reads the numbers in them. Bad syntax is a <see cref="FormatException"/>,
/// a number out of range an <see cref="OverflowException"/>: the reader of each type makes its own error of them.
/// </summary>
internal static class DateTimeTokens
{
    private const string Digits = "0123456789", Letters = "abcdefghijklmnopqrstuvwxyz";
    private const int LongestText = 1000;

    /// <param name="isKeyword">Tells words that end before a digit or a plus. Others go on as names of zones do: <c>est5edt</c>.</param>
    public static List<DateTimeToken> Split(string source, Func<string, bool> isKeyword)
    {
        string text = source.Trim();
        Require(text.Length <= LongestText);
        text = text.ToLowerInvariant() + "\0";
        var tokens = new List<DateTimeToken>();
        for (int at = 0; at < text.Length - 1;)
        {
            int start = at;
            char c = text[at];
            if (char.IsAsciiLetterOrDigit(c) || c is '.' or '+' or '-')
            {
                DateTimeTokenKind kind = c is '+' or '-' ? Signed(text, ref at)
                    : char.IsAsciiLetter(c) ? Word(text, ref at, isKeyword)
                    : Number(text, ref at);
                tokens.Add(new DateTimeToken(kind, text[start..at].Replace(" ", "")));
            }
            else
            {
                Require(char.IsWhiteSpace(c) || c is > ' ' and <= '~');
                at++;
            }
        }

        return tokens;
    }

    public static void Require(bool isWellFormed)
    {
        if (!isWellFormed)
        {
            throw new FormatException();
        }
    }

    public static void RequireInRange(bool isInRange)
    {
        if (!isInRange)
        {
            throw new OverflowException();
        }
    }

    /// <summary>Digits, maybe after a sign; 0 for no text.</summary>
    public static long Integer(ReadOnlySpan<char> text) =>
        text.IsEmpty ? 0 : long.Parse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture);

    /// <summary>The parts before and after the point, both with the number's sign.</summary>
    public static (long Whole, double Fraction) Decimal(ReadOnlySpan<char> text)
    {
        int point = text.IndexOf('.');
        if (point < 0)
        {
            return (Integer(text), 0);
        }

        double fraction = point == text.Length - 1 ? 0 : double.Parse(text[point..], NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture);
        return (text[..point] is "-" or "+" ? 0 : Integer(text[..point]), text[0] == '-' ? -fraction : fraction);
    }

    /// <summary>Microseconds of a fraction of a second.</summary>
    public static long Micros(double fraction) => (long)Math.Round(fraction * Calendar.MicrosPerSecond);

    /// <summary>Microseconds of <c>h:m</c>, <c>h:m:s[.f]</c> or <c>m:s.f</c>, with any number of hours.</summary>
    /// <param name="minutesFirst">Two parts are minutes and seconds also without a fraction.</param>
    public static Int128 Clock(string text, bool minutesFirst = false)
    {
        string[] parts = text.Split(':');
        Require(parts.Length <= 3);
        if (parts.Length == 2)
        {
            parts = minutesFirst || parts[1].Contains('.') ? ["", .. parts] : [.. parts, ""];
        }

        (long seconds, double fraction) = Decimal(parts[2]);
        return Clock(Integer(parts[0]), Integer(parts[1]), seconds) + Micros(fraction);
    }

    public static Int128 Clock(long hours, long minutes, long seconds)
    {
        RequireInRange(minutes is >= 0 and < 60 && seconds is >= 0 and <= 60);
        return ((Int128)hours * 3600 + minutes * 60 + seconds) * Calendar.MicrosPerSecond;
    }

    private static bool Skip(string text, ref int at, string characters)
    {
        int length = text.AsSpan(at).IndexOfAnyExcept(characters);
        at += length;
        return length > 0;
    }

    private static DateTimeTokenKind Number(string text, ref int at)
    {
        bool hasDigits = Skip(text, ref at, Digits);
        char separator = text[at];
        if (separator == ':')
        {
            Skip(text, ref at, Digits + ":.");
            return DateTimeTokenKind.Clock;
        }

        if (separator is not ('-' or '/' or '.'))
        {
            return DateTimeTokenKind.Number;
        }

        at++;
        if (!Skip(text, ref at, Digits) && hasDigits)
        {
            Skip(text, ref at, Digits + Letters + separator);
            return DateTimeTokenKind.Compound;
        }

        return Skip(text, ref at, Digits + separator) || separator != '.' ? DateTimeTokenKind.Compound : DateTimeTokenKind.Number;
    }

    private static DateTimeTokenKind Word(string text, ref int at, Func<string, bool> isKeyword)
    {
        int start = at;
        Skip(text, ref at, Letters);
        char next = text[at];
        if (next is '-' or '/' or '.' || ((next == '+' || char.IsAsciiDigit(next)) && !isKeyword(text[start..at])))
        {
            Skip(text, ref at, Digits + Letters + "+-/_.:");
            return DateTimeTokenKind.Compound;
        }

        return DateTimeTokenKind.Word;
    }

    private static DateTimeTokenKind Signed(string text, ref int at)
    {
        at++;
        Skip(text, ref at, " ");
        if (Skip(text, ref at, Letters))
        {
            return DateTimeTokenKind.Word;
        }

        Require(text[at] is not ('-' or ':') && Skip(text, ref at, Digits + ":.-"));
        return DateTimeTokenKind.Signed;
    }
}
