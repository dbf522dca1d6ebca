using System.Globalization;
using System.Text.RegularExpressions;

namespace Picodata.EndToEnd.Watching;

/// <summary>One answer of <c>/metrics</c>.</summary>
internal sealed partial class Scraped(string text)
{
    private static readonly HttpClient Http = new() { Timeout = TimeSpan.FromSeconds(60) };

    /// <summary>By name.</summary>
    public IReadOnlyDictionary<string, string> Types { get; } = TypeLine().Matches(text).ToDictionary(match => match.Groups[1].Value, match => match.Groups[2].Value);

    /// <summary>Name, type and labels of the metrics that dashboards of released versions rely on.</summary>
    public static IEnumerable<string[]> Released =>
        File.ReadLines(Path.Combine(InstanceProcess.Root, "tests", "EndToEnd", "Watching", "released-metrics.txt")).Where(line => !line.StartsWith('#')).Select(line => line.Split(' '));

    /// <summary>What makes an instance listen at an address.</summary>
    public static string[] Listen(string door) => ["-c", "instance.http.enabled=true", "--http-listen", door];

    public static async Task<Scraped> FromAsync(string door) => new(await Http.GetStringAsync(new Uri($"http://{door}/metrics")));

    /// <summary>The series of a name, with their labels as they are written.</summary>
    public IEnumerable<(string Labels, double Value)> Series(string name) =>
        Regex.Matches(text, $@"^{name}(\{{.*\}})? (\S+)$", RegexOptions.Multiline).Select(match => (match.Groups[1].Value, double.Parse(match.Groups[2].Value, CultureInfo.InvariantCulture)));

    /// <summary>Of the series that have all these labels, such as <c>result="ok"</c>.</summary>
    public double Sum(string name, params string[] labels) => Series(name).Where(one => labels.All(one.Labels.Contains)).Sum(one => one.Value);

    [GeneratedRegex(@"^# TYPE (\S+) (\S+)$", RegexOptions.Multiline)]
    private static partial Regex TypeLine();
}
