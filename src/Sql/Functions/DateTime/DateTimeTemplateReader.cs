using System.Globalization;
using Picodata.Core;

namespace Picodata.Sql.Functions;

/// <summary>
/// to_date and to_timestamp: reads a text by a template. Blanks and punctuation in the template match any such characters, and blanks around
/// fields are passed over, unless FX is said. A number takes all its digits, unless another number follows at once in the template.
/// </summary>
internal sealed class DateTimeTemplateReader(string text)
{
    private static readonly DateTimeFormatInfo Names = DateTimeFormatInfo.InvariantInfo;

    private readonly TemplateFields fields = new(text);
    private int at;
    private bool isExact;

    /// <summary>Blanks and separators of the text that were passed over, less those that the template has.</summary>
    private int extra;

    /// <summary>22007 for a text that does not fit the template.</summary>
    internal static TemplateFields Parse(string text, string template) => new DateTimeTemplateReader(text).Run(DateTimeTemplate.Get(template));

    private TemplateFields Run(TemplatePart[] parts)
    {
        for (int i = 0; i < parts.Length && at < text.Length; i++)
        {
            RunningStatement.ThrowIfCancelled(i + 1);
            TemplatePart part = parts[i];
            isExact |= part.Pattern == "FX";
            if (i == 0 || part.Pattern.Length > 0)
            {
                SkipBlanks();
            }

            if (part.Pattern.Length == 0)
            {
                SkipLiteral(part);
                continue;
            }

            bool isFixed = !part.NoPadding && part.Ordinal.Length == 0 && i + 1 < parts.Length && IsNumeric(parts[i + 1]);
            Read(part.Pattern, isFixed);
            at = Math.Min(text.Length, at + part.Ordinal.Length);
            extra = 0;
            SkipBlanks();
        }

        return fields;
    }

    private static bool IsNumeric(TemplatePart part) => part.Literal is [>= '0' and <= '9', ..] || (NumberOf(part.Pattern) is not null && part.Pattern != "TZH");

    private static (TemplateField Field, int Width)? NumberOf(string pattern) => pattern switch
    {
        "YYYY" or "YYY" or "YY" or "Y" or "IYYY" or "IYY" or "IY" or "I" or "Y,YYY" => (TemplateField.Year, pattern.Length),
        "CC" => (TemplateField.Century, 2),
        "Q" => (TemplateField.Quarter, 1),
        "MM" => (TemplateField.Month, 2),
        "WW" or "IW" => (TemplateField.Week, 2),
        "W" => (TemplateField.WeekOfMonth, 1),
        "DDD" or "IDDD" => (TemplateField.DayOfYear, 3),
        "DD" => (TemplateField.Day, 2),
        "D" or "ID" => (TemplateField.Weekday, 1),
        "J" => (TemplateField.Julian, 7),
        "HH" or "HH12" or "HH24" => (TemplateField.Hour, 2),
        "MI" => (TemplateField.Minute, 2),
        "SS" => (TemplateField.Second, 2),
        "SSSS" or "SSSSS" => (TemplateField.SecondOfDay, pattern.Length),
        "MS" => (TemplateField.Millisecond, 3),
        "US" => (TemplateField.Microsecond, 6),
        ['F', 'F', var digit] => (TemplateField.Microsecond, digit - '0'),
        "TZH" => (TemplateField.ZoneHour, 2),
        "TZM" => (TemplateField.ZoneMinute, 2),
        _ => null,
    };

    private void SkipBlanks()
    {
        for (; !isExact && at < text.Length && char.IsWhiteSpace(text[at]); at++)
        {
            extra++;
        }
    }

    /// <summary>A blank or a separator stands for any one of them, or for none; another character for any one that was not passed over yet.</summary>
    private void SkipLiteral(TemplatePart part)
    {
        foreach (char c in part.Literal)
        {
            bool isThere = isExact || (IsSeparator(c) && !part.IsQuoted ? at < text.Length && IsSeparator(text[at]) : extra <= 0);
            at += isThere && at < text.Length ? 1 : 0;
            extra -= isThere ? 0 : 1;
        }
    }

    private static bool IsSeparator(char c) => char.IsWhiteSpace(c) || (char.IsAscii(c) && !char.IsAsciiLetterOrDigit(c));

