using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;
using System.Reflection.PortableExecutable;
using Npgsql;
using Picodata.EndToEnd.Cluster;
using Xunit;

namespace Picodata.EndToEnd.Plugins;

/// <summary>The statements about plugins, on one instance (docs/plugins/managing.md).</summary>
[Trait("speed", "slow")]
public sealed class PluginStatementTests : IDisposable
{
    private const string Tables = "SELECT tablename FROM pg_tables WHERE schemaname = 'public' ORDER BY 1";

    private readonly PluginCluster cluster = new();

    public void Dispose() => cluster.Dispose();

    [Fact]
    public async Task Files_that_do_not_fit_install_nothing_and_statements_can_be_repeated()
    {
        PluginNode node = await cluster.StartAsync("i1");
        await node.RefusesAsync("CREATE PLUGIN p 1.0.0", "Error while discovering manifest for plugin");
        await node.RefusesAsync("CREATE PLUGIN \"../p\" 1.0.0", "cannot be the name of a plugin");
        await RefusesFolderAsync(node, "manifest.yaml", text => text.Replace("name: p\n", ""), "missing field `name`");
        await RefusesFolderAsync(node, "manifest.yaml", text => text.Replace("1.0.0", "2.0.0"), "should be equal to manifest one");
        await RefusesFolderAsync(node, "manifest.yaml", text => text.Replace("second", "third"), "services not found: [\"third\"]");
        await RefusesFolderAsync(node, "manifest.yaml", text => text.Replace("[]", "[gone.sql]"), "file 'gone.sql' not found");
        await RefusesFolderAsync(node, "Picodata.Probe.dll", _ => "no assembly", "Picodata.Probe.dll is not a valid assembly");
        await RefusesFolderAsync(node, "libp.so", _ => "", "native libraries such as libp.so are not supported");
        File.Delete(Path.Combine(node.PutProbe("1.0.0"), "Picodata.Probe.dll"));
        await node.RefusesAsync("CREATE PLUGIN p 1.0.0", "Plugin dynamic library file not found");
        NeedApiVersion(Path.Combine(node.PutProbe("1.0.0"), "Picodata.Probe.dll"), major: 99);
        await node.RefusesAsync("CREATE PLUGIN p 1.0.0", "used to build a plugin is incompatible with picodata version");
        Assert.Equal(0L, await node.RunAsync("SELECT count(*) FROM _pico_plugin"));

        node.PutProbe("1.0.0", "q", defaults: "{number: 1}");
        await node.RunAllAsync("CREATE PLUGIN q 1.0.0", "ALTER PLUGIN q 1.0.0 ADD SERVICE first TO TIER default");
        await node.RefusesAsync("ALTER PLUGIN q 1.0.0 ENABLE", "'fail'");
        await node.RunAllAsync("ALTER PLUGIN q 1.0.0 REMOVE SERVICE first FROM TIER default", "ALTER PLUGIN q 1.0.0 ENABLE");

        await node.InstallProbeAsync();
        await node.RunAsync("CREATE PLUGIN IF NOT EXISTS p 1.0.0 OPTION (TIMEOUT = 30)");
        await node.RefusesAsync("CREATE PLUGIN p 1.0.0", "Plugin `p:1.0.0` already exists");
        await node.RefusesAsync("ALTER PLUGIN p 1.0.0 ENABLE", "is already enabled");
        await node.RefusesAsync("DROP PLUGIN p 1.0.0", "attempt to drop an enabled plugin 'p'");
        await node.RefusesAsync("BEGIN; ALTER PLUGIN p 1.0.0 DISABLE", "cannot run inside a transaction block");
        await node.RefusesAsync("DO $$ BEGIN EXECUTE 'ALTER PLUGIN p 1.0.0 DISABLE'; END $$", "cannot run inside a transaction block");
        await node.RefusesAsync("ALTER PLUGIN p 1.0.0 ADD SERVICE first TO TIER none", "tier with name \"none\" not found");
        await node.RefusesAsync("ALTER PLUGIN p 1.0.0 ADD SERVICE none TO TIER default", "Service `none` for plugin `p:1.0.0` not found");
        node.PutProbe("1.1.0");
        node.PutProbe("1.2.0");
        await node.RunAsync("CREATE PLUGIN p 1.1.0");
        await node.RefusesAsync("CREATE PLUGIN p 1.2.0", "too many versions of plugin 'p'");
        Assert.Equal(["p|1.0.0", "q|1.0.0"], await node.RowsAsync("SELECT name, version FROM _pico_plugin WHERE enabled"));

        await node.RunAllAsync(
            "ALTER PLUGIN p 1.0.0 DISABLE", "ALTER PLUGIN p 1.0.0 DISABLE", "DROP PLUGIN p 1.0.0", "DROP PLUGIN IF EXISTS p 1.0.0");
        await node.RefusesAsync("DROP PLUGIN p 1.0.0", "no such plugin `p:1.0.0`");
        await node.RefusesAsync("ALTER PLUGIN p 1.0.0 ENABLE", "Plugin `p:1.0.0` not found at instance");
        await node.RefusesAsync("ALTER PLUGIN p 1.0.0 DISABLE", "Plugin `p:1.0.0` not found at instance");
        await node.EndsWithAsync("1.0.0 stop");
        Assert.Equal(["1.0.0 start", "1.0.0 listens True", "1.0.0 job begins", "1.0.0 job ends", "1.0.0 stop"], node.Events);
        await node.Audit.UntilAsync("drop_plugin", "name", "p");
        Assert.Equal(["q", "p", "p"], node.Audit.Of("create_plugin", "name"));
        Assert.Equal(["1.0.0"], node.Audit.Of("disable_plugin", "version"));
    }

