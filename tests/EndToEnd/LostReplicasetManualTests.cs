using Xunit;

namespace Picodata.EndToEnd;

/// <summary>Every command of docs/operate/lost-replicaset.md, as it stands there.</summary>
[Trait("speed", "long")]
public sealed class LostReplicasetManualTests : IDisposable
{
    private const string Plan = "Read the plan", Execution = "Carry it out", GivingUp = "Without a backup";
    private const string Rows = "SELECT count(*) FROM accounts";

    private static readonly ManualPage Page = ManualPage.Read("docs/operate/lost-replicaset.md");

    private readonly ManualCluster cluster = new() { Names = { ["settle r3"] = "settle default_3" } };

    [Fact]
    public void Every_heading_with_commands_has_its_test() => Assert.Equal([Plan, Execution, GivingUp], Page.Headings);

    [Fact]
    public async Task The_lost_rows_come_from_backup_and_archive()
    {
        await cluster.BeginAsync(3);
        await cluster.UntilAllVoteAsync();
        await cluster.Home.ScalarAsync("BACKUP");
        await cluster.Home.ScalarAsync("UPDATE accounts SET balance = 7");
        await cluster.UntilArchivedAsync();
        cluster.Machines[2].Kill();
        Assert.Contains("Nothing was changed", await cluster.SayAsync(Assert.Single(Page.Under(Plan))));
        await cluster.SayAsync(Assert.Single(Page.Under(Execution)));
        Assert.Equal(100L, await cluster.Home.ScalarAsync($"{Rows} WHERE balance = 7"));
    }

    [Fact]
    public async Task Giving_up_keeps_the_rows_of_the_other_replicasets()
    {
        await cluster.BeginAsync(3);
        await cluster.UntilAllVoteAsync();
        object? kept = await cluster.Home.ScalarAsync(
            $"{Rows} a JOIN _pico_bucket b ON a.bucket_id BETWEEN b.bucket_id_start AND b.bucket_id_end "
            + "WHERE b.current_replicaset_name <> 'default_3'");
        Assert.InRange((long)kept!, 1, 99);
        cluster.Machines[2].Kill();
        Queue<string> commands = Page.Under(GivingUp);
        Assert.Contains("Nothing was changed", await cluster.SayAsync(commands.Dequeue()));
        await cluster.SayAsync(commands.Dequeue());
        Assert.Equal(kept, await cluster.Home.ScalarAsync(Rows));
        Assert.Empty(commands);
    }

    [Fact]
    public async Task A_cluster_of_one_replicaset_refuses_every_command()
    {
        await cluster.BeginAsync(1);
        foreach (string command in Page.Headings.SelectMany(Page.Under))
        {
            Assert.Contains("default_3", await cluster.SayAsync(command, expected: 1));
        }

        Assert.Equal(100L, await cluster.Home.ScalarAsync(Rows));
    }

    public void Dispose() => cluster.Dispose();
}
