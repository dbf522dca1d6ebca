using System.Net;
using System.Net.Sockets;
using Picodata.Server;
using Xunit;

namespace Picodata.Unit.Server;

/// <summary>A request that was on its way for seconds must not run: its client may have got 40003, and repeated it.</summary>
public sealed class DirectSilenceTests : IAsyncLifetime
{
    private readonly StillTime time = new();
    private readonly TcpClient near = new();
    private TcpClient far = null!;

    public async ValueTask InitializeAsync()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        await near.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        far = await listener.AcceptTcpClientAsync();
    }

    public ValueTask DisposeAsync()
    {
        near.Dispose();
        far.Dispose();
        return default;
    }

    [Fact]
    public async Task The_owner_ends_the_stream_at_the_first_frame_after_a_silence()
    {
        Task serving = new DirectService(null!, time).ServeAsync(DirectFrames.Opening, far.GetStream(), CancellationToken.None);
        var frames = new DirectFrames(near.GetStream());
        foreach (double seconds in (double[])[2.9, 2.9, 3])
        {
            time.Pass(seconds);
            frames.Write(DirectFrame.Ping);
            frames.Send();
            Task answered = frames.ReadAsync(CancellationToken.None).AsTask();

            Assert.Same(seconds < 3 ? answered : serving, await Task.WhenAny(answered, serving));
        }
    }

    /// <param name="seconds">Until the next look. More than a quarter of a second means that this process has stood still.</param>
    [Theory]
    [InlineData(1, 2.6)]
    [InlineData(9, 0.25)]
    public async Task An_idle_line_pings_and_takes_no_request_after_a_silence(int looks, double seconds)
    {
        var line = new DirectLine(near.GetStream(), () => true, time);
        var frames = new DirectFrames(far.GetStream());
        for (int look = 0; look < looks; look++)
        {
            time.Pass(0.25);
            time.Ring();
            Assert.True(await frames.ReadAsync(CancellationToken.None) && frames.Kind == DirectFrame.Ping && line.IsOpen);
        }

        time.Pass(seconds);
        time.Ring();

        Assert.False(line.IsOpen);
    }

    /// <summary>Its one timer rings only when it is told to.</summary>
    private sealed class StillTime : TimeProvider
    {
        private long ticks;

        public Action Ring { get; private set; } = () => { };

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public void Pass(double seconds) => Interlocked.Add(ref ticks, TimeSpan.FromSeconds(seconds).Ticks);

        public override long GetTimestamp() => Volatile.Read(ref ticks);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Ring = () => callback(state);
            return base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }
    }
}
