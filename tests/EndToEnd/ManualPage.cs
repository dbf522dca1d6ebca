using System.Text.RegularExpressions;

namespace Picodata.EndToEnd;

/// <summary>The commands of a page of the manual, by its headings.</summary>
internal sealed partial class ManualPage
{
    private readonly Dictionary<string, List<string>> commands = new(StringComparer.Ordinal);

    private ManualPage(string[] lines)
    {
        string heading = "", block = "";
        foreach (string line in lines)
        {
            if (line.StartsWith("```", StringComparison.Ordinal))
            {
                block = block.Length == 0 ? line[3..] : "";
            }
            else if (block.Length == 0 && line.StartsWith("## ", StringComparison.Ordinal))
            {
                heading = line[3..];
            }
            else if (block == "shell" && Comment().Replace(line, "") is { Length: > 0 } command)
            {
                commands.TryAdd(heading, []);
                commands[heading].Add(command);
            }
        }
    }

    public IEnumerable<string> Headings => commands.Keys;

    /// <param name="name">Path below the repository's root.</param>
    public static ManualPage Read(string name) => new(File.ReadAllLines(Path.Combine(InstanceProcess.Root, name)));

    /// <summary>The commands under a heading, in their order.</summary>
    public Queue<string> Under(string heading) => new(commands[heading]);

    [GeneratedRegex(@"\s*((^|\s)#.*)?$")]
    private static partial Regex Comment();
}
