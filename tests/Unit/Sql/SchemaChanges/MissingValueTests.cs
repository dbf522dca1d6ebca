using Picodata.Core;
using Picodata.Sql;
using Picodata.Unit.Golden;
using Picodata.Unit.Sql.Execution;
using Picodata.Unit.Sql.Transactions;
using Xunit;

namespace Picodata.Unit.Sql.SchemaChanges;

/// <summary>ADD COLUMN with a constant default writes no row, and every later statement sees the default in the older rows.</summary>
[Trait("speed", "slow")]
public sealed class MissingValueTests
{
    private const string Added = "add c int not null default 7, add s varchar(5) default 'old', add n numeric(5, 2) default 1.5, "
        + "add j jsonb default '{\"a\": [1]}', add d date default '2020-02-03', add z int";

    /// <summary>Each step runs on a table with missing values and on one that stores them. <c>@</c> stands for the table.</summary>
    private static readonly string[][] Scenes =
    [
        ["select c, s, n, j, d, count(*), sum(n) from @ where c = 7 and s like 'o%' and j @> '{\"a\": [1]}' group by 1, 2, 3, 4, 5"],
        ["select count(o.c), count(o.s), sum(o.n) from @ m left join @ o on o.v = m.k"],
        ["update @ set z = 1 where k = 3", "update @ set z = 2 where v > 50", "update @ set s = null where k < 3 returning *"],
        ["insert into @ (k) values (2) on conflict (k) do update set z = @.c returning *", "delete from @ where k = 4 returning *"],
        ["merge into @ using (values (5)) as u (k) on @.k = u.k when matched then update set z = c + 1"],
        ["alter table @ alter c set default 8, alter s drop default", "insert into @ (k) values (20)"],
        ["update @ set c = null where k = 1", "alter table @ alter c drop not null", "update @ set c = null where k = 1"],
        ["alter table @ alter s set not null", "update @ set s = null", "alter table @ alter z set not null"],
        ["update @ set s = null where k = 2", "alter table @ alter s set not null"],
        ["create index on @ (c, s)", "update @ set c = k where k < 4", "select k from @ where c = 7 and s = 'old' order by k"],
        ["create unique index on @ (k, c)", "insert into @ (k) values (1) on conflict (k, c) do nothing", "create unique index on @ (c)"],
        ["create index on @ (abs(k)) where c = 7", "select k from @ where abs(k) = 2 and c = 7", "alter table @ add y int default 3"],
        ["create index on @ using gin (j)", "select count(*) from @ where j ? 'a'"],
        ["alter table @ alter c type text, alter s type text, alter n type numeric(6, 3)", "update @ set z = 1"],
        ["alter table @ alter z type text", "alter table @ add r float default random() * 0"],
        ["alter table @ drop s, drop c", "update @ set z = 1", "alter table @ rename n to m"],
        ["alter table @ add check (c > 7)", "alter table @ add check (c = 7)"],
        ["alter table @ drop constraint @_pkey", "alter table @ add primary key (c, k)", "select v from @ where c = 7 and k = 2"],
        ["alter table @ drop constraint @_pkey", "update @ set z = 4 where k = 1"],
        [
            "delete from @ where k > 1", "alter table @ add unique (c)", "create table @_child (c int references @ (c) on update restrict)",
            "insert into @_child values (7)", "update @ set z = 1", "update @ set c = 8", "delete from @",
        ],
        ["delete from @ where k > 1", "alter table @ add unique (c) deferrable", "update @ set v = 0", "insert into @ (k) values (30)"],
        [
            "alter table @ add exclude (c with =)", "delete from @ where k > 1", "alter table @ add exclude (c with =)",
            "update @ set z = 1", "insert into @ (k) values (30)",
        ],
        ["create table @_copy (like @ including all)", "insert into @_copy select * from @", "select * from @_copy order by k"],
        ["begin", "alter table @ add y text default 'y'", "update @ set z = 1 where k = 1", "select * from @ order by k", "rollback"],
    ];

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Older_rows_behave_as_if_they_stored_the_default(int replicasets)
    {
        await using Sessions sessions = await Sessions.OpenAsync(replicasets);
        SqlClient client = sessions.A;
        for (int i = 0; i < Scenes.Length; i++)
        {
            await client.RunAsync($"create table short{i} (k int primary key, v int); create table long{i} (k int primary key, v int)");
            await client.RunAsync($"alter table long{i} {Added}");
            await client.RunAsync($"insert into short{i} select * from t; insert into long{i} (k, v) select * from t");
        }

        if (replicasets > 1)
        {
            await sessions.Places.SpreadAsync();
        }

        for (int i = 0; i < Scenes.Length; i++)
        {
            await client.RunAsync($"alter table short{i} {Added}");
            Assert.NotNull(sessions.Places.Bench.Database.Schema.Space($"short{i}")!.Format[2].Missing);
            Assert.Equal(await PlayAsync(client, Scenes[i], $"long{i}"), await PlayAsync(client, Scenes[i], $"short{i}"));
        }
    }

