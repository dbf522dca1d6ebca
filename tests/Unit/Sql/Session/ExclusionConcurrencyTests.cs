using Picodata.Core;
using Picodata.Harness.Disk;
using Picodata.Unit.Golden;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Session;

/// <summary>Concurrent transactions never both commit rows that an exclusion constraint forbids.</summary>
[Trait("speed", "slow")]
public sealed class ExclusionConcurrencyTests
{
    private const string Book = "insert into t (room, during) values ";

    private const string Overlaps =
        "select count(*) from t a join t b on a.id < b.id and a.room = b.room and a.during && b.during where a.live and b.live";

    [Theory]
    [InlineData("", "read committed")]
    [InlineData("", "repeatable read")]
    [InlineData("", "serializable")]
    [InlineData("deferrable", "read committed")]
    [InlineData("initially deferred", "read committed")]
    [InlineData("initially deferred", "repeatable read")]
    public async Task Random_writers_leave_no_overlap(string deferral, string isolation)
    {
        await using SqlServer server = await StartAsync(deferral);
        int[] commits = await Task.WhenAll(Enumerable.Range(0, 4).Select(seed => Task.Run(() => WriteAsync(new Random(seed)))));
        Assert.InRange(commits.Sum(), 40, 560);

        async Task<int> WriteAsync(Random random)
        {
            await using SqlClient client = server.Connect();
            int done = 0;
            for (int i = 0; i < 150; i++)
            {
                string undone = $"savepoint s; {Change(random)}; rollback to s";
                string sql = $"begin isolation level {isolation}; {Change(random)}; {undone}; {Change(random)}; commit";
                string[] expected = [SqlStates.ExclusionViolation, SqlStates.SerializationFailure, SqlStates.DeadlockDetected];
                done += await client.TryAsync(sql, expected) is null ? 0 : 1;
                Assert.Equal("(0)", await client.RunAsync(Overlaps));
            }

            return done;
        }

        static string Change(Random random)
        {
            int room = random.Next(3), start = random.Next(60);
            string range = $"int4range({start}, {start + 1 + random.Next(9)})";
            string some = $"id = (select min(id) from t where during @> {random.Next(60)})";
            return random.Next(8) switch
            {
                0 or 1 => $"delete from t where {some}",
                2 => $"update t set during = {range} where {some}",
                3 => $"update t set room = {room}, id = default where {some}",
                4 => $"update t set live = not live where {some}",
                _ => $"{Book}({room}, {range})",
            };
        }
    }

    [Theory]
    [InlineData(Book + "(1, '[20,30)')", "[25,26)", "commit", true)]
    [InlineData(Book + "(1, '[20,30)')", "[25,26)", "rollback", false)]
    [InlineData("savepoint s; " + Book + "(1, '[20,30)')", "[25,26)", "rollback to s", false)]
    [InlineData("update t set during = '[20,30)'", "[25,26)", "commit", true)]
    [InlineData("update t set during = '[20,30)'", "[5,6)", "commit", false)]
    [InlineData("update t set room = 2", "[5,6)", "commit", false)]
    [InlineData("update t set room = 2", "[5,6)", "rollback", true)]
    [InlineData("update t set live = false", "[5,6)", "commit", false)]
    [InlineData("update t set id = 100", "[5,6)", "commit", true)]
    [InlineData("delete from t", "[5,6)", "commit", false)]
    [InlineData("savepoint s; delete from t", "[5,6)", "rollback to s", true)]
    public async Task A_writer_waits_for_the_transaction_that_decides(string first, string range, string end, bool conflicts)
    {
        await using SqlServer server = await StartAsync();
        await server.RunAsync(Book + "(1, '[0,10)')");
        await using SqlClient one = server.Connect(), two = server.Connect();
        await one.RunAsync($"begin; {first}");
        Task<string?> second = two.TryAsync($"begin isolation level repeatable read; {Book}(1, '{range}')", SqlStates.ExclusionViolation);
        await server.UntilBlockedAsync(two);
        await one.RunAsync(end);
        Assert.Equal(conflicts, await second is null);
    }

    [Theory]
    [InlineData(Book + "(2, '[20,30)')")]
    [InlineData(Book + "(1, 'empty'), (1, null), (null, '[20,30)')")]
    [InlineData("insert into t (room, during, live) values (1, '[20,30)', false)")]
    [InlineData("update t set note = 'late'")]
    [InlineData("delete from t")]
    public async Task Writes_that_add_nothing_to_a_locked_group_do_not_wait(string sql)
    {
        await using SqlServer server = await StartAsync();
        await server.RunAsync(Book + "(1, '[0,10)')");
        await using SqlClient one = server.Connect(), two = server.Connect();
        await one.RunAsync($"begin; {Book}(1, '[20,30)')");
        Assert.NotNull(await two.TryAsync($"set lock_timeout = 1; {sql}", SqlStates.LockNotAvailable));
    }

