using System.Text;
using Picodata.Core;

namespace Picodata.Sql.Functions;

/// <summary>to_number. Each digit of the template takes one character of the text, with a blank and a sign that stand before it.</summary>
internal sealed class NumberTemplateReader(string text, NumberTemplate template)
{
    private readonly StringBuilder digits = new();
    private int at;
    private int? decimals;
    private char? sign;

    private char Next => at < text.Length ? text[at] : '\0';

    /// <summary>22P02 when the text has no digits, 22003 when it has too many before the point.</summary>
    public Numeric Read()
    {
        if (template.Has("RN") || template.Has("EEEE"))
        {
            throw new DbException(SqlStates.FeatureNotSupported, $"\"{(template.Has("RN") ? "RN" : "EEEE")}\" not supported for input");
        }

        foreach ((string pattern, _) in template.Parts)
        {
            switch (pattern)
            {
                case "9" or "0" or ".":
                    ReadPlace();
                    break;
                case "":
                case "," when Next == ',':
                    at++;
                    break;
                case "MI" or "SG" when Next == '-':
                case "PL" or "SG" when Next == '+':
                    sign = text[at++];
                    break;
                case "MI" or "PL" or "SG" or "L":
                    SkipDecoration();
                    break;
                case "TH" when !template.Has("."):
                    SkipDecoration();
                    SkipDecoration();
                    break;
            }
        }

        Numeric value = Numeric.Parse($"{sign ?? ' '}{digits}");
        if (value.Abs() >= Numeric.Parse($"1e{template.Before}"))
        {
            throw new DbException(SqlStates.NumericValueOutOfRange, "numeric field overflow", $"The format has {template.Before} digits before the point.");
        }

        return template.Has("V") ? value * Numeric.FromInt64(10).Power(Numeric.FromInt64(-template.Shift)) : value;
    }

    private void SkipDecoration() => at += "0123456789.,+-".Contains(Next) ? 0 : 1;

    private void ReadPlace()
    {
        at += Next == ' ' ? 1 : 0;
        if (sign is null && digits.Length == 0 && (Next is '+' or '-' || (Next == '<' && template.Has("PR"))))
        {
            sign = text[at++] == '+' ? '+' : '-';
        }

        char c = Next;
        at++;
        if (char.IsAsciiDigit(c) ? decimals != template.After : c == '.' && decimals is null && template.Has("."))
        {
            digits.Append(c);
            decimals = c == '.' ? 0 : decimals + 1;
            sign ??= template.Has("S") && Next is '+' or '-' ? text[at++] : null;
        }
        else if (c is '+' or '-' && (template.Has("MI") || template.Has("PL") || template.Has("SG")))
        {
            sign ??= c;
        }
    }
}
