using Npgsql;
using Xunit;
using static Picodata.EndToEnd.Cluster.RawRounds;

namespace Picodata.EndToEnd.Cluster;

/// <summary>A statement with up to 1 MiB of text runs at the owners, and gets a session's answers.</summary>
[Collection(nameof(DirectCluster))]
[Trait("speed", "slow")]
[Trait("turn", "3")]
public sealed class LongStatementTests(DirectCluster cluster) : IAsyncLifetime
{
    private string t = "";

    public async ValueTask InitializeAsync()
    {
        t = await cluster.TableAsync(", note text");
        await cluster.AtHomeAsync($"CREATE USER {t} WITH PASSWORD 'Passw0rd' USING md5; GRANT ALL ON {t} TO {t}");
    }

    public ValueTask DisposeAsync() => default;

    [Theory]
    [InlineData("i1")]
    [InlineData("i2")]
    [InlineData("i3")]
    public async Task Long_inserts_and_queries_are_direct(string instance)
    {
        string reset = $"DELETE FROM {t} WHERE id >= 1000", list = string.Join(", ", Enumerable.Range(1500, 20_000));
        string[] statements =
        [
            Padded($"UPDATE {t} SET note = 'x' WHERE id = {cluster.Keys[0]} RETURNING note", 900_000),
            "BEGIN", Insert(1000, 2000), "SAVEPOINT s", Insert(2999, 2000), "ROLLBACK TO s",
            $"SELECT count(*) FROM {t} WHERE id IN ({list})", "COMMIT",
        ];

        Assert.Equal(await cluster.InSessionAsync(reset, statements), await cluster.UntilAllDirectAsync(instance, reset, statements));
    }

    [Theory]
    [InlineData("i1")]
    [InlineData("i3")]
    public async Task A_client_gets_the_same_bytes_as_from_its_session(string instance)
    {
        string add = $"UPDATE {t} SET n = n + 1 WHERE id = {cluster.Keys[0]} RETURNING n";
        byte[][] rounds =
        [
            Query($"UPDATE {t} SET n = 0 WHERE id = {cluster.Keys[0]}"),
            Query(Padded(add, 70_000)),
            Query(Padded(add, 1_100_000)),
            Query(Padded($"SELECT nosuch FROM {t} WHERE id = 1", 70_000)),
            [.. Step(Padded(add, 200_000)), .. Sync],
            [.. Bind(""), .. Execute, .. Sync],
            Described(Padded(add, 70_000)),
            [.. Bind(""), .. Execute, .. Sync],
            [.. Parse("s", Padded(add, 70_000)), .. Bind("s"), .. Execute, .. Sync],
            [.. Bind("s"), .. Execute, .. Sync],
            Query("BEGIN"),
            [.. Step(Padded(add, 600_000)), .. Step(Padded(add, 600_001)), .. Sync],
            Query($"{Padded(add, 70_000)}; COMMIT"),
        ];

        InstanceProcess at = cluster.Processes[instance];
        Assert.Equal(await TalkAsync(at, t, "off", rounds), await TalkAsync(at, t, "on", rounds));
    }

    /// <summary>An instance has 32 places for large rounds.</summary>
    [Fact]
    public async Task Clients_that_rest_after_a_long_statement_keep_no_others_from_the_owners()
    {
        string read = $"SELECT n FROM {t} WHERE id = {cluster.Keys[0]}";
        var clients = new List<NpgsqlConnection>();
        try
        {
            while (clients.Count < 40)
            {
                clients.Add(await cluster.Processes["i3"].OpenAsync());
                await cluster.UntilDirectAsync(clients[^1], Padded(read, 70_000));
                Assert.InRange(
                    (int)(await cluster.AtHomeAsync($"SELECT length(query) FROM pg_stat_activity WHERE pid = {clients[^1].ProcessID}"))!,
                    1, 4096);
            }
        }
        finally
        {
            clients.ForEach(client => client.Dispose());
        }
    }

    private static string Padded(string sql, int length) => $"/* {new string('x', length)} */ {sql}";

    private string Insert(int first, int rows) =>
        $"INSERT INTO {t} VALUES {string.Join(", ", Enumerable.Range(first, rows).Select(id => $"({id}, 1, '{new string('é', 40)}')"))}";
}
