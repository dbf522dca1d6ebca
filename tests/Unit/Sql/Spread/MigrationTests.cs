using Picodata.Peers;
using Xunit;

namespace Picodata.Unit.Sql.Spread;

/// <summary>Queries and writes of a spread table in the transaction that has altered it (docs/internals/schema-changes.md).</summary>
[Trait("speed", "slow")]
public sealed class MigrationTests
{
    private const string Fresh = """
        drop table if exists m;
        create table m (k int, id int, a int, v text, at timestamp, primary key (k, id)) distributed by (k);
        insert into m select i % 20, i, i, 'v' || i, timestamp '2020-01-01' + i * interval '1 hour' from generate_series(1, 90) i
        """;

    private static readonly string[] Changes =
    [
        "alter table m add z int", "alter table m add z int not null default 1", "alter table m add z text default 'z'",
        "alter table m add z unsigned", "alter table m add y int generated always as (twice(id)) stored", "alter table m drop z",
        "alter table m drop y", "alter table m drop at", "alter table m alter a set not null", "alter table m alter a drop not null",
        "alter table m alter z set not null", "alter table m alter z drop not null", "alter table m add check (twice(id) > 0)",
        "alter table m alter a type int using a + 1", "alter table m alter v type text using upper(v)", "alter table m alter z type text",
        "alter table m alter z type int using nullif(z::int, 1)", "alter table m alter at type timestamptz",
        "alter table m rename v to w", "alter table m rename w to v", "reindex table m",
        "create index i on m (a)", "create index i on m (z)", "create index i on m (upper(v))", "create index i on m (twice(a))",
        "create unique index i on m (k, a)", "create unique index i on m (k, (id + 1))", "drop index i", "drop index i",
        "create index j on m (v desc) where a > 50", "create index j on m (at)", "create unique index j on m (k, z, id)",
        "create unique index j on m (k, lower(v))", "drop index j", "drop index j",
    ];

    private static readonly string[] Uses =
    [
        "update m set z = id", "update m set z = null where id = 4", "update m set z = -1 where id = 5", "update m set a = id",
        "update m set a = null where id = 10", "update m set a = 0 where k = 3", "update m set v = 'same' where k = 4",
        "update m set k = k + 1 where id = 7", "insert into m (k, id) values (1, 200), (2, 200), (3, 200)",
        "insert into m (k, id, a) values (5, 5, 25) on conflict (k, id) do update set a = excluded.a", "delete from m where id % 11 = 0",
        "select id from m where a = 5 order by k, id", "select id from m where z = '1' and id < 9 order by k, id",
        "select id from m where upper(v) = 'V7' order by k, id", "select id from m where twice(a) = 18 order by k, id",
        "select k, id from m where v > 'v8' and a > 50 order by k, id", "select k, id from m where k = 6 and a = 26 order by id for update",
        "select min(a), max(a), count(*) from m where a is not null", "select count(*) from m x join m y on x.a = y.a and x.k = y.k",
        "select id from m where at < '2020-01-01 05:00' order by k, id",
    ];

    [Theory]
    [InlineData("alter table t add z int; update t set z = a * 2; alter table t alter z set not null; create index on t (z)")]
    [InlineData("alter table t add z int; create index on t (z); update t set z = id where z is null; select * from t where z = 7")]
    [InlineData("alter table t add z text; update t set z = v; alter table t drop m; insert into t values (0, 2000, 1, 'v', 'z')")]
    [InlineData("alter table t rename a to b; update t set b = b + 1 where k < 50; select k, sum(b) from t group by k order by k")]
    [InlineData("alter table t add z int default 1; select count(*), sum(z) from t join p on p.id = t.k join g on g.id = t.k")]
    [InlineData("alter table t add z int; insert into t values (1, 1), (1, 5000) on conflict (k, id) do update set z = 9")]
    [InlineData("alter table t add z int; update t set k = k + 100, z = 1 where id = 5; update t set k = 5 where id = 5")]
    [InlineData("create unique index on t (k, a); select id from t where k = 7 and a = 107 for update")]
    [InlineData("create index on t (upper(v)); update t set v = 'new' where upper(v) = 'V7'; select id from t where upper(v) = 'NEW'")]
    [InlineData("create unique index on t (k, a); commit; alter table t alter a set not null; update t set a = -a")]
    [InlineData("create table c (k int primary key references p); commit; alter table p add z int; insert into c select id from p")]
    [InlineData("alter table t add z int; do $$ begin for i in 1..20 loop update t set z = i where k = i; end loop; end $$")]
    [InlineData("begin; alter table t add z int; savepoint s; create unique index on t (k, a); rollback to s; update t set z = 1; commit")]
    [InlineData("alter table t add z unsigned; update t set z = id")]
    [InlineData("begin isolation level repeatable read; alter table t add z int; update t set z = id; commit")]
    [InlineData("begin isolation level serializable; create index on t (a); update t set a = -a where a < 9; commit")]
    public async Task Rows_stay_at_their_replicasets(string migration)
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        long before = twins.RowsAtHomeOf("t", "p");

