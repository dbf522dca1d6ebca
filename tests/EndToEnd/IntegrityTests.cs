using Npgsql;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>docs/operate/integrity.md with real processes.</summary>
[Trait("speed", "slow")]
[Trait("turn", "1")]
public sealed class IntegrityTests : IDisposable
{
    private const string Violation = "integrity_violation", Function = "FUNCTION f() RETURNS int LANGUAGE sql AS";

    private readonly TempDirectory directory = new();

    private string Lists => directory.Sub("lists");

    public void Dispose() => directory.Dispose();

    [Fact]
    public async Task A_changed_file_shuts_users_out_until_the_list_is_renewed()
    {
        string file = directory.Sub("settings");
        var audit = new AuditFile(directory.Sub("audit"));
        await File.WriteAllTextAsync(file, "one");
        await RunAsync(0, "make", "--file", file);
        using InstanceProcess instance = await InstanceProcess.StartAsync(
            directory.Sub("i1"), "--integrity-dir", Lists, "--integrity-interval", "1", "--audit", audit.Path);
        await instance.ScalarAsync($"CREATE USER alice PASSWORD '{InstanceProcess.AdminPassword}'");
        await using NpgsqlConnection open = Alice(instance);
        await open.OpenAsync();

        await File.WriteAllTextAsync(file, "two");
        await audit.UntilAsync(Violation, "error", $"{file} was changed");
        Assert.False(await AdmitsAsync(instance));
        await Assert.ThrowsAnyAsync<NpgsqlException>(new NpgsqlCommand("SELECT 1", open).ExecuteScalarAsync);
        Assert.Equal(1, await instance.ScalarAsync("SELECT 1"));

        await RunAsync(0, "renew");
        await audit.UntilAsync("integrity_renewed", "changes", $"{file} was changed");
        await Poll.UntilAsync(() => AdmitsAsync(instance));
    }