    [Fact]
    public async Task Statements_warn_of_what_they_leave_undone()
    {
        PluginNode node = await cluster.StartAsync("i1");
        const string Migration = "-- pico.UP\nSELECT 1;";
        await File.WriteAllTextAsync(Path.Combine(node.PutProbe("1.0.0"), "forgotten.sql"), Migration);
        await node.WarnsAsync("CREATE PLUGIN p 1.0.0", "forgotten.sql will not run");
        await node.RunAsync("ALTER PLUGIN p 1.0.0 ADD SERVICE first TO TIER default");
        await node.WarnsAsync("ALTER PLUGIN p 1.0.0 ENABLE", "service `second` has no tier");
        await node.RefusesAsync("ALTER PLUGIN p 1.0.0 SET first.label = '123'", "Path: $.label. Put the value in double quotes");
        node.PutProbe("2.0.0", migrations: [Migration]);
        await node.RunAllAsync("CREATE PLUGIN p 2.0.0", "ALTER PLUGIN p MIGRATE TO 2.0.0");
        await node.WarnsAsync("DROP PLUGIN p 2.0.0", "the migrations 1.sql stay applied");
    }

    [Fact]
    public async Task A_migration_is_one_transaction_and_belongs_to_the_name()
    {
        static string Table(string name, string more = "") =>
            $"-- a comment\n-- pico.UP\nCREATE TABLE {name} (id int PRIMARY KEY);\n{more}\n-- pico.DOWN\nDROP TABLE {name};";

        PluginNode node = await cluster.StartAsync("i1");
        string first = Table("@_plugin_config.table", "INSERT INTO a VALUES (length('a--b'));");
        node.PutProbe("1.0.0", migrations: [first]);
        await node.RunAsync("CREATE PLUGIN p 1.0.0");
        await node.RefusesAsync("ALTER PLUGIN p 1.0.0 ENABLE", "need to apply migrations first (applied 0/1)");
        await node.RefusesAsync("ALTER PLUGIN p MIGRATE TO 1.0.0", "1.sql:3: no key named table found in migration context");
        await node.RefusesAsync(
            "ALTER PLUGIN p 1.0.0 SET migration_context.table = 'forbidden'", "Migration context parameter validation error");
        await node.RunAsync("ALTER PLUGIN p 1.0.0 SET migration_context.table = '5'");
        await node.RefusesAsync("ALTER PLUGIN p MIGRATE TO 1.0.0", "table is not a string but 5");
        await node.RunAsync("ALTER PLUGIN p 1.0.0 SET migration_context.table = 'a'");
        await Task.WhenAll(node.RunAsync("ALTER PLUGIN p MIGRATE TO 1.0.0"), node.RunAsync("ALTER PLUGIN p MIGRATE TO 1.0.0"));
        Assert.Equal(["4"], await node.RowsAsync("SELECT id FROM a"));

        async Task NextAsync(params string[] migrations)
        {
            node.PutProbe("2.0.0", migrations: migrations);
            await node.RunAllAsync("DROP PLUGIN IF EXISTS p 2.0.0", "CREATE PLUGIN p 2.0.0");
        }

        await NextAsync(first, Table("b", "DELETE FROM a;"), Table("c", "SELECT 1 / 0;"));
        PostgresException failed = await node.RefusesAsync(
            "ALTER PLUGIN p MIGRATE TO 2.0.0", "(file: 3.sql) `SELECT 1 / 0`: division by zero");
        Assert.StartsWith("The error is at line 4.", failed.Detail);
        await NextAsync(first, Table("b", "COMMIT;"));
        await node.RefusesAsync("ALTER PLUGIN p MIGRATE TO 2.0.0", "cannot contain transaction commands");
        await NextAsync(first, Table("b", "SELECT pg_sleep(600);"));
        await node.RefusesAsync(
            "ALTER PLUGIN p MIGRATE TO 2.0.0 OPTION (TIMEOUT = 0.5, ROLLBACK_TIMEOUT = 1)", "did not finish within its TIMEOUT");
        await node.RunAsync("ALTER PLUGIN p 2.0.0 SET migration_context.poison = 'yes'");
        await node.RefusesAsync("ALTER PLUGIN p MIGRATE TO 2.0.0", "migration context validation for plugin `p:2.0.0` failed");
        Assert.Equal(["a"], await node.RowsAsync(Tables));
        Assert.Equal(["4|1.sql"], await node.RowsAsync("SELECT id, migration_file FROM a, _pico_plugin_migration"));

        await NextAsync(first + "\n", Table("b"));
        await node.RefusesAsync("ALTER PLUGIN p MIGRATE TO 2.0.0", "mismatched hash checksum for 1.sql");
        await node.RunAllAsync(
            "ALTER SYSTEM SET plugin_check_migration_hash = false", "ALTER PLUGIN p MIGRATE TO 2.0.0", "ALTER PLUGIN p 1.0.0 ENABLE");
        await node.RefusesAsync(
            "ALTER PLUGIN p MIGRATE TO 1.0.0", "more migrations have already been applied (2) than are in the manifest (1)");
        await node.RefusesAsync("DROP PLUGIN p 2.0.0 WITH DATA", "`p:1.0.0` is using them");
        await node.RunAllAsync("ALTER PLUGIN p 1.0.0 DISABLE", "DROP PLUGIN p 1.0.0", "CREATE VIEW v AS SELECT * FROM a");
        await node.RefusesAsync("DROP PLUGIN p 2.0.0 WITH DATA", "Failed to apply `DOWN` command (file: 1.sql)");
        Assert.Equal(["a", "b"], await node.RowsAsync(Tables));
        await node.RunAllAsync("DROP VIEW v", "DROP PLUGIN p 2.0.0 WITH DATA");
        Assert.Empty(await node.RowsAsync(
            $"({Tables}) UNION ALL SELECT plugin_name FROM _pico_plugin_migration UNION ALL SELECT key FROM _pico_plugin_config"));
    }

