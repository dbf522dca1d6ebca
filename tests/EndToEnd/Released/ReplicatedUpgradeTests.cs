using Npgsql;
using Picodata.EndToEnd.Cluster;
using Xunit;

namespace Picodata.EndToEnd.Released;

/// <summary>
/// Three replicasets of 114953f, of two instances each, are upgraded under load by docs/operate/upgrade.md. So each version is the replica
/// of the other, takes over from it, and owns rows beside it.
/// </summary>
[Trait("peer", "git")]
[Trait("speed", "long")]
[Collection(nameof(IdleMachine))]
public sealed class ReplicatedUpgradeTests : IDisposable
{
    private const int Instances = 6;

    private readonly TempDirectory directory = new();

    public void Dispose() => directory.Dispose();

    /// <summary>The home is i1 and i2. The odd instances begin as primaries.</summary>
    [Theory]
    [InlineData("i1 i4 i5 i2 i3 i6")]
    [InlineData("i3 i4 i6 i2 i5 i1")]
    public async Task The_cluster_serves_at_each_step(string order)
    {
        string released = await ReleasedBuild.RequireAsync(ReleasedBuild.Second);
        await using ClusterProcesses cluster = await ClusterProcesses.StartAsync(
            directory.Sub("c"), replicationFactor: 2, ClusterProcesses.Apart(Instances).Select(plan => plan with { Server = released }));
        await cluster["i1"].ScalarAsync("ALTER SYSTEM SET rebalancer_enabled = true");
        await using BankClients bank = await BankClients.StartAsync(() => [.. cluster.Running], writers: 3, accounts: 200);
        await UntilSpreadAsync(cluster);

        foreach (string name in order.Split(' '))
        {
            await cluster.UntilAsync("all instances are in sync", async () =>
                await cluster.AskAsync("SELECT count(*) FROM _pico_reign WHERE in_sync::text LIKE '%,%'") is Instances / 2L);
            Assert.Equal(0, await cluster[name].StopAsync());
            await bank.GoOnAsync(20);
            cluster[name].Server = InstanceProcess.Program;
            await cluster.StartAgainAsync(name);
            await bank.GoOnAsync(20);
        }

        await cluster.UntilAsync("a statement is direct", () => IsDirectAsync(cluster));
        await bank.GoOnAsync(50);
        await bank.CloseAsync(cluster["i1"], "25006", "57P03"); // the codes of 0.2.0 at a failover
    }

    private static async Task UntilSpreadAsync(ClusterProcesses cluster)
    {
        await using NpgsqlConnection connection = await cluster["i1"].OpenAsync();
        foreach (string table in (string[])["account", "ledger"])
        {
            await cluster.UntilAsync($"{table} is spread", async () => await ClusterProcesses.HasMovedAsync(connection, table, "default_2")
                && await ClusterProcesses.HasMovedAsync(connection, table, "default_3"));
        }
    }

    private static async Task<bool> IsDirectAsync(ClusterProcesses cluster)
    {
        await using NpgsqlConnection client = await cluster["i3"].OpenAsync();
        bool isDirect = false;
        for (int id = 1; id <= 20 && !isDirect; id++)
        {
            await DirectCluster.RunAsync(client, $"SELECT balance FROM account WHERE id = {id}");
            isDirect = await cluster.AskAsync(DirectCluster.WasDirect(client)) is true;
        }

        return isDirect;
    }
}
