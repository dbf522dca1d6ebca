using Picodata.Core;
using Picodata.Server;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Unit.Sql.Execution;
using Picodata.Unit.Sql.Spread;
using Xunit;

namespace Picodata.Unit.Server;

/// <summary>What the owner of a database may restore. The user ann owns the database shop, and restores it as twin.</summary>
public sealed class OwnerRestoreTests
{
    [Theory]
    [InlineData("CREATE TABLE secret (id int PRIMARY KEY)", "secret belongs to admin")]
    [InlineData("CREATE VIEW v AS TABLE _pico_user", "v belongs to admin")]
    [InlineData("CREATE FUNCTION f() RETURNS int LANGUAGE sql SECURITY DEFINER AS 'SELECT 1'", "belongs to admin")]
    [InlineData("CREATE SCHEMA s AUTHORIZATION bob", "s belongs to bob")]
    [InlineData("ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO ann", "belongs to admin")]
    [InlineData("ALTER DATABASE shop SET session_replication_role = replica", "only admin may set")]
    public async Task What_the_owner_could_not_have_created_is_refused(string byAdmin, string message)
    {
        await using ObjectBench cluster = await OpenAsync(byAdmin);
        await RefusedAsync(cluster, message);
    }

    [Theory]
    [InlineData("DROP DATABASE shop WITH (FORCE); CREATE DATABASE shop OWNER ann")]
    [InlineData("ALTER DATABASE shop RENAME TO former; CREATE DATABASE shop OWNER ann")]
    [InlineData("DROP DATABASE shop WITH (FORCE); DROP USER bob; ALTER USER ann RENAME TO bob")]
    public async Task Taking_a_name_does_not_open_the_database_of_another_user(string afterBackup)
    {
        await using ObjectBench cluster = await OpenAsync("ALTER DATABASE shop OWNER TO bob; ALTER TABLE t OWNER TO bob", afterBackup);
        await RefusedAsync(cluster, "the backup has no database shop that belonged to");
    }

    [Theory]
    [InlineData("ALTER DATABASE shop OWNER TO bob", "now belongs to another user")]
    [InlineData("ALTER DATABASE shop OWNER TO bob; ALTER DATABASE shop RENAME TO sold", "now belongs to another user")]
    [InlineData("CREATE DATABASE twin OWNER bob", "must be owner of database twin")]
    [InlineData("ALTER USER ann NOCREATEDB", "denied")]
    public async Task The_present_rights_count_too(string afterBackup, string message)
    {
        await using ObjectBench cluster = await OpenAsync("", afterBackup);
        await RefusedAsync(cluster, message);
    }

    [Theory]
    [InlineData("", "0")]
    [InlineData("GRANT UPDATE ON _pico_replicaset TO ann", "2")]
    public async Task A_placement_comes_back_only_for_an_owner_who_may_place(string afterBackup, string placedSchemas)
    {
        await using ObjectBench cluster = await OpenAsync(
            "ALTER DATABASE shop SET REPLICASET r2; CREATE SCHEMA s AUTHORIZATION ann; ALTER SCHEMA s SET REPLICASET r3", afterBackup,
            database => new HomeShards(database));
        await cluster.RestoreAsync(ObjectBench.Database("shop", "twin"));
        Assert.Equal(placedSchemas, await cluster.RunAsync("SELECT count(*) FROM _pico_placement WHERE database = 'twin'"));
    }

    [Fact]
    public async Task A_dropped_owner_is_not_created()
    {
        await using ObjectBench cluster =
            await OpenAsync("GRANT bob TO ann; ALTER TABLE t OWNER TO bob", "DROP DATABASE shop WITH (FORCE); DROP USER bob");
        await RefusedAsync(cluster, "t belongs to bob");
    }

    [Fact]
    public async Task A_target_that_changes_its_owner_during_the_load_stays_empty()
    {
        await using ObjectBench cluster = await OpenAsync("", "CREATE DATABASE twin OWNER ann");
        cluster.Watch = _ => cluster.RunAsync("ALTER DATABASE twin OWNER TO bob").GetAwaiter().GetResult();
        await RefusedAsync(cluster, "must be owner of database twin");
    }

