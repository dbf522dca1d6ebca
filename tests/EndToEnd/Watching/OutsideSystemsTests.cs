using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Xunit;

namespace Picodata.EndToEnd.Watching;

/// <summary>What Prometheus, a collector of traces and systemd get from an instance.</summary>
public sealed class OutsideSystemsTests : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private readonly TempDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Theory]
    [InlineData(true, 2)]
    [InlineData(false, 0)]
    [Trait("speed", "slow")]
    public async Task Each_table_has_its_own_series_unless_names_are_switched_off(bool names, int series)
    {
        int port = Ports.Next();
        using InstanceProcess instance = await InstanceProcess.StartAsync(
            directory.Sub("i1"), [.. PageClient.Listening(port), "-c", $"instance.http.table_metrics={(names ? "true" : "false")}"]);
        await instance.ScalarAsync(
            """CREATE TABLE U&"layoffs\000a" (id int PRIMARY KEY); CREATE TABLE "layoffs\u000a" (id int PRIMARY KEY)""");
        using var http = new HttpClient();
        string[] lines = (await http.GetStringAsync($"http://127.0.0.1:{port}/metrics")).Split('\n');
        Assert.Equal(series, lines.Count(line => line.StartsWith("pico_table_len{", StringComparison.Ordinal)));
        Assert.Equal(names, lines.Any(line => line.Contains("layoffs", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("speed", "slow")]
    public async Task Traces_reach_a_collector_with_the_certificates_that_the_environment_names(bool isMutual)
    {
        using X509Certificate2 certificate = WriteCertificate();
        using var collector = new TcpListener(IPAddress.Loopback, 0);
        collector.Start();
        using InstanceProcess instance = InstanceProcess.Planned(
            directory.Sub("i1"), ["--traces-endpoint", $"https://{collector.LocalEndpoint}", "--traces-sample-ratio", "1"]);
        instance.Environment["OTEL_EXPORTER_OTLP_CERTIFICATE"] = directory.Sub("own.crt");
        if (isMutual)
        {
            instance.Environment["OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE"] = directory.Sub("own.crt");
            instance.Environment["OTEL_EXPORTER_OTLP_CLIENT_KEY"] = directory.Sub("own.key");
        }

        await instance.StartAgainAsync();
        await instance.ScalarAsync("SELECT 1");

        using TcpClient exporter = await collector.AcceptTcpClientAsync().WaitAsync(Patience);
        await using var secure = new SslStream(
            exporter.GetStream(), false, (_, shown, _, _) => isMutual ? certificate.Equals(shown) : shown is null);
        await secure.AuthenticateAsServerAsync(certificate, clientCertificateRequired: true, checkCertificateRevocation: false);
        using var request = new StreamReader(secure);
        Assert.Equal("POST /v1/traces HTTP/1.1", await request.ReadLineAsync().WaitAsync(Patience));
    }

    [Fact]
    [Trait("speed", "slow")]
    public async Task The_reload_of_the_service_fails_when_a_certificate_cannot_be_used()
    {
        using X509Certificate2 certificate = WriteCertificate();
        string[] tls = ["enabled=true", $"cert_file={directory.Sub("own.crt")}", $"key_file={directory.Sub("own.key")}"];
        using InstanceProcess instance =
            InstanceProcess.Planned(directory.Sub("i1"), tls.SelectMany(setting => new[] { "-c", $"instance.pgproto.tls.{setting}" }));
        instance.Environment["RUNTIME_DIRECTORY"] = directory.Path;
        await instance.StartAgainAsync();
        string reload = File.ReadLines(Path.Combine(InstanceProcess.Root, "packaging/linux/picodata.service"))
            .Single(line => line.StartsWith("ExecReload=", StringComparison.Ordinal))["ExecReload=".Length..].Replace("$$", "$");
        var unit = new Dictionary<string, string>(instance.Environment) { ["MAINPID"] = $"{instance.ProcessId}" };

        Assert.Equal(0, (await Peer.RunAsync("timeout", ["120", "sh", "-c", reload], unit)).ExitCode);
        await File.WriteAllTextAsync(directory.Sub("own.crt"), "cut short");
        Assert.Equal(1, (await Peer.RunAsync("timeout", ["120", "sh", "-c", reload], unit)).ExitCode);
    }

    private X509Certificate2 WriteCertificate()
    {
        using var key = RSA.Create(2048);
        var request = new CertificateRequest("CN=localhost", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        X509Certificate2 certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        File.WriteAllText(directory.Sub("own.crt"), certificate.ExportCertificatePem());
        File.WriteAllText(directory.Sub("own.key"), key.ExportPkcs8PrivateKeyPem());
        return certificate;
    }
}
