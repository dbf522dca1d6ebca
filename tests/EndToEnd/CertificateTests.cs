using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Npgsql;
using Picodata.Harness;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>Certificates of an instance are renewed while it runs; SIGHUP never ends it; addresses may be those of IPv6.</summary>
public sealed class CertificateTests : IDisposable
{
    private readonly TempDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    [Trait("speed", "slow")]
    public async Task A_renewed_certificate_is_shown_after_a_hangup()
    {
        using var authority = new CertificateFiles(Directory.CreateDirectory(directory.Sub("certificates")).FullName, "authority");
        (string certificate, string key) = authority.IssueBelow("localhost");
        using InstanceProcess instance = await InstanceProcess.StartAsync(
            directory.Sub("i1"), "-c", "instance.pgproto.tls.enabled=true", "-c", $"instance.pgproto.tls.cert_file={certificate}", "-c", $"instance.pgproto.tls.key_file={key}");

        // the client knows the root alone: what is between comes from the server
        await using (var connection = new NpgsqlConnection($"{instance.ConnectionString};SSL Mode=VerifyCA;Root Certificate={authority.Authority}"))
        {
            await connection.OpenAsync();
        }

        string first = await SerialAsync(instance);
        (string next, string nextKey) = authority.IssueBelow("localhost");
        File.Copy(next, certificate, overwrite: true);
        Assert.Equal(false, await instance.ScalarAsync("SELECT pg_reload_conf()"));
        Assert.Equal(first, await SerialAsync(instance));
        File.Copy(nextKey, key, overwrite: true);
        await instance.HangUpAsync();
        await Poll.UntilAsync(async () => await SerialAsync(instance) != first, seconds: 20, detail: () => instance.LogTail());

        Assert.Equal(0, await instance.StopAsync());
    }

    [Fact]
    public async Task An_instance_listens_on_IPv6()
    {
        Assert.SkipUnless(Socket.OSSupportsIPv6 && CanBind(), "this machine has no IPv6");
        using InstanceProcess instance = InstanceProcess.Planned(directory.Sub("i1"), []);
        instance.Host = "[::1]";
        await instance.StartAgainAsync();
        Assert.Equal(instance.IprotoAddress, await instance.ScalarAsync("SELECT address FROM _pico_peer_address WHERE connection_type = 'iproto'"));
    }

    private static bool CanBind()
    {
        try
        {
            using var listener = new TcpListener(IPAddress.IPv6Loopback, 0);
            listener.Start();
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    private static async Task<string> SerialAsync(InstanceProcess instance)
    {
        using var socket = new TcpClient();
        await socket.ConnectAsync(instance.Host, instance.PgPort);
        await socket.GetStream().WriteAsync(new byte[] { 0, 0, 0, 8, 4, 210, 22, 47 }); // SSLRequest
        Assert.Equal('S', socket.GetStream().ReadByte());
        string serial = "";
        await using var tls = new SslStream(socket.GetStream(), false, (_, shown, _, _) =>
        {
            serial = ((X509Certificate2)shown!).SerialNumber;
            return true;
        });
        await tls.AuthenticateAsClientAsync("localhost");
        return serial;
    }
}
