using Npgsql;
using Xunit;
using static Picodata.EndToEnd.Cluster.DirectCluster;

namespace Picodata.EndToEnd.Cluster;

/// <summary>Each write of an audited user is in one audit log, wherever it runs.</summary>
[Collection(nameof(DirectCluster))]
[Trait("speed", "slow")]
public sealed class DirectAuditTests(DirectCluster cluster) : IAsyncLifetime
{
    private NpgsqlConnection client = null!;
    private string t = "";
    private int writes;

    public async ValueTask InitializeAsync()
    {
        t = await cluster.TableAsync();
        await cluster.AtHomeAsync(
            $"""
            INSERT INTO {t} VALUES ({cluster.OtherKeys[0]}); CREATE USER {t} WITH PASSWORD 'Passw0rd'; GRANT ALL ON {t} TO {t};
            AUDIT POLICY dml_default BY {t}
            """);
        client = new NpgsqlConnection($"{cluster.Processes["i3"].ConnectionString};Username={t};Password=Passw0rd");
        await client.OpenAsync();
        await cluster.Processes.UntilAsync("a write is direct", async () => (await cluster.TellAsync(client, NextWrite())).IsDirect);
    }

    public ValueTask DisposeAsync() => client.DisposeAsync();

    [Fact]
    public async Task The_owner_records_a_write_with_the_address_of_its_client()
    {
        AuditFile owner = cluster.AuditOf("i2");
        await owner.UntilAsync("dml", "sql", Mark(writes));

        object? address = await RunAsync(client, "SELECT inet_client_addr() || ':' || inet_client_port() WHERE pg_backend_pid() > 0");
        Assert.Equal((t, address), (owner.Of("dml", "user")[^1], owner.Of("dml", "remote_address")[^1]));
    }

    [Fact]
    public async Task A_write_is_recorded_once_whatever_follows_it()
    {
        await RunAsync(client, $"BEGIN; {NextWrite()}; ROLLBACK");
        await StateOfAsync(client, $"{NextWrite()}; SELECT 1 / (n - n) FROM {t} WHERE id = {cluster.Keys[0]}");
        await RunAsync(client, $"{NextWrite()}; SELECT pg_backend_pid()");
        await RunAsync(client, "BEGIN");
        await RunAsync(client, NextWrite());
        await RunAsync(client, $"LOCK TABLE {t}; COMMIT");
        int first = writes - 3;

        // This owner has no audit log.
        Assert.False((await cluster.TellAsync(client, NextWrite(cluster.OtherKeys[0]))).IsDirect);
        int last = writes;

        await cluster.AuditOf("i1").UntilAsync("dml", "sql", Mark(last));
        await cluster.Processes.UntilAsync("a write is direct", async () => (await cluster.TellAsync(client, NextWrite())).IsDirect);
        await cluster.AuditOf("i2").UntilAsync("dml", "sql", Mark(writes));
        string[] recorded = [.. cluster.AuditOf("i1").Of("dml", "sql"), .. cluster.AuditOf("i2").Of("dml", "sql")];
        Assert.All(Enumerable.Range(first, last - first + 1), write => Assert.Single(recorded, sql => sql.Contains(Mark(write))));
    }

    private string Mark(int write) => $"{t} SET n = {write} ";

    private string NextWrite(long? key = null) => $"UPDATE {Mark(++writes)}WHERE id = {key ?? cluster.Keys[0]}";
}
