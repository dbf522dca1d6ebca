using Picodata.Cluster;
using Picodata.Peers;
using Xunit;

namespace Picodata.ClusterUnit.Raft;

/// <summary>A leader commits a change of the voters, and stops leading before another voter has heard of the commit.</summary>
public sealed class MissedVoterChangeTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_newcomer_that_missed_its_admission_votes(bool catchesUpBySnapshot)
    {
        await using var cluster = new CatalogCluster();
        ReplicatedCatalog founder = await cluster.StartAsync("a", CatalogStart.Found);
        await CommitAsync(founder, "before");
        if (catchesUpBySnapshot)
        {
            await cluster.StopAsync("a");
            founder = await cluster.StartAsync("a", CatalogStart.FoundAgain);
        }

        ReplicatedCatalog newcomer = await cluster.StartAsync("b", CatalogStart.Resume, "a");
        cluster.LosesRequests = (from, _) => from == "a" && founder.Voters.Contains("b") && !newcomer.IsVoter;
        await cluster.SetVotersAsync(["a", "b"]);

        await CommitAsync(newcomer, "after");
        Assert.True(newcomer.IsVoter);
    }

    [Fact]
    public async Task A_voter_that_missed_an_admission_elects_a_leader_with_the_newcomer()
    {
        await using var cluster = new CatalogCluster();
        foreach (string name in new[] { "a", "b", "c" })
        {
            // The seeds stand in for the addresses in a real cluster's catalog.
            await cluster.StartAsync(name, name == "a" ? CatalogStart.Found : CatalogStart.Resume, "a", "b", "c");
        }

        await cluster.SetVotersAsync(["a", "b"]);
        ReplicatedCatalog leader = await cluster.LeaderAsync();
        (string leading, string following) = leader == cluster["a"] ? ("a", "b") : ("b", "a");
        cluster.LosesRequests = (from, to) => (from, to) == (leading, following) && leader.Voters.Contains("c");
        await cluster.SetVotersAsync(["a", "b", "c"]);
        await Poll.UntilAsync(() => cluster["c"].IsVoter, "c votes");
        await cluster.StopAsync(leading);

        await CommitAsync(cluster[following], "after");
        Assert.Equal<string>(["a", "b", "c"], cluster[following].Voters);
    }

    [Fact]
    public async Task Voters_that_missed_their_removal_name_the_newest_voters_while_there_is_no_leader()
    {
        await using var cluster = new CatalogCluster();
        await cluster.FoundAsync(voters: 3, instances: 5);
        await cluster.StopAsync("a");
        await cluster.SetVotersAsync(["b", "c", "d"]);
        await cluster.StopAsync("b");
        await cluster.SetVotersAsync(["c", "d", "e"]);
        await Poll.UntilAsync(() => cluster["c"].Voters.SequenceEqual(["c", "d", "e"]), "c knows the last change");
        await cluster.StopAsync("d");
        await cluster.StopAsync("e");
        await Poll.UntilAsync(() => cluster["c"].LeaderAddress is null, "c has no leader");

        ReplicatedCatalog[] removed =
            [await cluster.StartAsync("a", CatalogStart.Resume, "c"), await cluster.StartAsync("b", CatalogStart.Resume, "c")];
        await Poll.UntilAsync(() => removed.All(one => one.Voters.SequenceEqual(["c", "d", "e"])), "a and b name the newest voters");

        // All three voters that a knows answer, but the other two do not count it. Longer election timeouts would not help.
        Assert.False(await removed[0].CanElectAsync(default));

        await cluster.StartAsync("d", CatalogStart.Resume, "c");
        await Poll.UntilAsync(() => cluster["c"].CanElectAsync(default), "c has a majority with d");
        await cluster.SetVotersAsync(["a", "c", "d"]);
        await CommitAsync(removed[0], "after");
        await Poll.UntilAsync(() => removed.All(one => one.Voters.SequenceEqual(["a", "c", "d"])), "a votes again");
    }

    [Fact]
    public async Task The_leader_of_two_voters_can_be_removed()
    {
        await using var cluster = new CatalogCluster();
        await cluster.FoundAsync(voters: 2, instances: 2);
        string remaining = await cluster.LeaderAsync() == cluster["a"] ? "b" : "a";
        await cluster.SetVotersAsync([remaining]);

        await CommitAsync(cluster[remaining], "after");
        Assert.Equal<string>([remaining], cluster[remaining].Voters);
    }

    [Fact]
    public async Task Only_a_newer_set_that_contains_the_voter_is_adopted()
    {
        await using var group = new VoterGroup();
        RaftEndPoint self = new(Guid.NewGuid(), "a"), b = new(Guid.NewGuid(), "b"), c = new(Guid.NewGuid(), "c");
        RaftVoter voter = (await group.StartAsync(self, group.NewDirectory(), found: false)).Voter;

        Assert.True(await voter.AdoptAsync(new VoterSet([self, b], 0), default));
        Assert.False(await voter.AdoptAsync(new VoterSet([self, c], 0), default));
        Assert.True(await voter.AdoptAsync(new VoterSet([self, c], 9), default));
        Assert.False(await voter.AdoptAsync(new VoterSet([self, b, c], 8), default));
        Assert.False(await voter.AdoptAsync(new VoterSet([b, c], 10), default));

        await Poll.UntilAsync(() => voter.Members.SequenceEqual([self, c]), "the adopted set is in force");

        Assert.False(await voter.AdoptAsync(new VoterSet([b], 9), default));
        Assert.Equal<RaftEndPoint>([b, c], voter.NewestMembers);
        Assert.True(await voter.AdoptAsync(new VoterSet([self, b, c], 11), default));
        await Poll.UntilAsync(() => voter.NewestMembers.SequenceEqual([self, b, c]), "the voter is admitted again");
    }

    private static async Task CommitAsync(ReplicatedCatalog at, string key) =>
        Assert.True((await at.ProposeAsync(RaftVoterTests.Put(key), default)).IsApplied);
}
