using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Spread;

/// <summary>Joins and groups for which places exchange rows give what they give in one place.</summary>
public sealed class ExchangeAnswerTests
{
    /// <summary>Keys repeat, are NULL, and have no partner on either side. Equal numerics are written in several ways.</summary>
    private const string Setup = """
        create table l (id int primary key, k int, s varchar(20), p char(6), n numeric, f float8, d date, u uuid, v int);
        create table r (id bigint primary key, k bigint, s text, p char(9), n numeric, f float8, d date, u uuid, v int);
        create table m (a int, b text, v int, primary key (a, b));
        insert into l select i, nullif(i % 170, 0) - 20, nullif('s' || i % 90, 's7'), 'p' || i % 50, i % 60, 1.0 / (i % 37 + 1) * 10 ^ (i % 19), date '2020-01-01' + i % 140,
            md5((i % 130)::text)::uuid, i % 11 from generate_series(1, 400) i;
        insert into r select i, nullif(i * 7 % 230, 7), nullif('s' || i % 120, 's9'), 'p' || i % 70, (i % 80)::numeric(9, 2), i % 5, date '2020-03-01' + i % 150,
            md5((i % 160)::text)::uuid, i % 7 from generate_series(1, 300) i;
        insert into m select i % 100, 's' || i % 91, i from generate_series(1, 350) i
        """;

    /// <summary>Each with the number of its exchanges.</summary>
    private static readonly (string Sql, int Exchanges)[] Queries =
    [
        ("select l.id, r.id from l join r on l.k = r.k", 2),
        ("select l.id, r.id from l join r on l.k = r.id", 1),
        ("select l.id, r.id from l left join r on l.k = r.id and r.v > 0", 1),
        ("select l.id, r.id from l left join r on l.id = r.k where l.v < 9", 1),
        ("select l.id, r.id from l right join r on l.s = r.s and l.v = r.v", 2),
        ("select l.id, r.id from l full join r on l.k = r.k and l.v < r.v", 2),
        ("select l.id, r.id from l full join r on l.id = r.k", 1),
        ("select id from l where exists (select 1 from r where r.k = l.k and r.v <> l.v)", 2),
        ("select id from l where not exists (select 1 from r where r.k = l.k)", 2),
        ("select id from l where not exists (select 1 from r where r.id = l.k)", 1),
        ("select id from l where s in (select s from r)", 2),
        ("select id from l where k not in (select k from r)", 0),
        ("select count(*), sum(l.v * r.v) from l join r on l.d = r.d", 2),
        ("select count(*), sum(l.v * r.v) from l join r on l.u = r.u", 2),
        ("select count(*), sum(l.v * r.v) from l join r on l.p = r.p", 0),
        ("select count(*), sum(l.v * o.v) from l join l o on l.p = o.p", 2),
        ("select count(*), sum(l.v * r.v) from l join r on l.k + 3 = r.id", 1),
        ("select count(*), sum(l.v * r.v) from l join r on l.n = r.n", 0),
        ("select count(*), sum(l.v * r.v) from l join r on l.k = r.n", 0),
        ("select count(*), sum(l.v * r.v) from l join r on l.n = r.n and l.v = r.v", 2),
        ("select l.id, m.v from l join m on m.b = l.s and m.a = l.k", 1),
        ("select r.v, count(*), avg(m.v) from l join r on l.k = r.k join m on m.b = r.s group by r.v", 4),
        ("select l.id, r.id from l join r on l.k = r.k order by l.v desc, l.id, r.id limit 7 offset 2", 2),
        ("select l.id, r.id from l join r on l.k = r.id order by l.id", 0),
        ("select count(*) from (select l.id from l join r on l.k = r.k limit 5) few", 0),
        ("select k, count(distinct s), sum(distinct v) filter (where id > 9) from l group by k", 1),
        ("select v, string_agg(s::text, ','), array_agg(id), sum(f), stddev(f) from l group by v", 1),
        ("select v % 3, k > 50, string_agg(s, '-' order by d desc, id), array_agg(distinct k) from r group by 1, 2", 1),
        ("select a, b, count(distinct v) from m group by b, a", 0),
        ("select n, count(distinct v) from l group by n", 0),
        ("select k, count(*), sum(v), avg(v), avg(n), sum(id), min(s), max(d) from r group by k having count(*) > 1 order by 3 desc, 1 limit 40", 1),
        ("select count(distinct k), sum(distinct k), avg(distinct k) from l where v > 1", 1),
        ("select count(distinct l.s) from l join r on l.k = r.id", 2),
        ("select count(distinct k), count(distinct s) from l", 0),
        ("select count(distinct k), max(distinct k) from l where v > 100 or id + v < 0", 1),
        ("select a, sum(v) from m group by a order by 2 desc, 1 limit 9", 1),
        ("select id, k, sum(v), count(distinct s) from l group by id, k having sum(v) > 8", 0),
        ("select count(*), sum(k) from (select distinct k, s from r) kinds", 1),
        ("select r.id, count(distinct l.v) from l left join r on l.k = r.id group by r.id", 2),
        ("select c, count(*) from (select k, count(distinct v) c from l group by k) g join r on r.id = g.k group by c", 1),
    ];

