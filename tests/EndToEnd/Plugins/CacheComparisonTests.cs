using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd.Plugins;

/// <summary>Sends the same bytes to the cache plugin and to Redis 7.0, and compares the replies (docs/plugins/cache.md).</summary>
[Trait("peer", "redis-server")]
public sealed class CacheComparisonTests : IDisposable
{
    private readonly PluginCluster cluster = new();

    public void Dispose() => cluster.Dispose();

    [Fact]
    public Task Generated_commands_get_the_replies_of_Redis() => CompareAsync(replicasets: 1, seed: 1, pipelines: 3000);

    [Theory]
    [Trait("speed", "long")]
    [InlineData(1)]
    [InlineData(2)]
    public Task Many_generated_commands_get_the_replies_of_Redis(int replicasets) =>
        CompareAsync(replicasets, seed: 1 + replicasets, Soak.Count(replicasets == 1 ? 50_000 : 10_000));

    [Fact]
    public async Task Malformed_input_gets_the_errors_of_Redis()
    {
        using RedisServer redis = await RedisServer.StartAsync(Peer.Require("redis-server"), cluster.Sub("redis"));
        PluginNode node = await cluster.StartAsync("i1");
        await node.InstallCacheAsync();
        const string Auth = $"AUTH {InstanceProcess.AdminPassword}\r\n";
        string[] inputs =
        [
            "GET a\r\nNONE\r\nGET\r\nAUTH wrong\r\nAUTH a b c\r\nMULTI\r\n", "*11\r\n", "*1\r\n$16385\r\n", Auth + "*x\r\n",
            Auth + "*3000000000\r\n",
            Auth + "*1\r\n$-1\r\n", Auth + "*1\r\n$600000000\r\n", Auth + "*1\r\n$04\r\nPING\r\n", Auth + "*2\r\n$4\r\nECHO\r\n:1\r\n",
            Auth + "*0\r\n*-1\r\n\r\n  \nPING\n", Auth + "ECHO \"a\\x41\\n\\q b\"\r\nECHO 'it\\'s\\n'\r\nECHO a\"b c\"\r\n",
            Auth + "ECHO \"open\r\n",
            Auth + "ECHO \"a\"b\r\n",
            Auth + "HELLO 4\r\nHELLO x\r\nHELLO 2 none\r\nCLIENT none\r\nCONFIG GET databases\r\nBLPOP a 0.01\r\nBLPOP a -1\r\n",
            Auth + "SUBSCRIBE a b a\r\nPSUBSCRIBE c*\r\nGET a\r\nPING\r\nUNSUBSCRIBE b x\r\n"
                + "PUNSUBSCRIBE\r\nUNSUBSCRIBE\r\nUNSUBSCRIBE\r\nPING\r\n",
            Auth + $"NONE {new string('a', 100)} {new string('b', 100)} c\r\nMULTI\r\nMULTI\r\nWATCH a\r\nEXEC\r\n",
        ];
        string endless = new('1', 65_537);
        foreach (string input in inputs.Select(input => input + "QUIT\r\n").Concat([endless, "*" + endless[1..], "*1\r\n$" + endless[1..]]))
        {
            using RespClient ours = new(node.CachePort), theirs = new(redis.Port);
            await Task.WhenAll(ours.WriteAsync(input), theirs.WriteAsync(input));
            Assert.Equal(await theirs.ReadToEndAsync(), await ours.ReadToEndAsync());
        }
    }