    [Fact]
    public async Task An_added_program_file_and_a_forged_list_are_found()
    {
        string program = Directory.CreateDirectory(directory.Sub("program")).FullName, list = Path.Combine(Lists, "integrity.list");
        await RunAsync(0, "make", "--program", program);
        await RunAsync(0, "verify", "--program", program);
        await File.WriteAllTextAsync(Path.Combine(program, ".hook.dll"), "code");
        Assert.Contains("file .hook.dll was added", await RunAsync(1, "verify", "--program", program), StringComparison.Ordinal);
        await File.AppendAllTextAsync(list, "00 program: file .hook.dll\n");
        Assert.Contains("signature does not match", await RunAsync(1, "verify", "--program", program), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Sealed_definitions_change_only_while_open_and_every_replicaset_checks_them()
    {
        AuditFile audit = new(directory.Sub("audit1")), ofOther = new(directory.Sub("audit2"));
        await RunAsync(0, "make");
        using InstanceProcess home = await InstanceProcess.StartAsync(directory.Sub("i1"), "--integrity-dir", Lists, "--audit", audit.Path);
        string[] peer = ["--peer", home.IprotoAddress];
        await home.ScalarAsync($"CREATE USER alice PASSWORD '{InstanceProcess.AdminPassword}'");
        await home.ScalarAsync($"CREATE TABLE t (id serial PRIMARY KEY, n smallint); CREATE {Function} 'SELECT 1'");
        await RunAsync(0, ["seal", .. peer]);
        await RunAsync(0, "renew", "--sealed-by", Path.Combine(Lists, "integrity.pub"));
        using InstanceProcess other =
            await InstanceProcess.StartAsync(directory.Sub("i2"), [.. peer, "--integrity-dir", Lists, "--audit", ofOther.Path]);
        await audit.UntilAsync("integrity_verified", "list", "definitions");
        await ofOther.UntilAsync("integrity_verified", "list", "definitions");

        string replace = $"CREATE OR REPLACE {Function} 'SELECT 2'";
        foreach (string change in new[] { replace, "ALTER SYSTEM SET backup_keep = 3", "BEGIN; GRANT SELECT ON t TO alice; COMMIT" })
        {
            Assert.Equal("55000", (await Assert.ThrowsAsync<PostgresException>(() => home.ScalarAsync(change))).SqlState);
        }

        await home.ScalarAsync("CREATE TEMP TABLE mine (id serial); INSERT INTO t (n) VALUES (100000); TRUNCATE t RESTART IDENTITY");
        await home.ScalarAsync("ALTER USER alice PASSWORD 'An0thersecret'");
        await RunAsync(0, ["diff", .. peer]);
        await RunAsync(0, ["open", .. peer]);
        await home.ScalarAsync(replace);
        Assert.Contains("procedure: function f() was changed", await RunAsync(0, ["seal", .. peer]), StringComparison.Ordinal);
        await ofOther.UntilAsync("integrity_renewed", "changes", "function f() was changed");
        Assert.Empty(audit.Of(Violation, "error").Concat(ofOther.Of(Violation, "error")));

        // Somebody with the data directory starts it without the control and removes the seal.
        await other.StopAsync();
        await RunAsync(1, ["unseal", .. peer]);
        await home.StopAsync();
        home.Reconfigure();
        await Task.WhenAll(home.StartAgainAsync(), other.StartAgainAsync());
        await Poll.UntilAsync(async () => await home.ScalarAsync("SELECT f()") is 2);
        await RunAsync(0, ["unseal", .. peer]);
        await ofOther.UntilAsync(Violation, "error", "seal of the definitions is missing");
        Assert.False(await AdmitsAsync(other));
    }

    [Fact]
    public async Task A_restored_cluster_has_its_seal_and_accounts_can_be_blocked()
    {
        string backups = directory.Sub("backups"), restored = directory.Sub("restored");
        await RunAsync(0, "make");
        await RunAsync(0, "renew", "--sealed-by", Path.Combine(Lists, "integrity.pub"));
        using (InstanceProcess source = await InstanceProcess.StartAsync(directory.Sub("i1"), "--backup-dir", backups))
        {
            await source.ScalarAsync($"CREATE USER alice PASSWORD '{InstanceProcess.AdminPassword}'");
            await source.ScalarAsync($"CREATE TABLE t (id serial PRIMARY KEY); CREATE VIEW v AS TABLE t; CREATE {Function} 'SELECT 1'");
            await RunAsync(0, "seal", "--peer", source.IprotoAddress);
            await source.ScalarAsync("ALTER USER alice NOLOGIN");
            await source.ScalarAsync("ALTER USER alice LOGIN");
            await source.ScalarAsync("BACKUP");
        }

        await Peer.PicodataAsync(0, "restore", "--path", backups, "--instance-dir", restored);
        using InstanceProcess instance = await InstanceProcess.StartAsync(restored, "--integrity-dir", Lists);
        await RunAsync(0, "diff", "--peer", instance.IprotoAddress);
        Assert.True(await AdmitsAsync(instance));
        Assert.Equal("55000", (await Assert.ThrowsAsync<PostgresException>(() => instance.ScalarAsync("DROP VIEW v"))).SqlState);
    }

    private static NpgsqlConnection Alice(InstanceProcess instance) =>
        new(instance.ConnectionString.Replace("Username=admin", "Username=alice", StringComparison.Ordinal));

    private static async Task<bool> AdmitsAsync(InstanceProcess instance)
    {
        try
        {
            await using NpgsqlConnection connection = Alice(instance);
            await connection.OpenAsync();
            return true;
        }
        catch (PostgresException refused) when (refused.MessageText.Contains("integrity violation", StringComparison.Ordinal))
        {
            return false;
        }
    }

    private Task<string> RunAsync(int exitCode, params string[] arguments) =>
        Peer.PicodataAsync(exitCode, ["integrity", .. arguments, "--dir", Lists]);
}
