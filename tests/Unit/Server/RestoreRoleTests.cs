using Picodata.Backup;
using Picodata.Server;
using Xunit;

namespace Picodata.Unit.Server;

/// <summary>The same command on every machine brings one cluster back: exactly one instance begins it, and the others can find that one.</summary>
public sealed class RestoreRoleTests
{
    private static readonly string[] Names = ["i1", "i2", "i3"];

    /// <summary>How people write their peers; "i1" stands for an address.</summary>
    public static TheoryData<string, string[]> Conventions() => new()
    {
        { "all name the first", ["i1", "i1", "i1"] },
        { "all name all", ["i1,i2,i3", "i1,i2,i3", "i1,i2,i3"] },
        { "each names the others", ["i2,i3", "i1,i3", "i1,i2"] },
        { "all name two of three", ["i2,i3", "i2,i3", "i2,i3"] },
    };

    [Theory]
    [MemberData(nameof(Conventions))]
    public void One_begins_and_all_others_look_for_it(string convention, string[] peers)
    {
        Assert.NotEmpty(convention);
        Dictionary<Guid, ConfiguredMember> members = Names.Select((name, i) => (Uuid: UuidOf(name), Member: Member(name, peers[i]))).ToDictionary(pair => pair.Uuid, pair => pair.Member);
        foreach (string maker in Names)
        {
            // the machines may be new, or hold the instances still, in any mixture; old configurations may not be readable
            for (int lost = 0; lost < 16; lost++)
            {
                bool hasConfigurations = lost < 8;
                RestoreRole[] roles =
                [
                    .. Names.Select((name, i) => RestoreRole.Decide(null, BackupBy(maker), (lost & (1 << i)) == 0 ? UuidOf(name) : null, members[UuidOf(name)], hasConfigurations ? members : [])),
                ];
                int first = Array.FindIndex(roles, role => !role.Joins);
                if (first < 0)
                {
                    // nobody can be told from the peers alone: then all wait, and none begins a second cluster
                    Assert.False(hasConfigurations);
                    continue;
                }
                Assert.Single(roles, role => !role.Joins);
                Assert.All(Names.Where((_, i) => i != first), other => Assert.Contains($"{Names[first]}:3301", members[UuidOf(other)].Peers));
            }
        }
    }

    [Fact]
    public void Without_peers_the_directory_tells_and_without_that_a_cluster_begins()
    {
        Assert.Equal([false, true, true], Names.Select(name => RestoreRole.Decide(null, BackupBy("i1"), UuidOf(name), null, new Dictionary<Guid, ConfiguredMember>()).Joins));
        Assert.False(RestoreRole.Decide(null, BackupBy("i1"), null, null, new Dictionary<Guid, ConfiguredMember>()).Joins);
        Assert.False(RestoreRole.Decide(null, BackupBy("i1"), null, new ConfiguredMember(null, null, []), new Dictionary<Guid, ConfiguredMember>()).Joins);
    }

    [Fact]
    public void What_was_said_counts_and_is_asked_for_where_nothing_tells()
    {
        var nameless = new ConfiguredMember(null, null, ["i1:3301"]);
        Assert.Contains("--first", Assert.Throws<BackupException>(() => RestoreRole.Decide(null, BackupBy("i1"), null, nameless, new Dictionary<Guid, ConfiguredMember>())).Message, StringComparison.Ordinal);
        Assert.True(RestoreRole.Decide(true, BackupBy("i1"), UuidOf("i1"), Member("i1", "i1"), new Dictionary<Guid, ConfiguredMember>()).Joins);
        Assert.False(RestoreRole.Decide(false, BackupBy("i1"), UuidOf("i2"), Member("i2", "i1"), new Dictionary<Guid, ConfiguredMember>()).Joins);
    }

    [Fact]
    public void A_configuration_of_a_backup_tells_address_and_peers()
    {
        ConfiguredMember found = ConfiguredMember.Parse("cluster:\n  name: \"demo\"\ninstance:\n  name: \"i1\"\n  peer: \"localhost:3301, admin@I2:3301\"\n  iproto:\n    listen: \"0.0.0.0:3301\"\n    advertise: \"i1:3301\"\n")!;
        Assert.Equal(("i1", "i1:3301", "127.0.0.1:3301 i2:3301"), (found.Name, found.Address, string.Join(' ', found.Peers)));
        Assert.Null(ConfiguredMember.Parse("instance: ["));
        Assert.Null(ConfiguredMember.Parse("instance:\n  iproto:\n    listen: \"0.0.0.0:3301\"\n")!.Address);
    }

    [Theory]
    [InlineData("\"User Order\"", "User Order")]
    [InlineData("User Order", "User Order")]
    [InlineData("public.test", "test")]
    [InlineData("Public.\"User Order\"", "User Order")]
    [InlineData("\"public\".test", "test")]
    [InlineData("TEST", "test")]
    [InlineData("Test", "Test")]
    [InlineData("public.odd", "public.odd")]
    [InlineData("\"say \"\"hi\"\"\"", "say \"hi\"")]
    [InlineData("App.Test", "app.test")]
    [InlineData("picodata.app.\"test\"", "app.test")]
    [InlineData("shop.public.\"User Order\"", "shop.public.\"User Order\"")]
    [InlineData("other.test", null)]
    [InlineData("missing", null)]
    public void A_table_is_found_as_people_type_it(string typed, string? table)
    {
        string[] tables = ["User Order", "test", "Test", "odd", "public.odd", "app.test", "shop.public.\"User Order\"", "say \"hi\""];
        Assert.Equal(table, new TypedTable(typed, null).Meanings.FirstOrDefault(tables.Contains));
        Assert.Equal("as it was", new TypedTable("test", "\"as it was\"").NewName(new TableName("test")).Name);
    }

    private static Guid UuidOf(string name) => new(name[1], 0, 0, 0, 0, 0, 0, 0, 0, 0, 0);

    private static ConfiguredMember Member(string name, string peers) => new(null, $"{name}:3301", [.. peers.Split(',').Select(peer => $"{peer}:3301")]);

    private static BackupManifest BackupBy(string maker) => new()
    {
        Name = "20261217T070000",
        Version = "1",
        Moment = DateTimeOffset.UnixEpoch,
        ClusterName = "demo",
        ClusterUuid = Guid.Empty,
        Instance = maker,
        Replicaset = "r",
        Instances = [.. Names.Select(name => new BackedInstance(name, UuidOf(name), "r", "default", $"{name}.yaml"))],
    };
}
