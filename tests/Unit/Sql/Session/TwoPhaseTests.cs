using Picodata.Core;
using Picodata.Harness.Disk;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Storage.Files;
using Picodata.Unit.Golden;
using Picodata.Unit.Sql.Execution;
using Picodata.Unit.Sql.Spread;
using Xunit;

namespace Picodata.Unit.Sql.Session;

/// <summary>Prepared transactions where golden scripts do not reach: restarts, full disks, isolation, random writes at several places.</summary>
public sealed class TwoPhaseTests
{
    private const string Setup = """
        alter system set max_prepared_transactions = 5;
        create table t (id int primary key, v int, u text unique, late text unique deferrable initially deferred);
        insert into t values (1, 1, 'a'), (2, 2, 'b'), (3, 3, 'c'), (4, 4, 'd')
        """;

    private const string Rows = "select id, v from t where id < 100 order by id";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Writes_and_all_kinds_of_locks_outlive_a_power_loss(bool checkpoints)
    {
        await using SqlBench first = await OpenAsync();
        await RunAsync(first, """
            begin; update t set v = 10, u = 'new', late = 'late' where id = 1; delete from t where id = 2; select from t where id = 3 for share;
            insert into t select g, g, repeat('x', 300) || g from generate_series(100, 2099) g; select pg_advisory_xact_lock(1, 2); prepare transaction 'x'
            """);
        await RunAsync(first, checkpoints ? "checkpoint" : "");
        await using SqlBench second = await AfterPowerLossAsync(first);
        await using var client = new SqlClient(second.Session());
        Assert.Equal("(1,1) (2,2) (3,3) (4,4)", await client.RunAsync(Rows));
        Assert.Equal("(x,admin,f)", await client.RunAsync("select gid, owner, pg_try_advisory_lock(1, 2) from pg_prepared_xacts"));
        await client.RunAsync("set lock_timeout = 1");
        string[] blocked =
        [
            "update t set v = 0 where id = 1", "update t set v = 0 where id = 3", "insert into t values (2099)", "insert into t values (9, 9, 'new')",
            "insert into t values (9, 9, 'b')", "insert into t (id, late) values (9, 'late')", "truncate t",
        ];
        foreach (string sql in blocked)
        {
            DbException error = await Assert.ThrowsAsync<DbException>(() => client.RunAsync(sql));
            Assert.Equal((sql, "The lock is held by prepared transaction \"x\"."), (sql, error.Detail));
        }

        await client.RunAsync("update t set v = 40 where id = 4; select from t where id = 3 for share");
        await client.RunAsync("commit prepared 'x'");
        await using SqlBench third = await AfterPowerLossAsync(second);
        Assert.Equal("(1,10) (3,3) (4,40)", await RunAsync(third, Rows));
        Assert.Equal("(2003)", await RunAsync(third, "select count(*) from t"));
        using Transaction look = third.Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: true);
        using IndexCursor left = look.OpenCursor(SystemSpaces.Schema, 0, new KeyRange(SystemSpaces.SchemaKey("pico:xact"), true, SystemSpaces.SchemaKey("pico:xacu"), false), false);
        Assert.False(left.MoveNext());
    }

    [Fact]
    public async Task A_full_disk_leaves_nothing_of_a_prepare_and_all_of_what_is_prepared()
    {
        await using SqlBench bench = await OpenAsync();
        await RunAsync(bench, "begin; update t set v = 10 where id = 1; prepare transaction 'x'");
        bench.Disk.Faults = operation => operation.Kind == DiskOperationKind.Write ? DiskFault.Full : DiskFault.None;
        foreach (string sql in (string[])["begin; update t set v = 20 where id = 2; prepare transaction 'y'", "commit prepared 'x'", "rollback prepared 'x'"])
        {
            Assert.Equal(SqlStates.DiskFull, (await Assert.ThrowsAsync<DbException>(() => RunAsync(bench, sql))).SqlState);
        }

        bench.Disk.Faults = null;
        Assert.Equal("(x)", await RunAsync(bench, "select gid from pg_prepared_xacts"));
        Assert.Equal("(2) (3) (4)", await RunAsync(bench, "select id from t order by id for update skip locked"));
        await RunAsync(bench, "commit prepared 'x'");
        Assert.Equal("(1,10) (2,2) (3,3) (4,4)", await RunAsync(bench, Rows));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_serializable_one_keeps_write_skew_out_until_it_ends(bool restarts)
    {
        const string Skew = "begin isolation level serializable; update t set v = (select v from t where id = 1) where id = 2; commit";
        await using SqlBench first = await OpenAsync();
        await RunAsync(first, "begin isolation level serializable; update t set v = (select v from t where id = 2) where id = 1; prepare transaction 'x'");
        await using SqlBench? second = restarts ? await AfterPowerLossAsync(first) : null;
        SqlBench bench = second ?? first;
        await using var late = new SqlClient(bench.Session());
        await late.RunAsync("begin isolation level serializable; select v from t where id = 1");
        Assert.Equal(SqlStates.SerializationFailure, (await Assert.ThrowsAsync<DbException>(() => RunAsync(bench, Skew))).SqlState);
        await RunAsync(bench, "commit prepared 'x'");

        // its view is older than that commit
        Assert.Null(await late.TryAsync("update t set v = 1 where id = 2; commit", SqlStates.SerializationFailure));
        await RunAsync(bench, Skew);
    }

    [Fact]
    public async Task Tables_that_wait_for_the_rows_of_a_restore_are_locked_when_they_have_them()
    {
        await using SqlBench first = await OpenAsync();
        await RunAsync(first, $"comment on table t is '{WaitingTables.AwaitsRowsMark}'");
        await RunAsync(first, "begin; update t set v = 10 where id = 1; prepare transaction 'x'");
        await using SqlBench bench = await AfterPowerLossAsync(first);
        Assert.Contains("is waiting for its rows", (await Assert.ThrowsAsync<DbException>(() => RunAsync(bench, "commit prepared 'x'"))).Message, StringComparison.Ordinal);
        await RunAsync(bench, "delete from t where id = 1; insert into t values (1, 1, 'a'); alter table t rename to whole; comment on table whole is null");
        Assert.False(bench.Engine.Named.LackLocks);
        Assert.Equal("(2) (3) (4)", await RunAsync(bench, "select id from whole order by id for update skip locked"));
        await RunAsync(bench, "commit prepared 'x'");
        Assert.Equal("(10)", await RunAsync(bench, "select v from whole where id = 1"));
    }

    [Fact]
    public async Task A_database_with_one_is_not_dropped_and_only_its_sessions_end_it()
    {
        await using SqlBench bench = await OpenAsync();
        await RunAsync(bench, "create database shop");
        await using (var inShop = new SqlClient(bench.Engine.OpenSession(new SessionOptions("admin", "shop"))))
        {
            await inShop.RunAsync("begin; prepare transaction 'x'");
        }

        Assert.Equal("(shop)", await RunAsync(bench, "select database from pg_prepared_xacts"));
        Assert.Equal(SqlStates.ObjectInUse, (await Assert.ThrowsAsync<DbException>(() => RunAsync(bench, "drop database shop"))).SqlState);
        Assert.Equal(SqlStates.FeatureNotSupported, (await Assert.ThrowsAsync<DbException>(() => RunAsync(bench, "commit prepared 'x'"))).SqlState);
    }

    /// <summary>The same random writes go to one table in a prepared transaction, and to another in an ordinary one.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task A_prepared_transaction_does_what_a_commit_does_on_spread_tables(int seed)
    {
        var random = new Random(seed);
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(3);
        await using var client = new SqlClient(places.Bench.Session());
        await client.RunAsync("alter system set max_prepared_transactions = 1");
        await client.RunAsync(Both("create table # (k int, n int, u int, primary key (k, n), unique (k, u)) distributed by (k); insert into # select g / 3, g % 3, g % 3 from generate_series(0, 11) g"));
        await places.SpreadAsync();
        for (int round = 0; round < 10; round++)
        {
            string[] writes = [.. Enumerable.Range(0, 12).Select(_ => RandomWrite(random))];
            string before = await client.RunAsync("select * from a order by k, n");
            await WriteAsync("a", writes, "prepare transaction 'x'");
            await WriteAsync("b", writes, "commit");
            Assert.Equal(before, await client.RunAsync("select * from a order by k, n"));
            await client.RunAsync("commit prepared 'x'");
            Assert.Equal(await client.RunAsync("select * from b order by k, n"), await client.RunAsync("select * from a order by k, n"));
        }

        Assert.True(places.RowsElsewhere > 0, "all rows are at home");
        Assert.Null(await client.TryAsync("begin isolation level serializable; select from a; prepare transaction 'x'", SqlStates.FeatureNotSupported));

        static string Both(string sql) => $"{sql.Replace('#', 'a')}; {sql.Replace('#', 'b')}";

        async Task WriteAsync(string table, string[] writes, string end)
        {
            await client.RunAsync("begin");
            foreach (string write in writes)
            {
                try
                {
                    await client.RunAsync($"savepoint s; {write.Replace("#", table, StringComparison.Ordinal)}");
                }
                catch (DbException duplicate) when (duplicate.SqlState == SqlStates.UniqueViolation)
                {
                    await client.RunAsync("rollback to s");
                }
            }

            await client.RunAsync(end);
        }
    }

    /// <summary>A transaction that one version has prepared is ended by the next.</summary>
    [Fact]
    public async Task Hashes_of_keys_are_those_that_prepared_transactions_have_stored()
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await RunAsync(bench, "create table h (a int, b text, c numeric, primary key (a, b, c))");
        using Transaction look = bench.Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: true);
        var key = new MsgPackWriter();
        key.WriteArrayHead(3);
        key.WriteInt64(-7);
        key.WriteString("longer than a word");
        new MpDecimal(15, 1, IsNegative: false).Write(key);
        Assert.Equal(5433435866782285152UL, look.HashOfKey(look.Schema.Space("h")!.Primary!, key.WrittenSpan));
    }

    private static string RandomWrite(Random random)
    {
        string row = $"k = {random.Next(4)} and n = {random.Next(4)}";
        return random.Next(7) switch
        {
            0 => $"delete from # where {row}",
            1 => $"update # set u = {random.Next(5)} where {row}",
            2 => $"update # set n = {random.Next(4)} where {row}",
            3 => $"update # set k = {random.Next(4)} where {row}",
            4 => $"update # set u = null where k = {random.Next(4)}",
            _ => $"insert into # values ({random.Next(4)}, {random.Next(4)}, {random.Next(5)})",
        };
    }

    private static async Task<SqlBench> OpenAsync()
    {
        SqlBench bench = await SqlBench.OpenAsync();
        foreach (string sql in Setup.Split(';'))
        {
            await RunAsync(bench, sql);
        }

        return bench;
    }

    private static Task<SqlBench> AfterPowerLossAsync(SqlBench bench) => SqlBench.OpenAsync(bench.Disk.AfterPowerLoss(Survival.Nothing, seed: 1), clock: TimeProvider.System);

    private static async Task<string> RunAsync(SqlBench bench, string sql)
    {
        await using var client = new SqlClient(bench.Session());
        return await client.RunAsync(sql);
    }
}
