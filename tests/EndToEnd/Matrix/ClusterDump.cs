using System.Globalization;
using System.Text.RegularExpressions;
using Xunit;

namespace Picodata.EndToEnd.Matrix;

/// <summary>All that a cluster stores: the output of pg_dumpall, and what that omits, such as the distribution of tables.</summary>
internal sealed partial class ClusterDump
{
    private const string OwnCatalog = """
        SELECT 'table', name, distribution FROM _pico_table WHERE id > 1024 ORDER BY name;
        SELECT 'parameter', key, scope, value FROM _pico_db_config ORDER BY key, scope;
        SELECT 'audit', u.name, a.policy_id FROM _pico_user_audit_policy a JOIN _pico_user u ON u.id = a.user_id ORDER BY 2, 3;
        """;

    private const int MostShown = 40;

    private readonly List<string> lines = [];
    private readonly Dictionary<string, (long Value, bool IsCalled)> sequences = [];

    public static async Task<ClusterDump> TakeAsync(InstanceProcess instance)
    {
        (int exitCode, string output, string errors) = await Peer.RunAsync(Peer.Require("pg_dumpall"), [], instance.ClientVariables);
        Assert.True(exitCode == 0, errors);
        (exitCode, string own, errors) = await Peer.PsqlAsync(instance, OwnCatalog, "-At");
        Assert.True(exitCode == 0, errors);
        var dump = new ClusterDump();
        dump.Read(output + own);
        return dump;
    }

    /// <summary>Rows may come in any order. A sequence may have skipped values, as after a crash, but it must not repeat any.</summary>
    public IEnumerable<string> DifferencesTo(ClusterDump restored)
    {
        List<string> found = [.. Surplus(lines, restored.lines, "missing"), .. Surplus(restored.lines, lines, "added")];
        if (found.Count == 0 && !lines.SequenceEqual(restored.lines))
        {
            found.Add($"the order differs from this line on: {lines.Zip(restored.lines).First(pair => pair.First != pair.Second)}");
        }

        foreach ((string name, (long value, bool isCalled)) in sequences)
        {
            (long Value, bool IsCalled) now = restored.sequences.GetValueOrDefault(name);
            if (now.IsCalled != isCalled || (isCalled ? now.Value < value : now.Value != value))
            {
                found.Add($"sequence {name} stands at {now}, and stood at {(value, isCalled)}");
            }
        }

        return found;
    }

    private static IEnumerable<string> Surplus(List<string> these, List<string> others, string what)
    {
        Dictionary<string, int> counts = others.CountBy(line => line).ToDictionary();
        string[] surplus = [.. these.Where(line => (counts[line] = counts.GetValueOrDefault(line) - 1) < 0)];
        IEnumerable<string> shown = surplus.Take(MostShown).Select(line => $"{what}: {line}");
        return surplus.Length > MostShown ? shown.Append($"{what}: {surplus.Length - MostShown} more lines") : shown;
    }

    [GeneratedRegex(@"^SELECT pg_catalog\.setval\('(.*)', (-?\d+), (true|false)\);$")]
    private static partial Regex SetValue();

    /// <summary>Empty lines, rulers, and the random key that newer versions of pg_dump write.</summary>
    [GeneratedRegex(@"^(--|\\(un)?restrict .*)?$")]
    private static partial Regex Noise();

    private void Read(string text)
    {
        (string Table, int FirstRow)? copy = null;
        foreach (string line in text.Split('\n'))
        {
            if (copy is var (table, firstRow))
            {
                if (line == @"\.")
                {
                    lines.Sort(firstRow, lines.Count - firstRow, StringComparer.Ordinal);
                    copy = null;
                }
                else
                {
                    lines.Add($"row of {table}: {line}");
                }
            }
            else if (SetValue().Match(line) is { Success: true, Groups: var parts })
            {
                sequences[parts[1].Value] = (long.Parse(parts[2].Value, CultureInfo.InvariantCulture), parts[3].Value == "true");
            }
            else if (!Noise().IsMatch(line))
            {
                lines.Add(line);
                copy = line.StartsWith("COPY ", StringComparison.Ordinal) ? (line.Split(' ')[1], lines.Count) : null;
            }
        }
    }
}
