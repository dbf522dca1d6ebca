using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Npgsql;
using Picodata.EndToEnd.Plugins;
using Picodata.Harness;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd.Cluster;

/// <summary>Log-ins against OpenLDAP's server (docs/operate/ldap.md).</summary>
[Trait("peer", "slapd")]
public sealed class LdapTests : IDisposable
{
    private readonly ScenarioCluster cluster = new();
    private readonly Slapd slapd = new();
    private readonly CertificateFiles authority;

    public LdapTests() => authority = new CertificateFiles(cluster.Sub(""), "root");

    public void Dispose()
    {
        slapd.Dispose();
        authority.Dispose();
        cluster.Dispose();
    }

    [Fact]
    public async Task Users_log_in_at_every_instance_and_over_HTTP()
    {
        await StartSlapdAsync("127.0.0.1");
        int http = Ports.Next();
        string audit = cluster.Sub("audit.log");
        InstanceProcess first = await cluster.StartAsync(
            "i1", [.. Ldap(slapd.TlsPort, "implicit"), "--init-replication-factor", "2", "--audit", audit]);
        InstanceProcess second = await cluster.StartAsync("i2", [.. Ldap(slapd.Port, "start_tls"), .. PageClient.Listening(http)]);
        await first.ScalarAsync("""
            CREATE USER "Lee, Bo+1" USING ldap; CREATE USER "nested,cn=ann" USING ldap; CREATE USER absent USING ldap;
            CREATE USER ann PASSWORD 'T0psecret'; ALTER USER ann USING ldap
            """);
        Assert.Equal("", await LogInAsync(first, "ann"));
        Assert.Equal("", await LogInAsync(first, "Lee, Bo+1"));
        Assert.Equal("28P01", await LogInAsync(first, "ann", "T0psecret"));
        Assert.Equal("28P01", await LogInAsync(first, "nested,cn=ann"));
        Assert.Equal("28P01", await LogInAsync(first, "absent"));

        // The second instance relays this log-in, and the primary audits it.
        Assert.Equal("", await LogInAsync(second, "ann"));
        await Poll.UntilAsync(() => LoginsOfAnn().Count(login => (string?)login["title"] == "auth_ok") == 2, "the log-ins are audited");
        Assert.Contains(LoginsOfAnn(), login => (string?)login["title"] == "auth_fail");
        Assert.All(LoginsOfAnn(), login => Assert.StartsWith("127.0.0.1:", (string?)login["remote_address"]));

        await Poll.UntilNothingMissingAsync(() => LogInAsync(second, "Lee, Bo+1", options: "-c forward=off"));
        using var page = new PageClient($"http://127.0.0.1:{http}");
        Assert.Equal(401, (await page.LogInAsync("ann", "")).Status);
        Assert.Equal(200, (await page.LogInAsync("ann", Slapd.Password)).Status);

        slapd.Dispose();
        Assert.Equal("57P03", await LogInAsync(first, "ann"));
        Assert.Equal(503, (await page.LogInAsync("ann", Slapd.Password)).Status);
        Assert.Equal("", await LogInAsync(first, "admin", InstanceProcess.AdminPassword));

        JsonNode[] LoginsOfAnn() =>
        [
            .. File.ReadAllText(audit).Split('\n').SkipLast(1).Select(line => JsonNode.Parse(line)!)
                .Where(line => (string?)line["title"] is "auth_ok" or "auth_fail" && (string?)line["user"] == "ann"),
        ];
    }

    [Fact]
    public async Task Users_log_in_to_a_plugin()
    {
        await StartSlapdAsync("127.0.0.1");
        using var plugins = new PluginCluster();
        PluginNode node = await plugins.StartAsync("i1", Ldap(slapd.TlsPort, "implicit"));
        await node.InstallProbeAsync();
        await node.RunAsync("CREATE USER ann USING ldap");
        Task<string> TryAsync(string password) => node.ProbeAsync($"login?user=ann&password={Uri.EscapeDataString(password)}");

        Assert.Equal(["ann", "no", "no"], [await TryAsync(Slapd.Password), await TryAsync("wrong"), await TryAsync("")]);
        slapd.Dispose();
        Assert.StartsWith("57P03", await TryAsync(Slapd.Password));
    }

    [Fact]
    public async Task TLS_to_the_server_is_optional()
    {
        await StartSlapdAsync("another.example");
        Assert.Equal("", await LogInAsync(await StartAloneAsync(Ldap(slapd.Port, null)), "ann"));
    }

    [Theory]
    [InlineData("implicit", true)]
    [InlineData("start_tls", false)]
    public async Task A_certificate_of_another_CA_or_host_is_refused_whatever_the_system_allows(string method, bool isOtherAuthority)
    {
        await StartSlapdAsync(isOtherAuthority ? "127.0.0.1" : "another.example");
        using var other = new CertificateFiles(cluster.Sub(""), "other");
        string trusted = (isOtherAuthority ? other : authority).Authority;
        InstanceProcess instance = await StartAloneAsync(Ldap(method == "implicit" ? slapd.TlsPort : slapd.Port, method, trusted));
        Assert.Equal("57P03", await LogInAsync(instance, "ann"));
        await ScenarioCluster.LoggedAsync(instance, "verifies its certificate");
    }

    [Fact]
    public async Task A_silent_server_does_not_hold_the_client()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        InstanceProcess instance = await StartAloneAsync(Ldap(((IPEndPoint)silent.LocalEndpoint).Port, "implicit", seconds: 0.2));
        Assert.Equal("57P03", await LogInAsync(instance, "ann"));
        await ScenarioCluster.LoggedAsync(instance, "did not answer within 0.2 s");
    }

    /// <summary>The SQLSTATE of the refusal, or an empty string.</summary>
    private static Task<string> LogInAsync(InstanceProcess at, string user, string password = Slapd.Password, string options = "") =>
        Logins.TryAsync(at, user, password, options);

    private Task StartSlapdAsync(string host)
    {
        (string certificate, string key) = authority.Issue(host);
        return slapd.StartAsync(cluster.Sub("slapd"), certificate, key);
    }

    /// <summary>The variables stand for an ldap.conf that trusts the server's CA and does not check certificates.</summary>
    private async Task<InstanceProcess> StartAloneAsync(string[] arguments)
    {
        InstanceProcess instance = cluster.Planned("i1", arguments);
        instance.Environment["LDAPTLS_REQCERT"] = "never";
        instance.Environment["LDAPTLS_CACERT"] = authority.Authority;
        await instance.StartAgainAsync();
        await instance.ScalarAsync("CREATE USER ann USING ldap");
        return instance;
    }

    private string[] Ldap(int port, string? method, string? trusted = null, double seconds = 50)
    {
        string[] tls = method is null ? [] : ["tls.enabled=true", $"tls.method={method}", $"tls.ca_file={trusted ?? authority.Authority}"];
        string[] settings = ["enabled=true", $"connect=127.0.0.1:{port}", $"dn_format={Slapd.DnFormat}", $"timeout={seconds}", .. tls];
        return [.. settings.SelectMany(setting => new[] { "-c", $"instance.ldap.{setting}" })];
    }
}
