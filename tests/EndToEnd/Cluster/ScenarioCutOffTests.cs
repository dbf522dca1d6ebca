using System.Diagnostics;
using Npgsql;
using Xunit;

namespace Picodata.EndToEnd.Cluster;

/// <summary>A primary is cut off from the others, and its clients are not.</summary>
[Trait("peer", "ip")]
[Trait("speed", "long")]
public sealed class ScenarioCutOffTests : IDisposable
{
    /// <summary>A driver has gone on by then.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(20);

    private readonly TempDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    public async Task Clients_are_sent_away_and_the_administrator_hears_where_the_fault_may_be()
    {
        await using NamespaceNetwork network = await NamespaceNetwork.CreateAsync(["i1", "i2", "i3"]);
        await using ClusterProcesses cluster = await ClusterProcesses.StartAsync(
            directory.Sub("c"), 3, ClusterProcesses.Apart(3).Select(plan => plan with { Place = network.Places[plan.Name] }));
        await cluster.UntilWholeAsync(3);
        string cut = await cluster.PrimaryAsync();
        InstanceProcess old = cluster[cut];
        string[] others = [.. cluster.Names.Where(name => name != cut)];
        await old.ScalarAsync("CREATE TABLE rows (id INT PRIMARY KEY)");
        await using NpgsqlConnection writer = await old.OpenAsync(), idle = await old.OpenAsync();
        await new NpgsqlCommand("INSERT INTO rows VALUES (1)", writer).ExecuteNonQueryAsync();

        await network.PartitionAsync([[cut], others]);
        var watch = Stopwatch.StartNew();
        // how it ends is not known to anybody: the code says so, or the end of the session does
        string?[] codes = await Task.WhenAll(CodeAsync(writer, "INSERT INTO rows VALUES (2)"), CodeAsync(idle, "SELECT count(*) FROM rows"));
        Assert.Contains(codes[0], new[] { "57P01", "40001", "40003" });
        Assert.Contains(codes[1], new[] { "57P01", "40001" });
        Assert.True(watch.Elapsed < Limit, $"sessions ended after {watch.Elapsed}");
        watch.Restart();
        // whoever comes while the sessions end is treated as they are
        await cluster.UntilAsync("new clients are sent away", async () => (await Assert.ThrowsAsync<PostgresException>(() => old.ScalarAsync("SELECT 1"))).SqlState == "57P03", TimeSpan.FromSeconds(5));

        // a driver with several hosts
        string hosts = string.Join(',', new[] { old }.Concat(others.Select(name => cluster[name])).Select(instance => $"{instance.Host}:{instance.PgPort}"));
        await using (var anywhere = new NpgsqlConnection(new NpgsqlConnectionStringBuilder(old.ConnectionString) { Host = hosts }.ConnectionString))
        {
            await anywhere.OpenAsync();
            await new NpgsqlCommand("INSERT INTO rows VALUES (3)", anywhere).ExecuteNonQueryAsync();
        }

        string status = await cluster.StatusAsync(cut);
        Assert.Contains("THE FAULT MAY BE ON THIS SIDE", status, StringComparison.Ordinal);
        Assert.DoesNotContain("survives", status, StringComparison.Ordinal);
        // there, for from here everybody answers
        (_, string plan, _) = await Peer.RunAsync("ip", ["netns", "exec", network.Places[cut].Namespace, InstanceProcess.Program, "recover", "--plan", "--peer", old.IprotoAddress]);
        int warned = plan.IndexOf("THE FAULT MAY BE ON THIS SIDE", StringComparison.Ordinal), offered = plan.IndexOf(" STEPS", StringComparison.Ordinal);
        Assert.True(warned >= 0 && warned < offered, plan);

        await network.HealAsync();
        await cluster.UntilWholeAsync(3);
        Assert.DoesNotContain("FAULT", await cluster.StatusAsync(cut), StringComparison.Ordinal);
        Assert.Equal(2L, await ScenarioCluster.PatientlyAsync(old, "SELECT count(*) FROM rows WHERE id IN (1, 3)"));
    }

    private static async Task<string?> CodeAsync(NpgsqlConnection connection, string sql)
    {
        try
        {
            await using var command = new NpgsqlCommand(sql, connection) { CommandTimeout = 120 };
            await command.ExecuteScalarAsync();
            return null;
        }
        catch (PostgresException ended)
        {
            return ended.SqlState;
        }
    }
}
