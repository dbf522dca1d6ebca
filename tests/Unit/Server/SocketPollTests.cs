using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Picodata.Peers;
using Picodata.Server;
using Xunit;

namespace Picodata.Unit.Server;

/// <summary>Clients' sockets: nothing is lost on the way, and whoever holds a polling thread holds nobody else up.</summary>
public sealed class SocketPollTests : IAsyncLifetime
{
    private const int PingBytes = 13;

    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    private readonly List<IDisposable> clients = [];
    private readonly List<ConnectionContext> served = [];
    private IConnectionListener listener = null!;

    public async ValueTask InitializeAsync() => listener = await new PolledTransport().BindAsync(new ClientEndPoint(new IPEndPoint(IPAddress.Loopback, 0)));

    public async ValueTask DisposeAsync()
    {
        clients.ForEach(client => client.Dispose());
        foreach (ConnectionContext connection in served)
        {
            await connection.DisposeAsync();
        }

        await listener.DisposeAsync();
    }

    [Fact]
    public async Task Sessions_that_hold_every_polling_thread_do_not_keep_others_waiting()
    {
        using var release = new ManualResetEventSlim();
        var holders = new List<Task>();
        for (int i = 0; i < (2 * Environment.ProcessorCount) + 1; i++)
        {
            (Stream client, ConnectionContext connection) = await ConnectAsync();
            var holds = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            holders.Add(HoldAsync(connection.Transport.Input, holds, release));
            await client.WriteAsync(new byte[1]);
            await holds.Task.WaitAsync(Limit);
        }

        (Stream other, ConnectionContext free) = await ConnectAsync();
        Task echo = EchoAsync(free);
        try
        {
            for (int i = 0; i < 100; i++)
            {
                await other.WriteAsync(new[] { (byte)i });
                byte[] answer = new byte[1];
                await other.ReadExactlyAsync(answer).AsTask().WaitAsync(Limit);
                Assert.Equal(i, answer[0]);
            }

            Assert.All(holders, holder => Assert.False(holder.IsCompleted));
        }
        finally
        {
            release.Set();
        }

        other.Dispose();
        await Task.WhenAll(holders.Append(echo)).WaitAsync(Limit);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task All_bytes_arrive_in_both_directions(int seed)
    {
        var random = new Random(seed);
        (Stream client, ConnectionContext connection) = await ConnectAsync();
        Task echo = EchoAsync(connection);
        byte[] sent = new byte[6_000_000];
        random.NextBytes(sent);
        Task sending = SendAsync();
        byte[] received = new byte[sent.Length];
        for (int at = 0; at < received.Length;)
        {
            int count = await client.ReadAsync(received.AsMemory(at, Math.Min(random.Next(1, 300_000), received.Length - at))).AsTask().WaitAsync(Limit);
            Assert.NotEqual(0, count);
            at += count;
        }

        await sending;
        Assert.True(sent.AsSpan().SequenceEqual(received));
        client.Dispose();
        await echo.WaitAsync(Limit);

        async Task SendAsync()
        {
            var sizes = new Random(seed);
            for (int at = 0; at < sent.Length;)
            {
                int count = Math.Min(sizes.Next(3) == 0 ? sizes.Next(1, 200_000) : sizes.Next(1, 500), sent.Length - at);
                await client.WriteAsync(sent.AsMemory(at, count));
                at += count;
            }
        }
    }

    [Fact]
    public async Task What_was_looked_at_and_left_stays_in_front_of_what_comes()
    {
        (Stream client, ConnectionContext connection) = await ConnectAsync();
        PipeReader input = connection.Transport.Input;
        for (int length = 1; length <= 40_000; length = (length * 3) + 1)
        {
            for (int sent = 0; sent < length; sent += 10_000)
            {
                await client.WriteAsync(Enumerable.Range(sent, Math.Min(10_000, length - sent)).Select(value => (byte)value).ToArray());
                ReadResult result = await input.ReadAsync().AsTask().WaitAsync(Limit);
                while (result.Buffer.Length < Math.Min(sent + 10_000, length))
                {
                    input.AdvanceTo(result.Buffer.Start, result.Buffer.End);
                    result = await input.ReadAsync().AsTask().WaitAsync(Limit);
                }

                Assert.Equal(Enumerable.Range(0, Math.Min(sent + 10_000, length)).Select(value => (byte)value), result.Buffer.ToArray());
                bool isWhole = result.Buffer.Length == length;
                input.AdvanceTo(isWhole ? result.Buffer.End : result.Buffer.Start, result.Buffer.End);
            }
        }
    }

    [Fact]
    public async Task A_wait_ends_by_cancel_by_abort_and_by_the_client()
    {
        (Stream client, ConnectionContext connection) = await ConnectAsync();
        PipeReader input = connection.Transport.Input;
        Task<ReadResult> reading = input.ReadAsync().AsTask();
        input.CancelPendingRead();
        Assert.True((await reading.WaitAsync(Limit)).IsCanceled);

        using var cancel = new CancellationTokenSource();
        reading = input.ReadAsync(cancel.Token).AsTask();
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => reading.WaitAsync(Limit));

        var closed = new TaskCompletionSource();
        connection.ConnectionClosed.Register(closed.SetResult);
        reading = input.ReadAsync().AsTask();
        client.Dispose();
        Assert.True((await reading.WaitAsync(Limit)).IsCompleted);
        await closed.Task.WaitAsync(Limit);

        (_, connection) = await ConnectAsync();
        reading = connection.Transport.Input.ReadAsync().AsTask();
        connection.Abort();
        await Assert.ThrowsAsync<ConnectionAbortedException>(() => reading.WaitAsync(Limit));
    }

