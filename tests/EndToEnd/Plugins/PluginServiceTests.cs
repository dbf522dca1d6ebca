using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Picodata.Harness;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd.Plugins;

/// <summary>What a service can use, and what its faults do, on one instance (docs/plugins/api.md).</summary>
[Trait("speed", "slow")]
public sealed class PluginServiceTests : IDisposable
{
    private const string Poisoned = "SELECT count(*) FROM _pico_service_route WHERE poison";

    private readonly PluginCluster cluster = new();

    public void Dispose() => cluster.Dispose();

    [Fact]
    public async Task A_service_has_SQL_users_routes_and_metrics_until_it_is_disabled()
    {
        PluginNode node = await cluster.StartAsync("i1");
        await node.InstallProbeAsync();
        Assert.Equal(
            $"null|String:é|Boolean:True|Int64:1|Int64:2|Double:0.5|Decimal:1.25|00FF|Guid:{Guid.Empty}|1970-01-01T00:00:00.0000000+00:00"
                + "|String:{1,NULL}\n(1)",
            await node.ProbeAsync("types"));
        await node.RunAsync("CREATE TABLE t (id int PRIMARY KEY)");
        Assert.Equal("(2)", await node.ProbeAsync("sql?text=INSERT INTO t VALUES (?), (?)&value=1&value=2"));
        Assert.StartsWith(
            "23505 duplicate key",
            await node.ProbeAsync("transaction?commit&text=DELETE FROM t WHERE id = 2&text=INSERT INTO t VALUES (1)"));
        Assert.Equal("done", await node.ProbeAsync("transaction?text=DELETE FROM t"));
        Assert.Equal("done", await node.ProbeAsync("transaction?commit&text=INSERT INTO t VALUES (3)"));
        Task<string> lost;
        using (var hold = node.HoldAt("commit"))
        {
            lost = node.ProbeAsync("transaction?commit&text=DELETE FROM t");
            await hold.ReachedAsync();
            await node.RunAsync("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE state = 'idle in transaction'");
            await node.WaitAsync("SELECT count(*) FROM pg_stat_activity WHERE state = 'idle in transaction'", "0");
        }

        Assert.Matches("^(08006|40003) ", await lost);
        Assert.Contains("left a transaction open", await node.ProbeAsync("sql?text=BEGIN"));
        Assert.StartsWith("0A000", await node.ProbeAsync("sql?text=COPY t FROM STDIN"));
        Assert.Equal("done", await node.ProbeAsync("forget?text=DELETE FROM t"));
        await Poll.UntilAsync(
            async () => await node.ProbeAsync("collect") == "done" && node.Process.LogTail().Contains("has not disposed of a transaction"),
            "the forgotten transaction is reclaimed");
        await node.RunAsync("UPDATE t SET id = id");
        Assert.Equal("Int64:3\n(1)", await node.ProbeAsync("sql?text=SELECT count(*) FROM t"));

        await node.RunAsync("""
            CREATE TABLE k (a int, b text, c bool, d bytea, e uuid, PRIMARY KEY (a, b, c, d, e));
            INSERT INTO k VALUES (7, 'x', true, '\x01', '01234567-89ab-cdef-0123-456789abcdef');
            CREATE USER ann PASSWORD 'T0psecret' USING md5; CREATE USER bob PASSWORD 'T0psecret'; CREATE ROLE staff;
            CREATE USER carl PASSWORD 'T0psecret'; ALTER USER carl NOLOGIN; CREATE USER dora PASSWORD 'T0psecret' USING chap-sha1
            """);
        Assert.Equal($"{await node.RunAsync("SELECT bucket_id FROM k")}", await node.ProbeAsync("bucket"));
        (string, string)[] logins = [("ann", "ann"), ("bob", "bob"), ("staff", "no"), ("carl", "no"), ("nobody", "no"), ("dora", "no")];
        foreach ((string user, string answer) in logins)
        {
            Assert.Equal(answer, await node.ProbeAsync($"login?user={user}&password=T0psecret"));
            Assert.Equal("no", await node.ProbeAsync($"login?user={user}&password=wrong"));
        }

        Assert.Equal("RPC route path cannot be empty", await node.ProbeAsync("map?path="));
        Assert.Equal("RPC route path must start with '/', got 'x'", await node.ProbeAsync("map?path=x"));
        Assert.Contains("already registered with a different handler", await node.ProbeAsync("map?path=/who"));
        Assert.Equal(["500", "404"], [await node.GetAsync("/plugins/p/throw"), await node.GetAsync("/plugins/p/none")]);
        Assert.Contains("\nplugin_p_first_ballast_bytes 1048576\n", await node.GetAsync("/metrics"));
        Assert.Equal(0L, await node.RunAsync(Poisoned));
        using var page = new PageClient($"http://127.0.0.1:{node.HttpPort}");
        await page.LogInAsync("admin");
        Assert.Equal("[\"p 1.0.0\"]", (await page.AskAsync("cluster"))["plugins"]!.ToJsonString());
        Assert.Equal("[\"first\"]", (await page.AskAsync("tiers"))[0]!["services"]!.ToJsonString());

        await node.RunAsync("ALTER PLUGIN p 1.0.0 DISABLE");
        Assert.DoesNotContain("plugin_p_", await node.GetAsync("/metrics"));
        Assert.Equal("404", await node.GetAsync("/plugins/p/json"));
        await node.WaitAsync("SELECT count(*) FROM pg_stat_activity WHERE application_name LIKE 'plugin %'", "0");
        await UnloadedAsync(node, 2);
    }

