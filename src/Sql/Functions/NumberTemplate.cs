using System.Collections.Concurrent;
using Picodata.Core;

namespace Picodata.Sql.Functions;

/// <summary>
/// PostgreSQL's number templates: 9 a digit, 0 a digit with leading zeros, <c>.</c> or D the point, <c>,</c> or G groups, S MI PL SG
/// and PR signs, L currency (blank here), RN roman, TH ordinal, V shift, EEEE exponent, FM without padding.
/// </summary>
internal sealed class NumberTemplate
{
    private const int MostDigits = 1000, LongestTemplate = 100_000;

    private static readonly string[] Patterns = ["EEEE", "FM", "MI", "PL", "PR", "RN", "SG", "SP", "TH", "9", "0", ".", ",", "B", "C", "D", "G", "L", "S", "V"];
    private static readonly ConcurrentDictionary<string, NumberTemplate> Cache = new();

    private readonly HashSet<string> present = [];
    private int digitsBeforeSign;

    private NumberTemplate(string template)
    {
        Require(template.Length <= LongestTemplate, "number format is too long");
        bool isQuoted = false;
        for (int at = 0; at < template.Length; at++)
        {
            if (template[at] == '"')
            {
                isQuoted = !isQuoted;
            }
            else if (!isQuoted && PatternAt(template, at) is { } pattern)
            {
                Add(pattern == "D" ? "." : pattern == "G" ? "," : pattern, template[at]);
                at += pattern.Length - 1;
            }
            else
            {
                at += template.AsSpan(at) is ['\\', var next, ..] && (isQuoted || next == '"') ? 1 : 0;
                Parts.Add(("", template[at]));
            }
        }
    }

    /// <summary>Patterns in upper case, each with its first character as it was written. An empty pattern is that character itself.</summary>
    public List<(string Pattern, char Written)> Parts { get; } = [];

    /// <summary>Digits before the point, with those after V.</summary>
    public int Before { get; private set; }

    public int After { get; private set; }

    /// <summary>Digits after V.</summary>
    public int Shift { get; private set; }

    /// <summary>Digits before the point that are shown even as zeros.</summary>
    public int LeastBefore { get; private set; }

    /// <summary>Digits after the point that FM does not drop.</summary>
    public int LeastAfter { get; private set; }

    public bool HasLeadingSign => Has("S") && digitsBeforeSign < Before;

    /// <summary>42601 for patterns that contradict each other.</summary>
    public static NumberTemplate Get(string template)
    {
        if (Cache.TryGetValue(template, out NumberTemplate? known))
        {
            return known;
        }

        if (Cache.Count > 256)
        {
            Cache.Clear();
        }

        var parsed = new NumberTemplate(template);
        return template.Length > FunctionCaches.LongestTemplate ? parsed : Cache[template] = parsed;
    }

    public bool Has(string pattern) => present.Contains(pattern);

    private static string? PatternAt(string template, int at) =>
        Array.Find(Patterns, pattern => template.AsSpan(at).StartsWith(char.IsLower(template[at]) ? pattern.ToLowerInvariant() : pattern));

    private static void Require(bool holds, string message)
    {
        if (!holds)
        {
            throw new DbException(SqlStates.SyntaxError, message);
        }
    }

    private void Add(string pattern, char written)
    {
        string[] excluded = pattern switch
        {
            "9" or "0" => ["PR"],
            "." => [".", "V"],
            "V" => ["."],
            "S" or "PR" => ["S", "MI", "PL", "SG", "PR"],
            "MI" or "PL" or "SG" => ["S"],
            "EEEE" => ["S", "MI", "PL", "SG", "PR", "B", "FM", "RN", "V"],
            _ => [],
        };
        string? conflict = Has("EEEE") ? "EEEE" : Array.Find(excluded, Has);
        Require(conflict is null, $"cannot use \"{pattern}\" after \"{conflict}\" in a number format");
        if (pattern is "9" or "0" && Has("."))
        {
            After++;
            LeastAfter = pattern == "0" ? After : LeastAfter;
        }
        else if (pattern is "9" or "0")
        {
            Before++;
            Shift += Has("V") && pattern == "9" ? 1 : 0;
            LeastBefore += pattern == "0" || LeastBefore > 0 ? 1 : 0;
        }

        Require(Before + After <= MostDigits, "number format is too long");
        digitsBeforeSign = pattern == "S" ? Before : digitsBeforeSign;
        present.Add(pattern);
        Parts.Add((pattern, written));
    }
}
