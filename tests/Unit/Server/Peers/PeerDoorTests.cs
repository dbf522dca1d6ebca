using System.Net;
using System.Net.Sockets;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Picodata.Core;
using Picodata.Server;
using Picodata.Storage.Files;
using Xunit;

namespace Picodata.Unit.Server.Peers;

/// <summary>The iproto port between two instances on loopback: who is let in, calls side by side, streams, refusals.</summary>
public sealed class PeerDoorTests : IAsyncLifetime
{
    private static readonly Guid Cluster = Guid.Parse("11111111-2222-4333-8444-555555555555");

    private readonly PeerServices services = new();
    private readonly CancellationTokenSource stopping = new();
    private WebApplication? port;
    private string address = "";
    private volatile int mostGreetings = 100;

    public async ValueTask InitializeAsync()
    {
        var door = new PeerDoor(services, "Cookie1", () => Identity("shop", Cluster), NullLogger.Instance, stopping.Token)
        {
            MostGreetings = () => mostGreetings,
        };
        port = await ClusterDoor.OpenAsync(new IPEndPoint(IPAddress.Loopback, 0), door, NullLoggerFactory.Instance, CancellationToken.None);
        address = new Uri(port.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.First()).Authority;
        services.Add(".proc_echo", static (arguments, _) => new(arguments));
        services.Add(".proc_refuse", static (_, _) => throw new PeerException(PeerFailure.Refused, "no such luck", 10016));
    }

    public async ValueTask DisposeAsync()
    {
        await stopping.CancelAsync();
        await port!.DisposeAsync();
        stopping.Dispose();
    }

    [Fact]
    public async Task Calls_are_answered_side_by_side_each_with_its_own_answer()
    {
        var held = new TaskCompletionSource();
        services.Add(".proc_wait", async (arguments, cancel) =>
        {
            await held.Task.WaitAsync(cancel);
            return arguments;
        });
        await using PeerNetwork network = Network("Cookie1", "shop", Cluster);
        Task<ReadOnlyMemory<byte>> slow = network.CallAsync(address, ".proc_wait", Arguments("slow"), default).AsTask();
        foreach (string word in new[] { "a", "b", "c" })
        {
            Assert.Equal(word, Word(await network.CallAsync(address, ".proc_echo", Arguments(word), default)));
        }

        Assert.False(slow.IsCompleted);
        held.SetResult();
        Assert.Equal("slow", Word(await slow));
    }

