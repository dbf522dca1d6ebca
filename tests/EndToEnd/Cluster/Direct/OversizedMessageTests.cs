using Npgsql;
using Xunit;
using static Picodata.EndToEnd.Cluster.DirectCluster;
using static Picodata.EndToEnd.Cluster.RawRounds;

namespace Picodata.EndToEnd.Cluster;

/// <summary>All clients of an instance share its stream to an owner. A round that exceeds a frame must not end it.</summary>
[Collection(nameof(DirectCluster))]
[Trait("speed", "slow")]
public sealed class OversizedMessageTests(DirectCluster cluster)
{
    [Theory]
    [InlineData("error after rows", "22P02")]
    [InlineData("portal names", "SELECT 1")]
    [InlineData("savepoint names", "SELECT 1")]
    [InlineData("application name", "SELECT 1")]
    public Task Another_clients_block_stays_direct(string kind, string answer) =>
        cluster.Processes.UntilAsync("the other block stays direct", () => TryAsync(kind, answer));

    /// <summary>A broken stream always ends the other direct block. A busy machine does so now and then.</summary>
    private async Task<bool> TryAsync(string kind, string answer)
    {
        string t = await cluster.TableAsync(), where = $"WHERE id = {cluster.Keys[1]}", read = $"SELECT n FROM {t} {where}";
        const string Failing = "(CASE g WHEN 9000 THEN repeat('x', 5000000 + n) ELSE '1' END)::int";
        IEnumerable<string> names = Enumerable.Range(0, 6).Select(i => new string((char)('a' + i), 900_000));
        byte[][] rounds = kind switch
        {
            "error after rows" => [Query($"SELECT md5(g::text), {Failing} FROM {t}, generate_series(1, 9000) g {where}")],
            "portal names" => [Query("BEGIN"), .. names.Select(name => (byte[])[.. Open(name, read), .. Sync]), Query(read)],
            "savepoint names" => [Query("BEGIN"), .. names.Select(name => Query($"SAVEPOINT {name}")), Query(read)],
            _ => [Query("SELECT set_config('application_name', repeat('x', 5000000), false)"), Query($"SET lock_timeout = 1000; {read}")],
        };
        await cluster.AtHomeAsync($"CREATE USER u_{t} WITH PASSWORD 'Passw0rd' USING md5; GRANT ALL ON {t} TO u_{t}");
        await cluster.UntilMovedAsync(t);
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        using RawClient client = await RawClient.ConnectAsync(cluster.Processes["i3"], limit.Token);
        await client.LogInAsync($"u_{t}", "Passw0rd", limit.Token);
        await using NpgsqlConnection bystander = await cluster.BeginAsync(t);

        string last = "";
        foreach (byte[] round in rounds)
        {
            last = await AskAsync(client, round, limit.Token);
        }

        Assert.Contains(answer, last, StringComparison.Ordinal);
        Assert.Equal(2, await RunAsync(bystander, $"UPDATE {t} SET n = n + 1 WHERE id = {cluster.Keys[0]} RETURNING n"));
        return await cluster.AtHomeAsync(WasDirect(bystander)) is true;
    }
}
