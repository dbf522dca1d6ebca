using System.Text.Json;
using System.Text.RegularExpressions;
using Picodata.EndToEnd.Cluster;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd.Watching;

/// <summary>The board and the alerts of packaging/monitoring, by a real Prometheus.</summary>
[Trait("peer", "prometheus")]
[Trait("turn", "2")]
public sealed class BoardTests : IDisposable
{
    private readonly ScenarioCluster cluster = new();

    public void Dispose() => cluster.Dispose();

    [Theory]
    [InlineData("check", "config", "packaging/monitoring/prometheus.yml")]
    [InlineData("check", "rules", "packaging/monitoring/alerts.yml")]
    [InlineData("test", "rules", "tests/EndToEnd/Watching/alerts.test.yml")]
    public async Task Promtool_is_content(string verb, string noun, string file)
    {
        (int exitCode, string output, string errors) = await Peer.RunAsync(PrometheusServer.Program("promtool"), [verb, noun, Path.Combine(InstanceProcess.Root, file)]);
        Assert.True(exitCode == 0, output + errors);
    }

    [Fact]
    public async Task Every_query_of_the_board_gives_data_and_alerts_follow_the_cluster()
    {
        string[] doors = [.. Enumerable.Range(0, 3).Select(_ => $"127.0.0.1:{Ports.Next()}")];
        var instances = new List<InstanceProcess>();
        foreach (string door in doors)
        {
            string name = $"i{instances.Count + 1}";
            string[] shared = ["--init-replication-factor", "3", "--backup-dir", cluster.Sub("backup"), "--archive-dir", cluster.Sub("archive")];
            instances.Add(await cluster.StartAsync(name, [.. Scraped.Listen(door), "--instance-name", name, "--failure-domain", $"zone={name}", .. shared]));
        }

        using var prometheus = new PrometheusServer(cluster.Sub("prometheus"), doors);
        await ScenarioCluster.InSyncAsync(cluster.First, 3);
        await ScenarioCluster.PatientlyAsync(cluster.First, "CREATE TABLE IF NOT EXISTS t (a SERIAL PRIMARY KEY)");
        await AlertsAsync(prometheus, fire: ["PicodataNoBackup"], rest: ["PicodataInstanceLost", "PicodataBackupOld", "PicodataNoPrimary", "PicodataNotScraped"]);
        await ScenarioCluster.PatientlyAsync(cluster.First, "BACKUP");
        await BoardAsync(prometheus, instances[1]);
        await AlertsAsync(prometheus, fire: ["PicodataBackupOld"], rest: ["PicodataNoBackup"]);

        // mostly the primary, and the leader; a lost replica leaves the in-sync set only when somebody writes
        cluster.First.Kill();
        await ScenarioCluster.PatientlyAsync(instances[1], "INSERT INTO t DEFAULT VALUES");
        await AlertsAsync(prometheus, fire: ["PicodataInstanceLost", "PicodataNotScraped", "PicodataBackupOld", "PicodataReplicaOutOfSync"], rest: ["PicodataNoPrimary", "PicodataNoRaftLeader"]);
        await Poll.UntilNothingMissingAsync(async () => await prometheus.QueryAsync("""ALERTS{alertname="PicodataInstanceLost"}""") is [var one] && one.GetProperty("metric").GetProperty("name").GetString() == "i1" ? "" : "not i1 alone is lost");
        await cluster.First.StartAgainAsync();
        await AlertsAsync(prometheus, fire: ["PicodataBackupOld"], rest: ["PicodataInstanceLost", "PicodataNotScraped", "PicodataReplicaOutOfSync"]);
        await BoardAsync(prometheus, instances[2]);
        await Poll.UntilNothingMissingAsync(async () => string.Join('\n', await prometheus.BrokenRulesAsync()));
    }

    /// <summary>The queries of all panels and variables, as Grafana sends them.</summary>
    private static List<string> Queries()
    {
        JsonElement board = JsonElement.Parse(File.ReadAllText(PrometheusServer.Shipped("dashboard.json")));
        IEnumerable<string> ofPanels = board.GetProperty("panels").EnumerateArray().Where(panel => panel.GetProperty("type").GetString() != "row")
            .SelectMany(panel => panel.GetProperty("targets").EnumerateArray()).Select(target => target.GetProperty("expr").GetString()!);
        IEnumerable<string> ofVariables = board.GetProperty("templating").GetProperty("list").EnumerateArray().Where(variable => variable.GetProperty("type").GetString() == "query")
            .Select(variable => Regex.Replace(variable.GetProperty("query").GetString()!, @"^label_values\((.*), (\w+)\)$", "count by ($2) ($1)"));
        return [.. ofPanels.Concat(ofVariables).Select(query => query.Replace("$job", "picodata").Replace("$instance", ".*").Replace("$__rate_interval", "1m"))];
    }

    private static Task BoardAsync(PrometheusServer prometheus, InstanceProcess client)
    {
        List<string> empty = Queries();
        Assert.True(empty.Count > 30, $"the board has {empty.Count} queries");
        return Poll.UntilNothingMissingAsync(async () =>
        {
            await ScenarioCluster.PatientlyAsync(client, "INSERT INTO t DEFAULT VALUES");
            foreach (string query in empty.ToArray())
            {
                if (await prometheus.QueryAsync(query) is not [])
                {
                    empty.Remove(query);
                }
            }

            return string.Join('\n', empty);
        });
    }

    /// <summary>Alerts that are not named may do either: those for slow commits and full disks depend on the machine.</summary>
    private static Task AlertsAsync(PrometheusServer prometheus, string[] fire, string[] rest) => Poll.UntilNothingMissingAsync(async () =>
        await prometheus.FiringAsync() is var firing && fire.All(firing.Contains) && !rest.Any(firing.Contains) ? "" : $"expected {string.Join(", ", fire)}; these fire: {string.Join(", ", firing)}");
}