    [Fact]
    public async Task Exceptions_poison_the_service_and_the_instance_goes_on()
    {
        PluginNode node = await cluster.StartAsync("i1");
        await node.InstallProbeAsync();
        await node.ProbeAsync("thread");
        await node.WaitAsync(Poisoned, "1");
        await node.Audit.UntilAsync("poison_service", "error", "nobody catches this");
        Assert.StartsWith("10013 service 'p:1.0.0.first' is poisoned on i1", await node.ProbeAsync("call"));
        await node.RunAsync("ALTER PLUGIN p 1.0.0 SET first.number = '2'");
        Assert.Equal(0L, await node.RunAsync(Poisoned));

        await node.ProbeAsync("job");
        await node.Audit.UntilAsync("poison_service", "error", "job flaky: the first run fails");
        await Poll.UntilAsync(() => node.Audit.Of("heal_service", "name").Count == 2);
        Assert.Equal("done", await node.ProbeAsync("cancel"));
        await node.EndsWithAsync("1.0.0 job ends");

        // A job that ignores its token, and a failing stop, do not hinder DISABLE.
        await node.RunAllAsync(
            "ALTER PLUGIN p 1.0.0 DISABLE", "ALTER PLUGIN p 1.0.0 SET first.fail = 'stop'", "ALTER PLUGIN p 1.0.0 ENABLE",
            "ALTER SYSTEM SET governor_plugin_rpc_timeout = 1");
        await node.EndsWithAsync("1.0.0 job begins");
        using (node.HoldAt("job"))
        {
            await node.RunAsync("ALTER PLUGIN p 1.0.0 DISABLE");
            await node.LoggedAsync("has jobs or requests that did not end within 1 s");
            await node.LoggedAsync("StopAsync of service p:1.0.0.first failed");
        }

        // A start that fails at a restart is repeated. Without services, the instance can be repaired.
        await node.RunAllAsync(
            "ALTER SYSTEM RESET governor_plugin_rpc_timeout", "ALTER PLUGIN p 1.0.0 ENABLE",
            "ALTER PLUGIN p 1.0.0 SET first.fail = 'start'");
        Assert.Equal(0, await node.Process.StopAsync());
        await node.EndsWithAsync("1.0.0 job ends", "1.0.0 stop");
        await node.Process.StartAgainAsync();
        await node.WaitAsync(Poisoned, "1");
        await node.RunAsync("ALTER PLUGIN p 1.0.0 SET first.fail = ''");
        await node.ServesAsync("1.0.0");
        node.Process.Kill();
        node.Process.Environment["PICODATA_RUN_PLUGINS"] = "false";
        await node.Process.StartAgainAsync();
        await node.WaitAsync("SELECT count(*) FROM _pico_service_route", "0");
        Assert.Equal("404", await node.GetAsync("/plugins/p/json"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_listener_and_its_connections_outlive_an_upgrade(bool usesTls)
    {
        using var authority = new CertificateFiles(cluster.Sub(""), "root");
        (string certificate, string key) = authority.IssueBelow("127.0.0.1");
        using var plain = ECDsa.Create();
        plain.ImportFromPem(await File.ReadAllTextAsync(key));
        await File.WriteAllTextAsync(
            key, plain.ExportEncryptedPkcs8PrivateKeyPem("word", new(PbeEncryptionAlgorithm.Aes128Cbc, HashAlgorithmName.SHA256, 1)));
        await File.WriteAllTextAsync(cluster.Sub("password"), "word");
        string tls = $"{{enabled: {usesTls}, cert_file: {certificate}, key_file: {key}, ca_file: {authority.Authority}, "
            + $"password_file: {cluster.Sub("password")}}}";
        PluginNode node = await cluster.StartAsync("i1", "-c", $"{PluginCluster.Listener("p", "first", "tls")}={tls}");
        await node.InstallProbeAsync();

        async Task<Stream> ConnectAsync((string Certificate, string Key)? own)
        {
            Stream stream = new TcpClient("127.0.0.1", node.ProbePort).GetStream();
            if (usesTls)
            {
                await ((SslStream)(stream = new SslStream(stream))).AuthenticateAsClientAsync(new SslClientAuthenticationOptions
                {
                    ClientCertificates = own is var (pem, secret) ? [X509Certificate2.CreateFromPemFile(pem, secret)] : null,
                    RemoteCertificateValidationCallback = (_, _, chain, _) => chain!.ChainElements.Count > 1,
                });
            }

            return stream;
        }

        await using Stream connection = await ConnectAsync(authority.Issue("client"));
        Assert.Equal("1.0.0 1", await ExchangeAsync(connection));
        node.PutProbe("2.0.0");
        await node.RunAllAsync("CREATE PLUGIN p 2.0.0", "ALTER PLUGIN p 2.0.0 ENABLE");
        Assert.Equal("2.0.0 2", await ExchangeAsync(connection));
        await UnloadedAsync(node, 3);
        Assert.Equal(usesTls ? null : "2.0.0 1", await ExchangeAsync(await ConnectAsync(null)));
        await node.RunAsync("ALTER PLUGIN p 2.0.0 DISABLE");
        Assert.Null(await ExchangeAsync(connection));

        using var other = new TcpListener(IPAddress.Loopback, node.ProbePort);
        other.Start();
        await node.RefusesAsync("ALTER PLUGIN p 2.0.0 ENABLE", $"cannot listen on 127.0.0.1:{node.ProbePort} (plugin:p.first)");
    }

    [Fact]
    public async Task A_listener_that_cannot_work_refuses_the_start_and_a_disabled_one_is_none()
    {
        static string[] Set(string key, string value) => ["-c", $"{PluginCluster.Listener("p", "first", key)}={value}"];

        foreach ((string[] arguments, string message) in new (string[], string)[]
        {
            (Set("listen", "'{iproto}'"), "and iproto have the same port"),
            (Set("tls.enabled", "true"), "listener.tls.cert_file` is missing"),
            (Set("tls", "{enabled: true, cert_file: none.pem, key_file: none.key}"), "cannot use the certificate"),
            (Set("port", "1"), "unknown parameters"),
        })
        {
            Assert.Contains(message, (await cluster.Plan("refused", ["--peer", "{iproto}", .. arguments]).Process.RefusesAsync()).Output);
        }

        PluginNode node = await cluster.StartAloneAsync("i1", Set("enabled", "false"));
        await node.InstallProbeAsync();
        await node.LoggedAsync("probe 1.0.0 listens False");
        node.Process.Kill();
        node.Process.Reconfigure([.. Set("listen", $"127.0.0.1:{node.ProbePort}"), .. Set("advertise", "db1.example.org:7379")]);
        await node.Process.StartAgainAsync();
        await node.WaitAsync(
            "SELECT connection_type, address FROM _pico_peer_address WHERE connection_type LIKE 'plugin%'",
            "plugin:p.first|db1.example.org:7379");
        await node.LoggedAsync("listens True");
    }

    /// <summary>The probe holds 1 MiB, so plugins that stayed loaded would double the process's memory.</summary>
    [Fact]
    [Trait("turn", "0")]
    public async Task Two_hundred_cycles_leave_memory_where_it_was()
    {
        PluginNode node = await cluster.StartAsync("i1");
        await node.InstallProbeAsync();
        await node.InstallCacheAsync();
        await using Npgsql.NpgsqlConnection admin = await node.Process.OpenAsync();
        int loads = 3;
        async Task<long> CycleAsync(int count)
        {
            for (int i = 0; i < count; i++, loads += 2)
            {
                Assert.Contains("1.0.0", await node.GetAsync("/plugins/p/json"));
                Assert.Contains("plugin_p_first", await node.GetAsync("/metrics"));
                Assert.Equal("i1 1.0.0 local", await node.ProbeAsync("call"));
                using (var client = new RespClient(node.CachePort))
                {
                    Assert.Equal(["+OK", ":1", ":1"], await client.SendAsync("auth T0psecret", "hset h a 1", "del h"));
                }

                foreach (string sql in new[] { "p 1.0.0 DISABLE", "cache 0.3.0 DISABLE", "p 1.0.0 ENABLE", "cache 0.3.0 ENABLE" })
                {
                    await new Npgsql.NpgsqlCommand($"ALTER PLUGIN {sql}", admin).ExecuteNonQueryAsync();
                }
            }

            await UnloadedAsync(node, loads);
            return node.Process.ResidentMebibytes;
        }

        // The first cycles compile the server's own code.
        long before = await CycleAsync(100), after = await CycleAsync(200);
        await Poll.UntilAsync(
            () => node.Process.ResidentMebibytes <= before * 1.1, seconds: 60, detail: () => $"{before} MiB became {after} MiB");
        TestContext.Current.TestOutputHelper!.WriteLine(
            $"resident: {before} MiB, then {after} MiB, then {node.Process.ResidentMebibytes} MiB");
    }

    private static Task UnloadedAsync(PluginNode node, int count) => Poll.UntilAsync(
        () => node.Process.LogLines().Count(line => line.EndsWith(" is unloaded")) == count, $"{count} unloads", seconds: 60, pauseMs: 100,
        detail: node.Process.LogTail);

    /// <summary>Null when the connection has ended.</summary>
    private static async Task<string?> ExchangeAsync(Stream connection)
    {
        try
        {
            await connection.WriteAsync("line\n"u8.ToArray());
            return await new StreamReader(connection).ReadLineAsync();
        }
        catch (IOException)
        {
            return null;
        }
    }
}