    [Fact]
    public async Task Batches_read_the_default_but_not_for_a_row_without_partner()
    {
        await using SqlBench bench = await SqlBench.OpenAsync(batchCost: 0);
        await using var client = new SqlClient(bench.Session());
        await client.RunAsync("create table t (k int primary key, v int); insert into t select i, i * 2 from generate_series(1, 2000) i");
        await client.RunAsync($"alter table t {Added}; update t set z = 1 where k % 3 = 0");

        Assert.Equal(
            "(old,2020-02-03,14000,3000.00)",
            await client.RunAsync("select s, d::text, sum(c), sum(n)::text from t where s like 'o%' group by s, d"));
        Assert.Equal("(2000,1000,7000)", await client.RunAsync("select count(*), count(o.s), sum(o.c) from t left join t o on o.v = t.k"));
    }

    [Theory]
    [InlineData("add c int not null default 7", 0)]
    [InlineData("add c timestamptz default now()", 0)]
    [InlineData("add c int default null", 0)]
    [InlineData("add c float default random()", 11_000)]
    [InlineData("add c serial", 11_000)]
    [InlineData("add c int default 5000000000", 11_000)]
    public async Task Only_a_default_for_each_row_rewrites_the_table(string action, int written)
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using var client = new SqlClient(bench.Session());
        await client.RunAsync("create table t (k int primary key, v text); create index on t (lower(v)) where k > 5");
        await client.RunAsync("insert into t select i, 'V' || i from generate_series(1, 11000) i");
        uint space = bench.Database.Schema.Space("t")!.Id;
        long before = bench.Database.Statistics(space).Writes;

        await client.RunAsync("alter table t " + action);

        Assert.Equal(written, bench.Database.Statistics(space).Writes - before);
        Assert.Equal("(9)", await client.RunAsync("select k from t where lower(v) = 'v9' and k > 5"));
        Assert.Equal(
            "(1,f) (2,f) (3,t) (4,t) (5,f)",
            await client.RunAsync(
                "select attnum, left(attisdropped::text, 1) from pg_attribute where attrelid = 't'::regclass and attnum > 0 order by 1"));
    }

    [Fact]
    public async Task A_restart_keeps_the_default_and_the_constraint()
    {
        SqlBench first = await SqlBench.OpenAsync();
        await using (first)
        {
            await using var before = new SqlClient(first.Session());
            await before.RunAsync("create table t (k int primary key); insert into t values (1), (2)");
            await before.RunAsync("alter table t add c int not null default 7; create index on t (c); alter table t alter c drop default");
            await before.RunAsync("checkpoint");
            await before.RunAsync("alter table t add s text default 'x'");
        }

        await using SqlBench second = await SqlBench.OpenAsync(first.Disk);
        await using var client = new SqlClient(second.Session());
        Assert.Equal("(1,7,x) (2,7,x)", await client.RunAsync("select * from t where c = 7 order by k"));
        await Sessions.FailsAsync(client, "insert into t (k) values (3)", SqlStates.NotNullViolation);
    }

    [Fact]
    public async Task Rows_are_rewritten_while_a_member_is_older()
    {
        await using SqlServer server = await SqlServer.StartAsync(version: "0.2.0");
        await server.RunAsync("create table t (k int primary key); insert into t values (1); alter table t add c int default 7");

        Assert.Equal("(1,7)", await server.RunAsync("select * from t"));
        Assert.Null(((SqlEngine)server.Engine).Database.Schema.Space("t")!.Format[1].Missing);
    }

    private static async Task<List<string>> PlayAsync(SqlClient client, string[] scene, string table)
    {
        List<string> answers = [];
        foreach (string step in scene.Append("select * from @ order by k"))
        {
            try
            {
                answers.Add(await client.RunAsync(step.Replace("@>", "<contains>").Replace("@", table).Replace("<contains>", "@>")));
            }
            catch (DbException error) when (error.SqlState[..2] == "23")
            {
                answers.Add(error.SqlState);
            }
        }

        return answers;
    }
}
