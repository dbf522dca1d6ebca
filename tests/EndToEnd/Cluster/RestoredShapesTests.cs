using Npgsql;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd.Cluster;

/// <summary>
/// One backup becomes clusters of thirty shapes, by fresh instances that join the restored one: one to five replicasets of one to three members in one to three failure domains, with other numbers of
/// buckets. Count and fingerprint of every table are the same in all.
/// </summary>
public sealed class RestoredShapesTests(RestoredShapesTests.OneBackup backup) : IClassFixture<RestoredShapesTests.OneBackup>, IAsyncDisposable
{
    private static readonly string[] Sums =
    [
        "SELECT count(*) || ' ' || pico_fingerprint(id, owner, v) FROM accounts",
        "SELECT count(*) || ' ' || pico_fingerprint(region, id, note) FROM events",
        "SELECT count(*) || ' ' || pico_fingerprint(name, rate) FROM rates",
        "SELECT count(*) || ' ' || pico_fingerprint(id, email) FROM people",
    ];

    private readonly TempDirectory directory = new();
    private readonly List<InstanceProcess> nodes = [];

    /// <summary>Replicasets, members of each, failure domains, buckets.</summary>
    public static IEnumerable<TheoryDataRow<int, int, int, int>> Shapes()
    {
        int[] buckets = [3000, 100, 7, 1024, 30000, 12];
        for (int replicasets = 1, number = 0; replicasets <= 5; replicasets++)
        {
            for (int factor = 1; factor <= 3; factor++)
            {
                // members of a replicaset never share a domain
                for (int domains = factor; domains <= 3; domains++, number++)
                {
                    yield return new(replicasets, factor, domains, buckets[number % buckets.Length]) { Traits = { ["replicasets"] = [$"{replicasets}"] } };
                }
            }
        }
    }

    public ValueTask DisposeAsync()
    {
        nodes.ForEach(node => node.Dispose());
        directory.Dispose();
        return ValueTask.CompletedTask;
    }

    [Theory]
    [MemberData(nameof(Shapes))]
    [Trait("speed", "long")]
    public async Task A_backup_becomes_a_cluster_of_any_shape(int replicasets, int factor, int domains, int buckets)
    {
        string founder = directory.Sub("i1");
        (int exitCode, string output, string errors) = await Peer.RunAsync(InstanceProcess.Program, ["restore", "--path", backup.Path, "--instance-dir", founder]);
        Assert.True(exitCode == 0, output + errors);
        for (int number = 1; number <= replicasets * factor; number++)
        {
            await JoinAsync(number, ["--init-replication-factor", $"{factor}", "--failure-domain", $"zone=z{number % domains}", "-c", $"cluster.default_bucket_count={buckets}"]);
        }

        await UntilAsync($"{replicasets} replicasets of {factor} are in sync", $"SELECT count(*) FROM _pico_reign AS r JOIN _pico_replicaset AS s ON s.name = r.replicaset_name WHERE s.state = 'ready' AND jsonb_array_length(r.in_sync::TEXT::JSONB) = {factor}", replicasets);
        await nodes[0].ScalarAsync("ALTER SYSTEM SET rebalancer_enabled = true");
        await UntilAsync("buckets are shared out", "SELECT count(DISTINCT current_replicaset_name) FROM _pico_bucket WHERE target_replicaset_name IS NULL AND state = 'active'", Math.Min(replicasets, buckets));
        await UntilAsync("no rows are on their way", "SELECT count(*) FROM _pico_bucket WHERE target_replicaset_name IS NOT NULL OR state <> 'active'", 0);
        Assert.Equal(buckets, Convert.ToInt32(await nodes[0].ScalarAsync("SELECT sum(bucket_id_end - bucket_id_start + 1) FROM _pico_bucket")));
        Assert.Equal(backup.Sums, await SumsAsync(nodes[^1]));
    }

    private static async Task<string[]> SumsAsync(InstanceProcess node)
    {
        var sums = new List<string>();
        foreach (string sum in Sums)
        {
            sums.Add((string)(await node.ScalarAsync(sum))!);
        }

        return [.. sums];
    }

    /// <summary>Starts an instance, and waits until it has its place: who is in which replicaset must not depend on chance.</summary>
    private async Task JoinAsync(int number, string[] arguments)
    {
        string[] peer = number == 1 ? [] : ["--peer", nodes[0].IprotoAddress];
        var node = InstanceProcess.Planned(directory.Sub($"i{number}"), [.. peer, .. arguments]);
        nodes.Add(node);
        node.Launch();
        if (number == 1)
        {
            await node.UntilReadyAsync();
        }

        await UntilAsync($"instance {number} has joined", "SELECT count(*) FROM _pico_instance", number);
    }

    private async Task UntilAsync(string what, string sql, long wanted)
    {
        object? found = null;
        await Poll.UntilAsync(
            async () =>
            {
                try
                {
                    found = await nodes[0].ScalarAsync(sql);
                }
                catch (NpgsqlException changing)
                {
                    found = changing.Message;
                }

                return Equals(found, wanted);
            },
            what,
            pauseMs: 50,
            detail: () => $"found {found}\n{string.Join('\n', nodes.Select(node => node.LogTail()))}");
    }

    /// <summary>The backup that all shapes begin with.</summary>
    public sealed class OneBackup : IAsyncLifetime
    {
        private readonly TempDirectory directory = new();

        public string Path { get; private set; } = "";

        internal string[] Sums { get; private set; } = [];

        public async ValueTask InitializeAsync()
        {
            using InstanceProcess instance = await InstanceProcess.StartAsync(directory.Sub("i1"), "--backup-dir", directory.Sub("shelf"));
            await instance.ScalarAsync(
                """
                CREATE TABLE accounts (id INT PRIMARY KEY, owner TEXT NOT NULL, v NUMERIC);
                CREATE INDEX by_owner ON accounts (owner);
                INSERT INTO accounts SELECT i, 'o' || i % 97, i / 7.0 FROM generate_series(1, 3000) AS g(i);
                CREATE TABLE events (region TEXT, id INT, note TEXT, PRIMARY KEY (region, id)) DISTRIBUTED BY (region);
                INSERT INTO events SELECT 'r' || i % 50, i, md5(i::TEXT) FROM generate_series(1, 2000) AS g(i);
                CREATE TABLE rates (name TEXT PRIMARY KEY, rate DOUBLE) DISTRIBUTED GLOBALLY;
                INSERT INTO rates SELECT 'n' || i, i / 3.0 FROM generate_series(1, 200) AS g(i);
                CREATE TABLE people (id INT PRIMARY KEY, email TEXT UNIQUE);
                INSERT INTO people SELECT i, i || '@example.org' FROM generate_series(1, 500) AS g(i)
                """);
            Path = System.IO.Path.Combine(directory.Sub("shelf"), (string)(await instance.ScalarAsync("BACKUP"))!);
            Sums = await SumsAsync(instance);
        }

        public ValueTask DisposeAsync()
        {
            directory.Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
