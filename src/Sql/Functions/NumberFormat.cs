using System.Globalization;
using System.Numerics;
using System.Text;
using Picodata.Core;

namespace Picodata.Sql.Functions;

/// <summary>to_char of numbers.</summary>
internal sealed class NumberFormat(NumberTemplate template)
{
    private readonly bool fill = template.Has("FM");

    private string Blank => fill ? "" : " ";

    internal static NumberFormat Get(string template) => new(NumberTemplate.Get(template));

    internal string Format(Numeric value)
    {
        if (template.Has("RN"))
        {
            return Roman(value);
        }

        if (template.Has("EEEE"))
        {
            return Scientific(value);
        }

        Numeric rounded = (value * new Numeric(BigInteger.Pow(10, template.Shift), 0)).Round(template.After);
        return Layout(rounded.Abs().ToString(), rounded.Sign < 0, template.After);
    }

    /// <param name="significant">Digits that the type holds: the fraction ends with them.</param>
    internal string Format(double value, int significant)
    {
        if (template.Has("RN") || template.Has("EEEE"))
        {
            return Format(Numeric.FromDouble(template.Has("RN") ? Math.Round(value) : value, 60));
        }

        double magnitude = Math.Abs(value) * Math.Pow(10, template.Shift);
        int after = Math.Clamp(significant - magnitude.ToString("F0", CultureInfo.InvariantCulture).Length, 0, template.After);
        return Layout(magnitude.ToString($"F{after}", CultureInfo.InvariantCulture), value < 0, after);
    }

    /// <summary>A character for each digit and for the point of the template, as far as they are shown. Unused leading places are blanks.</summary>
    private string Places(string digits, int after)
    {
        string[] halves = digits.Split('.');
        if (halves[0].Length > template.Before)
        {
            return new string('#', template.Before) + "." + new string('#', after);
        }

        string fraction = halves.Length == 1 ? "" : "." + (fill ? halves[1].TrimEnd('0').PadRight(Math.Min(after, template.LeastAfter), '0') : halves[1]);
        string whole = halves[0] == "0" && fraction.Length > 1 ? "" : halves[0];
        return whole.PadLeft(template.LeastBefore, '0').PadLeft(template.Before) + fraction;
    }

    private string Layout(string digits, bool isNegative, int after)
    {
        string places = Places(digits, after), sign = isNegative ? "-" : "+";
        (string opening, string closing) = template.Has("MI") || template.Has("SG") ? ("", "")
            : template.Has("S") ? (template.HasLeadingSign ? (sign, "") : ("", sign))
            : template.Has("PR") ? (isNegative ? ("<", ">") : (Blank, Blank))
            : (isNegative ? "-" : Blank, "");
        int first = places.AsSpan().IndexOfAnyExcept(' '), count = template.Before + template.After + (template.Has(".") ? 1 : 0), place = 0;
        var text = new StringBuilder();
        foreach ((string pattern, char written) in template.Parts)
        {
            if (pattern is "9" or "0" or ".")
            {
                text.Append(place == first ? opening : "").Append(place < first ? Blank : place < places.Length ? places.AsSpan(place, 1) : "");
                text.Append(++place == count ? closing : "");
                continue;
            }

            text.Append(pattern switch
            {
                "" => written.ToString(),
                "," => place > first && place <= places.Length && places[place - 1] != '.' ? "," : Blank,
                "L" => " ",
                "MI" => isNegative ? sign : Blank,
                "PL" => isNegative ? Blank : sign,
                "SG" => sign,
                "TH" when !isNegative && !template.Has(".") && char.IsAsciiDigit(places[^1]) =>
                    DateTimeFormat.Ordinal(int.Parse(("0" + digits)[^2..], CultureInfo.InvariantCulture), written == 'T' ? "TH" : "th"),
                _ => "",
            });
        }

        return text.ToString();
    }

    private string Roman(Numeric value)
    {
        Numeric whole = value.Round(0);
        long rest = whole < Numeric.One || whole > Numeric.FromInt64(3999) ? 0 : whole.ToInt64();
        (int Value, string Letters)[] steps =
            [(1000, "M"), (900, "CM"), (500, "D"), (400, "CD"), (100, "C"), (90, "XC"), (50, "L"), (40, "XL"), (10, "X"), (9, "IX"), (5, "V"), (4, "IV"), (1, "I")];
        var text = new StringBuilder().Append('#', rest == 0 ? 15 : 0);
        foreach ((int step, string letters) in steps)
        {
            for (; rest >= step; rest -= step)
            {
                text.Append(letters);
            }
        }

        string roman = text.ToString().PadLeft(fill ? 0 : 15);
        return string.Concat(template.Parts.Select(part => part switch
        {
            ("RN", 'R') => roman,
            ("RN", _) => roman.ToLowerInvariant(),
            ("", var literal) => literal.ToString(),
            _ => "",
        }));
    }

    private string Scientific(Numeric value)
    {
        if (!value.IsFinite)
        {
            return $" {new string('#', template.Before)}.{new string('#', template.After + 4)}";
        }

        string digits = value.Abs().ToString().Replace(".", "", StringComparison.Ordinal).TrimStart('0');
        int power = value.IsZero ? 0 : digits.Length - value.Scale - 1;
        Numeric rounded = Numeric.Parse($"0.{digits[..Math.Min(digits.Length, template.After + 2)]}e1").Round(template.After);
        return FormattableString.Invariant($"{(value.Sign < 0 ? "-" : " ")}{rounded}e{(power < 0 ? "-" : "+")}{Math.Abs(power):00}");
    }
}
