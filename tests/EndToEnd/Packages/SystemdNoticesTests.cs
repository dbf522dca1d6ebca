using System.Net.Sockets;
using System.Text;
using Xunit;

namespace Picodata.EndToEnd.Packages;

/// <summary>What an instance sends to the socket of a unit with <c>Type=notify</c>.</summary>
public sealed class SystemdNoticesTests : IDisposable
{
    private readonly TempDirectory directory = new();
    private readonly Socket systemd = new(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);

    public void Dispose()
    {
        systemd.Dispose();
        directory.Dispose();
    }

    [Fact]
    [Trait("speed", "slow")]
    public async Task Recovery_readiness_reload_and_stop_are_told_in_their_order()
    {
        using InstanceProcess instance = await InstanceProcess.StartAsync(directory.Sub("i1"));
        await instance.ScalarAsync("CREATE TABLE t AS SELECT generate_series(1, 1000) AS id");
        instance.Kill();
        systemd.Bind(new UnixDomainSocketEndPoint(instance.Environment["NOTIFY_SOCKET"] = directory.Sub("notify")));
        instance.Launch();

        var before = new List<string>();
        string notice;
        while (!(notice = await NextAsync()).StartsWith("READY=1", StringComparison.Ordinal))
        {
            before.Add(notice);
        }

        Assert.Equal(1000L, await instance.ScalarAsync("SELECT count(*) FROM t"));
        Assert.Equal("READY=1\nSTATUS=serving as default_1_1", notice);
        Assert.Contains(before, told => told.StartsWith("STATUS=recovering: ", StringComparison.Ordinal));
        Assert.All(before, told => Assert.EndsWith("\nEXTEND_TIMEOUT_USEC=90000000", told, StringComparison.Ordinal));

        await instance.HangUpAsync();
        Assert.Matches(@"^RELOADING=1\nMONOTONIC_USEC=\d+$", await NextAsync());
        Assert.Equal(notice, await NextAsync());

        Assert.Equal(0, await instance.StopAsync());
        Assert.StartsWith("STOPPING=1\n", await NextAsync(), StringComparison.Ordinal);
        Assert.Equal(0, systemd.Available);
    }

    [Fact]
    public async Task Who_waits_for_its_cluster_asks_for_time_and_is_not_ready()
    {
        string name = Path.GetFileName(directory.Path);
        systemd.Bind(new UnixDomainSocketEndPoint("\0" + name));
        using InstanceProcess instance = InstanceProcess.Planned(directory.Sub("i1"), ["--peer", $"127.0.0.1:{Ports.Next()}"]);
        instance.Environment["NOTIFY_SOCKET"] = "@" + name;
        instance.Launch();
        for (int count = 0; count < 3; count++)
        {
            Assert.Matches("^STATUS=connecting to the cluster.*\nEXTEND_TIMEOUT_USEC=", await NextAsync());
        }

        Assert.Equal(0, await instance.StopAsync());
        string notice;
        while (!(notice = await NextAsync()).StartsWith("STOPPING=1", StringComparison.Ordinal))
        {
            Assert.DoesNotContain("READY", notice, StringComparison.Ordinal);
        }
    }

    private async Task<string> NextAsync()
    {
        byte[] datagram = new byte[4096];
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        return Encoding.UTF8.GetString(datagram, 0, await systemd.ReceiveAsync(datagram, limit.Token));
    }
}
