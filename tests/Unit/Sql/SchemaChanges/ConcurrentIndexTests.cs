using Picodata.Core;
using Picodata.Harness;
using Picodata.Harness.Disk;
using Picodata.Peers;
using Picodata.Storage;
using Picodata.Storage.Log;
using Picodata.Unit.Golden;
using Picodata.Unit.Sql.Execution;
using Picodata.Unit.Sql.Spread;
using Picodata.Unit.Sql.Transactions;
using Xunit;

namespace Picodata.Unit.Sql.SchemaChanges;

/// <summary>CREATE INDEX CONCURRENTLY lets writers go on, and its index has all that they wrote.</summary>
public sealed class ConcurrentIndexTests
{
    [Fact]
    public async Task Writers_pass_while_the_build_waits_for_an_open_transaction()
    {
        await using Sessions s = await OpenAsync();
        await s.A.RunAsync("begin; update t set w = 100 where k = 1");
        Task<string> build = await s.BlockAsync(s.B, "create unique index concurrently tw on t (w)");
        Assert.Equal($"{{{s.A.ProcessId}}}", await s.C.LinesAsync($"select pg_blocking_pids({s.B.ProcessId})::text"));

        await s.C.RunAsync("set lock_timeout = 1; insert into t values (10, 0, 200); delete from t where k = 2");
        await s.C.RunAsync("update t set w = 2 where k = 3");
        await s.A.RunAsync("create table other (k int); commit");
        await build;

        Assert.Empty(s.B.Notices);
        Assert.Equal("(3) (4) (5) (6) (7) (8) (9) (1) (10)", await s.C.RunAsync("select k from t where w > 0 order by w"));
        await Sessions.FailsAsync(s.C, "insert into t values (11, 0, 200)", SqlStates.UniqueViolation);
    }

    [Theory]
    [InlineData("update t set w = 2 where k = 1", SqlStates.UniqueViolation)]
    [InlineData("update t set w = 100 where k = 1", SqlStates.QueryCanceled)]
    public async Task A_failed_build_leaves_nothing(string write, string state)
    {
        await using Sessions s = await OpenAsync();
        await s.A.RunAsync("begin; " + write);
        Task<string> build = await s.BlockAsync(s.B, "create unique index concurrently tw on t (w)");
        if (state == SqlStates.QueryCanceled)
        {
            s.B.Cancel();
        }
        else
        {
            await s.A.RunAsync("commit");
        }

        Assert.Equal(state, (await Assert.ThrowsAsync<DbException>(() => build)).SqlState);
        Assert.Equal("(0)", await s.C.RunAsync("select count(*) from pg_class where relname = 'tw'"));
        Assert.Empty(StateOf(s.Places.Bench.Database).Drafts);
    }

    [Fact]
    public async Task Readers_pass_while_a_drop_waits_for_an_open_transaction()
    {
        await using Sessions s = await OpenAsync();
        await s.A.RunAsync("begin; select * from t");
        Task<string> drop = await s.BlockAsync(s.B, "drop index concurrently tv");
        Assert.Equal("(1)", await s.C.RunAsync("set lock_timeout = 1; select k from t where v = 10"));
        await s.A.RunAsync("commit");
        await drop;

        Assert.Equal("(0)", await s.C.RunAsync("select count(*) from pg_class where relname = 'tv'"));
    }