    /// <summary>Linux lists a keep-alive timer as 02, once all that was sent is acknowledged.</summary>
    [Fact]
    public async Task Both_ends_ask_a_silent_machine_for_a_sign_of_life()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "needs /proc");
        await using PeerNetwork network = Network("Cookie1", "shop", Cluster);
        await network.CallAsync(address, ".proc_echo", Arguments("a"), default);
        string door = $"0100007F:{IPEndPoint.Parse(address).Port:X4}";

        await Picodata.Peers.Poll.UntilAsync(
            () => File.ReadLines("/proc/net/tcp").Concat(File.Exists("/proc/net/tcp6") ? File.ReadLines("/proc/net/tcp6") : [])
                .Count(line => line.Contains(door) && line.Contains(" 02:")) >= 2,
            "two keep-alive timers run", seconds: 20);
    }

    [Fact]
    public async Task Silent_connections_displace_each_other_but_no_proved_peer()
    {
        TaskCompletionSource arrived = new(), held = new();
        services.Add(".proc_wait", async (arguments, cancel) =>
        {
            arrived.SetResult();
            await held.Task.WaitAsync(cancel);
            return arguments;
        });
        mostGreetings = 1;
        await using PeerNetwork network = Network("Cookie1", "shop", Cluster);
        Task<ReadOnlyMemory<byte>> call = network.CallAsync(address, ".proc_wait", Arguments("kept"), default).AsTask();
        await arrived.Task;

        using TcpClient first = new(), second = new();
        await first.ConnectAsync(IPEndPoint.Parse(address));
        await first.GetStream().ReadExactlyAsync(new byte[Iproto.GreetingSize]);
        await second.ConnectAsync(IPEndPoint.Parse(address));

        // The time limit of a greeting is ten seconds.
        Assert.Equal(0, await first.GetStream().ReadAsync(new byte[1]).AsTask().WaitAsync(TimeSpan.FromSeconds(8)));
        held.SetResult();
        Assert.Equal("kept", Word(await call));
    }

    [Fact]
    public async Task A_refusal_arrives_with_code_and_text()
    {
        await using PeerNetwork network = Network("Cookie1", "shop", Cluster);
        PeerException refused = await Assert.ThrowsAsync<PeerException>(() => network.CallAsync(address, ".proc_refuse", Arguments("x"), default).AsTask());
        Assert.Equal((PeerFailure.Refused, "no such luck", 10016), (refused.Failure, refused.Message, refused.Code));
        refused = await Assert.ThrowsAsync<PeerException>(() => network.CallAsync(address, ".proc_unknown", Arguments("x"), default).AsTask());
        Assert.Equal(10024, refused.Code);
    }

    [Fact]
    public async Task A_question_to_another_cluster_admits_none_of_the_instances_own_connections()
    {
        services.AddService("echo", static (_, stream, cancel) => stream.CopyToAsync(stream, cancel));
        await using PeerNetwork own = Network("Cookie1", "shop", Guid.NewGuid()), separate = own.WithoutCluster();
        Assert.Equal(Arguments("x"), (await separate.CallAsync(address, ".proc_echo", Arguments("x"), default)).ToArray());
        PeerException[] refusals =
        [
            await Assert.ThrowsAsync<PeerException>(() => own.CallAsync(address, ".proc_echo", Arguments("x"), default).AsTask()),
            await Assert.ThrowsAsync<PeerException>(() => own.OpenAsync(address, "echo", Arguments("x"), default).AsTask()),
        ];
        Assert.All(refusals, refusal => Assert.Contains("cluster UUID mismatch", refusal.Message, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("Cookie2", "shop", "11111111-2222-4333-8444-555555555555", "credentials")]
    [InlineData("", "shop", "11111111-2222-4333-8444-555555555555", "credentials")]
    [InlineData("Cookie1", "other", "11111111-2222-4333-8444-555555555555", "cluster_name mismatch: cluster_name of the instance = \"other\", cluster_name of the cluster = \"shop\"")]
    [InlineData("Cookie1", "shop", "99999999-2222-4333-8444-555555555555", "cluster UUID mismatch")]
    [InlineData("Cookie1", "shop", "99999999-2222-4333-8444-555555555555", "it may hold rows that no other instance has: keep it")]
    public async Task Strangers_stay_outside(string password, string cluster, string uuid, string reason)
    {
        await using PeerNetwork network = Network(password, cluster, Guid.Parse(uuid));
        PeerException refused = await Assert.ThrowsAsync<PeerException>(() => network.CallAsync(address, ".proc_echo", Arguments("x"), default).AsTask());
        Assert.Equal(PeerFailure.Refused, refused.Failure);
        Assert.Contains(reason, refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Nothing_is_served_before_the_proof()
    {
        (string host, string number) = (address.Split(':')[0], address.Split(':')[1]);
        using var client = new TcpClient();
        await client.ConnectAsync(host, int.Parse(number));
        NetworkStream stream = client.GetStream();
        byte[] greeting = new byte[Iproto.GreetingSize];
        await stream.ReadExactlyAsync(greeting);
        Assert.StartsWith("Tarantool ", Encoding.ASCII.GetString(greeting), StringComparison.Ordinal);
        foreach (string procedure in new[] { ".proc_echo", ".proc_open", ".proc_hello" })
        {
            await stream.WriteAsync(Iproto.Frame(Iproto.Call, 7, body =>
            {
                body.WriteMapHead(2);
                body.WriteUInt64(Iproto.Function);
                body.WriteString(procedure);
                body.WriteUInt64(Iproto.Tuple);
                body.WriteRaw(Arguments("x"));
            }));
            byte[]? answer = await Iproto.ReadFrameAsync(stream, CancellationToken.None);
            Assert.Equal(Iproto.ErrorBit | 47u, IprotoMessage.Parse(answer).Type);
        }
    }

    [Fact]
    public async Task What_is_no_frame_ends_the_connection()
    {
        (string host, string number) = (address.Split(':')[0], address.Split(':')[1]);
        using var client = new TcpClient();
        await client.ConnectAsync(host, int.Parse(number));
        NetworkStream stream = client.GetStream();
        await stream.ReadExactlyAsync(new byte[Iproto.GreetingSize]);
        await stream.WriteAsync("GET / HTTP/1.1\r\n\r\n"u8.ToArray());
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(20));
        Assert.Equal(0, await stream.ReadAsync(new byte[1], limit.Token));
    }

    [Fact]
    public async Task A_stream_carries_bytes_both_ways_and_its_end_is_seen()
    {
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        services.AddService("upper", async (opening, stream, cancel) =>
        {
            await stream.WriteAsync(Encoding.ASCII.GetBytes(Word(opening)), cancel);
            byte[] piece = new byte[100];
            try
            {
                while (await stream.ReadAsync(piece, cancel) is > 0 and int count)
                {
                    await stream.WriteAsync(Encoding.ASCII.GetBytes(Encoding.ASCII.GetString(piece, 0, count).ToUpperInvariant()), cancel);
                }
            }
            catch (OperationCanceledException)
            {
                // the end of the connection may be told before the end of its bytes
            }

            ended.SetResult();
        });
        await using PeerNetwork network = Network("Cookie1", "shop", Cluster);
        await using (Stream stream = await network.OpenAsync(address, "upper", Arguments("hi"), default))
        {
            byte[] answer = new byte[2];
            await stream.ReadExactlyAsync(answer);
            Assert.Equal("hi", Encoding.ASCII.GetString(answer));
            await stream.WriteAsync("ab"u8.ToArray());
            await stream.ReadExactlyAsync(answer);
            Assert.Equal("AB", Encoding.ASCII.GetString(answer));
        }

        await ended.Task.WaitAsync(TimeSpan.FromSeconds(20));
    }

    [Fact]
    public async Task A_stream_that_is_refused_says_why()
    {
        services.AddService("closed", static (_, _, _) => throw new PeerException(PeerFailure.Refused, "not today", 10001));
        await using PeerNetwork network = Network("Cookie1", "shop", Cluster);
        PeerException refused = await Assert.ThrowsAsync<PeerException>(() => network.OpenAsync(address, "closed", Arguments("x"), default).AsTask());
        Assert.Equal(("not today", 10001), (refused.Message, refused.Code));
    }

    [Fact]
    public async Task Nobody_there_is_unreachable()
    {
        await using PeerNetwork network = Network("Cookie1", "shop", Cluster);
        await port!.StopAsync();
        PeerException refused = await Assert.ThrowsAsync<PeerException>(() => network.CallAsync(address, ".proc_echo", Arguments("x"), default).AsTask());
        Assert.Equal(PeerFailure.Unreachable, refused.Failure);
    }

    [Fact]
    public async Task Who_accepts_and_never_greets_is_unreachable()
    {
        using var mute = new TcpListener(IPAddress.Loopback, 0);
        mute.Start();
        await using var network = new PeerNetwork(new PeerProof("Cookie1"), () => Identity("shop", Cluster)) { Patience = TimeSpan.FromMilliseconds(100) };
        PeerException refused = await Assert.ThrowsAsync<PeerException>(() => network.CallAsync(mute.LocalEndpoint.ToString()!, ".proc_echo", Arguments("x"), default).AsTask().WaitAsync(TimeSpan.FromSeconds(20)));
        Assert.Equal(PeerFailure.Unreachable, refused.Failure);
    }

    /// <summary>As after a cut: TCP goes on repeating what was lost, after pauses of up to two minutes, on a wire that is whole again.</summary>
    [Fact]
    public async Task A_line_that_went_silent_is_given_up_and_dialled_anew()
    {
        await using var wire = new Wire(address);
        await using var network = new PeerNetwork(new PeerProof("Cookie1"), () => Identity("shop", Cluster)) { Patience = TimeSpan.FromMilliseconds(700) };
        Assert.Equal("before", await EchoOnceConnectedAsync(network, wire.Address, "before"));
        wire.LoseWhatIsOpen();
        PeerException lost = await Assert.ThrowsAsync<PeerException>(() => network.CallAsync(wire.Address, ".proc_echo", Arguments("lost"), default).AsTask().WaitAsync(TimeSpan.FromSeconds(20)));
        Assert.Equal(PeerFailure.Unknown, lost.Failure);
        Assert.Equal("after", await EchoOnceConnectedAsync(network, wire.Address, "after"));
    }

    [Fact]
    public async Task A_call_may_take_longer_than_the_patience_with_a_silent_line()
    {
        var patience = TimeSpan.FromMilliseconds(700);
        services.Add(".proc_slow", async (arguments, cancel) =>
        {
            await Task.Delay(patience * 2, cancel);
            return arguments;
        });
        await using var network = new PeerNetwork(new PeerProof("Cookie1"), () => Identity("shop", Cluster)) { Patience = patience };
        await EchoOnceConnectedAsync(network, address, "first");
        Assert.Equal("slow", Word(await network.CallAsync(address, ".proc_slow", Arguments("slow"), default)));
    }

    [Theory]
    [InlineData("Secret1\n", "Secret1")]
    [InlineData("Secret1", "Secret1")]
    public void A_cookie_is_one_line(string text, string password) => Assert.Equal(password, ServiceCookie.Check(text));

    [Theory]
    [InlineData("", "cannot be empty")]
    [InlineData("\n", "cannot start with a newline")]
    [InlineData("a\nb", "cannot be split into multiple lines")]
    [InlineData("pass word", "must be alphanumeric")]
    [InlineData("п", "must be within ascii range")]
    public void Other_cookies_are_refused(string text, string reason) => Assert.Contains(reason, Assert.Throws<ConfigException>(() => ServiceCookie.Check(text)).Message, StringComparison.Ordinal);

    private static PeerIdentity Identity(string name, Guid cluster) => new(name, cluster, Guid.NewGuid(), "i1");

    /// <summary>With the usual patience, a first attempt to connect ends after a second. A busy machine can take longer.</summary>
    private static PeerNetwork Network(string password, string name, Guid cluster) =>
        new(new PeerProof(password), () => Identity(name, cluster)) { Patience = TimeSpan.FromMinutes(1) };

    /// <summary>For a network with little patience. Its attempts to connect may time out, and callers repeat them.</summary>
    private static async Task<string> EchoOnceConnectedAsync(PeerNetwork network, string to, string word)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        while (true)
        {
            try
            {
                return Word(await network.CallAsync(to, ".proc_echo", Arguments(word), limit.Token));
            }
            catch (PeerException late) when (late is { Failure: PeerFailure.Unreachable, InnerException: OperationCanceledException })
            {
                limit.Token.ThrowIfCancellationRequested();
            }
        }
    }

    private static byte[] Arguments(string word)
    {
        var writer = new MsgPackWriter();
        writer.WriteArrayHead(1);
        writer.WriteString(word);
        return writer.ToArray();
    }

    private static string Word(ReadOnlyMemory<byte> arguments)
    {
        var reader = new MsgPackReader(arguments.Span);
        reader.ReadArrayHead();
        return reader.ReadString();
    }

    /// <summary>Passes connections on to an address, until they are lost without either end being told.</summary>
    private sealed class Wire : IAsyncDisposable
    {
        private readonly TcpListener listener = new(IPAddress.Loopback, 0);
        private readonly CancellationTokenSource over = new();
        private readonly string to;
        private readonly Task accepting;
        private CancellationTokenSource open = new();

        public Wire(string to)
        {
            this.to = to;
            listener.Start();
            accepting = AcceptAsync();
        }

        public string Address => listener.LocalEndpoint.ToString()!;

        public void LoseWhatIsOpen() => Interlocked.Exchange(ref open, new CancellationTokenSource()).Cancel();

        public async ValueTask DisposeAsync()
        {
            await over.CancelAsync();
            await accepting;
            listener.Dispose();
            over.Dispose();
        }

        private async Task AcceptAsync()
        {
            var passing = new List<Task>();
            try
            {
                while (true)
                {
                    passing.Add(PassAsync(await listener.AcceptTcpClientAsync(over.Token), open.Token));
                }
            }
            catch (OperationCanceledException)
            {
                await Task.WhenAll(passing);
            }
        }

        private async Task PassAsync(TcpClient near, CancellationToken lost)
        {
            using var far = new TcpClient();
            using (near)
            {
                await far.ConnectAsync(IPEndPoint.Parse(to), CancellationToken.None);
                using var ended = CancellationTokenSource.CreateLinkedTokenSource(lost, over.Token);
                await Task.WhenAll(near.GetStream().CopyToAsync(far.GetStream(), ended.Token), far.GetStream().CopyToAsync(near.GetStream(), ended.Token))
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                await Task.Delay(Timeout.Infinite, over.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }
}
