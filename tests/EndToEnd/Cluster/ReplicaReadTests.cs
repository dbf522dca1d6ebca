using Npgsql;
using Picodata.Peers;
using Xunit;
using static Picodata.EndToEnd.Cluster.DirectCluster;

namespace Picodata.EndToEnd.Cluster;

/// <summary>
/// Reads of spread tables under <c>read_preference</c> (docs/operate/sharding.md#reading-on-replicas). The home is i1 with its replica i2,
/// and the owner is i3 with its replica i4. The instance i5 has no rows.
/// </summary>
[Trait("turn", "5")]
public sealed class ReplicaReadTests : IAsyncLifetime
{
    private MixedCluster cluster = null!;
    private long ownerKey, homeKey;

    public async ValueTask InitializeAsync()
    {
        cluster = await MixedCluster.StartAsync(InstanceKind.WithoutRows);
        await cluster.RunAsync("CREATE TABLE sample (id bigint PRIMARY KEY, n int); INSERT INTO sample SELECT generate_series(1, 300), 7");
        await cluster.Processes.UntilAsync("sample is spread", () => ClusterProcesses.HasMovedAsync(cluster.Admin, "sample"));
        (homeKey, ownerKey) = ((await KeysAtAsync(cluster.Processes, "i1"))[0], (await KeysAtAsync(cluster.Processes, "i3"))[0]);
    }

    public ValueTask DisposeAsync() => cluster.DisposeAsync();

    [Fact]
    [Trait("speed", "slow")]
    public async Task The_preference_chooses_the_instance_that_reads()
    {
        string read = $"SELECT n FROM sample WHERE id = {ownerKey}";
        await ExpectAsync("i5", "replica", read, runsAt: "i4");
        await ExpectAsync("i5", "any", read, runsAt: "i4");
        await ExpectAsync("i4", "any", read, runsAt: "i4");
        await ExpectAsync("i3", "any", read, runsAt: "i3");
        await ExpectAsync("i3", "replica", read, runsAt: "i4");
        await ExpectAsync("i1", "replica", read, runsAt: "i4");
        await ExpectAsync("i4", "leader", read, runsAt: "i3");
        await ExpectAsync("i5", "leader", $"{read} OPTION (READ_PREFERENCE = replica)", runsAt: "i4");
        await ExpectAsync("i4", "any", $"{read} OPTION (READ_PREFERENCE = leader)", runsAt: "i3");
        await ExpectAsync("i4", "any", $"SET LOCAL read_preference = leader; {read}", runsAt: "i3");
        await ExpectAsync("i5", "replica", $"SELECT n FROM sample WHERE id = {homeKey}", runsAt: "i2");

        // What writes or locks needs the primary, and so does a block.
        await ExpectAsync("i4", "replica", $"UPDATE sample SET n = 7 WHERE id = {ownerKey} RETURNING n", runsAt: "i3");
        await ExpectAsync("i4", "replica", $"{read} FOR UPDATE", runsAt: "i3");
        await ExpectAsync("i4", "replica", read, runsAt: "i3", inBlock: true);

        await cluster.RunAsync("CREATE SCHEMA shop; ALTER SCHEMA shop SET REPLICASET default_2");
        await cluster.RunAsync("CREATE TABLE shop.t (id int PRIMARY KEY, n int UNIQUE); INSERT INTO shop.t VALUES (1, 7), (2, 3)");
        await ExpectAsync("i5", "replica", "SELECT max(n) FROM shop.t", runsAt: "i4");
        await ExpectAsync("i5", "replica", "SELECT 7, repeat('x', 1000) FROM shop.t, generate_series(1, 1000)", runsAt: "i4");

        // A replica checks privileges too.
        await cluster.RunAsync($"CREATE USER ann PASSWORD '{InstanceProcess.AdminPassword}'");
        await using NpgsqlConnection client = await OpenAsync("i4", "replica");
        await RunAsync(client, "SET ROLE ann");
        Assert.Equal("42501", await StateOfAsync(client, read));
    }

    [Fact]
    [Trait("speed", "long")]
    public async Task No_row_is_missed_while_buckets_move_and_the_replica_dies()
    {
        using var ending = new CancellationTokenSource();
        Task[] readers = [.. ((string[])["i5", "i2", "i3"]).Select(at => ReadAllAsync(at, ending.Token))];
        foreach (int weight in (int[])[0, 9, 1, 3])
        {
            await cluster.RunAsync($"UPDATE _pico_replicaset SET weight = {weight} WHERE name = 'default_2'");
            await cluster.Processes.UntilAsync("the buckets have moved", async () => await cluster.RunAsync($"""
                SELECT bool_and(state = 'active') AND coalesce(sum(bucket_id_end - bucket_id_start + 1)
                    FILTER (WHERE current_replicaset_name = 'default_2'), 0) = {3000 * weight / (weight + 1)} FROM _pico_bucket
                """) is true);
        }

        double before = await cluster.CountDirectAsync("i4");
        await Poll.UntilAsync(async () => await cluster.CountDirectAsync("i4") > before + 100);
        cluster.Processes.Kill("i4");
        before = await cluster.CountDirectAsync("i3");
        await Poll.UntilAsync(async () => await cluster.CountDirectAsync("i3") > before + 100);
        await ending.CancelAsync();
        await Task.WhenAll(readers);
    }

    private async Task ReadAllAsync(string at, CancellationToken ending)
    {
        await using NpgsqlConnection client = await OpenAsync(at, "replica");
        for (int id = 1; !ending.IsCancellationRequested; id = (id % 300) + 1)
        {
            Assert.Equal(7, await RunAsync(client, $"SELECT n FROM sample WHERE id = {id}"));
        }
    }

    private async Task<NpgsqlConnection> OpenAsync(string at, string preference)
    {
        NpgsqlConnection client = await cluster.Processes[at].OpenAsync();
        await RunAsync(client, $"SET read_preference = {preference}");
        return client;
    }

    /// <summary>The first runs may go elsewhere, because a replica looks at its maps only when it is asked.</summary>
    private async Task ExpectAsync(string clientAt, string preference, string sql, string runsAt, bool inBlock = false)
    {
        await using NpgsqlConnection client = await OpenAsync(clientAt, preference);
        await cluster.Processes.UntilAsync($"{runsAt} runs {sql} for {clientAt} under {preference}", async () =>
        {
            double before = await cluster.CountDirectAsync(runsAt);
            await using NpgsqlTransaction? block = inBlock ? await client.BeginTransactionAsync() : null;
            for (int run = 0; run < 20; run++)
            {
                Assert.Equal(7, await RunAsync(client, sql));
            }

            return await cluster.CountDirectAsync(runsAt) >= before + 20;
        });
    }
}