    [Theory]
    [InlineData("index concurrently tw on t (w)")]
    [InlineData("unique index concurrently tw on t (w, k)")]
    public async Task Other_replicasets_build_their_trees_before_the_index_arrives(string index)
    {
        await using Sessions s = await OpenAsync(replicasets: 3);
        await s.A.RunAsync("begin; update t set w = 100 where k = 1");
        Task<string> build = await s.BlockAsync(s.B, "create " + index);
        IndexDraft[] drafts = [.. s.Places.Owners.Values.Select(owner => Assert.Single(StateOf(owner).Drafts))];
        Assert.All(drafts, draft => Assert.True(draft.IsValid));

        await s.C.RunAsync("insert into t select i, 0, i + 100 from generate_series(10, 15) i; delete from t where k between 2 and 7");
        await s.A.RunAsync("commit");
        await build;

        Assert.Empty(s.B.Notices);
        Assert.Equal(
            "(8) (9) (1) (10) (11) (12) (13) (14) (15)", await s.C.RunAsync("select k from t indexed by tw where w > 0 order by w"));
        Assert.All(drafts, draft => Assert.False(draft.IsValid, "the index did not take the draft's tree"));
        Assert.NotEqual(0, s.Places.RowsElsewhere);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_duplicate_at_another_replicaset_fails_the_build(bool comesDuringBuild)
    {
        await using Sessions s = await Sessions.OpenAsync(2);
        await s.A.RunAsync("create table p (k int, n int, w int, primary key (k, n)) distributed by (k)");
        await s.A.RunAsync("insert into p select i, 1, 1 from generate_series(1, 20) i");
        await s.Places.SpreadAsync();
        int bucket = int.Parse(await s.A.LinesAsync("select bucket_id from p where k = 5"));
        await s.Places.Coordinator.MoveAsync(s.Places.Bench.Engine.SpreadTables.Last(), [bucket], "owner1", CancellationToken.None);

        const string create = "create unique index concurrently pw on p (k, w)";
        await s.A.RunAsync((comesDuringBuild ? "begin; " : "") + "insert into p values (5, 2, 1)");
        Task<string> build = comesDuringBuild ? await s.BlockAsync(s.B, create) : s.B.RunAsync(create);
        await s.A.RunAsync("commit");

        Assert.Equal(SqlStates.UniqueViolation, (await Assert.ThrowsAsync<DbException>(() => build)).SqlState);
        Assert.Contains("draft", s.Places.Calls);
        Assert.Equal("(0,21)", await s.C.RunAsync("select (select count(*) from pg_class where relname = 'pw'), count(*) from p"));
    }

    [Fact]
    public async Task A_unique_index_without_the_distribution_key_says_that_writers_wait()
    {
        await using Sessions s = await OpenAsync(replicasets: 2);
        await s.B.RunAsync("create unique index concurrently tw on t (w)");

        Assert.Contains("for a unique index without the distribution key", Assert.Single(s.B.Notices));
    }

    [Fact]
    public async Task Users_of_a_partitioned_table_pass_while_a_partition_gets_its_index()
    {
        await using Sessions s = await OpenAsync();
        await s.A.RunAsync("create table p (k int, w int) partition by list (k); create table p1 partition of p for values in (1)");
        await s.A.RunAsync("insert into p values (1, 1); create index pw on only p (w)");
        await s.A.RunAsync("begin; insert into p values (1, 2)");
        Task<string> build = await s.BlockAsync(s.B, "create index concurrently p1w on p1 (w)");
        await s.C.RunAsync("insert into p values (1, 3)");
        await s.A.RunAsync("commit");
        await build;
        await s.A.RunAsync("alter index pw attach partition p1w");

        Assert.Empty(s.B.Notices);
        Assert.Equal("(1) (2) (3)", await s.C.RunAsync("select w from p1 indexed by p1w where w > 0 order by w"));
    }

    [Fact]
    public async Task A_table_that_is_emptied_meanwhile_gets_the_new_rows()
    {
        await using Sessions s = await OpenAsync();
        await s.A.RunAsync("begin; update t set w = 100 where k = 1");
        Task<string> build = await s.BlockAsync(s.B, "create index concurrently on t (w)");
        await s.A.RunAsync("truncate t; insert into t values (50, 0, 5); commit");
        await build;

        Assert.Equal("(50)", await s.C.RunAsync("select k from t where w = 5"));
    }

    [Fact]
    public async Task A_replica_builds_its_tree_before_the_index_arrives()
    {
        await using Sessions s = await OpenAsync();
        Database primary = s.Places.Bench.Database;
        await using Database replica = await ReplicaOfAsync(s);
        await s.A.RunAsync("begin; update t set w = 100 where k = 1");
        Task<string> build = await s.BlockAsync(s.B, "create index concurrently tw on t (w)");
        await ShipAsync(primary, replica);
        await Poll.UntilAsync(() => Task.FromResult(StateOf(replica).Drafts is [{ IsValid: true }]), pauseMs: 1);
        IndexDraft draft = StateOf(replica).Drafts[0];

        await s.A.RunAsync("delete from t where k = 2; commit");
        await build;
        await ShipAsync(primary, replica);

        Assert.False(draft.IsValid, "the index did not take the draft's tree");
        Assert.Equal(RowsByIndex(primary), RowsByIndex(replica));
        Assert.Equal(8, RowsByIndex(replica).Count);
    }

    public static TheoryData<string, string, Layout> Builds { get; } = new(
        from build in new[]
        {
            (Index: "index concurrently tv on t (v)", Condition: "v >= 0"),
            (Index: "index concurrently tv on t ((v + 1))", Condition: "v + 1 > 0"),
            (Index: "unique index concurrently tv on t (k, (v % 7)) where v % 2 = 0", Condition: "k > -9000000 and v % 2 = 0"),
        }
        from layout in Enum.GetValues<Layout>()
        select (build.Index, build.Condition, layout));

    public enum Layout { Whole, Spread, Partition }

    [Theory]
    [MemberData(nameof(Builds))]
    public async Task The_index_has_all_that_writers_did_during_its_build(string index, string condition, Layout layout)
    {
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(layout == Layout.Spread ? 3 : 1, clock: TimeProvider.System);
        await using SqlClient builder = new(places.Bench.Session()), writer = new(places.Bench.Session());
        await writer.RunAsync(layout == Layout.Partition
            ? "create table p (k int primary key, v int) partition by range (k); create table t partition of p default"
            : "create table t (k int primary key, v int)");
        await writer.RunAsync("insert into t select i, i from generate_series(1, 12000) i");
        await (layout == Layout.Spread ? places.SpreadAsync() : Task.CompletedTask);
        var random = new Random(7);
        Task<string> build = Task.Run(() => builder.RunAsync("create " + index));
        for (int i = 0; i < 50 || !build.IsCompleted; i++)
        {
            int key = random.Next(1, 12_000);
            await writer.RunAsync($"begin; update t set v = v + 1 where k = {key}; update t set k = -k where k = {12_000 - key}");
            await writer.RunAsync($"delete from t where k = {key + 1}; insert into t values ({20_000 + i}, {key})");
            await writer.RunAsync(i % 3 == 0 ? "rollback" : "commit");
        }

        await build;
        string query = $"select count(*), sum(k), sum(v) from t indexed by @ where {condition}";
        Assert.Empty(builder.Notices);
        Assert.Equal(layout == Layout.Spread, places.RowsElsewhere > 0);
        Assert.Equal("(t)", await writer.RunAsync("select indisvalid from pg_index where indexrelid = 'tv'::regclass"));
        if (layout != Layout.Spread)
        {
            Assert.Contains("tv", await writer.LinesAsync("explain (costs off) " + query.Replace("@", "tv")));
        }

        Assert.Equal(await writer.RunAsync(query.Replace("@", "t_pkey")), await writer.RunAsync(query.Replace("@", "tv")));
    }

    [Fact]
    public async Task Writers_of_a_spread_table_pass_while_the_keys_wait_for_a_locked_row()
    {
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(3, clock: TimeProvider.System);
        await using SqlClient builder = new(places.Bench.Session()), holder = new(places.Bench.Session());
        await using var writer = new SqlClient(places.Bench.Session());
        await writer.RunAsync("create table t (k int primary key, v int); insert into t select i, i from generate_series(1, 500) i");
        await writer.RunAsync(
            """
            create function paused(v int) returns int immutable language plpgsql as $$
            begin if v = 1 then perform pg_advisory_xact_lock(1); end if; return v; end $$
            """);
        await places.SpreadAsync();
        await writer.RunAsync("select pg_advisory_lock(1)");
        Task<string> build = Task.Run(() => builder.RunAsync("create index concurrently tv on t (paused(v))"));
        await Poll.UntilAsync(async () => await writer.RunAsync("select count(*) from pg_locks where not granted") == "(1)", pauseMs: 1);

        await holder.RunAsync("begin; select from t where k = 300 for update");
        await writer.RunAsync("select pg_advisory_unlock(1); set lock_timeout = '10s'");
        await writer.RunAsync("update t set v = -v where k in (2, 299, 301); insert into t values (501, 501)");
        Assert.False(build.IsCompleted);
        await holder.RunAsync("commit");
        await build;

        Assert.Empty(builder.Notices);
        Assert.NotEqual(0, places.RowsElsewhere);
        Assert.Equal("(498)", await writer.RunAsync("select count(*) from t indexed by tv where paused(v) > 0"));
    }

    [Fact]
    public async Task A_duplicate_expression_at_another_replicaset_leaves_the_index_invalid()
    {
        await using Sessions s = await Sessions.OpenAsync(2);
        await s.A.RunAsync("create table p (k int, n int, primary key (k, n)) distributed by (k); insert into p values (5, 1), (5, 3)");
        await s.Places.SpreadAsync();
        int bucket = int.Parse(await s.A.LinesAsync("select min(bucket_id) from p"));
        await s.Places.Coordinator.MoveAsync(s.Places.Bench.Engine.SpreadTables.Last(), [bucket], "owner1", CancellationToken.None);

        await Sessions.FailsAsync(s.A, "create unique index concurrently pn on p (k, (n % 2))", SqlStates.UniqueViolation);
        Assert.Equal("(f)", await s.A.RunAsync("select indisvalid from pg_index where indexrelid = 'pn'::regclass"));
    }

    [Fact]
    public async Task A_search_index_on_a_partition_waits_for_nobody()
    {
        await using Sessions s = await OpenAsync();
        await s.A.RunAsync("create table p (k int, tags int[]) partition by list (k); create table p1 partition of p for values in (1)");
        await s.A.RunAsync("insert into p values (1, '{1}')");
        await s.A.RunAsync("begin; insert into p values (1, '{1,2}')");
        await s.B.RunAsync("create index concurrently on p1 using gin (tags)");
        await s.A.RunAsync("commit");

        Assert.Empty(s.B.Notices);
        Assert.Equal("(2)", await s.C.RunAsync("select count(*) from p where tags @> '{1}'"));
    }

    [Fact]
    public async Task An_invalid_index_of_a_partition_does_not_stand_for_one_of_its_parent()
    {
        await using Sessions s = await OpenAsync();
        await s.A.RunAsync("create table p (k int, w int) partition by list (k); create table p1 partition of p for values in (1)");
        await s.A.RunAsync("insert into p values (1, 1), (1, 3)");
        await Sessions.FailsAsync(s.A, "create unique index concurrently on p1 (k, (w % 2))", SqlStates.UniqueViolation);
        await Sessions.FailsAsync(s.A, "create unique index on p (k, (w % 2))", SqlStates.UniqueViolation);
    }

    [Fact]
    public async Task An_expression_index_that_fails_is_invalid_until_reindex()
    {
        const string isValid = "select indisvalid::text from pg_index where indexrelid = 'tw'::regclass";
        await using Sessions s = await OpenAsync();
        await Sessions.FailsAsync(s.A, "create unique index concurrently tw on t ((w % 8))", SqlStates.UniqueViolation);
        Assert.Equal("(false)", await s.A.RunAsync(isValid));
        Assert.Equal("(1) (9)", await s.A.RunAsync("select k from t indexed by tw where w % 8 = 1 order by k"));
        await Sessions.FailsAsync(s.A, "insert into t values (20, 0, 2) on conflict ((w % 8)) do nothing", "42P10");

        await s.A.RunAsync("delete from t where k = 9; reindex index tw");
        Assert.Equal("(true)", await s.A.RunAsync(isValid));
        await Sessions.FailsAsync(s.A, "insert into t values (20, 0, 10)", SqlStates.UniqueViolation);
    }

    [Fact]
    public async Task A_table_with_an_invalid_index_is_spread_and_read_whole()
    {
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(2);
        await using var client = new SqlClient(places.Bench.Session());
        await client.RunAsync("create table t (k int primary key, v int); insert into t select i, i from generate_series(1, 100) i");
        await Sessions.FailsAsync(client, "create index concurrently tv on t ((1000 / (v - 50)))", SqlStates.DivisionByZero);
        await places.SpreadAsync();

        Assert.NotEqual(0, places.RowsElsewhere);
        await client.RunAsync("delete from t where v = 50");
        await client.RunAsync("reindex index tv");
        Assert.Equal("(99)", await client.RunAsync("select count(*) from t indexed by tv where 1000 / (v - 50) > -5000"));
    }

    [Fact]
    public async Task A_partial_index_holds_only_its_rows()
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using var client = new SqlClient(bench.Session());
        await client.RunAsync("create table t (k int primary key, v int); insert into t select i, i from generate_series(1, 1000) i");
        await client.RunAsync("create unique index on t (v) where k <= 10");
        Assert.Equal(10, RowsByIndex(bench.Database).Count);
        Assert.Equal(
            "(160,160)", await client.RunAsync("select pg_relation_size('t_v_idx'), pg_total_relation_size('t') - pg_table_size('t')"));

        await client.RunAsync("update t set k = k + 5000 where k < 4; update t set k = 0 where k = 500; insert into t values (2000, 5)");
        Assert.Equal(8, RowsByIndex(bench.Database).Count);
        Assert.Equal("(0)", await client.RunAsync("select k from t where v = 500 and k <= 10"));
        Assert.Equal("(1001)", await client.RunAsync("select count(*) from t indexed by t_v_idx where v > 0"));
        await Sessions.FailsAsync(client, "insert into t values (1, 5)", SqlStates.UniqueViolation);
    }

