using Picodata.Harness;
using Xunit;

namespace Picodata.EndToEnd.Cluster;

/// <summary>TLS between instances: catalog, rows, relayed sessions and commands go through it; switched on after the cluster began.</summary>
public sealed class ScenarioTlsTests : IDisposable
{
    private readonly ScenarioCluster cluster = new();

    public void Dispose() => cluster.Dispose();

    [Fact]
    [Trait("speed", "long")]
    public async Task A_cluster_changes_to_TLS_and_fails_over_in_it()
    {
        using var authority = new CertificateFiles(Directory.CreateDirectory(cluster.Sub("certificates")).FullName, "authority");
        (string certificate, string key) = authority.Issue("demo");
        string[] tls =
        [
            "-c", "instance.iproto.tls.enabled=true", "-c", $"instance.iproto.tls.cert_file={certificate}", "-c", $"instance.iproto.tls.key_file={key}",
            "-c", $"instance.iproto.tls.ca_file={authority.Authority}",
        ];
        InstanceProcess first = await cluster.StartAsync("i1", "--init-replication-factor", "3");
        await first.ScalarAsync("CREATE TABLE rows (id INT PRIMARY KEY)");
        Assert.Equal(0, await first.StopAsync());
        first.Reconfigure(tls);
        await first.StartAgainAsync();
        InstanceProcess second = await cluster.StartAsync("i2", tls);
        InstanceProcess third = await cluster.StartAsync("i3", tls);
        await second.ScalarAsync("INSERT INTO rows SELECT g FROM generate_series(1, 1000) AS x(g)");

        string[] proof = ["--tls-cert", certificate, "--tls-key", key, "--tls-ca", authority.Authority];
        (_, string refused) = await ScenarioCluster.CommandAsync(third, "status");
        Assert.Contains("this cluster requires TLS between instances", refused);
        await ScenarioCluster.UntilSaysAsync(third, "instance default_1_1: yes", ["status", .. proof]);

        // The chart's startup probe has only these variables.
        var variables = new Dictionary<string, string>
        {
            ["PICODATA_IPROTO_TLS_CERT"] = certificate,
            ["PICODATA_IPROTO_TLS_KEY"] = key,
            ["PICODATA_IPROTO_TLS_CA"] = authority.Authority,
        };
        Assert.Equal(0, (await Peer.RunAsync(InstanceProcess.Program, ["status", "--peer", third.IprotoAddress], variables)).ExitCode);
        (string service, string serviceKey) = authority.Issue("pico_service");
        await ScenarioCluster.UntilSaysAsync(third, "CLUSTER NAME", "status", "--tls-cert", service, "--tls-key", serviceKey, "--tls-ca", authority.Authority, "--tls-auth");

        first.Kill();
        await ScenarioCluster.PatientlyAsync(third, "INSERT INTO rows VALUES (1001)");
        Assert.Equal(1001L, await ScenarioCluster.PatientlyAsync(second, "SELECT count(*) FROM rows"));
        first.Reconfigure();
        Assert.Contains("requires TLS between instances", (await first.RefusesAsync()).Output);
        first.Reconfigure(tls);
        await first.StartAgainAsync();
        Assert.Equal(1001L, await ScenarioCluster.PatientlyAsync(first, "SELECT count(*) FROM rows"));
    }
}
