using System.Net;
using System.Net.Sockets;
using Picodata.Peers;
using Picodata.Server;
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
}
