using Npgsql;
using Xunit;

namespace Picodata.EndToEnd;

public sealed class BackupRoleTests : IDisposable
{
    private readonly ManualCluster cluster = new();

    public void Dispose() => cluster.Dispose();

    [Fact]
    [Trait("speed", "slow")]
    public async Task A_member_of_a_backup_role_makes_and_verifies_backups_and_reads_no_row()
    {
        var audit = new AuditFile(cluster.Directory.Sub("audit.log"));
        InstanceProcess instance = await cluster.StartAsync("data", "--audit", audit.Path);
        await cluster.FillAsync(instance, isSharded: false);
        await instance.ScalarAsync("ALTER SYSTEM SET auth_password_history_length = 2");
        await instance.ScalarAsync("CREATE ROLE keepers BACKUP; CREATE USER olga PASSWORD 'Passw0rdX' CREATEROLE");
        Assert.Equal("42501", await AsOlgaAsync(instance, "BACKUP"));
        await instance.ScalarAsync("GRANT keepers TO olga");

        string name = await AsOlgaAsync(instance, "BACKUP");
        Assert.Equal(name, await AsOlgaAsync(instance, $"BACKUP VERIFY '{name}'"));
        Assert.Equal(name, await AsOlgaAsync(instance, "SELECT name FROM _pico_backup"));
        await audit.UntilAsync("backup_finished", "initiator", "olga");
        Assert.Equal("42704", await AsOlgaAsync(instance, "BACKUP VERIFY '../data'"));
        foreach (string sql in (string[])["TABLE accounts", $"BACKUP TO '{cluster.Directory.Sub("own")}'", "CREATE ROLE r BACKUP"])
        {
            Assert.Equal("42501", await AsOlgaAsync(instance, sql));
        }

        await cluster.SayAsync($"picodata restore --path /mnt/backup/{name} --instance-dir new");
        InstanceProcess restored = await cluster.RunAsync("picodata run --instance-dir new");
        Assert.Matches(@"^\d{8}T", await AsOlgaAsync(restored, "BACKUP"));
        Assert.Equal("22023", await AsOlgaAsync(restored, "ALTER USER olga PASSWORD 'Passw0rdX'"));

        File.AppendAllText(Directory.GetFiles(cluster.Directory.Sub($"backup/{name}"), "*.snap")[0], "x");
        Assert.Equal("58030", await AsOlgaAsync(instance, $"BACKUP VERIFY '{name}'"));
        await instance.ScalarAsync("ALTER ROLE keepers NOBACKUP");
        Assert.Equal("42501", await AsOlgaAsync(instance, $"BACKUP VERIFY '{name}'"));
    }

    /// <summary>The first value, or the SQLSTATE.</summary>
    private static async Task<string> AsOlgaAsync(InstanceProcess instance, string sql)
    {
        await using var session = new NpgsqlConnection($"{instance.ConnectionString};Username=olga;Password=Passw0rdX");
        await session.OpenAsync();
        try
        {
            return $"{await new NpgsqlCommand(sql, session).ExecuteScalarAsync()}";
        }
        catch (PostgresException refused)
        {
            return refused.SqlState;
        }
    }
}
