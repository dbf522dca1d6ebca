using Npgsql;
using Xunit;
using static Picodata.EndToEnd.Cluster.DirectCluster;

namespace Picodata.EndToEnd.Cluster;

/// <summary>A strong lock on a spread table waits for the other replicasets, and otherwise behaves as on one.</summary>
[Collection(nameof(DirectCluster))]
[Trait("speed", "slow")]
public sealed class ClaimedTableTests(DirectCluster cluster)
{
    [Fact]
    public async Task A_migration_goes_on_while_a_writer_waits_for_it_and_reads_stay_direct()
    {
        string t = await cluster.TableAsync();
        await using NpgsqlConnection admin = await cluster.Processes["i1"].OpenAsync(), writer = await cluster.Processes["i3"].OpenAsync();
        await using NpgsqlConnection reader = await cluster.Processes["i3"].OpenAsync();
        await RunAsync(admin, $"BEGIN; CREATE INDEX ON {t} (n)");
        await cluster.UntilDirectAsync(reader, $"SELECT n FROM {t} WHERE id = {cluster.Keys[0]}");
        Task<object?> writing = RunAsync(writer, $"UPDATE {t} SET n = n + 1 WHERE id = {cluster.Keys[0]} RETURNING n");
        await cluster.Processes.UntilAsync("the writer waits", async () =>
            await cluster.AtHomeAsync($"SELECT cardinality(pg_blocking_pids({writer.ProcessID}))") is 1);

        await RunAsync(admin, $"LOCK TABLE {t} NOWAIT; ALTER TABLE {t} ADD note text; COMMIT");

        Assert.Equal(1, await writing);
    }

    [Fact]
    public async Task A_temporary_sequence_goes_with_its_session_although_a_spread_table_uses_it()
    {
        string t = await cluster.TableAsync();
        await using (NpgsqlConnection session = await cluster.Processes["i1"].OpenAsync())
        {
            await RunAsync(session, $"CREATE TEMP SEQUENCE numbers_{t}");
            await RunAsync(session, $"ALTER TABLE {t} ALTER n SET DEFAULT nextval('numbers_{t}')");
        }

        await cluster.Processes.UntilAsync("the sequence is dropped", async () =>
            await cluster.AtHomeAsync($"SELECT count(*) FROM pg_class WHERE relname = 'numbers_{t}'") is 0L);
    }
}
