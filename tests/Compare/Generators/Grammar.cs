using System.Text.RegularExpressions;

namespace Picodata.Compare;

/// <summary>
/// Random texts by the rules of grammar.txt and features.txt. A rule is <c>name: choice | choice</c>, and indented lines add choices.
/// <c>&lt;name&gt;</c> stands for a rule, <c>&lt;1..9&gt;</c> for a number, <c>ε</c> for nothing.
/// Deep down the first choice is taken, so that one must not lead back to its rule.
/// </summary>
internal sealed partial class Grammar(Random random)
{
    private const int DepthMax = 6;

    private static readonly Dictionary<string, List<string>> Rules = Read("grammar").Concat(Read("features")).ToDictionary();

    /// <summary>The rules of an embedded file.</summary>
    public static Dictionary<string, List<string>> Read(string resource)
    {
        var rules = new Dictionary<string, List<string>>();
        using var reader = new StreamReader(typeof(Grammar).Assembly.GetManifestResourceStream(resource)!);
        List<string> choices = [];
        while (reader.ReadLine() is { } line)
        {
            if (line.Length == 0 || line[0] == '#')
            {
                continue;
            }

            if (line[0] != ' ')
            {
                string[] parts = line.Split(':', 2);
                rules.Add(parts[0], choices = []);
                line = parts[1];
            }

            choices.AddRange(line.Split(" | ", StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).Select(choice => choice.Replace("ε", "", StringComparison.Ordinal)));
        }

        return rules;
    }

    /// <summary>Every choice of a rule, in order.</summary>
    public IEnumerable<string> All(string rule) => Rules[rule].Select(choice => Fill(choice));

    public string Fill(string text, int depth = 0) => Reference().Replace(text, found =>
    {
        if (!found.Groups["rule"].Success)
        {
            return random.Next(int.Parse(found.Groups["from"].Value), int.Parse(found.Groups["to"].Value) + 1).ToString();
        }

        List<string> choices = Rules[found.Groups["rule"].Value];
        return Fill(choices[depth >= DepthMax ? 0 : random.Next(choices.Count)], depth + 1);
    });

    [GeneratedRegex(@"<(?:(?<rule>[a-z_]+)|(?<from>-?\d+)\.\.(?<to>\d+))>")]
    private static partial Regex Reference();
}
