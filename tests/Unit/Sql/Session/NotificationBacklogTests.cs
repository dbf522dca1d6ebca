using Picodata.Core;
using Picodata.Sql;
using Picodata.Unit.Golden;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Session;

/// <summary>The queues of all listeners together have a limit.</summary>
public sealed class NotificationBacklogTests
{
    private const int Limit = 1 << 20;

    private readonly NotificationHub hub = new(Limit);

    [Fact]
    public void A_notification_counts_once_for_all_its_listeners()
    {
        Listener[] listeners = [.. Enumerable.Range(0, 100).Select(_ => Listen("a", new()))];
        Send("a", 50);
        Assert.InRange(hub.QueuedBytes, 500_000, 600_000);

        Assert.All(listeners, listener => Assert.Equal(50, listener.Take().Count()));
        Assert.Equal(0, hub.QueuedBytes);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_listener_with_the_longest_queue_is_disconnected(bool stopsWhileReading)
    {
        TaskCompletionSource<DbException> ended = new();
        (Listener slow, Listener other, Listener last) = (Listen("a", ended), Listen("b", new()), Listen("c", new()));
        Send("a", 60);
        using IEnumerator<Notification> reading = slow.Take().GetEnumerator();
        Assert.True(!stopsWhileReading || reading.MoveNext());
        Send("b", 30);
        Send("c", 30);

        Assert.Equal(SqlStates.ProgramLimitExceeded, (await ended.Task.WaitAsync(TimeSpan.FromMinutes(1))).SqlState);
        Assert.False(reading.MoveNext());
        Assert.Equal((30, 30), (other.Take().Count(), last.Take().Count()));
        Assert.Equal(0, hub.QueuedBytes);
    }

    [Fact]
    public async Task The_limit_follows_the_clients_memory_and_ended_sessions_leave_nothing()
    {
        var clients = new MemoryShare("all clients", 64 << 20);
        await using SqlBench bench = await SqlBench.OpenAsync(settle: options => options with { ClientMemory = clients });
        await using var sender = new SqlClient(bench.Session());
        SqlClient[] listeners = [.. Enumerable.Range(0, 6).Select(_ => new SqlClient(bench.Session()))];
        foreach ((int number, SqlClient listener) in listeners.Index())
        {
            await listener.RunAsync($"listen c{number}");
            await sender.RunAsync($"select count(pg_notify('c{number}', rpad(g::text, 7900))) from generate_series(1, 900) g");
        }

        Assert.InRange(bench.Engine.Notifications.QueuedBytes, 32 << 20, 48 << 20);
        foreach (SqlClient listener in listeners)
        {
            await listener.DisposeAsync();
        }

        Assert.Equal(0, bench.Engine.Notifications.QueuedBytes);
    }

    private Listener Listen(string channel, TaskCompletionSource<DbException> ended)
    {
        var listener = new Listener(ended.SetResult);
        hub.Add(1, channel, listener);
        return listener;
    }

    /// <summary>Each notification takes about 10,000 bytes.</summary>
    private void Send(string channel, int count)
    {
        Notification[] all = [.. Enumerable.Range(0, count).Select(number => new Notification(1, channel, $"{number}".PadRight(4950)))];
        var batch = new NotificationHub.Batch(1, all);
        hub.Enqueue(batch);
        hub.Settle(batch, CommitOutcome.Durable);
    }
}