    [Fact]
    public async Task Configuration_is_validated_inherited_and_kept_from_other_users()
    {
        PluginNode node = await cluster.StartAsync("i1");
        await node.InstallProbeAsync();
        await node.RefusesAsync("ALTER PLUGIN p 1.0.0 SET first.label = 'x', first.number = '101'", "number must be between 0 and 100");
        await node.RefusesAsync("ALTER PLUGIN p 1.0.0 SET first.number = 'seven'", "New configuration validation error");
        await node.RefusesAsync("ALTER PLUGIN p 1.0.0 SET first.colour = 'red'", "Some of configuration keys are unknown (colour)");
        await node.RefusesAsync("ALTER PLUGIN p 1.0.0 SET second.key = '1'", "Trying to update an empty configuration");
        await node.RefusesAsync("ALTER PLUGIN p 1.0.0 SET third.key = '1'", "no such service `p.third:v1.0.0`");
        await node.RunAllAsync(
            "ALTER PLUGIN p 1.0.0 SET first.number = '2', first.label = 'it''s \"so\" secret'",
            "ALTER PLUGIN p 1.0.0 SET first.number = '3', first.label = '\"7\"', first.nested = '{\"a\": 2, \"deep\": {\"b\": null}}'");
        await node.EndsWithAsync("1.0.0 options 1>2 it's \"so\" secret", "1.0.0 options 2>3 7");

        string file = cluster.Sub("probe.yaml");
        await File.WriteAllTextAsync(file, "first:\n  number: 4\n  label: '7'\n");
        Task<(int, string)> ConfigureAsync(params string[] more) =>
            ScenarioCluster.CommandAsync(node.Process, ["plugin", "configure", "p", "1.0.0", file, .. more]);
        Assert.Equal((0, "new configuration for plugin 'p' successfully applied: [\"first.number\"]\n"), await ConfigureAsync());
        Assert.Equal((0, "no values to update for plugin 'p'\n"), await ConfigureAsync());
        Assert.Contains(
            "service second from `--service-names` parameter not found", (await ConfigureAsync("--service-names", "second")).Item2);

        node.PutProbe("2.0.0", defaults: "{fail: '', number: 9, fresh: 1, nested: {a: 9, c: 9, deep: {d: 9}}}");
        await node.RunAsync("CREATE PLUGIN p 2.0.0");
        Assert.Equal(
            ["fresh|1", "label|\"7\"", "nested|{\"a\": 2, \"c\": 9, \"deep\": {\"d\": 9, \"b\": null}}", "number|4"],
            await node.RowsAsync("SELECT key, value::text FROM _pico_plugin_config WHERE version = '2.0.0' AND key > 'fail' ORDER BY key"));
        Assert.Equal(
            "[\"default\"]", await node.RunAsync("SELECT tiers::text FROM _pico_service WHERE version = '2.0.0' AND name = 'first'"));

        await node.RunAsync(
            $"CREATE USER alice PASSWORD '{InstanceProcess.AdminPassword}'; GRANT READ TABLE TO alice; GRANT WRITE TABLE TO alice");
        await using var alice = new NpgsqlConnection(node.Process.ConnectionString.Replace("Username=admin", "Username=alice"));
        await alice.OpenAsync();
        Assert.Equal("at", await new NpgsqlCommand("SELECT min(key) FROM _pico_plugin_config", alice).ExecuteScalarAsync());
        foreach (string sql in new[]
        {
            "SELECT value FROM _pico_plugin_config", "UPDATE _pico_plugin SET enabled = false", "CREATE PLUGIN q 1.0.0",
            "DROP PLUGIN p 2.0.0",
            "ALTER PLUGIN p 1.0.0 DISABLE", "ALTER PLUGIN p 2.0.0 ENABLE", "ALTER PLUGIN p MIGRATE TO 2.0.0",
            "ALTER PLUGIN p 1.0.0 SET first.number = '1'", "ALTER PLUGIN p 1.0.0 ADD SERVICE second TO TIER default",
        })
        {
            Assert.Equal("42501", (await Assert.ThrowsAsync<PostgresException>(new NpgsqlCommand(sql, alice).ExecuteScalarAsync)).SqlState);
        }

        await node.Audit.UntilAsync("configure_plugin", "keys", "first.number, first.label");
        Assert.DoesNotContain("secret", await File.ReadAllTextAsync(node.Audit.Path));
    }

    private static async Task RefusesFolderAsync(PluginNode node, string file, Func<string, string> edit, string message)
    {
        string folder = node.PutProbe("1.0.0"), path = Path.Combine(folder, file);
        await File.WriteAllTextAsync(path, edit(File.Exists(path) ? await File.ReadAllTextAsync(path) : ""));
        await node.RefusesAsync("CREATE PLUGIN p 1.0.0", message);
        Directory.Delete(folder, recursive: true);
    }

    /// <summary>Edits the assembly's reference to the API. A row of that table begins with the major version.</summary>
    private static void NeedApiVersion(string path, byte major)
    {
        byte[] file = File.ReadAllBytes(path);
        using var reader = new PEReader(new MemoryStream(file));
        var metadata = reader.GetMetadataReader();
        const TableIndex Table = TableIndex.AssemblyRef;
        int row = metadata.AssemblyReferences.ToList()
            .FindIndex(one => metadata.GetString(metadata.GetAssemblyReference(one).Name) == "Picodata.PluginApi");
        file[reader.PEHeaders.MetadataStartOffset + metadata.GetTableMetadataOffset(Table) + (row * metadata.GetTableRowSize(Table))] =
            major;
        File.WriteAllBytes(path, file);
    }
}