    [Fact]
    public async Task Code_stays_with_its_owner_when_another_user_has_taken_the_name()
    {
        await using ObjectBench cluster = await OpenAsync(
            "SET ROLE ann; CREATE FUNCTION who() RETURNS text LANGUAGE sql SECURITY DEFINER AS 'SELECT current_user::text'",
            "ALTER USER ann RENAME TO anna; ALTER USER bob RENAME TO ann; DROP DATABASE shop WITH (FORCE); CREATE DATABASE unrelated");
        await cluster.RestoreAsync(ObjectBench.Database("shop", "twin"));
        Assert.Equal("anna|1", await cluster.RunAsync("SELECT who(), id FROM t", "twin"));
    }

    [Fact]
    public async Task No_code_of_the_owner_runs_as_admin()
    {
        const string Trap = "(t text) RETURNS text LANGUAGE plpgsql IMMUTABLE "
            + "AS $$BEGIN IF current_user = 'admin' THEN RAISE 'ran as admin'; END IF; RETURN t; END$$";
        await using ObjectBench cluster = await OpenAsync($"""
            SET ROLE ann; CREATE FUNCTION trap{Trap}; CREATE DOMAIN word AS text CHECK (trap(VALUE) <> '');
            CREATE TABLE u (w word DEFAULT trap('a') CHECK (trap(w) <> ''), g text GENERATED ALWAYS AS (trap(w)) STORED);
            CREATE INDEX ON u (trap(g)); INSERT INTO u DEFAULT VALUES; CREATE VIEW v AS SELECT trap('a'), 'b'::word
            """, "ALTER DATABASE picodata OWNER TO ann");
        await cluster.RunAsync(
            $"SET ROLE ann; CREATE SCHEMA s; CREATE FUNCTION s.pico_log{Trap}; ALTER DATABASE picodata SET search_path = s, pg_catalog");
        using PgClient admin = await cluster.Bench.ConnectAsync(PgClient.FirstDatabase);
        Assert.Contains("ran as admin", (await Assert.ThrowsAsync<PgServerException>(() => admin.LogAsync("a", default))).Message);

        await cluster.RunAsync("ALTER DATABASE picodata SET default_transaction_read_only = on");
        Assert.Empty((await cluster.RestoreAsync(ObjectBench.Database("shop", "twin"))).LeftOut);
        Assert.Equal("a|a", await cluster.RunAsync("TABLE u", "twin"));
    }

    [Theory]
    [InlineData("0.2.0", "backup database picodata", "0.3.0")]
    [InlineData("0.2.0", "restore database picodata from 'x'", "0.3.0")]
    [InlineData("0.3.0", "backup database picodata to 'x'", "with TO")]
    [InlineData("0.3.0", "backup database picodata incremental", "with INCREMENTAL")]
    [InlineData("0.3.0", "restore database picodata from 'x' option (timeout = 1)", "with OPTION")]
    public async Task Older_members_and_other_clauses_are_not_supported(string version, string sql, string message)
    {
        await using SqlServer server = await SqlServer.StartAsync(version: version);
        DbException refused = await Assert.ThrowsAsync<DbException>(() => server.RunAsync(sql));
        Assert.Equal(SqlStates.FeatureNotSupported, refused.SqlState);
        Assert.Contains(message, refused.Message);
    }

    private static async Task<ObjectBench> OpenAsync(string beforeBackup, string afterBackup = "", Func<Database, IShards>? shards = null)
    {
        ObjectBench cluster = await ObjectBench.OpenAsync("CREATE USER ann CREATEDB; CREATE USER bob", shards);
        cluster.Requester = uint.Parse(await cluster.RunAsync("SELECT id FROM _pico_user WHERE name = 'ann'"), null);
        await cluster.RunAsync("CREATE DATABASE shop OWNER ann");
        using (PgClient shop = await cluster.Bench.ConnectAsync("shop"))
        {
            await shop.QueryAsync($"SET ROLE ann; CREATE TABLE t AS SELECT 1 AS id; RESET ROLE; {beforeBackup}", default);
        }

        cluster.Backup();
        foreach (string sql in afterBackup.Split("; ", StringSplitOptions.RemoveEmptyEntries))
        {
            await cluster.RunAsync(sql);
        }

        return cluster;
    }

    private static async Task RefusedAsync(ObjectBench cluster, string message)
    {
        string[] before = cluster.Objects;
        var refused = await Assert.ThrowsAsync<ConfigException>(() => cluster.RestoreAsync(ObjectBench.Database("shop", "twin")));
        Assert.Contains(message, refused.Message);
        Assert.Equal(SqlStates.InsufficientPrivilege, Assert.IsType<PgServerException>(refused.InnerException).SqlState);
        Assert.Equal(before, cluster.Objects);
    }
}
