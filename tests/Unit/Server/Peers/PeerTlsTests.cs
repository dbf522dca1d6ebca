using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Picodata.Core;
using Picodata.Harness;
using Picodata.Server;
using Xunit;

namespace Picodata.Unit.Server.Peers;

/// <summary>L1-L3 of <see cref="PeerTls"/> on loopback.</summary>
public sealed class PeerTlsTests : IDisposable
{
    private const string Cookie = "Cookie1";

    /// <summary>With the usual patience, a first attempt to connect ends after a second. A busy machine can take longer.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private readonly string directory = Directory.CreateTempSubdirectory("picodata-tls-").FullName;
    private readonly CancellationTokenSource stopping = new();
    private readonly CertificateFiles ours, others;

    public PeerTlsTests()
    {
        ours = new CertificateFiles(directory, "ours");
        others = new CertificateFiles(directory, "others");
    }

    public void Dispose()
    {
        stopping.Cancel();
        stopping.Dispose();
        ours.Dispose();
        others.Dispose();
        Directory.Delete(directory, recursive: true);
    }

    [Fact]
    public async Task Calls_and_streams_go_through_with_certificates_of_one_authority()
    {
        await using WebApplication port = await OpenAsync(Tls(ours, "i1"));
        await using var network = Network(new PeerProof(Cookie, Tls(ours, "i2")));
        Assert.Equal([0x91, 0x05], (await network.CallAsync(AddressOf(port), ".proc_echo", new byte[] { 0x91, 0x05 }, default)).ToArray());
        await using Stream stream = await network.OpenAsync(AddressOf(port), "echo", new byte[] { 0x90 }, default);
        byte[] sent = new byte[100_000];
        new Random(1).NextBytes(sent);
        Task writing = stream.WriteAsync(sent).AsTask();
        byte[] back = new byte[sent.Length];
        await stream.ReadExactlyAsync(back);
        await writing;
        Assert.Equal(sent, back);
    }

    [Fact]
    public async Task Strangers_are_told_what_is_wrong_with_them()
    {
        await using WebApplication port = await OpenAsync(Tls(ours, "i1"));
        string address = AddressOf(port);
        await using WebApplication hasty = await OpenAsync(Tls(ours, "i3", firstWord: TimeSpan.FromMilliseconds(100)));
        await RefusedAsync(AddressOf(hasty), new PeerProof(Cookie), "requires TLS between instances");
        await RefusedAsync(address, new PeerProof(Cookie, Tls(others, "i2", trusted: ours)), "this cluster's `ca_file` does not verify your certificate (CN=i2): ");
        await RefusedAsync(address, new PeerProof(Cookie, Tls(others, "i2")), "the local `ca_file` does not verify the peer's certificate (CN=i1): ");
        await RefusedAsync(address, new PeerProof("Cookie2", Tls(ours, "i2")), "credentials");
        await using WebApplication plain = await OpenAsync(null);
        await RefusedAsync(AddressOf(plain), new PeerProof(Cookie, Tls(ours, "i2")), "is `instance.iproto.tls` enabled there too?");
    }

    [Fact]
    public async Task Only_the_certificate_of_the_service_does_without_a_password()
    {
        await using WebApplication port = await OpenAsync(Tls(ours, "i1"));
        await RefusedAsync(AddressOf(port), new PeerProof(null, Tls(ours, "i2")), "has not authenticated with the service password");
        await RefusedAsync(AddressOf(port), new PeerProof(null, Tls(others, "pico_service", trusted: ours)), "does not verify");
        await RefusedAsync(AddressOf(port), new PeerProof(null, Tls(ours, "pico_service2@host")), "access denied");
        await using var network = Network(new PeerProof(null, Tls(ours, "pico_service@host")));
        Assert.Equal([0x90], (await network.CallAsync(AddressOf(port), ".proc_echo", new byte[] { 0x90 }, default)).ToArray());
    }

    [Fact]
    public async Task Certificates_may_lead_to_the_authority_through_others_and_can_be_renewed()
    {
        (string certificate, string key) = ours.IssueBelow("i1");
        PeerTls tls = PeerTls.Read(certificate, key, ours.Authority);
        await using WebApplication port = await OpenAsync(tls);
        await using (var network = Network(new PeerProof(Cookie, PeerTls.Read(certificate, key, ours.Authority))))
        {
            Assert.Equal([0x90], (await network.CallAsync(AddressOf(port), ".proc_echo", new byte[] { 0x90 }, default)).ToArray());
        }

        (string next, string nextKey) = others.Issue("i1");
        File.Copy(next, certificate, overwrite: true);
        Assert.Throws<ConfigException>(tls.Renew); // the key is not its own yet
        File.Copy(nextKey, key, overwrite: true);
        File.Copy(others.Authority, ours.Authority, overwrite: true);
        tls.Renew();
        await using var later = Network(new PeerProof(Cookie, Tls(others, "i2")));
        Assert.Equal([0x90], (await later.CallAsync(AddressOf(port), ".proc_echo", new byte[] { 0x90 }, default)).ToArray());
    }

    [Fact]
    public async Task A_peer_may_take_seconds_for_its_first_word()
    {
        (string certificate, string key) = ours.Issue("i1");
        PeerTls tls = PeerTls.Read(certificate, key, ours.Authority);
        await using WebApplication port = await OpenAsync(tls);
        using var socket = new System.Net.Sockets.TcpClient();
        await socket.ConnectAsync(IPEndPoint.Parse(AddressOf(port)));
        await Task.Delay(1500);
        await using Stream stream = await tls.ConnectAsync(socket.GetStream(), AddressOf(port), default);
        Assert.IsType<System.Net.Security.SslStream>(stream);
    }

    private static async Task RefusedAsync(string address, PeerProof proof, string reason)
    {
        await using PeerNetwork network = Network(proof);
        PeerException refused = await Assert.ThrowsAsync<PeerException>(() => network.CallAsync(address, ".proc_echo", new byte[] { 0x90 }, default).AsTask());
        Assert.Contains(reason, refused.Message);
    }

    private static PeerTls Tls(CertificateFiles authority, string name, CertificateFiles? trusted = null, TimeSpan? firstWord = null)
    {
        (string certificate, string key) = authority.Issue(name);
        return PeerTls.Read(certificate, key, (trusted ?? authority).Authority, firstWord: firstWord ?? Patience);
    }

    private static PeerNetwork Network(PeerProof proof) => new(proof, Identity) { Patience = Patience };

    private static PeerIdentity Identity() => new("shop", Guid.Empty, Guid.Empty, "i");

    private static string AddressOf(WebApplication port) => new Uri(port.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.First()).Authority;

    private async Task<WebApplication> OpenAsync(PeerTls? tls)
    {
        var services = new PeerServices();
        services.Add(".proc_echo", static (arguments, _) => new(arguments));
        services.AddService("echo", static (_, stream, cancel) => stream.CopyToAsync(stream, cancel));
        return await ClusterDoor.OpenAsync(
            new IPEndPoint(IPAddress.Loopback, 0), new PeerDoor(services, Cookie, Identity, NullLogger.Instance, stopping.Token, tls), NullLoggerFactory.Instance, CancellationToken.None);
    }
}
