using System.Text;
using System.Text.RegularExpressions;

namespace Picodata.Compare;

/// <summary>
/// Reads a file of statements. One ends with a semicolon at the end of a line, outside of dollar quotes.
/// <c>{{a|b}}</c> repeats it with each choice. <c>-- differs: NAME</c> before it accepts a difference.
/// The lines behind COPY FROM STDIN are its data, up to <c>\.</c>.
/// </summary>
internal static partial class Script
{
    private const string Mark = "-- differs:";

    public static IEnumerable<Statement> Read(string path)
    {
        string[] lines = File.ReadAllLines(path);
        string? differs = null;
        for (int at = 0; at < lines.Length;)
        {
            string line = lines[at].Trim();
            if (line.Length == 0 || line.StartsWith("--", StringComparison.Ordinal))
            {
                differs = line.StartsWith(Mark, StringComparison.Ordinal) ? line[Mark.Length..].Trim() : differs;
                at++;
                continue;
            }

            string place = $"{Path.GetFileName(path)}:{at + 1}";
            string sql = TakeStatement(lines, ref at);
            string? data = CopyIn().IsMatch(sql) ? TakeData(lines, ref at) : null;
            foreach (string one in Expand(sql))
            {
                yield return new Statement(one, place) { Differs = differs, Data = data };
            }

            differs = null;
        }
    }

    private static string TakeStatement(string[] lines, ref int at)
    {
        var text = new StringBuilder();
        for (int quotes = 0; at < lines.Length;)
        {
            string line = lines[at++];
            text.Append(line).Append('\n');
            quotes += DollarQuote().Matches(line).Count(match => match.Value[0] == '$');
            if (quotes % 2 == 0 && End().IsMatch(line))
            {
                break;
            }
        }

        return text.ToString().Trim();
    }

    private static string TakeData(string[] lines, ref int at)
    {
        string[] data = [.. lines.Skip(at).TakeWhile(line => line != "\\.")];
        at += data.Length + 1;
        return string.Concat(data.Select(line => line + "\n"));
    }

    /// <summary>Braces without a separator are an array of arrays, and stay.</summary>
    private static IEnumerable<string> Expand(string sql)
    {
        foreach (Match found in Choices().Matches(sql))
        {
            string[] choices = Separator().Split(found.Value[2..^2]);
            if (choices.Length > 1)
            {
                return from choice in choices
                       from rest in Expand(sql[(found.Index + found.Length)..])
                       select sql[..found.Index] + choice + rest;
            }
        }

        return [sql];
    }

    [GeneratedRegex(@"\{\{(?>[^{}]|(?<open>\{)|(?<-open>\}))*(?(open)(?!))\}\}")]
    private static partial Regex Choices();

    [GeneratedRegex(@"(?<!\|)\|(?!\|)")]
    private static partial Regex Separator();

    [GeneratedRegex(@"'[^']*'|\$[a-z_]*\$")]
    private static partial Regex DollarQuote();

    [GeneratedRegex(@";\s*(--.*)?$")]
    private static partial Regex End();

    [GeneratedRegex(@"^copy\b.*\bfrom\s+stdin\b", RegexOptions.IgnoreCase | RegexOptions.Singleline)]
    private static partial Regex CopyIn();
}
