using Npgsql;
using Xunit;

namespace Picodata.EndToEnd.Plugins;

/// <summary>A command of the cache that cannot run holds up no command on other keys.</summary>
[Trait("speed", "slow")]
[Trait("turn", "5")]
public sealed class CacheStallTests : IDisposable
{
    private const string Waiters = "SELECT count(*) FROM pg_stat_activity WHERE wait_event_type = 'Lock'";

    private readonly PluginCluster cluster = new();

    public void Dispose() => cluster.Dispose();

    [Fact]
    public async Task A_locked_key_delays_only_its_own_writers()
    {
        PluginNode node = await cluster.StartAsync("i1");
        await node.InstallCacheAsync();
        using RespClient setter = await RespClient.LogInAsync(node.CachePort), popper = await RespClient.LogInAsync(node.CachePort);
        using RespClient other = await RespClient.LogInAsync(node.CachePort);
        await other.SendAsync("set locked old", "rpush jobs one");
        await using NpgsqlConnection holder = await node.Process.OpenAsync();
        await new NpgsqlCommand("BEGIN; SELECT FROM cache.keys FOR UPDATE", holder).ExecuteNonQueryAsync();

        Task<string> set = setter.AskAsync("set locked new");
        await node.WaitAsync(Waiters, "1");
        Assert.Equal(["+OK", ":1"], await other.SendAsync("set free 1", "incr counter"));
        Assert.False(set.IsCompleted);
        Assert.StartsWith("-TRYAGAIN", await set);

        await popper.WriteAsync("blpop jobs 0\r\n");
        await node.WaitAsync(Waiters, "1");
        popper.Dispose();
        await node.WaitAsync(Waiters, "0");
        await new NpgsqlCommand("COMMIT", holder).ExecuteNonQueryAsync();
        Assert.Equal(["+OK", ":1"], await other.SendAsync("set locked new", "llen jobs"));
    }

    [Fact]
    public async Task Keys_of_the_home_are_served_while_another_replicaset_is_away()
    {
        PluginNode home = await cluster.StartAsync("i1");
        await home.InstallCacheAsync();
        PluginNode owner = await CacheTests.SpreadAsync(cluster);
        using RespClient first = await RespClient.LogInAsync(home.CachePort);
        string keys = string.Join(' ', Enumerable.Range(0, 40).Select(i => $"k{i} {i}"));

        // A FLUSHALL after writes must leave the tables spread.
        Assert.Equal("[+OK :40 +OK :1]", (await first.SendAsync("multi", $"mset {keys}", "dbsize", "flushall", "incr n", "exec"))[^1]);
        Assert.Equal([":1", "+OK"], await first.SendAsync("dbsize", $"mset {keys}"));
        RespClient[] clients = await Task.WhenAll(Enumerable.Range(0, 16).Select(_ => RespClient.LogInAsync(home.CachePort)));
        owner.Process.Kill();

        string[] replies = await Task.WhenAll(clients.Select((client, i) => client.AskAsync($"incr k{i}")));

        Array.ForEach(clients, client => client.Dispose());
        Assert.All(replies, (reply, i) => Assert.Matches($"^(:{i + 1}$|-TRYAGAIN)", reply));
        Assert.InRange(replies.Count(reply => reply[0] == ':'), 3, 13);
    }
}
