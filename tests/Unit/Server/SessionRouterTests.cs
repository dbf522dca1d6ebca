using System.Net;
using System.Net.Sockets;
using Picodata.Core;
using Picodata.Peers;
using Picodata.PgWire;
using Picodata.Server;
using Picodata.Sql;
using Xunit;

namespace Picodata.Unit.Server;

/// <summary>Sessions that run at a primary which cannot speak any more.</summary>
public sealed class SessionRouterTests
{
    [Fact]
    public async Task A_stream_to_a_silent_primary_ends_when_another_reigns_and_not_before()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var near = new TcpClient();
        await near.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        using TcpClient silent = await listener.AcceptTcpClientAsync();
        int looks = 0;
        bool isDeposed = false;
        await using var routed = new SessionRouter.RoutedStream(near.GetStream(), () => Interlocked.Increment(ref looks) > 0 && Volatile.Read(ref isDeposed), TimeProvider.System);
        Task<int> read = routed.ReadAsync(new byte[1]).AsTask();
        await Poll.UntilAsync(() => Volatile.Read(ref looks) >= 3);

        Assert.False(read.IsCompleted);
        Volatile.Write(ref isDeposed, true);
        await Task.WhenAny(read, Task.Delay(TimeSpan.FromSeconds(20)));
        Assert.True(read.IsCompleted, "it waits for a primary that is gone");
        // a socket that is closed under a read ends it with an error or as a stream that is over, whichever comes first
        Assert.True(read.IsFaulted || await read == 0);
    }

    [Fact]
    public async Task A_connection_leaves_a_vanished_primary_when_another_is_known()
    {
        var changes = new Pulse();
        string primary = "127.0.0.1:1";
        var router = new SessionRouter(
            new Vanished(primary), () => Volatile.Read(ref primary), () => false, (_, _) => default, () => changes.Next,
            TimeProvider.System)
        {
            ResumeHere = (_, _) => Stream.Null,
        };
        ValueTask<Stream?> opening = router.OpenAsync(SessionPlace.Anywhere, null, new LoginOrigin(null), CancellationToken.None);
        Assert.False(opening.IsCompleted);

        Volatile.Write(ref primary, "127.0.0.1:2");
        changes.Beat();

        await using Stream? stream = await opening;
        Assert.NotNull(stream);
    }

    private sealed class Vanished(string silent) : IPeerNetwork
    {
        public ValueTask<ReadOnlyMemory<byte>> CallAsync(
            string address, string procedure, ReadOnlyMemory<byte> arguments, CancellationToken cancel) => new(arguments);

        public ValueTask<Stream> OpenAsync(string address, string service, ReadOnlyMemory<byte> opening, CancellationToken cancel) =>
            address == silent ? new(new TaskCompletionSource<Stream>().Task.WaitAsync(cancel)) : new(Stream.Null);
    }
}
