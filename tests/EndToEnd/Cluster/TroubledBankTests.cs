using System.Diagnostics;
using Npgsql;
using Picodata.EndToEnd.Watching;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd.Cluster;

/// <summary>
/// Tables on three replicasets of two instances each, in networks of their own: instances are killed, paused and cut off, and buckets move, while clients transfer money and count it, and one makes backups. Sums never change, nothing
/// acknowledged is lost, and each backup restores to a state that there was, with everything that was acknowledged before it began.
/// TPC-C, blocks with cursors and schema changes run beside them. No lock is left at the end.
/// <c>PICODATA_SECONDS</c> says for how long, <c>PICODATA_SEED</c> which troubles.
/// </summary>
public sealed class TroubledBankTests : IDisposable
{
    private const int MostRestored = 60, HttpPort = 8001;

    private readonly TempDirectory directory = new();
    private readonly List<Made> backups = [];

    /// <param name="Transfers">Acknowledged before BACKUP was said.</param>
    /// <param name="Chain">The same of the chain.</param>
    private sealed record Made(string Path, IReadOnlyCollection<long> Transfers, long Chain);

    public void Dispose() => directory.Dispose();

    [Fact]
    [Trait("speed", "long")]
    [Trait("peer", "ip")]
    public async Task Nothing_is_lost_and_every_backup_is_one_moment()
    {
        int seed = Number("PICODATA_SEED", 1), seconds = Number("PICODATA_SECONDS", Soak.Count(600));
        var chance = new Random(seed);
        NodePlan[] plans = [.. ClusterProcesses.Apart(6)];
        await using NamespaceNetwork network = await NamespaceNetwork.CreateAsync(plans.Select(plan => plan.Name));
        string DoorOf(string name) => $"{network.Places[name].Address}:{HttpPort}";
        NodePlan Placed(NodePlan plan) => plan with { Place = network.Places[plan.Name], Arguments = Scraped.Listen(DoorOf(plan.Name)) };
        var blocks = new CounterSum([.. plans.Select(plan => DoorOf(plan.Name))], "pico_sql_direct_blocks_total");
        var troubles = new SortedDictionary<string, int>(StringComparer.Ordinal);
        await using (ClusterProcesses cluster = await ClusterProcesses.StartAsync(directory.Sub("c"), replicationFactor: 2, plans.Select(Placed)))
        {
            await cluster["i1"].ScalarAsync("UPDATE _pico_replicaset SET weight = 0.25 WHERE name = 'default_1'");
            await cluster["i1"].ScalarAsync("ALTER SYSTEM SET rebalancer_enabled = true");
            await using TpccClients tpcc = await TpccClients.StartAsync(() => [.. cluster.Running]);
            await using BankClients bank = await BankClients.StartAsync(() => [.. cluster.Running], writers: 6, accounts: 500);
            await using ChainClients chain = await ChainClients.StartAsync(() => [.. cluster.Running]);
            await using CursorClients cursors = await CursorClients.StartAsync(() => [.. cluster.Running]);
            await cluster.UntilAsync("owners commit blocks", async () => await blocks.AddAsync() > 0, TimeSpan.FromMinutes(3));
            await using var migrations = new BankMigrations(() => [.. cluster.Running]);
            (double blocksBefore, int sumsBefore) = (await blocks.AddAsync(), bank.Sums);
            using var over = new CancellationTokenSource();
            Task archivist = Task.Run(() => BackUpAsync(cluster, bank, chain, over.Token));
            for (var watch = Stopwatch.StartNew(); watch.Elapsed.TotalSeconds < seconds;)
            {
                // The home mostly has few buckets, so that owners decide most commits.
                string weight = chance.Next(4) == 0 ? $"{chance.Next(3)} * 0.25" : "weight";
                await ScenarioCluster.PatientlyAsync(cluster.Running.First(), $"UPDATE _pico_replicaset SET weight = {weight} WHERE name = 'default_1'");
                await Task.Delay(chance.Next(2000));
                string trouble = await TroubleAsync(cluster, network, chance);
                troubles[trouble] = troubles.GetValueOrDefault(trouble) + 1;
                await Task.WhenAll(bank.GoOnAsync(20), tpcc.GoOnAsync(4), cursors.GoOnAsync(4));
                await blocks.AddAsync();
            }

            await over.CancelAsync();
            await archivist;
            await chain.StopAsync();
            Report(await migrations.CloseAsync());
            Report(await tpcc.CloseAsync(cluster["i6"]));
            Report(await cursors.CloseAsync(cluster["i5"]));
            Report(await bank.CloseAsync(cluster["i4"]));
            await ChainClients.CheckAsync(cluster["i2"], chain.Length);
            await CheckNoLockIsLeftAsync(cluster);
            (double direct, int sums) = (await blocks.AddAsync() - blocksBefore, bank.Sums - sumsBefore);
            Report($"at least {direct} blocks were committed without the home; {sums} snapshots were summed up");
            Assert.True(direct > 0 && sums > 0, "the troubles have met no direct block, or no snapshot");
            Report($"{chain.Length} links of the chain; {string.Join(", ", troubles.Select(pair => $"{pair.Value} times {pair.Key}"))}");
            Made[] some = [.. Enumerable.Range(0, Math.Min(backups.Count, MostRestored)).Select(number => backups[number * backups.Count / Math.Min(backups.Count, MostRestored)])];
            foreach (Made made in some)
            {
                await CheckAsync(bank, made);
            }

            Report($"{some.Length} of {backups.Count} backups were restored");
        }

        Assert.True(backups.Count >= seconds / 12, $"only {backups.Count} backups were made");
    }

