using Npgsql;
using Xunit;

namespace Picodata.EndToEnd.Cluster;

/// <summary>LISTEN and NOTIFY with Npgsql, between sessions of different instances.</summary>
public sealed class NotificationTests : IDisposable
{
    private readonly TempDirectory directory = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => directory.Dispose();

    [Fact]
    [Trait("speed", "slow")]
    public async Task Listeners_at_any_instance_get_what_was_committed_in_its_order()
    {
        await using ClusterProcesses cluster = await ClusterProcesses.StartAsync(directory.Sub("c"), 2, ClusterProcesses.Apart(2));
        await cluster["i1"].ScalarAsync("create table counter (id int primary key, n int); insert into counter values (1, 0)");
        await using Client near = await Client.OpenAsync(cluster["i1"], "listen a"), passedOn = await Client.OpenAsync(cluster["i2"], "listen a; listen b");
        await using Client sender = await Client.OpenAsync(cluster["i2"], "listen b");

        await sender.RunAsync("begin; notify a, 'gone'; rollback");
        await Assert.ThrowsAsync<PostgresException>(() => sender.RunAsync("select pg_notify('a', 'failed'), 1 / (n - n) from counter"));
        await sender.RunAsync("begin; notify a, '1'; savepoint s; notify a, '2'; notify a, '3'; rollback to s; notify b, '1'; notify a, '1'; notify a, '3'; commit");
        Assert.Equal(["b:1"], sender.Heard);
        Assert.Equal(["a:1", "a:3"], await near.TakeAsync(2));
        Assert.Equal(["a:1", "b:1", "a:3"], await passedOn.TakeAsync(3));

        await passedOn.RunAsync("begin");
        await sender.RunAsync("notify a, 'later'");
        Assert.Equal(["a:later"], await near.TakeAsync(1));
        await passedOn.RunAsync("select 1");
        Assert.Empty(passedOn.Heard);
        await passedOn.RunAsync("rollback");
        Assert.Equal(["a:later"], passedOn.Heard);
        passedOn.Heard.Clear();

        // the row's lock orders the commits, and makes statements wait and run again
        await Task.WhenAll(Enumerable.Range(0, 4).Select(async i =>
        {
            await using Client writer = await Client.OpenAsync(cluster[$"i{1 + (i % 2)}"], "select 1");
            for (int round = 0; round < 25; round++)
            {
                await writer.RunAsync("update counter set n = n + 1 returning pg_notify('a', n::text)");
            }
        }));
        Assert.Equal(Enumerable.Range(1, 100).Select(n => $"a:{n}"), await passedOn.TakeAsync(100));
    }

    [Fact]
    public async Task A_listener_that_never_reads_is_disconnected_and_hinders_nobody()
    {
        using InstanceProcess instance = await InstanceProcess.StartAsync(directory.Sub("i"));
        await using Client deaf = await Client.OpenAsync(instance, "listen a"), reader = await Client.OpenAsync(instance, "listen a");
        await using Client sender = await Client.OpenAsync(instance, "select 1");
        const int rounds = 25, each = 250;
        for (int round = 0; round < rounds; round++)
        {
            await sender.RunAsync($"select count(pg_notify('a', rpad(i::text, 7900))) from generate_series(1, {each}) i");
            Assert.Equal(each, (await reader.TakeAsync(each)).Length);
        }

        Assert.Equal("54000", (await Assert.ThrowsAsync<PostgresException>(() => deaf.TakeAsync(rounds * each))).SqlState);
    }

    [Fact]
    [Trait("speed", "slow")]
    public async Task Nothing_is_sent_before_the_replica_has_the_commit()
    {
        await using ClusterProcesses cluster = await ClusterProcesses.StartAsync(directory.Sub("c"), 2, ClusterProcesses.Apart(2));
        await cluster.UntilInSyncAsync(2);
        string name = await cluster.PrimaryAsync();
        (InstanceProcess primary, InstanceProcess replica) = (cluster[name], cluster[name == "i1" ? "i2" : "i1"]);
        await primary.ScalarAsync("create table t (id int primary key)");
        await using Client listener = await Client.OpenAsync(primary, "listen a"), sender = await Client.OpenAsync(primary, "begin; insert into t values (1); notify a, 'kept'");

        // of two voters one alone cannot take the other out of the in-sync set
        await replica.PauseAsync();
        Task commit = sender.RunAsync("commit");
        bool hasHeard = await listener.Connection.WaitAsync(300, Cancel);
        await replica.ResumeAsync();
        Assert.False(hasHeard);
        await commit;
        Assert.Equal(["a:kept"], await listener.TakeAsync(1));
    }

    private sealed class Client(NpgsqlConnection connection) : IAsyncDisposable
    {
        public NpgsqlConnection Connection => connection;

        public List<string> Heard { get; } = [];

        public static async Task<Client> OpenAsync(InstanceProcess instance, string first)
        {
            var client = new Client(await instance.OpenAsync());
            client.Connection.Notification += (_, heard) => client.Heard.Add($"{heard.Channel}:{heard.Payload}");
            await client.RunAsync(first);
            return client;
        }

        public async Task RunAsync(string sql)
        {
            await using var command = new NpgsqlCommand(sql, connection);
            await command.ExecuteNonQueryAsync(Cancel);
        }

        /// <summary>Waits, without a word to the server, until so many have come.</summary>
        public async Task<string[]> TakeAsync(int count)
        {
            while (Heard.Count < count)
            {
                Assert.True(await connection.WaitAsync(30_000, Cancel), $"{Heard.Count} of {count} notifications have come");
            }

            string[] all = [.. Heard];
            Heard.Clear();
            return all;
        }

        public ValueTask DisposeAsync() => connection.DisposeAsync();
    }
}