    [Theory]
    [InlineData("int[]", "array[k]")]
    [InlineData("jsonb", "to_jsonb(k)")]
    public async Task A_key_that_is_not_filled_yet_is_no_equal_NULL(string type, string value)
    {
        await using Sessions s = await OpenAsync();
        await s.A.RunAsync($"create table u (k int primary key, x {type}); insert into u select k, {value} from t");

        await s.A.RunAsync("create unique index concurrently on u (x) nulls not distinct");

        await Sessions.FailsAsync(s.A, "insert into u select -k, x from u", SqlStates.UniqueViolation);
    }

    private static async Task<Sessions> OpenAsync(int replicasets = 1)
    {
        Sessions sessions = await Sessions.OpenAsync(replicasets);
        await sessions.A.RunAsync("alter table t add w int");
        await sessions.A.RunAsync("update t set w = k");
        return sessions;
    }

    private static SpaceState StateOf(Database database) => database.Engine.Catalog.Find(database.Schema.Space("t")!.Id)!.State;

    /// <summary>The rows of the table's newest index.</summary>
    private static List<string> RowsByIndex(Database database)
    {
        SpaceDef space = database.Schema.Space("t")!;
        using Transaction reader = database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: true);
        reader.BeginStatement();
        return Storage.TestEngine.Rows(reader, space.Id, space.Indexes[^1].Id);
    }

    private static async Task<Database> ReplicaOfAsync(Sessions sessions)
    {
        Database primary = sessions.Places.Bench.Database;
        var environment = new StorageEnvironment(new ModelledDisk()) { Time = new QuietTime(), Random = new Random(1) };
        Database replica = await Database.OpenAsync(primary.Options, environment, CancellationToken.None);
        await ShipAsync(primary, replica);
        return replica;
    }

    private static async Task ShipAsync(Database from, Database to)
    {
        await from.WaitDurableAsync(from.AppliedLsn, CancellationToken.None);
        using LogCatchUp log = from.OpenCatchUp(to.LogLsn)!;
        while (log.TryRead(1 << 20, out ReadOnlyMemory<byte> rows))
        {
            await to.WaitDurableAsync(to.ApplyShipped(rows.ToArray(), to.LogLsn), CancellationToken.None);
        }
    }
}
