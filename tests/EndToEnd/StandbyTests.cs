using System.Text.RegularExpressions;
using Npgsql;
using Picodata.EndToEnd.Cluster;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>The commands of docs/operate/standby.md.</summary>
[Trait("speed", "slow")]
[Trait("turn", "4")]
public sealed class StandbyTests : IDisposable
{
    private const string Status = "picodata status --peer s1:3301", Total = "SELECT count(*) || ' ' || sum(balance) FROM accounts";

    private static readonly ManualPage Page = ManualPage.Read("docs/operate/standby.md");

    /// <summary>Each runs while the table is spread.</summary>
    private static readonly string[] Changes =
    [
        "UPDATE t SET u = 3 WHERE n = 1; UPDATE t SET u = 1 WHERE n = 2; UPDATE t SET u = 2 WHERE n = 1; DELETE FROM t WHERE id < 9",
        "DELETE FROM t WHERE id < 15; ALTER TABLE t ALTER COLUMN u TYPE text, ADD COLUMN s serial",
        "CREATE UNIQUE INDEX ON t (id, s); UPDATE t SET u = u || 'x'",
        "DELETE FROM t WHERE id = 20; ALTER TABLE t ADD z serial, ADD UNIQUE (id, z); CREATE INDEX ON t (upper(u))",
        "ALTER TABLE t ADD y int; CREATE INDEX ON t (y); UPDATE t SET y = n; ALTER TABLE t ALTER y TYPE int USING -y, ALTER y SET NOT NULL",
        "CREATE UNIQUE INDEX i ON t (id, (n + 1)); DROP INDEX i; CREATE INDEX ON t (length(u)); ALTER TABLE t ALTER y DROP NOT NULL",
        "UPDATE t SET s = -s; TRUNCATE t; INSERT INTO t SELECT g, 1, 'new' FROM generate_series(1, 40) g",
    ];

    private readonly ManualCluster cluster = new();

    public void Dispose() => cluster.Dispose();

    [Fact]
    public async Task A_standby_of_another_shape_follows_a_sharded_source_through_DDL_and_its_own_failover()
    {
        const string Rows = "SELECT md5(string_agg(t::text, ' ' ORDER BY id, n)) FROM t";
        await cluster.BeginAsync(2);
        InstanceProcess first = await CreateAsync("--init-replication-factor", "3");
        InstanceProcess[] replicas = [await JoinAsync("s2"), await JoinAsync("s3")];
        await cluster.Home.ScalarAsync("""
            CREATE TABLE t (id int, n int, u int, PRIMARY KEY (id, n), UNIQUE (id, u)) DISTRIBUTED BY (id);
            INSERT INTO t SELECT g, n, n FROM generate_series(1, 50) g, generate_series(1, 2) n
            """);
        await using NpgsqlConnection connection = await cluster.Home.OpenAsync();
        foreach (string change in Changes)
        {
            await Poll.UntilAsync(() => ClusterProcesses.HasMovedAsync(connection, "t"), pauseMs: 100);
            await cluster.Home.ScalarAsync(change);
            await UntilSameAsync(replicas[0], Rows);
        }

        await Poll.UntilAsync(async () => !(await cluster.SayAsync(Status)).Contains("lose its majority"), pauseMs: 200);
        await ScenarioCluster.InSyncAsync(first, 3);
        first.Kill();
        cluster.Names["s1:3301"] = replicas[1].IprotoAddress;
        await cluster.Home.ScalarAsync("DELETE FROM accounts WHERE id > 50");
        await cluster.SayAsync("picodata drain default_2 --peer i1:3301");
        await cluster.Home.ScalarAsync("UPDATE accounts SET balance = 2");
        await UntilSameAsync(replicas[0], Total);
        await UntilSameAsync(replicas[0], Rows);
        await cluster.StopAllAsync();

        await cluster.SayAsync(Assert.Single(Page.Under("Promote it")));
        await replicas[0].ScalarAsync("INSERT INTO t VALUES (0, 0, 'promoted')");
        Assert.Equal("promoted", await replicas[1].ScalarAsync("SELECT u FROM t ORDER BY s DESC LIMIT 1"));
    }

