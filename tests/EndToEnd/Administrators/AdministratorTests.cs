using Picodata.Harness.Administrators;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd.Administrators;

/// <summary>The same random sequences as on modelled disks (tests/Unit/Administrators), with the built program and the real tools.</summary>
public sealed class AdministratorTests
{
    public static TheoryData<int> Seeds => [.. Trials.Seeds(Soak.Count(300, brief: 1))];

    /// <summary>
    /// All sequences take many hours, so each is a test of its own and <c>test all</c> can resume between them.
    /// One sequence can take more than eight minutes, which is too long for a slice.
    /// </summary>
    [Theory]
    [MemberData(nameof(Seeds))]
    [Trait("speed", "long")]
    [Trait("slice", "never")]
    [Trait("peer", "rsync")]
    public async Task Every_end_is_whole_or_refused_with_a_remedy_that_works(int seed)
    {
        var trials = new Trials(sequence => new ProcessMachines(sequence.ReplicationFactor));
        await trials.RunAsync([seed]);
        TestContext.Current.TestOutputHelper?.WriteLine(trials.Summary);
        Assert.True(trials.Failures.Count == 0, trials.Summary);
    }

    [Theory]
    [Trait("speed", "long")]
    [InlineData(0, "run alone", false)]
    [InlineData(1, "join it", true)]
    public async Task Rows_restored_beside_a_living_cluster_are_refused_with_remedies_that_work(int choice, string remedy, bool joins)
    {
        // No instance has a reason to wait in these steps, so a slow one must not count as waiting.
        TimeSpan patience = TimeSpan.FromMinutes(2);
        await using var machines = new ProcessMachines(replicationFactor: 3) { StartPatience = patience, LookPatience = patience };
        var who = new Administrator(machines, new Choosing(choice));
        foreach (string directory in (string[])["i1", "i2", "i3"])
        {
            await who.StartAsync(directory);
        }

        await who.WriteAsync("i1", 5);
        foreach (Step step in (Step[])[new BackUp("i1"), new End("i3", IsKill: false), new Restore("i3", ArchiveChoice.None)])
        {
            Assert.True(await who.DoAsync(step), $"{step} does not fit after:\n{string.Join('\n', who.Diary)}");
        }

        await who.FinishAsync();

        Assert.True(who.Refusals.Contains($"restored beside a cluster: {remedy}"), string.Join('\n', who.Diary));
        Assert.True(who.Serves("i3"), string.Join('\n', who.Diary));
        Assert.Equal(joins, (await machines.ReadAsync("i1"))!.Cluster == (await machines.ReadAsync("i3"))!.Cluster);
    }

    [Fact]
    [Trait("speed", "long")]
    [Trait("slice", "never")]
    public async Task An_original_is_sent_to_the_stopped_copy_that_has_its_vote()
    {
        await using var machines = new ProcessMachines(replicationFactor: 3) { StartPatience = TimeSpan.FromMinutes(2) };
        var who = new Administrator(machines, new Choosing(0));
        foreach (string directory in (string[])["i1", "i2", "i3"])
        {
            await who.StartAsync(directory);
        }

        await who.WriteAsync("i1", 5);
        await who.EndAsync("i3", isKill: false);
        await who.CopyAsync("i3", "copy1", CopyTool.Cp, clears: false);
        await who.StartAsync("copy1");

        // The original is refused, and learns the copy's address.
        await who.StartAsync("i3");
        await who.EndAsync("copy1", isKill: false);
        await who.EndAsync("i2", isKill: true);
        await who.StartAsync("i3");

        Assert.True(who.Refusals.Contains("no leader for a move: start the copy"), string.Join('\n', who.Diary));
        Assert.True(who.Serves("copy1") && who.Serves("i1"), string.Join('\n', who.Diary));
    }

    /// <summary>Takes the same one of the offered remedies each time.</summary>
    private sealed class Choosing(int choice) : Random
    {
        public override int Next(int maxValue) => Math.Min(choice, maxValue - 1);
    }
}
