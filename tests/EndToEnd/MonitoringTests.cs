using System.Net;
using System.Text.RegularExpressions;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>Probes and metrics as Kubernetes and Prometheus ask for them.</summary>
public sealed class MonitoringTests : IDisposable
{
    private readonly TempDirectory directory = new();
    private readonly HttpClient http = new() { Timeout = TimeSpan.FromSeconds(30) };

    public void Dispose()
    {
        http.Dispose();
        directory.Dispose();
    }

    [Fact]
    public async Task An_instance_without_a_partner_serves_and_says_everywhere_what_it_lacks()
    {
        string door = $"127.0.0.1:{Ports.Next()}";
        using InstanceProcess instance = await InstanceProcess.StartAsync(directory.Sub("i1"), "-c", "instance.http.enabled=true", "--http-listen", door, "--init-replication-factor", "2", "--failure-domain", "zone=a");
        await instance.ScalarAsync("CREATE TABLE t (a INT PRIMARY KEY)");
        await instance.ScalarAsync("INSERT INTO t VALUES (1), (2), (3)");
        Assert.Equal((HttpStatusCode.OK, """{"status":"ok"}"""), await GetAsync(door, "/api/v1/health/live"));
        Assert.Equal((HttpStatusCode.OK, """{"status":"ok"}"""), await GetAsync(door, "/api/v1/health/ready"));
        (HttpStatusCode startup, string why) = await GetAsync(door, "/api/v1/health/startup");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, startup);
        Assert.StartsWith("""{"status":"not_ready","reason":"the replicaset is still waiting for members""", why, StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.NotFound, (await GetAsync(door, "/api/v1/health")).Status);

        (_, string text) = await GetAsync(door, "/metrics");
        foreach (string line in new[]
        {
            """pico_instance_state{instance="default_1_1",instance_name="default_1_1",state="Online",tier="default"} 1""",
            """pico_raft_state{instance_name="default_1_1",state="Leader"} 1""", """pico_replication_role{role="Primary"} 1""",
            """pico_replicaset_in_sync{replicaset="default_1"} 1""", """pico_replicaset_missing_members{replicaset="default_1"} 1""", """pico_cluster_survives{loss="ZONE=A"} 0""",
            """pico_replicaset_advice{advice="replicaset default_1 has 1 of 2 members: start another instance of tier default that has none of ZONE=A",replicaset="default_1"} 1""",
            """pico_table_len{engine="memtx",instance_name="default_1_1",table="t",table_kind="user",table_name="t"} 3""", """pico_files{kind="snap"} 1""", "pico_pgproto_connections_opened_total",
        })
        {
            Assert.Contains(line, text);
        }

        Assert.True(Value(text, "pico_commit_duration_seconds_count") > 0 && Value(text, "pico_memtx_used_bytes") > 0 && Value(text, "pico_may_answer") > 0, text);
        Assert.Contains("replicaset default_1 has 1 of 2 members: start another instance of tier default that has none of ZONE=a", string.Join('\n', instance.LogLines()), StringComparison.OrdinalIgnoreCase);
    }

    private static double Value(string text, string name) =>
        double.Parse(Regex.Match(text, $@"^{name} (\S+)$", RegexOptions.Multiline).Groups[1].Value, System.Globalization.CultureInfo.InvariantCulture);

    private async Task<(HttpStatusCode Status, string Text)> GetAsync(string door, string path)
    {
        using HttpResponseMessage answer = await http.GetAsync(new Uri($"http://{door}{path}"));
        return (answer.StatusCode, await answer.Content.ReadAsStringAsync());
    }
}