    [Fact]
    public async Task Every_kind_of_join_key_and_aggregate_gives_the_rows_of_one_place_also_behind_own_writes()
    {
        await using SpreadPlaces one = await SpreadPlaces.OpenAsync(1);
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(3, leastExchanged: 0);
        await using var here = new SqlClient(one.Bench.Session());
        await using var spread = new SqlClient(places.Bench.Session());
        await here.RunAsync(Setup);
        await spread.RunAsync(Setup);
        await places.SpreadAsync();
        await spread.RunAsync("select count(*) from l; select count(*) from r; select count(*) from m"); // estimates go by the map that was read last
        var wrong = new List<string>();
        foreach ((string sql, int expected) in Queries)
        {
            string plan = await spread.LinesAsync("explain (analyze, costs off) " + sql);
            if (plan.Split("->  Send ").Length - 1 != expected || plan.Contains("At home", StringComparison.Ordinal))
            {
                wrong.Add($"{sql}\nshould have {expected} exchanges:\n{plan}");
            }
        }

        string[] changes =
        [
            "begin isolation level repeatable read",
            "update l set v = r.v + 20 from r where l.k = r.id and r.v = 3; delete from r where id % 9 = 0 and exists (select 1 from l where l.k = r.k)",
        ];
        foreach (string change in changes)
        {
            await here.RunAsync(change);
            await spread.RunAsync(change);
            foreach ((string sql, _) in Queries)
            {
                (string expected, string given) = (await RowsAsync(here, sql), await RowsAsync(spread, sql));
                if (expected != given)
                {
                    wrong.Add($"{sql}\nexpected: {expected}\ngiven:    {given}");
                }
            }
        }

        Assert.True(wrong.Count == 0, string.Join("\n\n", wrong));
    }

    [Fact]
    public async Task A_far_smaller_side_goes_to_all_places_also_by_a_numeric_key()
    {
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(3, leastExchanged: 20_000);
        await using var client = new SqlClient(places.Bench.Session());
        await client.RunAsync("create table big (id int primary key, n numeric); create table small (id int primary key, n numeric)");
        await places.SpreadAsync();
        await client.RunAsync("insert into big select i, i % 12000 from generate_series(1, 60000) i; insert into small select i, i::numeric(9, 2) from generate_series(1, 6000) i");
        const string sql = "select count(*), count(small.id) from big left join small on big.n = small.n";
        Assert.Matches(@"Send to all places as brought.x0 .*rows=6000 ", await client.LinesAsync("explain (analyze, costs off) " + sql));
        Assert.Equal("(60000,30000)", await client.RunAsync(sql));
    }

    private static async Task<string> RowsAsync(SqlClient client, string sql)
    {
        string[] lines = (await client.LinesAsync(sql)).Split('\n');
        return string.Join(" / ", sql.Contains(" order by l.", StringComparison.Ordinal) ? lines : lines.Order(StringComparer.Ordinal));
    }
}