    private static int Number(string variable, int otherwise) => int.TryParse(Environment.GetEnvironmentVariable(variable), out int value) ? value : otherwise;

    /// <summary>Only its owner knows the lock of a row, so all rows are locked once.</summary>
    private static async Task CheckNoLockIsLeftAsync(ClusterProcesses cluster)
    {
        await cluster.UntilAsync(
            "no part is in doubt, and no table is locked",
            async () => await cluster.AskAsync("SELECT (SELECT count(*) FROM _pico_in_doubt) + (SELECT count(*) FROM pg_locks)") is 0L);
        const string Tables = "account ledger chain counter warehouse district customer history orders new_order order_line stock";
        foreach (string table in Tables.Split(' '))
        {
            await cluster["i1"].ScalarAsync($"SELECT count(*) FROM (SELECT FROM {table} FOR UPDATE NOWAIT) locked");
        }
    }

    /// <summary>One trouble and its end.</summary>
    private static async Task<string> TroubleAsync(ClusterProcesses cluster, NamespaceNetwork network, Random chance)
    {
        string victim = chance.Next(4) is > 0 and var replicaset ? await MasterAsync(cluster, $"default_{replicaset}") : cluster.Names.ElementAt(chance.Next(cluster.Names.Count));
        TimeSpan length = TimeSpan.FromMilliseconds(chance.Next(200, 4000));
        switch (chance.Next(4))
        {
            case 0:
                await cluster[victim].PauseAsync();
                await Task.Delay(length);
                await cluster[victim].ResumeAsync();
                return "paused";
            case 1:
                await network.PartitionAsync([[victim], [.. cluster.Names.Where(name => name != victim)]]);
                await Task.Delay(length);
                await network.HealAsync();
                return "cut off";
            case 2:
                await network.CutAsync(victim, cluster.Names.First(name => name != victim));
                await Task.Delay(length);
                await network.HealAsync();
                return "cut in one direction";
            default:
                cluster.Kill(victim);
                await Task.Delay(length / 2);
                await cluster.StartAgainAsync(victim);
                await cluster.UntilWholeAsync(2); // who has lost the one member of a replicaset must not lose the other
                await cluster.UntilAsync("all have both members in sync", async () => await cluster.AskAsync("SELECT count(*) FROM _pico_reign WHERE in_sync::text LIKE '%,%'") is 3L);
                return "killed";
        }
    }

    private static async Task<string> MasterAsync(ClusterProcesses cluster, string replicaset) =>
        (string)(await ScenarioCluster.PatientlyAsync(cluster.Running.First(), $"SELECT primary_name FROM _pico_reign WHERE replicaset_name = '{replicaset}'"))!;

    private static void Report(string text) => TestContext.Current.TestOutputHelper?.WriteLine(text);

    /// <summary>Makes one backup after the other; those that were answered count.</summary>
    private async Task BackUpAsync(ClusterProcesses cluster, BankClients bank, ChainClients chain, CancellationToken over)
    {
        string shelf = directory.Sub("shelf");
        for (int turn = 0; !over.IsCancellationRequested; turn++)
        {
            InstanceProcess[] all = [.. cluster.Running];
            long links = chain.Length;
            IReadOnlyCollection<long> transfers = bank.Transfers;
            try
            {
                string name = (string)(await all[turn % all.Length].ScalarAsync($"BACKUP TO '{shelf}'"))!;
                backups.Add(new Made(Path.Combine(shelf, name), transfers, links));
            }
            catch (Exception failed) when (failed is NpgsqlException or TimeoutException or InvalidOperationException or IOException)
            {
                // a part of the cluster was away
            }

            await Task.Delay(1000, CancellationToken.None);
        }
    }

    private async Task CheckAsync(BankClients bank, Made made)
    {
        string place = directory.Sub("r");
        (int exitCode, string output, string errors) = await Peer.RunAsync(InstanceProcess.Program, ["restore", "--path", made.Path, "--instance-dir", place]);
        Assert.True(exitCode == 0, output + errors);
        using (InstanceProcess restored = await InstanceProcess.StartAsync(place))
        {
            await bank.CheckAsync(restored, made.Transfers);
            await ChainClients.CheckAsync(restored, made.Chain);
            await TpccClients.CheckAsync(restored);
            await CursorClients.CheckAsync(restored);
        }

        Directory.Delete(place, recursive: true);
    }
}
