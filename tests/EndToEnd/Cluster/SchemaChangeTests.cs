using Npgsql;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd.Cluster;

/// <summary>Schema changes of a table that does not fit into the home's memory.</summary>
[Trait("speed", "slow")]
[Trait("turn", "1")]
public sealed class SchemaChangeTests : IDisposable
{
    private const int Rows = 3000, RowsAtATime = 250;
    private const string Fingerprint = "SELECT count(*) || ' ' || md5(string_agg(md5(t::text), '' ORDER BY id)) FROM t";

    private static readonly string[] Changes =
    [
        "ALTER TABLE t ADD COLUMN z int DEFAULT 0",
        "ALTER TABLE t ALTER a SET NOT NULL",
        "ALTER TABLE t ADD CHECK (a > 0)",
        "CREATE UNIQUE INDEX ON t (id, a)",
        "ALTER TABLE t ADD FOREIGN KEY (a) REFERENCES t",
        "BEGIN; ALTER TABLE t ADD COLUMN s bigserial; CREATE UNIQUE INDEX ON t (id, s); COMMIT",
        "CREATE UNIQUE INDEX ON t (id, (s + 1)) WHERE z = 0",
        "CREATE FUNCTION twice(n bigint) RETURNS bigint IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN 2 * n; END'",
        "ALTER TABLE t ADD CHECK (twice(a) > 0); CREATE INDEX ON t (twice(a))",
        "ALTER TABLE t ADD n numeric(9, 2); CREATE INDEX ON t (n); UPDATE t SET n = id / 4.0; ALTER TABLE t ALTER n SET NOT NULL",
        "ALTER TABLE t ALTER n TYPE numeric(9, 1)",
        "REINDEX TABLE t",
    ];

    private readonly ManualCluster cluster = new();

    public void Dispose() => cluster.Dispose();

    [Fact]
    public async Task A_table_larger_than_the_home_gets_columns_constraints_and_indexes_and_is_restored()
    {
        InstanceProcess home = await cluster.StartAsync("home", "--memtx-memory", "32M");
        InstanceProcess owner = await cluster.StartAsync("owner", "--memtx-memory", "128M", "--peer", home.IprotoAddress);
        cluster.Machines.AddRange([home, owner]);
        await FillAsync(home);
        await home.ScalarAsync("BACKUP");
        object? before = await home.ScalarAsync(Fingerprint);
        await home.ScalarAsync("SELECT pico_create_restore_point('before')");

        foreach (string change in Changes)
        {
            await home.ScalarAsync(change);
        }

        Assert.Equal($"{Rows} {Rows}", await home.ScalarAsync("SELECT count(*) || ' ' || count(DISTINCT s) FROM t WHERE z = 0"));
        object? after = await home.ScalarAsync(Fingerprint);
        await cluster.UntilArchivedAsync();
        owner.Kill();
        await owner.StartAgainAsync();
        Assert.Equal(after, await Poll.RetryAsync(() => home.ScalarAsync(Fingerprint), error => error is NpgsqlException, 60, 100));

        await cluster.StopAllAsync();
        Assert.Equal(before, await RestoreAsync("early", "--to-name before"));
        Assert.Equal(after, await RestoreAsync("late", ""));
    }

    private async Task FillAsync(InstanceProcess home)
    {
        await home.ScalarAsync("ALTER SYSTEM SET rebalancer_enabled = true");
        await home.ScalarAsync("CREATE TABLE t (id bigint PRIMARY KEY, a int, v text)");
        await cluster.SayAsync($"picodata drain default_1 --peer {home.IprotoAddress}");
        for (int last = RowsAtATime; last <= Rows; last += RowsAtATime)
        {
            int first = last - RowsAtATime + 1;
            await home.ScalarAsync($"INSERT INTO t SELECT g, g, repeat('x', 16000) FROM generate_series({first}, {last}) g");
        }
    }

    private async Task<object?> RestoreAsync(string directory, string target)
    {
        await cluster.SayAsync($"picodata restore --path /mnt/backup --archive /mnt/archive --instance-dir {directory} {target}");
        using InstanceProcess restored = await InstanceProcess.StartAsync(cluster.Directory.Sub(directory));
        return await restored.ScalarAsync(Fingerprint);
    }
}
