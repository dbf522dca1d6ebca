using Npgsql;
using Xunit;

namespace Picodata.EndToEnd.Cluster;

/// <summary>A unique index that another replicaset cannot build names the key.</summary>
[Collection(nameof(DirectCluster))]
[Trait("speed", "slow")]
public sealed class SpreadDuplicateTests(DirectCluster cluster)
{
    [Theory]
    [InlineData("CREATE UNIQUE INDEX ON {t} (id, word)", "(id, word)=({key}, a)")]
    [InlineData("CREATE UNIQUE INDEX CONCURRENTLY ON {t} (word, id)", "(word, id)=(a, {key})")]
    [InlineData("CREATE UNIQUE INDEX ON {t} (id, upper(word))", "(id, upper(word))=({key}, A)")]
    public async Task The_error_has_the_key(string sql, string key)
    {
        string t = $"twice_{await cluster.TableAsync()}";
        string Text(string text) => text.Replace("{t}", t).Replace("{key}", $"{cluster.Keys[0]}");
        await cluster.AtHomeAsync(Text("""
            CREATE TABLE {t} (id bigint, n int, word text, PRIMARY KEY (id, n)) DISTRIBUTED BY (id);
            INSERT INTO {t} VALUES ({key}, 1, 'a'), ({key}, 2, 'a'), ({key}, 3, 'b')
            """));
        await cluster.UntilMovedAsync(t);
        await using var client = new NpgsqlConnection(cluster.Processes["i1"].ConnectionString + ";Include Error Detail=true");
        await client.OpenAsync();

        PostgresException error = await Assert.ThrowsAsync<PostgresException>(() => DirectCluster.RunAsync(client, Text(sql)));

        Assert.Equal(("23505", Text($"Key {key} is duplicated.")), (error.SqlState, error.Detail));
        await cluster.AtHomeAsync($"DROP TABLE {t}");
    }
}
