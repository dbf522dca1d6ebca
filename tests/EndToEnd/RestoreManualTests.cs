using System.Globalization;
using Npgsql;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>
/// Every command of docs/operate/restore-objects.md and docs/operate/directory-copies.md, on one replicaset and on several.
/// </summary>
[Trait("speed", "long")]
public sealed class RestoreManualTests : IDisposable
{
    private const string Rows = "SELECT count(*) FROM accounts";

    private static readonly ManualPage Objects = ManualPage.Read("docs/operate/restore-objects.md"),
        Copies = ManualPage.Read("docs/operate/directory-copies.md");

    private readonly ManualCluster cluster = new();

    public static TheoryData<int> Replicasets => [1, 2];

    public void Dispose() => cluster.Dispose();

    [Fact]
    public void Every_heading_with_commands_has_its_test()
    {
        Assert.Equal(["", "Undoing a DROP", "A cluster that is larger than one machine"], Objects.Headings);
        Assert.Equal(["", "The configuration", "The program"], Copies.Headings);
    }

    [Theory]
    [MemberData(nameof(Replicasets))]
    public async Task A_table_a_schema_and_a_database(int replicasets)
    {
        const string Fill = "(id int PRIMARY KEY); INSERT INTO items SELECT generate_series(1, 50)";
        await cluster.BeginAsync(replicasets);
        InstanceProcess home = cluster.Home;
        await home.ScalarAsync($"CREATE SCHEMA app; SET search_path = app; CREATE TABLE items {Fill}");
        await home.ScalarAsync("CREATE DATABASE shop");
        await InShopAsync($"CREATE TABLE items {Fill}");
        await home.ScalarAsync("BACKUP");
        await cluster.UntilArchivedAsync();
        cluster.Names["2026-12-17T10:15:00Z"] = DateTimeOffset.UtcNow.ToString("yyyy-MM-ddTHH:mm:ss.fffZ", CultureInfo.InvariantCulture);
        await home.ScalarAsync("DROP DATABASE shop WITH (FORCE)");
        await home.ScalarAsync("DELETE FROM accounts; DELETE FROM app.items");
        await cluster.UntilArchivedAsync();

        Assert.Contains("shop", await cluster.SayAsync(Assert.Single(Objects.Under("Undoing a DROP"))));
        foreach (string command in Objects.Under(""))
        {
            await cluster.SayAsync(command);
        }

        Assert.Equal(100L, await home.ScalarAsync("SELECT count(*) FROM accounts_before"));
        Assert.Equal(50L, await home.ScalarAsync("SELECT count(*) FROM app_copy.items"));
        Assert.Equal(50L, await InShopAsync("SELECT count(*) FROM items"));
    }

    [Theory]
    [MemberData(nameof(Replicasets))]
    public async Task Rows_come_later(int replicasets)
    {
        await cluster.BeginAsync(replicasets);
        cluster.Names["20261217T020000"] = (string)(await cluster.Home.ScalarAsync("BACKUP"))!;
        await cluster.StopAllAsync();
        cluster.Machines.ForEach(machine => Directory.Delete(machine.Directory, recursive: true));
        Queue<string> commands = Objects.Under("A cluster that is larger than one machine");
        await cluster.SayEverywhereAsync(commands.Dequeue());
        await cluster.StartAllAsync();
        await cluster.SayAsync(Assert.Single(commands));
        Assert.Equal(100L, await cluster.Machines[^1].ScalarAsync(Rows));
    }

    /// <summary>One directory of a sharded cluster is refused, as the page says.</summary>
    [Theory]
    [MemberData(nameof(Replicasets))]
    public async Task A_copy_of_a_directory(int replicasets)
    {
        await cluster.BeginAsync(replicasets);
        await cluster.Home.ScalarAsync("ALTER SYSTEM SET backup_include_program = true");
        await Poll.UntilAsync(() => Task.FromResult(File.Exists(Path.Combine(cluster.Home.Directory, "program.tar.gz"))), pauseMs: 200);
        Queue<string> commands = Copies.Under("");
        await cluster.SayAsync(commands.Dequeue());
        string run = commands.Dequeue(), copy = cluster.Directory.Sub("copy");
        await cluster.SayAsync(Assert.Single(commands), expected: replicasets == 1 ? 0 : 1);
        commands = Copies.Under("The program");
        await cluster.SayAsync(commands.Dequeue());
        Assert.Equal($"program/{run}", Assert.Single(commands));

        using InstanceProcess copied = InstanceProcess.Planned(copy, []);
        copied.Server = cluster.Directory.Sub("program/picodata");
        if (replicasets > 1)
        {
            Assert.Contains("lacks those on default_2", (await copied.RefusesAsync()).Output);
            return;
        }

        await copied.StartAgainAsync();
        Assert.Equal(100L, await copied.ScalarAsync(Rows));
        using InstanceProcess restored = await InstanceProcess.StartAsync(cluster.Directory.Sub("new"));
        Assert.Equal(100L, await restored.ScalarAsync(Rows));
    }

    /// <summary>In a cluster, the instance then waits until the operator accepts that the copy may be old.</summary>
    [Theory]
    [MemberData(nameof(Replicasets))]
    public async Task A_copy_replaces_a_lost_machine(int replicasets)
    {
        await cluster.BeginAsync(replicasets);
        await cluster.UntilArchivedAsync();
        await cluster.SayAsync(Copies.Under("").Dequeue());
        cluster.Home.Kill();
        Directory.Delete(cluster.Home.Directory, recursive: true);
        string config = cluster.Names["/etc/picodata/i1.yaml"] = cluster.Directory.Sub("replacement.yaml");
        Queue<string> commands = Copies.Under("The configuration");
        await cluster.SayAsync(commands.Dequeue());
        Assert.Equal("picodata run --config /etc/picodata/i1.yaml --instance-dir copy", Assert.Single(commands));

        File.Copy(cluster.Home.Directory + ".ports", cluster.Directory.Sub("copy.ports"));
        using InstanceProcess replacement = InstanceProcess.Planned(cluster.Directory.Sub("copy"), ["--config", config]);
        replacement.Launch();
        if (replicasets > 1)
        {
            string plan = "";
            await Poll.UntilAsync(
                async () => (plan = (await cluster.TryAsync("picodata recover --peer i1:3301")).Output).Contains("To do this: "),
                pauseMs: 200);
            await cluster.SayAsync(plan.Split("To do this: ")[1].Trim());
            await cluster.Machines[1].UntilReadyAsync();
        }

        await replacement.UntilReadyAsync();
        Assert.Equal(100L, await replacement.ScalarAsync(Rows));
    }

    private async Task<object?> InShopAsync(string sql)
    {
        await using var connection = new NpgsqlConnection($"{cluster.Home.ConnectionString};Database=shop");
        await connection.OpenAsync();
        await using var command = new NpgsqlCommand(sql, connection);
        return await command.ExecuteScalarAsync();
    }
}
