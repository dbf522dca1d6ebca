using Npgsql;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>One owner comes back from an older copy of its directory, and the home has gone on meanwhile.</summary>
[Trait("speed", "slow")]
[Trait("peer", "rsync")]
[Trait("turn", "4")]
public sealed class ReturnedOwnerTests : IAsyncDisposable
{
    private const string Fill = "CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t SELECT g, 0 FROM generate_series(1, 300) g";
    private const string Count = "SELECT count(*) || ' ' || count(DISTINCT id) FROM t";

    private readonly ArchivedCluster cluster = new();

    public ValueTask DisposeAsync() => cluster.DisposeAsync();

    /// <summary>Of two replicasets, the cluster loses its majority and begins anew. Of three, it goes on.</summary>
    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Rows_of_buckets_that_have_left_it_are_named_and_then_deleted(int replicasets)
    {
        await CopyAsync(replicasets);
        await WeighAsync("0.25", "< 700");

        (string plan, string[] execute) = await cluster.PlanReturnAsync("i2", "i2-copy", "--keep-partial");

        Assert.Matches(@"table t: default_2 has the rows of \d+ buckets that the home gives to others", plan);
        await Peer.PicodataAsync(0, [.. execute, "--keep-partial"]);
        await cluster.Processes.UntilAsync("the old rows are deleted", () => Task.FromResult(
            cluster.Home.LogLines().Any(line => line.Contains("old rows of table t were deleted", StringComparison.Ordinal))));
        Assert.Equal("300 300", await cluster.AnswerAsync(cluster.Home, Count));
        await WeighAsync("1", "> 900");
        Assert.Equal("300 300", await cluster.AnswerAsync(cluster.Home, Count));
    }

    /// <summary>It has no rows that could be missing, so it goes on without <c>recover</c>.</summary>
    [Fact]
    public async Task A_drained_owner_loses_the_rows_of_its_copy()
    {
        await CopyAsync(replicasets: 3);
        await Peer.PicodataAsync(0, ["drain", "default_2", "--peer", cluster.Home.IprotoAddress]);
        await cluster.Home.ScalarAsync("DELETE FROM t WHERE id > 100");

        cluster.Return("i2", "i2-copy");
        await Cluster.ScenarioCluster.LoggedAsync(cluster.Home, "old rows of table t were deleted");

        await WeighAsync("1", "> 900");
        Assert.Equal("100 100", await cluster.AnswerAsync(cluster.Home, Count));
    }

    [Fact]
    public async Task Buckets_that_have_come_and_tables_that_have_changed_stop_the_recovery()
    {
        await CopyAsync(replicasets: 3);
        await cluster.Home.ScalarAsync("ALTER TABLE t ALTER v TYPE int USING v + 5");
        await WeighAsync("2", "> 1400");

        (string plan, string[] execute) = await cluster.PlanReturnAsync("i2", "i2-copy");

        Assert.Matches(@"table t: the home gives \d+ buckets to default_2, which lacks all their rows", plan);
        Assert.Contains("table t: the rows at default_2 were stored under another definition", plan, StringComparison.Ordinal);
        Assert.Contains("nothing was done: some rows do not fit", await Peer.PicodataAsync(1, execute), StringComparison.Ordinal);
    }

    /// <summary>The buckets have moved from the copy to a replicaset that is gone, so the copy has their only rows.</summary>
    [Fact]
    public async Task Rows_that_may_be_the_only_ones_stay()
    {
        await CopyAsync(replicasets: 4);
        await WeighAsync("0.25", "< 400");
        cluster.Processes["i4"].Kill();

        (string plan, _) = await cluster.PlanReturnAsync("i2", "i2-copy");

        Assert.Contains("Rows of others' buckets stay, because they may be the only copy", plan, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_copy_from_before_the_first_move_lacks_the_buckets_that_came()
    {
        await cluster.StartAsync(replicasets: 3);
        await cluster.Home.ScalarAsync("ALTER SYSTEM SET rebalancer_enabled = false");
        await cluster.Home.ScalarAsync(Fill);
        await using var own = new NpgsqlConnection(cluster.Processes["i2"].ConnectionString + ";Options=-c forward=off");
        await own.OpenAsync();
        await using var known = new NpgsqlCommand("SELECT count(*) FROM pg_class WHERE relname = 't'", own);
        await cluster.Processes.UntilAsync("the owner knows the table", async () => await known.ExecuteScalarAsync() is 1L);
        await cluster.CopyAsync("i2", "i2-copy");
        await cluster.Home.ScalarAsync("ALTER SYSTEM SET rebalancer_enabled = true");
        await cluster.UntilSpreadAsync("t");

        (string plan, _) = await cluster.PlanReturnAsync("i2", "i2-copy");

        Assert.Matches(@"table t: the home gives \d+ buckets to default_2, which lacks all their rows", plan);
    }

    [Fact]
    public async Task Harmless_changes_do_not()
    {
        await CopyAsync(replicasets: 3);
        await cluster.Home.ScalarAsync("ALTER TABLE t ADD note text; CREATE TABLE later (id int PRIMARY KEY)");

        (_, string[] execute) = await cluster.PlanReturnAsync("i2", "i2-copy");

        await Peer.PicodataAsync(0, execute);
        Assert.Equal("300 300", await cluster.AnswerAsync(cluster.Home, Count));
    }

    private async Task CopyAsync(int replicasets)
    {
        await cluster.StartAsync(replicasets: replicasets);
        await cluster.Home.ScalarAsync(Fill);
        await cluster.UntilSpreadAsync("t");
        await cluster.UntilArchivedAsync();
        await cluster.CopyAsync("i2", "i2-copy");
    }

    /// <param name="share">A condition on the number of buckets that default_2 then has.</param>
    private async Task WeighAsync(string weight, string share)
    {
        await cluster.AnswerAsync(cluster.Home, $"UPDATE _pico_replicaset SET weight = {weight} WHERE name = 'default_2'");
        await cluster.Processes.UntilAsync("the buckets have moved", async () => await cluster.Home.ScalarAsync($"""
            SELECT sum(bucket_id_end - bucket_id_start + 1) FILTER (WHERE current_replicaset_name = 'default_2') {share}
                AND bool_and(state = 'active' AND target_replicaset_name IS NULL)
            FROM _pico_bucket
            """) is true);
    }
}