        Assert.DoesNotMatch("^[0-9A-Z]{5} ", await twins.RunAsync(migration));

        await twins.CompareAsync();
        Assert.InRange(twins.RowsAtHomeOf("t", "p"), before - 1, before + 1);
    }

    [Theory]
    [InlineData("create unique index on t (k, a); update t set a = -a")]
    [InlineData("create unique index i on t (k, a); commit; drop index i; update t set a = 0")]
    [InlineData("create unique index i on t (k, a); drop index i; update t set a = 0")]
    [InlineData("alter table t alter a set not null; commit; alter table t alter a drop not null; update t set a = null")]
    [InlineData("alter table t alter a set not null; alter table t alter a drop not null; update t set a = null")]
    [InlineData("alter table t alter a set not null; commit; alter table t drop a; update t set v = v")]
    [InlineData("create unique index on t (k, a); select count(*) from t where is_small(a)")]
    public async Task A_write_that_other_replicasets_could_not_check_moves_the_table_to_the_home(string migration)
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();

        Assert.DoesNotMatch("^[0-9A-Z]{5} ", await twins.RunAsync(migration));

        await twins.CompareAsync();
        Assert.Equal(1200, twins.RowsAtHome);
    }

    [Fact]
    public async Task A_function_may_use_spread_tables_while_its_own_is_filled()
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        await twins.RunAsync("""
            create function counted() returns int language plpgsql as $$
            begin
                update p set code = code + 1 where id = 7;
                return (select count(*) from t where k = 3);
            end $$
            """);
        long before = twins.RowsAtHome;

        Assert.Equal("", await twins.RunAsync("delete from t where id > 300; commit; alter table t add z int default counted()"));

        Assert.Equal("(307,3,3)", await twins.RunAsync("select (select code from p where id = 7), min(z), max(z) from t"));
        Assert.InRange(twins.RowsAtHome, 1, before / 2);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public async Task A_default_must_not_change_a_row_before_its_turn(int place)
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        string key = await twins.Spread.LinesAsync($"select min(k) from t where bucket_id % 3 = {place}");
        await twins.RunAsync($"""
            create function marked() returns int language plpgsql as $$
            begin
                update t set v = 'marked' where k = {key} and v <> 'marked';
                return 1;
            end $$
            """);

        Assert.StartsWith("27000", await twins.RunAsync("alter table t add z int default marked()"), StringComparison.Ordinal);

        await twins.CompareAsync();
    }

    [Fact]
    public async Task The_table_moves_while_a_member_is_older()
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync(version: "0.2.0");
        twins.Places.IsUpgraded = false;

        await twins.RunAsync("alter table t add z int; update t set z = 1");

        Assert.Equal(1200, twins.RowsAtHome);
    }

    [Fact]
    public Task Generated_migrations_end_as_on_one_replicaset() => GenerateAsync(seeds: 15);

    [Fact]
    [Trait("speed", "long")]
    public Task So_they_do_under_many_seeds() => GenerateAsync(Soak.Count(300));

    private static async Task GenerateAsync(int seeds)
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        await twins.RunAsync("create function twice(n int) returns int immutable language plpgsql as 'begin return 2 * n; end'");
        await twins.RunAsync("set timezone = 'Asia/Tokyo'");
        int stayed = 0;
        for (int seed = 1; seed <= seeds; seed++)
        {
            var random = new Random(seed);
            string history = $"seed {seed}:\n";
            await twins.RunAsync(Fresh);
            for (int transaction = 0; transaction < 4; transaction++)
            {
                await twins.SpreadAsync();
                history = await MigrateAsync(twins, random, history);
                stayed += twins.RowsAtHomeOf("m") < 60 ? 1 : 0;
                await twins.RunAsync("select * from m order by k, id", history);
                foreach (string query in Uses.Where(use => use.StartsWith("select", StringComparison.Ordinal)))
                {
                    await twins.RunAsync(query, history);
                }
            }
        }

        Assert.InRange(stayed, seeds, (4 * seeds) - 1);
    }

    /// <summary>Runs one transaction, and returns the history with it.</summary>
    private static async Task<string> MigrateAsync(SpreadTwins twins, Random random, string history)
    {
        string level = random.GetItems(["read committed", "read committed", "repeatable read", "serializable"], 1)[0];
        await twins.RunAsync($"begin isolation level {level}", history);
        history += $"begin isolation level {level};\n";
        for (int step = 0; step < 7; step++)
        {
            string sql = random.GetItems(random.Next(2) == 0 ? Changes : Uses, 1)[0];
            string outcome = await twins.RunAsync($"savepoint s; {sql}", history);
            if ((outcome.Length > 0 && outcome[0] != '(') || random.Next(10) == 0)
            {
                await twins.RunAsync("rollback to s", history);
                sql = $"-- {sql}";
            }

            history += $"{sql};\n";
        }

        Assert.Equal("", await twins.RunAsync("commit", history));
        return history + "commit;\n";
    }
}
