using Picodata.Cluster;
using Picodata.Core;
using Xunit;

namespace Picodata.ClusterUnit;

/// <summary>S1-S8 of <see cref="RescueRules"/>.</summary>
public sealed class RescueRulesTests
{
    private static readonly Guid New = new("22222222-2222-4222-8222-222222222222");

    private readonly ClusterBuilder builder = new();

    public RescueRulesTests()
    {
        builder.Online(builder.Join(1), builder.Join(2), builder.Join(3)).Reign("default_1", 4, "default_1_1", "default_1_2").Reign("default_2", 2, "default_2_1");
    }

    [Fact]
    public void The_rescued_one_is_alone_under_a_new_uuid_and_rules()
    {
        ClusterModel anew = ClusterModel.From(Rescue("default_1_2", isNamed: false).Image);
        Assert.Equal(New, anew.ClusterUuid);
        Assert.Equal(builder.Model.Image.Index + 1, anew.Image.Index);
        Assert.Equal(["default_1_2"], anew.Instances.Values.Where(row => !row.IsExpelled).Select(row => row.Name));
        ReignRow reign = Assert.Single(anew.Reigns.Values);
        Assert.Equal(("default_1", 4L, "default_1_2"), (reign.Replicaset, reign.Term, reign.Primary));
        Assert.Equal(["default_1_2"], reign.InSync);
        Assert.True(reign.Epoch > builder.Model.Reigns["default_1"].Epoch);
        Assert.Equal(ReplicasetState.Expelled, anew.Replicasets["default_2"].State);
        Assert.Equal(["here:1"], anew.Addresses.Select(row => row.Address));
        Assert.Equal(ClusterBuilder.ClusterUuid.ToString("D"), anew.TextProperty(RescueRules.FormerUuidsKey));
    }

    [Fact]
    public void Who_holds_no_rows_is_refused_and_who_was_not_in_sync_unless_the_lost_cluster_is_named()
    {
        Assert.Contains("holds no rows", Assert.Throws<PeerException>(() => Rescue("default_2_1", isNamed: true)).Message);
        builder.Reign("default_1", 5, "default_1_1");
        Assert.Contains("was not in sync", Assert.Throws<PeerException>(() => Rescue("default_1_2", isNamed: false)).Message);
        Assert.Contains("acknowledged rows may be missing", Assert.Single(Rescue("default_1_2", isNamed: true).Warnings));
    }

    [Fact]
    public void Rows_of_spread_tables_that_others_hold_are_missed_only_by_a_word_of_the_operator()
    {
        Assert.Contains("those on default_2 (default_2_1 (host:3303)) are not in this directory", Assert.Throws<PeerException>(() => Rescue("default_1_2", isNamed: false, "default_2")).Message);
        builder.Apply(new ProposalBuilder(builder.Model).PutProperty(ClusterModel.RowsKey("default_2"), 1));
        Rescue rescue = Rescue("default_1_2", isNamed: true, "default_2");
        Assert.Contains("statements that need them fail", Assert.Single(rescue.Warnings));
        Assert.Empty(ClusterModel.From(rescue.Image).OtherHolders);
    }

    [Fact]
    public void A_member_of_another_replicaset_comes_along_when_it_is_kept()
    {
        InstanceRow self = builder.Model.Instances["default_1_2"], other = builder.Model.Instances["default_2_1"];
        builder.Reign("default_2", 7, "default_2_9");
        Rescue rescue = RescueRules.Decide(builder.Model, self, false, New, [], DateTimeOffset.UnixEpoch, ["default_2"], ["default_2_1"]);
        ClusterModel anew = ClusterModel.From(rescue.Image);
        Assert.Empty(rescue.Warnings);
        Assert.Equal(StateVariant.Offline, anew.Instances["default_2_1"].TargetState.Variant);
        Assert.Equal("default_2_1", Assert.Single(anew.Reigns["default_2"].InSync));
        Assert.NotNull(anew.AddressOf(other));
        Assert.True(RescueRules.TakesOver(anew, ClusterBuilder.ClusterUuid, other.Uuid, New));
        Assert.False(RescueRules.TakesOver(anew, ClusterBuilder.ClusterUuid, builder.Model.Instances["default_1_1"].Uuid, New));
        Assert.False(RescueRules.TakesOver(anew, New, other.Uuid, New));
    }

    [Fact]
    public void Only_the_directories_that_were_there_go_over_and_a_second_copy_of_one_does_not()
    {
        InstanceRow self = builder.Model.Instances["default_1_2"], partner = builder.Model.Instances["default_1_1"];
        Guid place = ClusterBuilder.Uuid(77);
        Rescue rescue = RescueRules.Decide(
            builder.Model, self, true, New, [], DateTimeOffset.UnixEpoch, [], ["default_2_1", "default_1_1"], [RescueRules.PlaceOf(builder.Model.Instances["default_2_1"].Uuid, New), RescueRules.PlaceOf(partner.Uuid, place)]);
        ClusterModel anew = ClusterModel.From(rescue.Image);
        Assert.Equal(["default_1_2"], anew.Reigns["default_1"].InSync);
        Assert.Equal(["default_1_1", "default_1_2"], anew.MembersOf("default_1").Select(row => row.Name));
        Assert.True(RescueRules.TakesOver(anew, ClusterBuilder.ClusterUuid, partner.Uuid, place));
        Assert.False(RescueRules.TakesOver(anew, ClusterBuilder.ClusterUuid, partner.Uuid, New));
    }

    [Fact]
    public void A_copy_whose_original_runs_gives_nothing_up()
    {
        InstanceRow self = builder.Model.Instances["default_1_2"];
        ClusterModel beside = ClusterModel.From(RescueRules.Decide(builder.Model, self, false, New, [], DateTimeOffset.UnixEpoch, isBeside: true).Image);
        Assert.Equal(New, beside.ClusterUuid);
        Assert.False(RescueRules.Continues(beside, ClusterBuilder.ClusterUuid));
        Assert.False(RescueRules.TakesOver(beside, ClusterBuilder.ClusterUuid, self.Uuid, New));
    }

    [Fact]
    public void An_order_that_was_carried_out_is_not_carried_out_again()
    {
        Assert.Null(RescueRules.WhyDone(builder.Model, builder.Model.Instances["default_1_2"], null));
        Assert.Null(RescueRules.WhyDone(builder.Model, builder.Model.Instances["default_1_2"], ClusterBuilder.ClusterUuid));
        ClusterModel anew = ClusterModel.From(Rescue("default_1_2", isNamed: false).Image);
        Assert.NotNull(RescueRules.WhyDone(anew, anew.Instances["default_1_2"], null));
        Assert.NotNull(RescueRules.WhyDone(anew, anew.Instances["default_1_2"], ClusterBuilder.ClusterUuid));
        Assert.Null(RescueRules.WhyDone(anew, anew.Instances["default_1_2"], New));
    }

    private Rescue Rescue(string name, bool isNamed, params string[] elsewhere)
    {
        InstanceRow self = builder.Model.Instances[name];
        return RescueRules.Decide(builder.Model, self, isNamed, New, [new PeerAddressRow(self.RaftId, "here:1", "iproto")], DateTimeOffset.UnixEpoch, elsewhere);
    }
}
