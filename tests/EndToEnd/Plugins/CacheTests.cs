using System.Collections.Concurrent;
using System.Net.Sockets;
using Npgsql;
using Picodata.EndToEnd.Cluster;
using Picodata.Peers;
using StackExchange.Redis;
using Xunit;

namespace Picodata.EndToEnd.Plugins;

/// <summary>The cache plugin with real processes (docs/plugins/cache.md).</summary>
[Trait("speed", "slow")]
public sealed class CacheTests : IDisposable
{
    private readonly PluginCluster cluster = new();

    public void Dispose() => cluster.Dispose();

    /// <summary>Adds a second replicaset, and returns its instance once it has half of the cache's buckets.</summary>
    internal static async Task<PluginNode> SpreadAsync(PluginCluster cluster)
    {
        PluginNode home = cluster.Nodes[0], other = await cluster.StartAsync("i2");
        await home.RunAsync("ALTER SYSTEM SET rebalancer_enabled = true");
        await using NpgsqlConnection connection = await home.Process.OpenAsync();
        await Poll.UntilAsync(() => ClusterProcesses.HasMovedAsync(connection, "cache.keys"), pauseMs: 200);
        await home.WaitAsync("SELECT count(*) FROM _pico_bucket WHERE state <> 'active' OR target_replicaset_name IS NOT NULL", "0");
        await home.WaitAsync("SELECT count(*) FROM _pico_service_route", "2");
        return other;
    }

    [Fact]
    public async Task StackExchange_Redis_works_unchanged_and_SQL_reads_its_data()
    {
        PluginNode node = await cluster.StartAsync("i1");
        await node.InstallCacheAsync();
        await using ConnectionMultiplexer redis = await ConnectionMultiplexer.ConnectAsync(
            $"127.0.0.1:{node.CachePort},password={InstanceProcess.AdminPassword},syncTimeout=60000,connectTimeout=60000");
        IDatabase db = redis.GetDatabase(3);
        Assert.True(await db.StringSetAsync("greeting", "привет", TimeSpan.FromHours(1)));
        Assert.Equal("привет", await db.StringGetAsync("greeting"));
        Assert.InRange((await db.KeyTimeToLiveAsync("greeting"))!.Value.TotalMinutes, 50, 60);
        await Task.WhenAll(Enumerable.Range(0, 600).Select(i => db.HashSetAsync("hash", $"f{i}", i)));
        Assert.Equal(600, db.HashScan("hash", pageSize: 50).DistinctBy(entry => entry.Name).Count());
        await db.SortedSetAddAsync("ranks", [new("a", 2), new("b", 1)]);
        Assert.Equal(["b", "a"], (await db.SortedSetRangeByScoreAsync("ranks")).Select(member => (string)member!));
        Assert.Equal(["greeting", "hash", "ranks"], redis.GetServers()[0].Keys(3, pageSize: 1).Select(key => (string)key!).Order());
        Assert.True(await db.LockTakeAsync("lock", "mine", TimeSpan.FromMinutes(5)));
        Assert.False(await db.LockReleaseAsync("lock", "theirs"));
        Assert.True(await db.LockReleaseAsync("lock", "mine"));
        ChannelMessageQueue news = await redis.GetSubscriber().SubscribeAsync(RedisChannel.Pattern("news.*"));
        Assert.Equal(1, await db.PublishAsync(RedisChannel.Literal("news.today"), "hello"));
        Assert.Equal("hello", (await news.ReadAsync()).Message);

        Assert.Equal("привет", await node.RunAsync("SELECT convert_from(value, 'UTF8') FROM cache.keys WHERE db = 3 AND key = 'greeting'"));
        await db.KeyExpireAsync("hash", TimeSpan.FromMilliseconds(50));
        await node.WaitAsync("SELECT (SELECT count(*) FROM cache.hashes), count(*) FROM cache.keys", "0|2");
        await node.RunAllAsync("ALTER PLUGIN cache 0.3.0 DISABLE", "DROP PLUGIN cache 0.3.0 WITH DATA");
        Assert.Equal(0L, await node.RunAsync("SELECT count(*) FROM pg_namespace WHERE nspname = 'cache'"));
    }

