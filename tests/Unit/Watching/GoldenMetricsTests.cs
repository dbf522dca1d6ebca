using System.Text;
using System.Text.RegularExpressions;
using Picodata.Server;
using Picodata.Unit.Reference;
using Xunit;
using YamlDotNet.RepresentationModel;

namespace Picodata.Unit.Watching;

/// <summary>The page of metrics and alerts says what the table and the rules hold, and these fit each other. <c>dotnet dev.cs golden --rewrite</c> writes the page anew.</summary>
public sealed partial class GoldenMetricsTests
{
    /// <summary>Why names of Picodata are not here. The first pattern that fits counts; a star stands for any text.</summary>
    private static readonly (string Why, string[] Names)[] Absent =
    [
        ("There is no Lua.", ["lj_*", "tnt_runtime_*", "tnt_info_memory_lua"]),
        ("There is no Vinyl.", ["tnt_vinyl_*", "tnt_info_memory_cache"]),
        ("There are no fibers, event loop or iproto threads, and no queues of iproto streams.", ["tnt_fiber_*", "tnt_ev_loop_*", "tnt_net_per_thread_*", "tnt_net_requests_in_stream_queue_*"]),
        ("Memory is not reserved in slabs.", ["tnt_slab_*"]),
        ("Transactions are not Tarantool's, and have none of these structures.", ["tnt_memtx_*"]),
        ("Tarantool's elections and its synchronous queue are not used: see pico_raft_state and pico_replication_role.", ["tnt_election_*", "tnt_synchro_queue_*"]),
        ("Global tables are written by transactions, not by compare-and-swap.", ["pico_cas_*", "pico_sql_global_dml_query_retries_total"]),
        ("Statements run on threads: they are not split, do not yield, and borrow no temporary tables.", ["pico_sql_tx_splits_total", "pico_sql_yield*", "pico_sql_temp_table_*"]),
        ("The first request to a storage brings the statement's text.", ["pico_storage_2nd_requests_total"]),
        ("They would have a meaning, but are not measured.", ["pico_raft_commit_index", "tnt_stats_op_total", "tnt_space_index_bsize", "tnt_info_memory_net", "tnt_info_memory_tx"]),
    ];

    private static string Rules => File.ReadAllText(Beside("../../../packaging/monitoring/alerts.yml"));

    private static IEnumerable<YamlMappingNode> Alerts
    {
        get
        {
            var file = new YamlStream();
            file.Load(new StringReader(Rules));
            return ((YamlSequenceNode)file.Documents[0].RootNode["groups"][0]["rules"]).Cast<YamlMappingNode>();
        }
    }

    [Fact]
    public void The_page_of_metrics_is_current()
    {
        var page = new StringBuilder();
        WriteAlerts(page);
        WriteMetrics(page);
        WriteOriginal(page);
        GeneratedPage.Check("metrics.md", page.ToString());
    }

    [Fact]
    public void Released_metrics_keep_their_types_and_labels()
    {
        foreach (string[] words in Lines("../../EndToEnd/Watching/released-metrics.txt").Select(line => line.Split(' ')))
        {
            Metric metric = Assert.Contains(words[0], MetricTable.ByName);
            Assert.Equal(words[1], metric.Type.ToString(), ignoreCase: true);
            Assert.Equal(words[2..], metric.Owner == MetricOwner.None ? metric.Labels : metric.Labels.Take(words.Length - 2));
        }
    }

    [Fact]
    public void Only_released_gauges_break_the_naming_rule_of_counters()
    {
        IEnumerable<string> released = Lines("../../EndToEnd/Watching/released-metrics.txt").Select(line => line.Split(' ')[0]);
        Assert.DoesNotContain(
            MetricTable.ByName.Keys.Except(released),
            name => name.EndsWith("_total", StringComparison.Ordinal) && MetricTable.ByName[name].Type != MetricType.Counter);
    }

    [Fact]
    public void Board_and_alerts_name_only_metrics_that_exist()
    {
        string texts = Rules + File.ReadAllText(Beside("../../../packaging/monitoring/dashboard.json"));
        string[] named = [.. MetricName().Matches(texts).Select(match => match.Groups[1].Value).Distinct()];
        Assert.True(named.Length > 40, $"only {named.Length} names were found");
        Assert.Empty(named.Except(MetricTable.ByName.Keys));
    }

    [Fact]
    public void Every_alert_has_a_test()
    {
        string tests = File.ReadAllText(Beside("../../EndToEnd/Watching/alerts.test.yml"));
        Assert.All(Alerts, alert => Assert.Contains($"{{alertname=\"{alert["alert"]}\"}}", tests));
    }

    private static string Beside(string name) => SqlReference.Beside(name);

    private static IEnumerable<string> Lines(string file) => File.ReadLines(Beside(file)).Where(line => !line.StartsWith('#'));

    private static void WriteAlerts(StringBuilder page)
    {
        page.Append("\n## Alerts\n\n| alert | fires when | what to do |\n|---|---|---|\n");
        foreach (YamlMappingNode alert in Alerts)
        {
            string lasting = alert.Children.TryGetValue("for", out YamlNode? time) ? $" for {time}" : "";
            string summary = Template().Replace(alert["annotations"]["summary"].ToString(), "...");
            page.Append($"| {alert["alert"]} ({alert["labels"]["severity"]}) | {summary}: `{alert["expr"]}`{lasting} | {alert["annotations"]["description"]} |\n");
        }
    }

    private static void WriteMetrics(StringBuilder page)
    {
        foreach ((string title, Metric[] metrics) in MetricTable.Groups)
        {
            page.Append($"\n## {title}\n\n| metric | type | labels | meaning |\n|---|---|---|---|\n");
            foreach (Metric metric in metrics)
            {
                page.Append($"| `{metric.Name}` | {metric.Type.ToString().ToLowerInvariant()} | {string.Join(", ", metric.AllLabels)} | {metric.Help} |\n");
            }
        }
    }

    private static void WriteOriginal(StringBuilder page)
    {
        string[] all = [.. Lines("../Watching/original.txt")], absent = [.. all.Except(MetricTable.ByName.Keys)];
        page.Append($"\n## Names of Picodata that are not here\n\nOf the {all.Length} names in Picodata's reference, {all.Length - absent.Length} are above. The others:\n\n| names | how many | why |\n|---|---|---|\n");
        foreach ((string why, string[] patterns) in Absent)
        {
            string[] found = [.. absent.Where(name => patterns.Any(pattern => Fits(name, pattern)))];
            IEnumerable<string> shown = patterns.Select(pattern => MetricTable.ByName.Keys.Any(name => Fits(name, pattern)) ? $"the other `{pattern}`" : $"`{pattern}`");
            page.Append($"| {string.Join(", ", shown)} | {found.Length} | {why} |\n");
            absent = [.. absent.Except(found)];
        }

        Assert.Empty(absent);
    }

    private static bool Fits(string name, string pattern) => pattern.EndsWith('*') ? name.StartsWith(pattern[..^1], StringComparison.Ordinal) : name == pattern;

    [GeneratedRegex(@"\b((?:pico|tnt|process|dotnet)_\w+?)(?:_bucket)?\b")]
    private static partial Regex MetricName();

    [GeneratedRegex(@"\{\{.*?\}\}")]
    private static partial Regex Template();
}
