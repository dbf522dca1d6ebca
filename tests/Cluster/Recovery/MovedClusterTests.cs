using Picodata.Cluster;
using Picodata.Replication;
using Xunit;

namespace Picodata.ClusterUnit;

/// <summary>W1-W3 of <see cref="MovedCluster"/>.</summary>
public sealed class MovedClusterTests
{
    private readonly ClusterBuilder builder = new();

    public MovedClusterTests()
    {
        builder.Online(builder.Join(1), builder.Join(2), builder.Join(3)).Reign("default_1", 4, "default_1_1", "default_1_2").Reign("default_2", 2, "default_2_1");
        foreach (InstanceRow row in builder.Model.Instances.Values.ToArray())
        {
            builder.Apply(new ProposalBuilder(builder.Model).PutProcess(row.Uuid, Guid.NewGuid(), 5));
        }
    }

    [Fact]
    public void All_that_were_stopped_cleanly_go_on_with_the_homes_newest_in_front()
    {
        RecoveryVoice[] voices = [Voice("default_2_1", 2, 500), Voice("default_1_1", 4, 80), Voice("default_1_2", 4, 90)];
        foreach (RecoveryVoice[] order in new[] { voices, [.. voices.Reverse()] })
        {
            MovedCluster moved = MovedCluster.Look(order)!;
            Assert.Equal("", moved.Lack);
            Assert.Equal("default_1_2", moved.Begins!.Name);
            Assert.Equal(["default_2_1", "default_1_1"], moved.Kept.Select(sight => sight.Name));
        }
    }

    [Fact]
    public void Who_is_not_in_sync_does_not_begin_however_long_its_log_is()
    {
        builder.Reign("default_1", 5, "default_1_1");
        Assert.Equal("default_1_1", MovedCluster.Look([Voice("default_2_1", 2, 500), Voice("default_1_1", 4, 80), Voice("default_1_2", 4, 90)])!.Begins!.Name);
    }

    [Theory]
    [InlineData("missing", "default_1_2 does not answer at host:3302")]
    [InlineData("killed", "default_1_2 was killed, or copied while it ran")]
    [InlineData("stayed", "default_1_2 still runs in its original directory")]
    [InlineData("went on", "default_1_2 was started again after it was copied")]
    public void Whatever_may_have_gone_on_elsewhere_hinders_it_and_is_named(string what, string lack)
    {
        RecoveryVoice other = Voice("default_1_2", 4, 90, boot: what switch { "killed" => null, "went on" => 4, _ => 5 });
        other = what switch
        {
            "missing" => other with { Sight = null, Silence = "connection refused" },
            "stayed" => other with { Sight = other.Sight! with { AreRowsOld = false, HasVote = true } },
            _ => other,
        };
        MovedCluster moved = MovedCluster.Look([Voice("default_2_1", 2, 500), Voice("default_1_1", 4, 80), other])!;
        Assert.Null(moved.Begins);
        Assert.Contains(lack, moved.Lack);
    }

    private RecoveryVoice Voice(string name, long term, long lsn, long? boot = 5)
    {
        InstanceRow row = builder.Model.Instances[name];
        var sight = new RecoverySight(name, row.Uuid, builder.Model.Image, ["host:3301", "host:3302"], false, new ReplicaPosition(term, lsn), null)
        {
            HasVote = false,
            AreRowsOld = true,
            Place = row.Uuid,
            StoppedInBoot = boot,
        };
        return new RecoveryVoice(builder.Model.AddressOf(row)!, RecoverySight.Decode(sight.Encode()), null);
    }
}
