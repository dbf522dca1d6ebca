using Npgsql;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>docs/operate/owner-backups.md with real processes.</summary>
[Trait("speed", "slow")]
public sealed class OwnerBackupTests : IDisposable
{
    private const string Backup = "BACKUP DATABASE shop", Sum = "SELECT sum(id) FROM items";

    private readonly ManualCluster cluster = new();
    private readonly List<string> notices = [];
    private InstanceProcess home = null!;

    private string[] Kept => [.. Directory.GetDirectories(cluster.Directory.Sub("backup/owners"), "*T*", SearchOption.AllDirectories)];

    public void Dispose() => cluster.Dispose();

    [Fact]
    public async Task An_owner_restores_sharded_tables_and_leaves_the_backups_of_the_administrator_alone()
    {
        const string KeptLog = "SELECT s::text FROM _schema s WHERE key = 'pico:backup_log'";
        var audit = new AuditFile(cluster.Directory.Sub("audit.log"));
        await cluster.BeginAsync(2, $"audit: {audit.Path}");
        await CreateShopAsync(cluster.Home);
        await using (var admin = new NpgsqlConnection($"{home.ConnectionString};Database=shop"))
        {
            await admin.OpenAsync();
            await Poll.UntilAsync(() => ClusterProcesses.HasMovedAsync(admin, "items"), pauseMs: 100);
        }

        await home.ScalarAsync("CREATE UNLOGGED TABLE secret (id int PRIMARY KEY)");
        object? nightly = await home.ScalarAsync("BACKUP INCREMENTAL"), keptLog = await home.ScalarAsync(KeptLog);
        string expired = await AsAnnAsync(Backup);
        await AsAnnAsync("DELETE FROM items WHERE id = 100");
        string name = await AsAnnAsync(Backup);
        Assert.Equal(name, Path.GetFileName(Assert.Single(Kept)));
        Assert.Equal(nightly, await home.ScalarAsync("SELECT string_agg(name, ',') FROM _pico_backup"));
        Assert.Equal(Assert.IsType<string>(keptLog), await home.ScalarAsync(KeptLog));
        Assert.Empty(notices);

        Assert.StartsWith("42710", await AsAnnAsync($"RESTORE DATABASE shop FROM '{name}'"));
        await AsAnnAsync("DROP SCHEMA public CASCADE");
        Assert.StartsWith("42704", await AsAnnAsync($"RESTORE DATABASE shop FROM '{expired}'"));
        Assert.StartsWith("42704", await AsAnnAsync($"RESTORE DATABASE shop FROM '../backup/{nightly}'"));
        Assert.StartsWith("42501", await AsAnnAsync($"RESTORE DATABASE picodata FROM '{name}' AS shop"));
        Assert.StartsWith("25001", await AsAnnAsync($"CREATE SCHEMA s; RESTORE DATABASE shop FROM '{name}'"));
        Assert.Equal("", await AsAnnAsync($"RESTORE DATABASE shop FROM '{name}'"));
        Assert.Equal("4950", await AsAnnAsync(Sum));

        Assert.StartsWith("42501", await AsAnnAsync($"RESTORE DATABASE shop FROM '{nightly}' AS twin"));
        await home.ScalarAsync("ALTER USER ann CREATEDB");
        Assert.Equal("", await AsAnnAsync($"RESTORE DATABASE shop FROM '{nightly}' AS twin"));
        Assert.Equal("5050", await AsAnnAsync(Sum, "twin"));
        foreach (string title in (string[])["backup_finished", "backup_delete_finished", "restore_finished", "restore_failed"])
        {
            await audit.UntilAsync(title, "initiator", "ann");
        }

        await home.ScalarAsync("DROP DATABASE shop WITH (FORCE)");
        await home.ScalarAsync("DROP DATABASE twin WITH (FORCE)");
        await home.ScalarAsync("DROP USER ann");
        Assert.Equal(await home.ScalarAsync("BACKUP DATABASE picodata"), Path.GetFileName(Assert.Single(Kept)));
    }

    [Fact]
    public async Task Backups_that_an_owner_cannot_use_are_refused()
    {
        await cluster.SayAsync("picodata backup keys keys");
        string[] signed = ["--backup-signing-key", cluster.Directory.Sub("keys/signing.key")];
        await CreateShopAsync(await cluster.StartAsync("data", [.. signed, "--memtx-memory", "32M"]));
        Assert.StartsWith("42501", await AsAnnAsync("BACKUP DATABASE picodata"));
        Assert.StartsWith("42501", await AsAnnAsync("RESTORE LIST"));
        object? foreign = await home.ScalarAsync("BACKUP");
        await AsAnnAsync("CREATE TABLE wide AS SELECT repeat('x', 10000) FROM generate_series(1, 1500)");
        await home.ScalarAsync("ALTER USER ann CREATEDB");
        string restore = $"RESTORE DATABASE shop FROM '{await AsAnnAsync(Backup)}' AS twin";
        Assert.Matches("^53200.*can spare", await AsAnnAsync(restore));
        File.Delete(Assert.Single(Directory.GetFiles(Kept[0], "*.sig")));
        Assert.StartsWith("58030", await AsAnnAsync(restore));

        // In this cluster, another ann has the same id.
        await CreateShopAsync(
            await cluster.StartAsync("other", [.. signed, "--backup-encryption-key", cluster.Directory.Sub("keys/restore.pub")]));
        Assert.Matches("^0A000.*another cluster", await AsAnnAsync($"RESTORE DATABASE shop FROM '{foreign}'"));
        Assert.Matches("^0A000.*encrypted", await AsAnnAsync($"RESTORE DATABASE shop FROM '{await AsAnnAsync(Backup)}'"));
        await home.ScalarAsync("ALTER DATABASE shop SET session_replication_role = replica");
        await AsAnnAsync(Backup);
        Assert.StartsWith("only admin can restore", Assert.Single(notices));
    }

    private async Task CreateShopAsync(InstanceProcess instance)
    {
        home = instance;
        await home.ScalarAsync($"CREATE USER ann PASSWORD '{InstanceProcess.AdminPassword}'");
        await home.ScalarAsync("CREATE DATABASE shop OWNER ann");
        Assert.Equal("", await AsAnnAsync("CREATE TABLE items (id int PRIMARY KEY)"));
        await AsAnnAsync("INSERT INTO items SELECT generate_series(1, 100)");
        Assert.StartsWith("55000", await AsAnnAsync(Backup));
        await home.ScalarAsync("ALTER SYSTEM SET backup_owner_keep = 1");
    }

    /// <summary>The first value, or the SQLSTATE and the message.</summary>
    private async Task<string> AsAnnAsync(string sql, string database = "shop")
    {
        await using var session = new NpgsqlConnection($"{home.ConnectionString};Username=ann;Database={database}");
        session.Notice += (_, told) => notices.Add(told.Notice.MessageText);
        await session.OpenAsync();
        try
        {
            return $"{await new NpgsqlCommand(sql, session).ExecuteScalarAsync()}";
        }
        catch (PostgresException refused)
        {
            return refused.Message;
        }
    }
}