    [Fact]
    [Trait("turn", "2")]
    public async Task The_schema_is_restored_into_the_running_cluster()
    {
        PluginNode node = await cluster.StartAsync("i1", "--backup-dir", cluster.Sub("backups"));
        await node.InstallCacheAsync();
        using (RespClient before = await RespClient.LogInAsync(node.CachePort))
        {
            await before.SendAsync("set a 1", "hset h f 2");
            await node.RunAsync("BACKUP");
            Assert.Equal("+OK", await before.AskAsync("flushall"));
        }

        await node.RunAllAsync("ALTER PLUGIN cache 0.3.0 DISABLE", "ALTER SCHEMA cache RENAME TO cache_old");
        await Peer.PicodataAsync(0, "restore", "--path", cluster.Sub("backups"), "--schema", "cache", "--peer", node.Process.IprotoAddress);
        await node.RunAllAsync("ALTER PLUGIN cache 0.3.0 ENABLE", "DROP SCHEMA cache_old CASCADE");
        using RespClient after = await RespClient.LogInAsync(node.CachePort);
        Assert.Equal(["$1", "$2"], await after.SendAsync("get a", "hget h f"));
    }

    [Fact]
    public async Task Users_have_the_rights_of_their_privileges_and_limits_hold()
    {
        PluginNode node = await cluster.StartAsync("i1", "-c", "instance.memtx.max_tuple_size=1M");
        await node.InstallCacheAsync();
        await node.RunAsync("CREATE USER ann PASSWORD 'T0psecret'");
        using RespClient ann = await RespClient.LogInAsync(node.CachePort, "ann"), admin = await RespClient.LogInAsync(node.CachePort);
        Task BecomesAsync(string command, string reply) =>
            Poll.UntilAsync(async () => (await ann.AskAsync(command)).StartsWith(reply), reply);
        Assert.All(
            await ann.SendAsync("get a", "keys *", "subscribe c", "watch a", "publish c m"), reply => Assert.StartsWith("-NOPERM", reply));
        await node.RunAsync("GRANT cache_reader TO ann");
        await BecomesAsync("get a", "nil");
        Assert.Equal(
            [
                "+OK", "-NOPERM this user has no permissions to run the 'set' command",
                "-EXECABORT Transaction discarded because of previous errors.",
            ],
            await ann.SendAsync("multi", "set a 1", "exec"));
        await node.RunAsync("GRANT cache_writer TO ann");
        await BecomesAsync("set a 1", "+OK");
        await node.RunAsync("ALTER USER ann PASSWORD 'An0thersecret'");
        await BecomesAsync("get a", "-NOAUTH");

        // A value that the table refuses fails alone in a pipeline, and with all others in a transaction.
        string large = $"set large {new string('x', 2 << 20)}";
        Assert.Equal(['+', '-', ':'], (await admin.SendAsync("set a 1", large, "incr a")).Select(reply => reply[0]));
        Assert.Equal(['+', '+', '+', '-'], (await admin.SendAsync("multi", "incr a", large, "exec")).Select(reply => reply[0]));
        Assert.Equal(
            ["$2", "-ERR string exceeds maximum allowed size (proto-max-bulk-len)"],
            await admin.SendAsync("get a", "setrange a 9000000 x"));

        await node.RunAsync("ALTER PLUGIN cache 0.3.0 SET server.require_auth = 'false', server.max_clients = '2'");
        using var anonymous = new RespClient(node.CachePort);
        Assert.Equal("$2", await anonymous.AskAsync("get a"));
        using var surplus = new RespClient(node.CachePort);
        Assert.Equal("-ERR max number of clients reached\r\n", await surplus.ReadToEndAsync());
    }