    [Fact]
    public async Task A_delayed_standby_stops_before_a_mistake_and_is_promoted_without_its_archive()
    {
        string archive = cluster.Directory.Sub("own-archive"), backups = cluster.Directory.Sub("own-backups");
        var audit = new AuditFile(cluster.Directory.Sub("audit.log"));
        await cluster.BeginAsync(1);
        await using NpgsqlConnection session = await cluster.Home.OpenAsync();
        await new NpgsqlCommand("CREATE TEMP TABLE scratch (id int)", session).ExecuteNonQueryAsync();
        InstanceProcess standby =
            await CreateAsync("--standby-delay", "3600", "--archive-dir", archive, "--backup-dir", backups, "--audit", audit.Path);
        await new NpgsqlCommand("CREATE INDEX ON scratch (id)", session).ExecuteNonQueryAsync();
        await cluster.Home.ScalarAsync("UPDATE accounts SET balance = 7");
        await cluster.Home.ScalarAsync("DELETE FROM accounts");
        await cluster.UntilArchivedAsync();
        string log = await cluster.SayAsync("picodata backup log /mnt/backup --archive /mnt/archive");
        cluster.Names["LSN"] = Regex.Match(log, @"LSN ([\d-]+).*100 deleted").Groups[1].Value;

        foreach (string write in (string[])["DELETE FROM accounts", "CREATE ROLE r", "BACKUP", "ALTER SYSTEM SET backup_keep = 3"])
        {
            Assert.Equal("25006", (await Assert.ThrowsAsync<PostgresException>(() => standby.ScalarAsync(write))).SqlState);
        }

        Assert.Contains("the archive ends", await cluster.SayAsync("picodata standby promote --to-time 2999-01-01 --peer s1:3301", 1));
        Queue<string> commands = Page.Under("Stop before a mistake");
        await cluster.SayAsync(commands.Dequeue());
        Assert.Equal("100 5050", await standby.ScalarAsync(Total));
        await cluster.SayAsync(commands.Dequeue());
        standby.Kill();
        await standby.StartAgainAsync();
        Assert.Equal("100 700", await standby.ScalarAsync(Total));
        await UntilStatusAsync("PAUSED");
        Assert.Contains("add --to-lsn", await cluster.SayAsync("picodata standby promote --peer s1:3301", expected: 1));

        await cluster.StopAllAsync();
        Directory.Delete(cluster.Names["/mnt/archive"], recursive: true);
        await cluster.SayAsync(Assert.Single(commands));
        await UntilStatusAsync("STALLED: no archive has a log");
        Assert.Contains("--incomplete", await cluster.SayAsync("picodata standby promote --peer s1:3301", expected: 1));
        Assert.Contains("LEFT OUT", await cluster.SayAsync("picodata standby promote --incomplete --peer s1:3301", expected: 3));
        Assert.Contains("not a standby", await cluster.SayAsync("picodata standby resume --peer s1:3301", expected: 1));
        await audit.UntilAsync("change_standby", "state", "promoted");

        await ScenarioCluster.WaitAsync(standby, "SELECT count(*) FROM _pico_recovery_window WHERE state = 'reachable'", "1");
        await standby.ScalarAsync("UPDATE accounts SET balance = 8");
        await standby.StopAsync();
        await cluster.SayAsync($"picodata restore --path {backups} --archive {archive} --instance-dir new");
        (_, string refusal) = await InstanceProcess.StartRefusedAsync(cluster.Directory.Sub("new"), "--standby-archive", archive);
        Assert.Contains("restore --standby", refusal);
        InstanceProcess restored = await cluster.RunAsync("picodata run --instance-dir new");
        Assert.Equal("100 800", await restored.ScalarAsync($"{Total} WHERE NOT pg_is_in_recovery()"));
        Assert.Equal(3, Page.Headings.Count());
    }

    [Theory]
    [InlineData("ALTER POLICY p ON accounts USING (false)")]
    [InlineData("ALTER TABLE accounts OWNER TO reader")]
    public async Task An_old_snapshot_does_not_read_by_a_policy_that_the_source_has_replaced(string change)
    {
        await cluster.BeginAsync(1);
        await cluster.Home.ScalarAsync("""
            CREATE ROLE reader; GRANT SELECT ON accounts TO reader;
            ALTER TABLE accounts ENABLE ROW LEVEL SECURITY; CREATE POLICY p ON accounts USING (true)
            """);
        InstanceProcess standby = await CreateAsync();
        await using NpgsqlConnection old = await standby.OpenAsync();
        Task<object?> RunAsync(string sql) => new NpgsqlCommand(sql, old).ExecuteScalarAsync();
        await RunAsync("SET ROLE reader; BEGIN ISOLATION LEVEL REPEATABLE READ");
        object? total = await RunAsync(Total);

        await cluster.Home.ScalarAsync("CREATE TABLE unrelated (id int PRIMARY KEY)");
        await UntilSameAsync(standby, "SELECT count(*) FROM unrelated");
        Assert.Equal(total, await RunAsync(Total));

        await cluster.Home.ScalarAsync($"{change}; CREATE TABLE later (id int PRIMARY KEY)");
        await UntilSameAsync(standby, "SELECT count(*) FROM later");
        Assert.Equal("40001", (await Assert.ThrowsAsync<PostgresException>(() => RunAsync(Total))).SqlState);
    }

    private async Task<InstanceProcess> CreateAsync(params string[] arguments)
    {
        await cluster.Home.ScalarAsync("BACKUP");
        Queue<string> commands = Page.Under("Create a standby");
        await cluster.SayAsync(commands.Dequeue());
        InstanceProcess standby = await cluster.RunAsync(commands.Dequeue(), arguments);
        cluster.Names["s1:3301"] = standby.IprotoAddress;
        Assert.Equal(true, await standby.ScalarAsync("SELECT pg_is_in_recovery()"));
        Assert.Equal([Status], commands);
        await UntilStatusAsync("STANDBY of cluster");
        return standby;
    }

    private Task<InstanceProcess> JoinAsync(string name) =>
        cluster.RunAsync($"picodata run --instance-dir {name} --standby-archive /mnt/archive --peer s1:3301");

    private Task UntilStatusAsync(string text) => Poll.UntilAsync(async () => (await cluster.SayAsync(Status)).Contains(text), text);

    private async Task UntilSameAsync(InstanceProcess standby, string sql)
    {
        object? expected = await cluster.Home.ScalarAsync(sql), found = null;
        await Poll.UntilAsync(
            async () => await Record.ExceptionAsync(async () => found = await standby.ScalarAsync(sql)) is null && Equals(expected, found),
            sql, detail: () => $"{found} instead of {expected}\n{cluster.TryAsync(Status).Result}");
    }
}