    [Fact]
    public async Task Equal_values_in_different_forms_share_a_lock()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync("create table t (n numeric, i interval, r numrange, exclude using gist (n with =, i with =, r with &&))");
        await using SqlClient one = server.Connect(), two = server.Connect();
        await one.RunAsync("begin; insert into t values (1.0, '1 day', '[1,2]')");
        Task<string?> second = two.TryAsync("insert into t values (1.000, '24 hours', '[2.0,3]')", SqlStates.ExclusionViolation);
        await server.UntilBlockedAsync(two);
        await one.RunAsync("commit");
        Assert.Null(await second);
    }

    [Theory]
    [InlineData(Book + "(1, '[5,6)')", "", SqlStates.ExclusionViolation)]
    [InlineData(Book + "(1, '[5,6)')", " on conflict do nothing", SqlStates.SerializationFailure)]
    [InlineData("alter table t add exclude (note with =)", "", SqlStates.SerializationFailure)]
    [InlineData("alter table t drop constraint t_room_during_excl", "", SqlStates.SerializationFailure)]
    public async Task An_old_snapshot_hides_nothing_from_the_check(string meanwhile, string clause, string state)
    {
        await using SqlServer server = await StartAsync();
        await using SqlClient old = server.Connect();
        await old.RunAsync("create table other (a int)");
        await old.RunAsync("begin isolation level repeatable read; select from other");
        await server.RunAsync(meanwhile);
        Assert.Null(await old.TryAsync($"{Book}(1, '[0,10)'){clause}", state));
    }

    [Fact]
    public async Task A_writer_that_waited_for_the_new_constraint_obeys_it()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync("create table t (r int4range); insert into t values ('[0,10)')");
        await using SqlClient one = server.Connect(), two = server.Connect();
        await one.RunAsync("begin; alter table t add exclude using gist (r with &&)");
        Task<string?> second = two.TryAsync("insert into t values ('[5,6)')", SqlStates.ExclusionViolation);
        await server.UntilBlockedAsync(two);
        await one.RunAsync("commit");
        Assert.Null(await second);
    }

    [Fact]
    public async Task A_new_constraint_sees_the_rows_of_the_writer_that_it_waited_for()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync("create table t (r int4range); insert into t values ('[0,10)')");
        await using SqlClient one = server.Connect(), two = server.Connect();
        await one.RunAsync("begin; insert into t values ('[5,6)')");
        Task<string?> second = two.TryAsync("alter table t add exclude using gist (r with &&)", SqlStates.ExclusionViolation);
        await server.UntilBlockedAsync(two);
        await one.RunAsync("commit");
        Assert.Null(await second);
    }

    [Fact]
    public async Task Concurrent_upserts_of_one_row_do_not_deadlock()
    {
        await using SqlServer server = await StartAsync();
        await Task.WhenAll(Enumerable.Range(0, 4).Select(writer => Task.Run(async () =>
        {
            await using SqlClient client = server.Connect();
            for (int i = 0; i < 100; i++)
            {
                await client.RunAsync(
                    $"insert into t values (1, 1, int4range({writer}, {10 + i})) on conflict (id) do update set during = excluded.during");
            }
        })));
        Assert.Equal("(109)", await server.RunAsync("select upper(during) from t"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("initially deferred")]
    public async Task A_prepared_transaction_keeps_its_locks_over_a_power_loss(string deferral)
    {
        await using SqlBench first = await SqlBench.OpenAsync();
        await using var writer = new SqlClient(first.Session());
        await writer.RunAsync("alter system set max_prepared_transactions = 1");
        await writer.RunAsync($"{Table(deferral)}; {Book}(2, '[0,10)')");
        await writer.RunAsync("begin; update t set room = 1; prepare transaction 'x'");

        await using SqlBench second =
            await SqlBench.OpenAsync(first.Disk.AfterPowerLoss(Survival.Nothing, seed: 1), clock: TimeProvider.System);
        await using var client = new SqlClient(second.Session());
        await client.RunAsync("set lock_timeout = 1");
        Assert.Null(await client.TryAsync(Book + "(1, '[5,6)')", SqlStates.LockNotAvailable));
        Assert.Null(await client.TryAsync(Book + "(2, '[5,6)')", SqlStates.LockNotAvailable));
        await client.RunAsync(Book + "(3, '[5,6)')");
        await client.RunAsync("commit prepared 'x'");
        Assert.Null(await client.TryAsync(Book + "(1, '[5,6)')", SqlStates.ExclusionViolation));
        await client.RunAsync(Book + "(2, '[5,6)')");
    }

    private static string Table(string deferral) =>
        "create table t (id serial primary key, room int, during int4range, live bool default true, note text, "
        + $"exclude using gist (room with =, during with &&) where (live) {deferral})";

    private static async Task<SqlServer> StartAsync(string deferral = "")
    {
        SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync(Table(deferral));
        return server;
    }
}