    private void Read(string written, bool isFixed)
    {
        string pattern = written.ToUpperInvariant();
        bool isIso = pattern[0] == 'I';
        if ((isIso || pattern[0] is 'Y' or 'W' || pattern is "MM" or "MON" or "MONTH" or "RM" or "D" or "DD" or "DDD") && (fields.IsIso ??= isIso) != isIso)
        {
            throw new DbException(SqlStates.InvalidDatetimeFormat, "invalid combination of date conventions",
                hint: "Do not mix Gregorian and ISO week date conventions in a formatting template.");
        }

        switch (pattern)
        {
            case "FX":
                break;
            case "MONTH" or "MON" or "RM":
                string[] months = pattern == "RM" ? DateTimeFormat.Romans : pattern == "MON" ? Names.AbbreviatedMonthNames : Names.MonthNames;
                fields.Set(TemplateField.Month, ReadWord(months, written) + 1, written);
                break;
            case "DAY" or "DY":
                fields.Set(TemplateField.Weekday, (ReadWord(pattern == "DY" ? Names.AbbreviatedDayNames : Names.DayNames, written) + 6) % 7 + 1, written);
                break;
            case "AM" or "PM" or "A.M." or "P.M.":
                fields.Set(TemplateField.IsPm, ReadWord(pattern.Length == 2 ? ["AM", "PM"] : ["A.M.", "P.M."], written), written);
                fields.HasTwelveHours = true;
                break;
            case "BC" or "AD" or "B.C." or "A.D.":
                fields.Set(TemplateField.IsBc, ReadWord(pattern.Length == 2 ? ["AD", "BC"] : ["A.D.", "B.C."], written), written);
                break;
            case "TZ" or "OF":
                throw new DbException(SqlStates.FeatureNotSupported, $"formatting field \"{written}\" is only supported in to_char");
            case "Y,YYY":
                long thousands = Integer(pattern, 1, isFixed: false);
                ReadWord([","], pattern);
                fields.Set(TemplateField.Year, int.CreateSaturating(thousands * 1000 + Integer(pattern, 3, isFixed: true)), pattern);
                break;
            case "TZH":
                bool isSigned = at < text.Length && text[at] is '+' or '-' or ' ';
                bool isWest = isSigned ? text[at++] == '-' : extra > 0 && text[at - 1] == '-'; // the sign may have been taken for a separator
                fields.ZoneSign = isWest ? -1 : 1;
                ReadNumber(pattern, isFixed);
                break;
            default:
                ReadNumber(pattern, isFixed);
                break;
        }
    }

    /// <summary>The index of the longest of the words that the text goes on with.</summary>
    private int ReadWord(string[] words, string pattern)
    {
        string word = words.Where(word => word.Length > 0 && text.AsSpan(at).StartsWith(word, StringComparison.OrdinalIgnoreCase)).MaxBy(word => word.Length)
            ?? throw Invalid(pattern, text[at..].Split(' ', 2)[0], "The given value did not match any of the allowed values for this field.");
        at += word.Length;
        return Array.IndexOf(words, word);
    }

    private static DbException Invalid(string pattern, string value, string detail) =>
        new(SqlStates.InvalidDatetimeFormat, $"invalid value \"{value}\" for \"{pattern}\"", detail);

    private void ReadNumber(string pattern, bool isFixed)
    {
        (TemplateField field, int width) = NumberOf(pattern)!.Value;
        int start = at, value = Integer(pattern, width, isFixed), digits = at - start;
        switch (field)
        {
            case TemplateField.Year:
                value = width < 4 && digits < 4 ? NearYear(value) : value;
                fields.HasShortYear = width <= 2;
                break;
            case TemplateField.Millisecond or TemplateField.Microsecond:
                value *= (int)Math.Pow(10, Math.Max(0, (pattern == "MS" ? 3 : 6) - digits));
                fields.Precision = pattern[0] == 'F' ? width : fields.Precision;
                break;
            case TemplateField.Weekday when pattern == "D":
                value = (value + 5) % 7 + 1;
                break;
            case TemplateField.Hour:
                fields.HasTwelveHours |= pattern != "HH24";
                break;
            case TemplateField.ZoneMinute when fields.ZoneSign == 0:
                fields.ZoneSign = 1;
                break;
        }

        fields.Set(field, value, pattern);
    }

    private int Integer(string pattern, int width, bool isFixed)
    {
        ReadOnlySpan<char> rest = text.AsSpan(at).TrimStart(), shown = rest[..Math.Min(width, rest.Length)];
        at = text.Length - rest.Length;
        if (isFixed && rest.Length < width)
        {
            throw new DbException(SqlStates.InvalidDatetimeFormat, $"source string too short for \"{pattern}\" formatting field");
        }

        rest = isFixed ? shown : rest;
        int sign = rest is ['+' or '-', ..] ? 1 : 0;
        int length = rest.Length - rest[sign..].TrimStart("0123456789").Length;
        if (length == sign || (isFixed && length < width))
        {
            string detail = length == sign ? "Value must be an integer." : $"Field requires {width} characters, but only {length} could be parsed.";
            throw Invalid(pattern, shown.ToString(), detail);
        }

        at += length;
        return int.TryParse(rest[..length], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out int value)
            ? value
            : throw new DbException(SqlStates.DatetimeFieldOverflow, $"value for \"{pattern}\" in source string is out of range");
    }

    /// <summary>The year nearest to 2020 with these last digits.</summary>
    private static int NearYear(int value) => value < 70 ? value + 2000 : value < 100 ? value + 1900 : value < 520 ? value + 2000 : value + 1000;
}
