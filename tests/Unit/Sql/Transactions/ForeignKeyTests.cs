using Picodata.Core;
using Picodata.Peers;
using Picodata.Unit.Sql.Execution;
using Xunit;
using static Picodata.Unit.Sql.Transactions.Sessions;

namespace Picodata.Unit.Sql.Transactions;

/// <summary>Foreign keys between sessions: who waits for whom, and that no child is ever left without its parent. The parent is the table t.</summary>
public sealed class ForeignKeyTests
{
    private const string Orphans = "select count(*) from c where k not in (select k from t)";

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task A_child_holds_the_key_of_its_parent_and_nothing_else(int replicasets)
    {
        await using Sessions s = await OpenWithChildAsync(replicasets, "");
        foreach (string sql in (string[])["delete from t where k = 2", "update t set k = 30 where k = 3"])
        {
            await s.A.RunAsync("delete from c");
            await s.A.RunAsync("begin; insert into c select k, k from generate_series(1, 8) k");
            await SoonAsync(s.B, "update t set v = 0; insert into c values (20, 1); delete from t where k = 9");
            Task waiting = await s.BlockAsync(s.B, sql);
            await s.A.RunAsync("commit");
            Assert.Equal(SqlStates.ForeignKeyViolation, await StateOfAsync(waiting));
        }
    }

