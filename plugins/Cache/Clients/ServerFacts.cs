using System.Text;

namespace Picodata.Cache;

/// <summary>What the server says of itself. Clients choose their commands by these answers.</summary>
internal static class ServerFacts
{
    /// <summary>The release of Redis whose replies and errors are followed.</summary>
    private const string RedisVersion = "7.0.15";

    public static Reply Greeting(long clientId) => Reply.Array(
        Reply.Of("server"), Reply.Of("redis"), Reply.Of("version"), Reply.Of(RedisVersion), Reply.Of("proto"), Reply.Of(2), Reply.Of("id"),
        Reply.Of(clientId), Reply.Of("mode"), Reply.Of("standalone"), Reply.Of("role"), Reply.Of("master"), Reply.Of("modules"),
        Reply.Array());

    public static Reply Time(TimeProvider time)
    {
        (long seconds, long ticks) = Math.DivRem((time.GetUtcNow() - DateTimeOffset.UnixEpoch).Ticks, TimeSpan.TicksPerSecond);
        return Reply.Array([Numbers.Text(seconds), Numbers.Text(ticks / TimeSpan.TicksPerMicrosecond)]);
    }

    /// <summary>INFO. Every instance takes writes, so each is a master.</summary>
    public static Reply Describe(Client client, byte[][] request)
    {
        (string Name, string[] Lines)[] sections =
        [
            ("Server", [$"redis_version:{RedisVersion}", "redis_mode:standalone", "server_name:picodata"]),
            ("Clients",
                [$"connected_clients:{client.Server.CountClients()}", $"maxclients:{client.Server.Options.CurrentValue.MaxClients}"]),
            ("Persistence", ["loading:0", "aof_enabled:1"]),
            ("Stats", [$"total_commands_processed:{client.Server.Store.Commands}"]),
            ("Replication", ["role:master", "connected_slaves:0"]),
            ("Cluster", ["cluster_enabled:0"]),
        ];
        string[] wanted = [.. request.Skip(1).Select(Bytes.Word)];
        bool wantsAll = wanted.Length == 0 || wanted.Any(word => word is "all" or "default" or "everything");
        return Reply.Of(string.Join("\r\n", sections.Where(section => wantsAll || wanted.Contains(section.Name.ToLowerInvariant()))
            .Select(section => $"# {section.Name}\r\n{string.Concat(section.Lines.Select(line => line + "\r\n"))}")));
    }

    public static Reply Configuration(Client client, byte[][] request)
    {
        CacheOptions options = client.Server.Options.CurrentValue;
        string[][] settings =
        [
            ["databases", $"{SessionCommand.Databases}"], ["timeout", "0"], ["save", ""], ["appendonly", "yes"], ["appendfsync", "always"],
            ["maxmemory-policy", "noeviction"], ["maxclients", $"{options.MaxClients}"], ["proto-max-bulk-len", $"{options.MaxValueSize}"],
        ];
        return Bytes.Word(request[1]) switch
        {
            "get" when request.Length < 3 => throw CommandException.Arity("config|get"),
            "get" => Reply.Array(settings.Select(setting => Array.ConvertAll(setting, Encoding.ASCII.GetBytes))
                .Where(setting => request.Skip(2).Any(pattern => Glob.Matches(pattern, setting[0]))).SelectMany(setting => setting)),
            "set" => throw new CommandException("ERR CONFIG SET is not supported: use ALTER PLUGIN ... SET"),
            _ => throw SessionCommand.UnknownSubcommand(request),
        };
    }

    /// <summary>COMMAND, in the form of Redis 5: name, arity, flags, first key, last key and step.</summary>
    public static Reply Commands(byte[][] request)
    {
        static Reply Line(string name, int arity, string flag, KeyPlaces keys) => Reply.Array(
            Reply.Of(name), Reply.Of(arity), Reply.Array(Reply.Status(flag)), Reply.Of(keys.Last == 0 ? 0 : keys.First),
            Reply.Of(keys.Last),
            Reply.Of(keys.Last == 0 ? 0 : keys.Step));

        Reply[] all =
        [
            .. Command.ByName.Values.Select(
                one => Line(one.Name, one.Arity, one.Access >= Access.Overwrite ? "write" : "readonly", one.Keys)),
            .. SessionCommand.ByName.Values.Select(one => Line(one.Name, one.Arity, "fast", KeyPlaces.None)),
        ];
        return request.Length == 1 ? Reply.Array(all)
            : Bytes.Word(request[1]) == "count" ? Reply.Of(all.Length)
            : throw SessionCommand.UnknownSubcommand(request);
    }
}
