using Npgsql;
using Picodata.EndToEnd.Interop;
using Xunit;

namespace Picodata.EndToEnd.Cluster;

/// <summary>Partial and expression indexes where no SQL computes their keys: at a replica, in recovery, in Tarantool. And in a restored table.</summary>
public sealed class ExpressionIndexTests : IDisposable
{
    private const string Fill = """
        create table users (id int primary key, email text, live boolean);
        insert into users values (1, 'Ann', true), (2, 'ANN', false), (3, 'ann', false);
        create index spare on users (length(email));
        create unique index one_mail on users (lower(email)) where live;
        create index on users using gin (to_tsvector('simple', email));
        drop index spare;
        alter table users add column note text, add column more int default 1;
        insert into users values (4, 'Bob', true)
        """;

    private readonly TempDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    [Trait("speed", "slow")]
    public async Task Keys_hold_after_a_failover_a_restart_and_a_restore()
    {
        string shelf = directory.Sub("shelf");
        await using ClusterProcesses cluster = await ClusterProcesses.StartAsync(directory.Sub("c"), 3, ClusterProcesses.Apart(3), "--backup-dir", shelf);
        await cluster.UntilWholeAsync(3);
        await cluster.RunAsync(Fill);
        await cluster.RunAsync("BACKUP");
        string first = await cluster.PrimaryAsync();
        cluster.Kill(first);
        await CheckAsync(cluster, "users");

        await cluster.StartAgainAsync(first);
        await cluster.UntilWholeAsync(3);
        await using (var own = new NpgsqlConnection(new NpgsqlConnectionStringBuilder(cluster[first].ConnectionString) { Options = "-c forward=off" }.ConnectionString))
        {
            await own.OpenAsync(TestContext.Current.CancellationToken);
            await using var find = new NpgsqlCommand("select id from users indexed by one_mail where lower(email) = 'bob' and live", own);
            Assert.Equal(4, await find.ExecuteScalarAsync(TestContext.Current.CancellationToken));
        }

        await Peer.PicodataAsync(0, ["restore", "--path", shelf, "--peer", cluster[first].IprotoAddress, "--table", "users", "--as", "before"]);
        await CheckAsync(cluster, "before");
    }

    [Fact]
    [Trait("peer", "tarantool")]
    public async Task Tarantool_builds_them_from_the_log()
    {
        Peer.Require("tarantool");
        using InstanceProcess instance = await InstanceProcess.StartAsync(directory.Sub("i1"));
        await instance.ScalarAsync(Fill);
        instance.Kill();
        string[] found = await Tarantool.RunAsync(instance.Directory, "local index = box.space.users.index.one_mail; out(index:get({true, 'ann'}).id, index:get({true, 'bob'}).id)");
        Assert.Equal(["1|4"], found);
    }

    private static async Task CheckAsync(ClusterProcesses cluster, string table)
    {
        Assert.Equal(1, await cluster.RunAsync($"select id from {table} where lower(email) = 'ann' and live"));
        Assert.Equal(3L, await cluster.RunAsync($"select count(*) from pg_indexes where tablename = '{table}'"));
        Assert.Null(await cluster.RunAsync($"insert into {table} values (5, 'BOB', true) on conflict (lower(email)) where live do nothing returning id"));
    }
}
