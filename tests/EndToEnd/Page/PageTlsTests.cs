using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Picodata.Harness;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>HTTPS, and that the page is no easier way in than the PostgreSQL port.</summary>
[Trait("speed", "slow")]
public sealed class PageTlsTests : IDisposable
{
    private readonly TempDirectory directory = new();
    private readonly int port = Ports.Next();

    public void Dispose() => directory.Dispose();

    [Fact]
    public async Task HTTPS_asks_for_a_certificate_and_renews_its_own()
    {
        using var authority = new CertificateFiles(directory.Sub(""), "root");
        (string certificate, string key) = authority.IssueBelow("first");
        (string ownCertificate, string ownKey) = authority.Issue("client");
        using var own = X509Certificate2.CreateFromPemFile(ownCertificate, ownKey);
        using InstanceProcess instance = await InstanceProcess.StartAsync(directory.Sub("i1"), [.. PageClient.Listening(port), .. Tls("http", certificate, key), "-c", $"instance.http.tls.ca_file={authority.Authority}"]);
        string? shown = null;
        PageClient Connect(X509Certificate2? proof) => new($"https://127.0.0.1:{port}", new SocketsHttpHandler
        {
            SslOptions = new SslClientAuthenticationOptions
            {
                LocalCertificateSelectionCallback = (_, _, _, _, _) => proof!,
                RemoteCertificateValidationCallback = (_, server, _, _) => (shown = server?.Subject) is not null,
            },
        });

        using PageClient known = Connect(own), unknown = Connect(null), plain = new($"http://127.0.0.1:{port}");
        Assert.Equal((200, "CN=first"), ((await known.LogInAsync("admin")).Status, shown));
        await Assert.ThrowsAsync<HttpRequestException>(() => unknown.LogInAsync("admin"));
        await Assert.ThrowsAsync<HttpRequestException>(() => plain.LogInAsync("admin"));

        (string nextCertificate, string nextKey) = authority.Issue("second");
        File.Copy(nextCertificate, certificate, overwrite: true);
        File.Copy(nextKey, key, overwrite: true);
        Assert.Equal(true, await instance.ScalarAsync("SELECT pg_reload_conf()"));
        using PageClient later = Connect(own);
        Assert.Equal((200, "CN=second"), (await later.StatusAsync("GET", "health/live"), shown));
    }

    [Fact]
    public async Task Where_clients_need_TLS_no_password_is_taken_in_clear_unless_that_is_wanted()
    {
        using var authority = new CertificateFiles(directory.Sub(""), "root");
        (string certificate, string key) = authority.Issue("server");
        string[] arguments = [.. PageClient.Listening(port), .. Tls("pgproto", certificate, key)];
        using InstanceProcess instance = await InstanceProcess.StartAsync(directory.Sub("i1"), arguments);
        using PageClient client = new($"http://127.0.0.1:{port}"), later = new($"http://127.0.0.1:{port}");
        Assert.Equal(200, await client.StatusAsync("GET", "health/live"));
        Assert.Contains("instance.http.page: true", (string?)(await client.LogInAsync("admin")).Body["errorMessage"]);

        await instance.StopAsync();
        instance.Reconfigure([.. arguments, "-c", "instance.http.page=true"]);
        await instance.StartAgainAsync();
        Assert.Equal(200, (await later.LogInAsync("admin")).Status);
    }

    private static string[] Tls(string door, string certificate, string key) =>
        ["-c", $"instance.{door}.tls.enabled=true", "-c", $"instance.{door}.tls.cert_file={certificate}", "-c", $"instance.{door}.tls.key_file={key}"];
}
