using Picodata.Core;
using Picodata.Harness.Disk;
using Picodata.Peers;
using Picodata.Unit.Golden;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Partitions;

/// <summary>Rows that were stored in their root, as release 0.2.0 does it, move into their partitions.</summary>
public sealed class PartitionUpgradeTests
{
    private const string Everything = "SELECT tableoid::regclass::text, * FROM t ORDER BY id";

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task All_partitions_get_their_rows_at_the_start(bool hasKey)
    {
        (ModelledDisk disk, string rows) = await StoreAsync(PartitionStatements.Partitioned(hasKey));

        await using SqlBench bench = await UpgradeAsync(disk);
        await using var client = new SqlClient(bench.Session());

        Assert.Equal(rows, await client.RunAsync(Everything));
        Assert.Equal(0, RowsIn(bench, "t"));
        Assert.Equal($"({RowsIn(bench, "t_turned")})", await client.RunAsync("SELECT count(*) FROM t WHERE k BETWEEN 30 AND 39"));
        Assert.DoesNotContain(bench.Database.Schema.Space("t")!.Indexes, index => index.Name.StartsWith('.'));
    }

    [Fact]
    public async Task What_the_root_has_guaranteed_still_holds()
    {
        (ModelledDisk disk, string rows) = await StoreAsync("""
            CREATE TABLE t (id int, v int) PARTITION BY RANGE (id);
            CREATE UNLOGGED TABLE low (id int, v int);
            ALTER TABLE t ATTACH PARTITION low FOR VALUES FROM (0) TO (10);
            CREATE TABLE high PARTITION OF t DEFAULT;
            CREATE UNIQUE INDEX ON ONLY t (id);
            INSERT INTO t VALUES (1, -1), (11, 5000000000);
            ALTER TABLE t ADD CHECK (v > 0) NOT VALID
            """);
        await (await UpgradeAsync(disk)).DisposeAsync();

        await using SqlBench bench = await SqlBench.OpenAsync(disk);
        await using var client = new SqlClient(bench.Session());

        Assert.Equal((rows, 1, 1), (await client.RunAsync(Everything), RowsIn(bench, "low"), RowsIn(bench, "high")));
        Assert.Equal("(5000000000,bigint)", await client.RunAsync("SELECT v, pg_typeof(v) FROM high"));
        Assert.Null(await client.TryAsync("INSERT INTO t VALUES (1, 1)", SqlStates.UniqueViolation));
    }

    [Fact]
    public async Task Rows_stay_in_the_root_until_the_last_member_is_upgraded()
    {
        await using SqlBench bench = await SqlBench.OpenAsync(
            clock: TimeProvider.System, settle: options => options with { Version = "0.2.0" });
        await using var client = new SqlClient(bench.Session());
        await client.RunAsync(PartitionStatements.Partitioned(hasKey: true));
        Assert.Null(await client.TryAsync("ALTER TABLE t SET (own_storage)", SqlStates.FeatureNotSupported));
        Assert.Equal(400, RowsIn(bench, "t"));
        string rows = await client.RunAsync(Everything);

        await bench.SetVersionAsync("0.3.0");
        await Poll.UntilAsync(() => RowsIn(bench, "t") == 0, "the rows leave the root");

        Assert.Equal(rows, await client.RunAsync(Everything));
    }

    [Fact]
    public async Task Partitions_are_detached_dropped_and_truncated_while_a_member_is_older()
    {
        await using SqlServer older = await SqlServer.StartAsync(version: "0.2.0"), current = await SqlServer.StartAsync();
        string script = PartitionStatements.Partitioned(hasKey: false) + $"""
            ALTER TABLE t DETACH PARTITION t_list; TRUNCATE t_odd; DROP TABLE t_low; ALTER TABLE t DETACH PARTITION t_turned;
            SELECT tableoid::regclass::text, * FROM t_list ORDER BY id; SELECT * FROM t_turned ORDER BY id;
            ALTER TABLE t ATTACH PARTITION t_list FOR VALUES FROM (0) TO (15); {Everything}
            """;

        Assert.Equal(await current.RunAsync(script), await older.RunAsync(script));
    }

    private static long RowsIn(SqlBench bench, string space) => bench.Database.Statistics(bench.Database.Schema.Space(space)!.Id).Rows;

    private static async Task<(ModelledDisk Disk, string Rows)> StoreAsync(string script)
    {
        await using SqlBench bench = await SqlBench.OpenAsync(settle: options => options with { Version = "0.2.0" });
        await using var client = new SqlClient(bench.Session());
        await client.RunAsync(script);
        Assert.Equal($"({RowsIn(bench, "t")})", await client.RunAsync("SELECT count(*) FROM t"));
        return (bench.Disk, await client.RunAsync(Everything));
    }

    private static async Task<SqlBench> UpgradeAsync(ModelledDisk disk)
    {
        SqlBench bench = await SqlBench.OpenAsync(disk);
        await bench.Engine.Partitions.Running.WaitAsync(TimeSpan.FromMinutes(1));
        return bench;
    }
}
