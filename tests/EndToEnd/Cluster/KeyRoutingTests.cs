using Npgsql;
using Xunit;
using static Picodata.EndToEnd.Cluster.DirectCluster;

namespace Picodata.EndToEnd.Cluster;

/// <summary>Every kind of session tells a client where a key's rows are (docs/sql/routing.md).</summary>
[Collection(nameof(DirectCluster))]
[Trait("speed", "slow")]
public sealed class KeyRoutingTests(DirectCluster cluster)
{
    [Theory]
    [InlineData("i1", "on")]
    [InlineData("i3", "on")]
    [InlineData("i3", "off")]
    public async Task The_function_and_the_bucket_map_name_the_primary_of_a_key(string instance, string forward)
    {
        string options = $";Options=-c forward={forward} -c pico_query_metadata=true";
        await using var client = new NpgsqlConnection(cluster.Processes[instance].ConnectionString + options);
        await client.OpenAsync();
        List<string> notices = [];
        client.Notice += (_, told) => notices.Add(told.Notice.MessageText);
        await using var read = new NpgsqlCommand("SELECT * FROM sample WHERE id = $1", client) { Parameters = { new() { Value = 1L } } };
        await read.PrepareAsync();

        Assert.EndsWith("\"tier\":\"default\",\"dk_meta\":[[1,20]]}", Assert.Single(notices), StringComparison.Ordinal);
        Assert.Equal("i1", await RunAsync(client, "SELECT pico_key_primary('_pico_user', 1)"));
        Assert.Equal(cluster.Keys, await RunAsync(
            client, "SELECT array_agg(id::bigint) FROM generate_series(1, 300) id WHERE pico_key_primary('sample', id) = 'i2'"));
        Assert.Equal(true, await RunAsync(
            client,
            """
            SELECT r.current_master_name = pico_key_primary('sample', 1) AND r.name = b ->> 'current_replicaset_name'
                AND json_typeof(b -> 'target_replicaset_uuid') = 'null'
            FROM json_array_elements(_pico_bucket('default')) b JOIN _pico_replicaset r ON r.uuid::text = b ->> 'current_replicaset_uuid'
            WHERE 1934 BETWEEN (b ->> 'bucket_id_start')::int AND (b ->> 'bucket_id_end')::int
            """));
        Assert.EndsWith($":{cluster.Processes["i2"].PgPort}", (string?)await RunAsync(
            client,
            $"""
            SELECT address FROM _pico_instance JOIN _pico_peer_address USING (raft_id)
            WHERE connection_type = 'pgproto' AND name = pico_key_primary('sample', {cluster.Keys[0]})
            """), StringComparison.Ordinal);
    }
}