    [Fact]
    [Trait("turn", "0")]
    public async Task Two_replicasets_are_one_cache_and_an_upgrade_keeps_its_clients()
    {
        PluginNode home = await cluster.StartAsync("i1");
        await home.InstallCacheAsync();
        PluginNode[] nodes = [home, await SpreadAsync(cluster)];
        using RespClient listener = await RespClient.LogInAsync(nodes[1].CachePort);
        using RespClient waiter = await RespClient.LogInAsync(nodes[1].CachePort);
        using RespClient sender = await RespClient.LogInAsync(home.CachePort);
        await listener.AskAsync("subscribe news");
        Task<string> popped = waiter.AskAsync("blpop queue 0");
        await sender.AskAsync("rpush ring0 a b c");

        (bool isOver, long rounds) = (false, 0);
        Task[] clients = [.. Enumerable.Range(0, 6).Select(number => Task.Run(async () =>
        {
            using RespClient client = await RespClient.LogInAsync(nodes[number % 2].CachePort);
            for (int i = number; !Volatile.Read(ref isOver); i++, Interlocked.Increment(ref rounds))
            {
                object[] replies = await client.ExchangeAsync(
                    "multi", $"incr plus{i % 4}", "decr minus", $"rpoplpush ring{i % 3} ring{(i + 1) % 3}", "exec");
                Assert.DoesNotContain("-", RespClient.Show(replies).Replace(":-", ""));
                object[] counters = (object[])(await client.ExchangeAsync("mget minus plus0 plus1 plus2 plus3"))[0];
                Assert.Equal(0, counters.Sum(value => value is "nil" ? 0 : long.Parse(((string)value)[1..])));
            }
        }))];
        Task RoundsAsync(long count) =>
            Poll.UntilAsync(() => Interlocked.Read(ref rounds) >= count || clients.Any(client => client.IsFaulted));
        await RoundsAsync(200);
        await home.InstallCacheAsync("0.3.1");
        await RoundsAsync(Interlocked.Read(ref rounds) + 200);
        Volatile.Write(ref isOver, true);
        await Task.WhenAll(clients);

        Assert.Equal([$"$-{rounds}", ":1", ":1"], await sender.SendAsync("get minus", "publish news hello", "rpush queue job"));
        Assert.Equal(["[$message $news $hello]", "[$queue $job]"], [await listener.ReadAsync(), await popped]);
        Assert.Equal(
            ["3|3"],
            await home.RowsAsync("SELECT count(*), (SELECT sum(size)::int8 FROM cache.keys WHERE type = 'list') FROM cache.lists"));
        await nodes[1].LoggedAsync("plugin cache:0.3.0 is unloaded");
    }

    [Fact]
    [Trait("turn", "1")]
    public Task No_acknowledged_SET_is_lost_by_a_kill() => KillAsync(rounds: 2);

    [Fact]
    [Trait("speed", "long")]
    public Task No_acknowledged_SET_is_lost_by_many_kills() => KillAsync(Soak.Count(20));

    /// <summary>Kills the primary under load in each round, and all three instances at the end.</summary>
    private async Task KillAsync(int rounds)
    {
        PluginNode[] nodes = await cluster.StartThreeAsync();
        await nodes[0].InstallCacheAsync();
        (var acknowledged, bool isOver, long next) = (new ConcurrentQueue<long>(), false, 0);
        Task<RespClient> ConnectAsync(PluginNode node) => Poll.RetryAsync(
            () => RespClient.LogInAsync(node.CachePort),
            error => !isOver && error is SocketException or IOException or InvalidOperationException, 120, 50);
        Task[] writers = [.. Enumerable.Range(0, 9).Select(number => Task.Run(async () =>
        {
            while (!Volatile.Read(ref isOver))
            {
                try
                {
                    using RespClient client = await ConnectAsync(nodes[number % 3]);
                    for (long key; !Volatile.Read(ref isOver);)
                    {
                        if (await client.AskAsync($"set k{key = Interlocked.Increment(ref next)} {key}") == "+OK")
                        {
                            acknowledged.Enqueue(key);
                        }
                    }
                }
                catch (Exception lost) when (lost is IOException or SocketException or InvalidOperationException)
                {
                    // Its instance was killed.
                }
            }
        }))];
        Task ProgressAsync(int count) => Poll.UntilAsync(() => acknowledged.Count >= count);
        for (int round = 0; round < rounds; round++)
        {
            await ProgressAsync(acknowledged.Count + 500);
            PluginNode primary = await cluster.PrimaryAsync();
            primary.Process.Kill();
            await ProgressAsync(acknowledged.Count + 500);
            await primary.Process.StartAgainAsync();
            await ScenarioCluster.InSyncAsync(primary.Process, 3);
        }

        Array.ForEach(nodes, node => node.Process.Kill());
        await Task.WhenAll(nodes.Select(node => node.Process.StartAgainAsync()));
        await ProgressAsync(acknowledged.Count + 500);
        using RespClient reader = await ConnectAsync(nodes[2]);
        Volatile.Write(ref isOver, true);
        await Task.WhenAll(writers);
        foreach (long[] keys in acknowledged.Chunk(500))
        {
            Assert.Equal(keys.Select(key => $"${key}"), await reader.SendAsync([.. keys.Select(key => $"get k{key}")]));
        }

        TestContext.Current.TestOutputHelper!.WriteLine($"{acknowledged.Count} of {next} were acknowledged, and all of these are there");
    }
}
