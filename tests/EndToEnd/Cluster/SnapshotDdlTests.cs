using Npgsql;
using Xunit;

namespace Picodata.EndToEnd.Cluster;

/// <summary>A migration that moves a spread table to its home runs above READ COMMITTED too, and loses no row.</summary>
[Trait("speed", "slow")]
public sealed class SnapshotDdlTests : IDisposable
{
    private const string Change = "ALTER TABLE job ALTER at TYPE timestamptz";

    private readonly TempDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Theory]
    [InlineData("REPEATABLE READ")]
    [InlineData("SERIALIZABLE")]
    public async Task It_fails_with_40001_only_if_its_snapshot_lacks_a_write(string isolation)
    {
        await using ClusterProcesses cluster = await ClusterProcesses.StartTwoReplicasetsAsync(directory.Sub("c"));
        await using NpgsqlConnection migration = await cluster["i1"].OpenAsync();
        await DirectCluster.RunAsync(migration, "CREATE TABLE job (id int PRIMARY KEY, n int, at timestamp)");
        await DirectCluster.RunAsync(migration, "INSERT INTO job SELECT g, 0 FROM generate_series(1, 5000) g");
        await cluster.UntilAsync("the table is spread", () => ClusterProcesses.IsSpreadAsync(migration, "job"));

        // each write concerns enough rows to reach both replicasets
        string[] writes =
        [
            "INSERT INTO job SELECT g, 0 FROM generate_series(5001, 6000) g", "UPDATE job SET n = 1 WHERE id <= 1000",
            "DELETE FROM job WHERE id > 5500",
        ];
        foreach (string write in writes)
        {
            await DirectCluster.RunAsync(migration, $"BEGIN ISOLATION LEVEL {isolation}; SELECT 1");
            await cluster["i2"].ScalarAsync(write);
            PostgresException error = await Assert.ThrowsAsync<PostgresException>(() => DirectCluster.RunAsync(migration, Change));
            Assert.Equal((write, PostgresErrorCodes.SerializationFailure), (write, error.SqlState));
            await DirectCluster.RunAsync(migration, "ROLLBACK");
        }

        // the rebalancer may still be moving buckets, which is a conflict too
        await cluster.UntilAsync("the change commits", async () =>
        {
            try
            {
                await DirectCluster.RunAsync(migration, $"BEGIN ISOLATION LEVEL {isolation}; DELETE FROM job WHERE id > 5400; {Change}");
                await DirectCluster.RunAsync(migration, "UPDATE job SET n = n WHERE id < 100; COMMIT");
                return true;
            }
            catch (PostgresException conflict) when (conflict.SqlState == PostgresErrorCodes.SerializationFailure)
            {
                await DirectCluster.RunAsync(migration, "ROLLBACK");
                return false;
            }
        });
        Assert.Equal(
            "5400 1000", await cluster["i2"].ScalarAsync("SELECT count(*) || ' ' || sum(n) FROM job WHERE at::timestamptz IS NULL"));
    }
}