    [Theory]
    [InlineData(1, "read committed", SqlStates.ForeignKeyViolation)]
    [InlineData(3, "read committed", SqlStates.ForeignKeyViolation)]
    [InlineData(1, "repeatable read", SqlStates.SerializationFailure)]
    [InlineData(3, "serializable", SqlStates.SerializationFailure)]
    public async Task A_child_waits_for_who_deletes_its_parent(int replicasets, string level, string state)
    {
        await using Sessions s = await OpenWithChildAsync(replicasets, "");
        foreach ((string end, string? outcome) in ((string, string?)[])[("rollback", null), ("commit", state)])
        {
            await s.A.RunAsync("begin; delete from t");
            Task inserting = await s.BlockAsync(s.B, $"begin isolation level {level}; insert into c select k, k from generate_series(1, 9) k");
            await s.A.RunAsync(end);
            Assert.Equal(outcome, await StateOfAsync(inserting));
            await s.B.RunAsync("rollback");
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task A_kept_view_does_not_mind_other_changes_of_a_parent(int replicasets)
    {
        await using Sessions s = await OpenWithChildAsync(replicasets, "");
        await s.A.RunAsync("begin isolation level repeatable read; select 1");
        await s.B.RunAsync("update t set v = 0; insert into t values (10, 0)");
        await s.A.RunAsync("insert into c select k, k from generate_series(1, 9) k");
        await FailsAsync(s.A, "insert into c values (10, 10)", SqlStates.ForeignKeyViolation);
    }

    [Theory]
    [InlineData(1, "no action", SqlStates.ForeignKeyViolation)]
    [InlineData(3, "restrict", SqlStates.ForeignKeyViolation)]
    [InlineData(1, "cascade", SqlStates.SerializationFailure)]
    [InlineData(3, "set null", SqlStates.SerializationFailure)]
    public async Task A_child_that_a_kept_view_lacks_counts(int replicasets, string action, string state)
    {
        await using Sessions s = await OpenWithChildAsync(replicasets, $"on delete {action}");
        for (int key = 1; key < 9; key++)
        {
            await s.A.RunAsync("begin isolation level repeatable read; select 1");
            await s.B.RunAsync($"insert into c values ({key}, {key})");
            await s.A.RunAsync("delete from t where k = 9");
            await FailsAsync(s.A, $"delete from t where k = {key}", state);
            await s.A.RunAsync("rollback");
        }
    }

    [Theory]
    [InlineData(1, "delete from c", null)]
    [InlineData(3, "delete from c", null)]
    [InlineData(1, "update c set id = 2", SqlStates.ForeignKeyViolation)]
    [InlineData(3, "update c set id = 2", SqlStates.ForeignKeyViolation)]
    public async Task Who_deletes_a_parent_waits_for_what_becomes_of_its_child(int replicasets, string change, string? outcome)
    {
        await using Sessions s = await OpenWithChildAsync(replicasets, "");
        await s.A.RunAsync("insert into c values (1, 1)");
        await s.A.RunAsync($"begin; {change}");
        Task deleting = await s.BlockAsync(s.B, "delete from t where k = 1");
        await s.A.RunAsync("commit");
        Assert.Equal(outcome, await StateOfAsync(deleting));
    }

    /// <summary>A child that only changes its primary key takes no lock on its parent, so only the action can reach it.</summary>
    [Theory]
    [InlineData(1, "on delete cascade", "delete from t where k in (1, 2)", "")]
    [InlineData(3, "on delete cascade", "delete from t where k in (1, 2)", "")]
    [InlineData(1, "on delete set null", "delete from t where k in (1, 2)", "(0)")]
    [InlineData(3, "on delete set null", "delete from t where k in (1, 2)", "(0)")]
    [InlineData(1, "on update cascade", "update t set k = k + 20 where k in (1, 2)", "(22)")]
    [InlineData(3, "on update cascade", "update t set k = k + 20 where k in (1, 2)", "(22)")]
    public async Task An_action_reaches_a_child_that_took_the_primary_key_of_a_deleted_one(
        int replicasets, string action, string sql, string children)
    {
        await using Sessions s = await OpenWithChildAsync(replicasets, action);
        for (int id = 1; id <= 6; id++)
        {
            await s.A.RunAsync("delete from c; insert into t values (1, 0), (2, 0) on conflict do nothing; delete from t where k > 20");
            await s.A.RunAsync($"insert into c values ({id}, 1), (10, 2)");
            await s.A.RunAsync($"begin; delete from c where id = {id}; update c set id = {id} where id = 10");
            Task acting = await s.BlockAsync(s.B, sql);
            await s.A.RunAsync("commit");
            await acting;
            Assert.Equal(children, await s.A.RunAsync("select coalesce(k, 0) from c"));
        }
    }

    [Theory]
    [InlineData("delete from t")]
    [InlineData("truncate t")]
    [InlineData("drop table t")]
    [InlineData("alter table t drop constraint t_pkey")]
    public async Task A_key_that_is_younger_than_a_kept_view_counts(string sql)
    {
        await using Sessions s = await OpenAsync(1);
        await s.B.RunAsync("create table c (k int); insert into c values (1)");
        await s.A.RunAsync("begin isolation level repeatable read; table t");
        await SoonAsync(s.B, "alter table c add foreign key (k) references t");
        await FailsAsync(s.A, sql);
    }

    [Fact]
    public async Task A_new_key_waits_for_writers_and_sees_what_they_did()
    {
        await using Sessions s = await OpenAsync(1);
        await s.B.RunAsync("create table c (k int); insert into c values (1)");
        await s.A.RunAsync("begin; delete from t where k = 1");
        Task adding = await s.BlockAsync(s.B, "alter table c add foreign key (k) references t");
        await s.A.RunAsync("commit");
        Assert.Equal(SqlStates.ForeignKeyViolation, await StateOfAsync(adding));
    }

    /// <summary>A scan of the children for each parent would read 200 million rows, and not end within the limit.</summary>
    [Theory]
    [InlineData("delete from t where k > 9", "on delete cascade")]
    [InlineData("update t set k = -k where k > 9", "on update cascade")]
    [InlineData("delete from t where k > 10000", "")]
    public async Task Many_parents_go_with_one_scan_of_their_children(string sql, string action)
    {
        await using Sessions s = await OpenWithChildAsync(1, action);
        await s.A.RunAsync("insert into t select k, 0 from generate_series(10, 20000) k; insert into c select i, 1 + i % 10000 from generate_series(1, 20000) i");
        await SoonAsync(s.A, sql);
        Assert.Equal("(0)", await s.A.RunAsync(Orphans));
    }

    [Theory]
    [InlineData(1, "")]
    [InlineData(1, "on delete cascade on update cascade")]
    [InlineData(1, "on update set null initially deferred")]
    [InlineData(3, "on delete cascade on update restrict")]
    [InlineData(3, "on update cascade initially deferred")]
    public Task No_interleaving_leaves_an_orphan(int replicasets, string clauses) => RaceAsync(replicasets, clauses, replicasets == 1 ? 100 : 30);

    [Theory]
    [Trait("speed", "long")]
    [InlineData(1, "")]
    [InlineData(1, "on delete cascade on update cascade")]
    [InlineData(3, "on delete set null initially deferred")]
    [InlineData(3, "on delete cascade on update cascade")]
    public Task No_long_interleaving_leaves_an_orphan(int replicasets, string clauses) => RaceAsync(replicasets, clauses, Soak.Count(5000));

    /// <summary>Four sessions in all isolation levels write a few parents and children. Each looks for orphans behind every transaction.</summary>
    private static async Task RaceAsync(int replicasets, string clauses, int rounds)
    {
        string[] levels = ["read committed", "repeatable read", "serializable"];
        string[] allowed = [SqlStates.ForeignKeyViolation, SqlStates.UniqueViolation, SqlStates.SerializationFailure, SqlStates.DeadlockDetected];
        await using Sessions s = await OpenWithChildAsync(replicasets, clauses);
        int[] commits = await Task.WhenAll(s.All.Select((client, seed) => Task.Run(() => WriteAsync(client, new Random(seed)))));
        Assert.InRange(commits.Sum(), rounds / 2, (4 * rounds) - 1);

        async Task<int> WriteAsync(SqlClient client, Random random)
        {
            int committed = 0;
            for (int round = 0; round < rounds; round++)
            {
                bool goesOn = true;
                foreach (string sql in (string[])[$"begin isolation level {levels[random.Next(levels.Length)]}; select 1", Write(random), Write(random), "commit"])
                {
                    await Task.Yield();
                    goesOn = goesOn && await client.TryAsync(sql, allowed) is not null;
                }

                committed += goesOn ? 1 : 0;
                await client.RunAsync("rollback");
                Assert.Equal("(0)", await client.RunAsync(Orphans));
            }

            return committed;
        }
    }

    private static string Write(Random random)
    {
        (int key, int other, int id) = (random.Next(1, 5), random.Next(1, 5), random.Next(1, 7));
        return random.Next(9) switch
        {
            0 or 1 => $"insert into t values ({key}, 0) on conflict (k) do update set v = t.v + 1",
            2 => $"delete from t where k in ({key}, {other})",
            3 => $"update t set k = {other} where k = {key}",
            4 or 5 => $"insert into c values ({id}, {key}) on conflict (id) do update set k = {key}",
            6 => $"update c set id = {id} where k = {key}",
            _ => $"delete from c where k = {key}",
        };
    }

    private static async Task<Sessions> OpenWithChildAsync(int replicasets, string clauses)
    {
        Sessions sessions = await OpenAsync(replicasets);
        await sessions.A.RunAsync($"create table c (id int primary key, k int references t {clauses})");
        if (replicasets > 1)
        {
            await sessions.Places.SpreadAsync();
        }

        return sessions;
    }

    /// <summary>Fails when the statement waits, or takes far too long. The engine's own timers never ring here.</summary>
    private static Task<string> SoonAsync(SqlClient client, string sql) => Task.Run(() => client.RunAsync(sql)).WaitAsync(TimeSpan.FromSeconds(30));

    /// <summary>Null when the statement has succeeded.</summary>
    private static async Task<string?> StateOfAsync(Task running) => await Record.ExceptionAsync(() => running) is { } error ? Assert.IsType<DbException>(error).SqlState : null;
}
