using Picodata.Backup;
using Picodata.PluginHost;
using YamlDotNet.Core;
using YamlDotNet.RepresentationModel;

namespace Picodata.Server;

/// <summary>What a configuration says of an instance to those who look for it.</summary>
/// <param name="Name">Null: the cluster gives it one.</param>
/// <param name="Address">What others reach it by; null when the configuration does not tell.</param>
/// <param name="Peers">Addresses that it looks for the cluster at; none when the configuration does not tell.</param>
internal sealed record ConfiguredMember(string? Name, string? Address, IReadOnlyList<string> Peers)
{
    /// <summary>What it says of the cluster but its name: tiers, replication factors. Equal texts mean the same shape.</summary>
    public string Shape { get; init; } = "";

    public static ConfiguredMember Of(InstanceConfig config)
    {
        ConfiguredMember said = Parse(ConfigYaml.Of(config))!;
        string? usual = Reachable(config.IprotoAdvertise);
        return said.Address is null && said.Peers.Contains(usual) ? said with { Address = usual } : said;
    }

    /// <summary>From a configuration as a backup has it; null when it cannot be read.</summary>
    public static ConfiguredMember? Parse(string yaml)
    {
        YamlStream stream;
        try
        {
            stream = BoundedYaml.Load(yaml);
        }
        catch (YamlException)
        {
            return null;
        }

        return stream.Documents.Count == 0 ? null : new ConfiguredMember(
            Text("name"), (Text("iproto", "advertise") ?? Text("iproto", "listen")) is { } address ? Reachable(address) : null, [.. (Text("peer") ?? "").Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).Select(Plain)])
        {
            Shape = ShapeIn(stream.Documents[0].RootNode),
        };

        string? Text(params string[] path)
        {
            YamlNode? node = stream.Documents[0].RootNode;
            foreach (string key in path.Prepend("instance"))
            {
                node = node is YamlMappingNode mapping && mapping.Children.TryGetValue(new YamlScalarNode(key), out YamlNode? found) ? found : null;
            }

            return (node as YamlScalarNode)?.Value;
        }
    }

    private static string ShapeIn(YamlNode root) => root is not YamlMappingNode all || !all.Children.TryGetValue(new YamlScalarNode("cluster"), out YamlNode? section) || section is not YamlMappingNode cluster ? ""
        : string.Join(", ", cluster.Children.Where(pair => pair.Key.ToString() != "name").Select(pair => $"{pair.Key}: {pair.Value}").Order(StringComparer.Ordinal));

    /// <summary>One spelling of an address, to compare it.</summary>
    private static string Plain(string address)
    {
        string plain = address[(address.IndexOf('@') + 1)..].ToLowerInvariant();
        return plain.StartsWith("localhost:", StringComparison.Ordinal) ? "127.0.0.1:" + plain["localhost:".Length..] : plain;
    }

    /// <summary>Null for "all addresses of the machine", which others do not know it by.</summary>
    private static string? Reachable(string address) => address.StartsWith("0.0.0.0:", StringComparison.Ordinal) ? null : Plain(address);
}

/// <summary>
/// Whether an instance begins the restored cluster, or joins it. The same command on every machine must give one cluster, so all go by what all know: the backup, and the peers that their configurations name.
///
/// R1 What was said counts (<c>--first</c>, <c>--join</c>).
/// R2 The peers of the configuration tell: the instance that has made the backup begins when the others look for it, else the first peer does. For where nobody looks, nobody can join.
/// R3 Without peers a directory that holds a member of the backup's cluster tells: who has made the backup begins.
/// R4 Without either, the instance begins a cluster, as it would in an empty directory.
/// </summary>
/// <param name="First">Who begins the cluster, for a person.</param>
internal sealed record RestoreRole(bool Joins, string First)
{
    /// <summary>Throws <see cref="BackupException"/> when peers are configured, and nothing tells whether the instance is the first of them.</summary>
    /// <param name="said">True: it joins.</param>
    /// <param name="backup">Null: the rows come from a copy of a directory.</param>
    /// <param name="former">UUID of the instance whose directory it is, when that belonged to the backup's cluster.</param>
    /// <param name="self">As it is configured now; null: nobody has said with which configuration it will run.</param>
    /// <param name="members">As the backup's instances were configured, by UUID, as far as the backup tells.</param>
    public static RestoreRole Decide(bool? said, BackupManifest? backup, Guid? former, ConfiguredMember? self, IReadOnlyDictionary<Guid, ConfiguredMember> members)
    {
        BackedInstance? maker = backup?.Instances.FirstOrDefault(instance => instance.Name == backup.Instance), known = backup?.Instances.FirstOrDefault(instance => instance.Uuid == former);
        string first = backup is null ? "the copy" : $"instance {backup.Instance}";
        if (said is null && self?.Peers.Count > 0)
        {
            string? address = maker is null ? null : members.GetValueOrDefault(maker.Uuid)?.Address;
            bool isLookedFor = address is not null && (self.Peers.Contains(address) || (self.Address == address && members.Any(member => member.Key != maker!.Uuid && member.Value.Peers.Contains(address))));
            string begins = isLookedFor ? address! : self.Peers[0];
            if (self.Address is not null)
            {
                return new RestoreRole(self.Address != begins, isLookedFor ? first : $"the instance at {begins}, the first of the configured peers");
            }

            if (known is null)
            {
                throw new BackupException(
                    $"cannot decide which instance starts the restored cluster: the configuration lists peers ({string.Join(", ", self.Peers)}), but not this instance's own address (instance.iproto.advertise); use --first on one machine and --join on all others");
            }
        }

        return new RestoreRole(said ?? (known is not null && known != maker), first);
    }
}