    [Fact]
    public async Task Frames_of_one_event_share_a_write()
    {
        // Another polling thread may send the first frame alone, as may this one after the system has paused it.
        await Poll.UntilAsync(
            async () => await FirstWriteAsync(frames =>
            {
                frames.Write(DirectFrame.Ping);
                frames.SendSoon();
            }) == 2 * PingBytes,
            "two frames share a write");
    }

    [Fact]
    public async Task A_frame_leaves_although_its_thread_is_held()
    {
        using var release = new ManualResetEventSlim();
        try
        {
            Assert.Equal(PingBytes, await FirstWriteAsync(_ => release.Wait()));
        }
        finally
        {
            release.Set();
        }
    }

    /// <summary>The test runner may begin a test on the polling thread on which the previous one has ended.</summary>
    [Fact]
    public Task Frames_of_other_threads_leave_at_once() => Task.Run(() =>
    {
        var line = new NotedWrites();
        var frames = new DirectFrames(line);

        frames.Write(DirectFrame.Ping);
        frames.SendSoon();

        Assert.True(line.First.IsCompleted);
    });

    /// <summary>As a session that runs into something that waits, on the thread that told it of its bytes.</summary>
    private static async Task HoldAsync(PipeReader input, TaskCompletionSource holds, ManualResetEventSlim release)
    {
        await input.ReadAsync().ConfigureAwait(false);
        Assert.False(Thread.CurrentThread.IsThreadPoolThread);
        holds.SetResult();
        release.Wait();
    }

    private static async Task EchoAsync(ConnectionContext connection)
    {
        while (true)
        {
            ReadResult result = await connection.Transport.Input.ReadAsync().ConfigureAwait(false);
            foreach (ReadOnlyMemory<byte> piece in result.Buffer)
            {
                FlushResult written = await connection.Transport.Output.WriteAsync(piece).ConfigureAwait(false);
                Assert.False(written.IsCompleted);
            }

            connection.Transport.Input.AdvanceTo(result.Buffer.End);
            if (result.IsCompleted)
            {
                return;
            }
        }
    }

    /// <summary>Has a polling thread send a frame, and then go on within the same event. Returns the bytes of the first write.</summary>
    private async Task<int> FirstWriteAsync(Action<DirectFrames> next)
    {
        var line = new NotedWrites();
        var frames = new DirectFrames(line);
        (Stream client, ConnectionContext connection) = await ConnectAsync();
        async Task ServeAsync()
        {
            await connection.Transport.Input.ReadAsync().ConfigureAwait(false);
            frames.Write(DirectFrame.Ping);
            frames.SendSoon();
            next(frames);
        }

        _ = ServeAsync();
        await client.WriteAsync(new byte[1]);
        return await line.First.WaitAsync(Limit);
    }

    private async Task<(Stream Client, ConnectionContext Connection)> ConnectAsync()
    {
        var client = new TcpClient { NoDelay = true };
        clients.Add(client);
        ValueTask<ConnectionContext?> accepting = listener.AcceptAsync();
        await client.ConnectAsync((IPEndPoint)listener.EndPoint);
        ConnectionContext connection = (await accepting)!;
        served.Add(connection);
        return (client.GetStream(), connection);
    }

    private sealed class NotedWrites : MemoryStream
    {
        private readonly TaskCompletionSource<int> first = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>The bytes of the first write.</summary>
        public Task<int> First => first.Task;

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            first.TrySetResult(buffer.Length);
            return default;
        }
    }
}
