using Npgsql;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>One command undoes a DROP, and <c>backup log</c> names what was dropped.</summary>
public sealed class UndropTests : IDisposable
{
    private const string Objects =
        """
        CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1);
        CREATE FUNCTION my_function() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
        CREATE TRIGGER my_trigger BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION my_function();
        CREATE VIEW my_view AS SELECT id FROM t; CREATE POLICY my_policy ON t USING (true); CREATE INDEX my_index ON t (id DESC);
        CREATE SEQUENCE my_sequence; CREATE TYPE my_type AS ENUM ('a'); CREATE USER my_user PASSWORD 'T0psecret!'
        """;

    private readonly TempDirectory directory = new();

    private string Archive => directory.Sub("archive");

    private string Shelf => directory.Sub("shelf");

    public void Dispose() => directory.Dispose();

    [Fact]
    [Trait("speed", "slow")]
    public async Task The_last_drop_of_a_table_a_schema_or_a_database_is_found_and_undone()
    {
        using InstanceProcess instance =
            await InstanceProcess.StartAsync(directory.Sub("i1"), "--archive-dir", Archive, "--backup-dir", Shelf);
        string[] undrop = ["restore", "--path", Shelf, "--archive", Archive, "--peer", instance.IprotoAddress, "--undrop"];
        await instance.ScalarAsync(Objects);
        await instance.ScalarAsync("BACKUP");

        // the schema has the same name and the same oid before and after this transaction
        await instance.ScalarAsync("DROP SCHEMA public CASCADE; CREATE SCHEMA public");
        await Peer.PicodataAsync(0, [.. undrop, "--schema", "public"]);
        await instance.ScalarAsync("INSERT INTO my_view VALUES (2)");

        // this is the second DROP of the table, and the newest backup is younger than both
        await instance.ScalarAsync("DROP TABLE t CASCADE");
        await instance.ScalarAsync("BACKUP");
        await Peer.PicodataAsync(0, [.. undrop, "--table", "t"]);
        Assert.Equal(2L, await instance.ScalarAsync("SELECT count(*) FROM my_view"));

        // An earlier table of that name must not come back in place of the one that a swap has dropped.
        await instance.ScalarAsync("CREATE TABLE old AS SELECT 1 AS id; CREATE TABLE live AS SELECT 2 AS id");
        await instance.ScalarAsync("DROP TABLE old");
        await instance.ScalarAsync("ALTER TABLE live RENAME TO old; CREATE TABLE live (id int); DROP TABLE old");
        await Peer.PicodataAsync(0, [.. undrop, "--table", "live", "--as", "swapped"]);
        Assert.Equal(2, await instance.ScalarAsync("SELECT id FROM swapped"));
        Assert.Contains("called before (live)", await Peer.PicodataAsync(1, [.. undrop, "--table", "old"]), StringComparison.Ordinal);
        await instance.ScalarAsync("CREATE SCHEMA old; CREATE SCHEMA live");
        await instance.ScalarAsync("DROP SCHEMA old");
        await instance.ScalarAsync("ALTER SCHEMA live RENAME TO old; CREATE SCHEMA live; DROP SCHEMA old");
        await Peer.PicodataAsync(0, [.. undrop, "--schema", "live", "--as", "swapped"]);
        Assert.Contains("called before (live)", await Peer.PicodataAsync(1, [.. undrop, "--schema", "old"]), StringComparison.Ordinal);

        string[] drops =
        [
            "DROP TRIGGER my_trigger ON t", "DROP FUNCTION my_function()", "DROP VIEW my_view", "DROP POLICY my_policy ON t",
            "DROP INDEX my_index", "DROP SEQUENCE my_sequence", "DROP TYPE my_type", "DROP USER my_user",
        ];
        foreach (string drop in drops)
        {
            await instance.ScalarAsync(drop);
        }

        await instance.ScalarAsync("CREATE DATABASE shop");
        await InShopAsync(instance, "CREATE TABLE item AS SELECT 7 AS id");
        await instance.ScalarAsync("DROP DATABASE shop");
        await Peer.PicodataAsync(0, [.. undrop, "--database", "shop"]);
        Assert.Equal(7, await InShopAsync(instance, "SELECT id FROM item"));
        Assert.Contains("no DROP of table item", await Peer.PicodataAsync(1, [.. undrop, "--table", "item"]), StringComparison.Ordinal);

        string log = await Peer.PicodataAsync(0, "backup", "log", Shelf, "--archive", Archive);
        Assert.All(drops, drop => Assert.Contains($"  {drop}", log, StringComparison.Ordinal));
    }

    [Fact]
    [Trait("speed", "slow")]
    public async Task A_spread_table_comes_back_with_the_commits_just_before_its_drop()
    {
        string[] flags = ["--archive-dir", Archive, "--backup-dir", Shelf, "--init-replication-factor", "1"];
        using InstanceProcess home = await InstanceProcess.StartAsync(directory.Sub("i1"), flags);
        await home.ScalarAsync("ALTER SYSTEM SET rebalancer_enabled = true");
        await home.ScalarAsync("CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t SELECT generate_series(1, 1000), 0");
        using InstanceProcess other = await InstanceProcess.StartAsync(directory.Sub("i2"), [.. flags, "--peer", home.IprotoAddress]);
        const string owners =
            "SELECT count(DISTINCT current_replicaset_name) FROM _pico_bucket WHERE target_replicaset_name IS NULL AND state = 'active'";
        await Poll.UntilAsync(async () => await home.ScalarAsync(owners) is 2L, pauseMs: 50);

        await home.ScalarAsync("BACKUP");
        for (int id = 1; id <= 20; id++)
        {
            await other.ScalarAsync($"UPDATE t SET v = 1 WHERE id = {id}");
        }

        await home.ScalarAsync("DROP TABLE t");
        await Peer.PicodataAsync(
            0, "restore", "--path", Shelf, "--archive", Archive, "--peer", other.IprotoAddress, "--undrop", "--table", "t");
        Assert.Equal("1000 20", await other.ScalarAsync("SELECT count(*) || ' ' || sum(v) FROM t"));
    }

    private static async Task<object?> InShopAsync(InstanceProcess instance, string sql)
    {
        var shop = new NpgsqlConnectionStringBuilder(instance.ConnectionString) { Database = "shop", Pooling = false };
        await using var connection = new NpgsqlConnection(shop.ConnectionString);
        await connection.OpenAsync(TestContext.Current.CancellationToken);
        await using var command = new NpgsqlCommand(sql, connection);
        return await command.ExecuteScalarAsync(TestContext.Current.CancellationToken);
    }
}