    [Fact]
    public async Task Redis_cli_works_unchanged()
    {
        PluginNode node = await cluster.StartAsync("i1");
        await node.InstallCacheAsync();
        async Task<string> CliAsync(string input, params string[] arguments)
        {
            (int exitCode, string output, string errors) = await Peer.RunAsync(
                Peer.Require("redis-cli"), ["-h", "127.0.0.1", "-p", $"{node.CachePort}", "--user", "admin", .. arguments],
                new Dictionary<string, string> { ["REDISCLI_AUTH"] = InstanceProcess.AdminPassword }, input);
            Assert.True(exitCode == 0 && errors == "", output + errors);
            return output;
        }

        Assert.Contains(
            "errors: 0, replies: 500", await CliAsync(string.Concat(Enumerable.Range(0, 500).Select(i => $"SET k{i} {i}\r\n")), "--pipe"));
        Assert.Equal(500, (await CliAsync("", "--scan")).Split('\n', StringSplitOptions.RemoveEmptyEntries).Distinct().Count());
        Assert.Equal("OK\nQUEUED\n8\n", await CliAsync("multi\nincr k7\nexec\n"));
        Assert.Contains("500 strings with", await CliAsync("", "--bigkeys"));
    }

    /// <summary>Sorts the replies that have no order, and rounds the times that depend on the clock.</summary>
    private static string Normal(string command, object reply)
    {
        static string Sorted(object items, int step) =>
            $"{{{string.Join(' ', ((object[])items).Chunk(step).Select(RespClient.Show).Order(StringComparer.Ordinal))}}}";

        return (command.Split(' ')[0], reply) switch
        {
            ("keys" or "hkeys" or "hvals" or "smembers" or "sinter" or "sunion" or "sdiff" or "spop" or "srandmember", object[]) =>
                Sorted(reply, 1),
            ("hgetall", object[]) => Sorted(reply, 2),
            ("scan" or "sscan", object[] and [var cursor, var items]) => $"{cursor} {Sorted(items, 1)}",
            ("hscan" or "zscan", object[] and [var cursor, var items]) => $"{cursor} {Sorted(items, 2)}",
            ("ttl", string and [':', _, _, _, ..] text) => long.Parse(text[1..]) is > 890_000 and <= 900_000 ? "relative" : "absolute",
            ("expiretime", string and [':', < '4' and not '-', ..]) => "relative",
            _ => RespClient.Show(reply),
        };
    }

    private static string[] Normal(string[] commands, object[] replies)
    {
        var queued = new List<string>();
        return [.. commands.Zip(replies, (command, reply) =>
        {
            if (command == "multi" || reply is "+QUEUED")
            {
                queued = command == "multi" ? [] : [.. queued, command];
            }

            return command == "exec" && reply is object[] items ? string.Join(" | ", queued.Zip(items, Normal)) : Normal(command, reply);
        })];
    }

    private async Task CompareAsync(int replicasets, int seed, int pipelines)
    {
        using RedisServer redis = await RedisServer.StartAsync(Peer.Require("redis-server"), cluster.Sub("redis"));
        PluginNode node = await cluster.StartAsync("i1");
        await node.InstallCacheAsync();
        node = replicasets == 1 ? node : await CacheTests.SpreadAsync(cluster);
        using RespClient ours = await RespClient.LogInAsync(node.CachePort), theirs = await RespClient.LogInAsync(redis.Port, "default");
        (var generator, var differences) = (new RedisCommandGenerator(seed), new List<string>());
        for (int i = 0; i < pipelines && differences.Count < 20; i++)
        {
            string[] commands = generator.NextPipeline();
            object[][] replies = await Task.WhenAll(theirs.ExchangeAsync(commands), ours.ExchangeAsync(commands));
            (string[] expected, string[] actual) = (Normal(commands, replies[0]), Normal(commands, replies[1]));
            if (Enumerable.Range(0, commands.Length).FirstOrDefault(at => expected[at] != actual[at], -1) is >= 0 and var first)
            {
                differences.Add(
                    $"pipeline {i}: {string.Join("; ", commands[..(first + 1)])}\n  Redis: {expected[first]}\n  here:  {actual[first]}");
                await Task.WhenAll(new[] { theirs, ours }.Select(client => client.SendAsync("discard", "unwatch", "select 0", "flushall")));
            }
        }

        Assert.True(differences.Count == 0, string.Join('\n', differences));
    }
}
