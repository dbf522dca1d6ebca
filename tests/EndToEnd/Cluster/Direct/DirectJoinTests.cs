using Npgsql;
using Xunit;
using static Picodata.EndToEnd.Cluster.DirectCluster;

namespace Picodata.EndToEnd.Cluster;

/// <summary>Joins and subqueries are direct with and without keys, and give what the home gives.</summary>
[Collection(nameof(DirectCluster))]
[Trait("speed", "slow")]
[Trait("turn", "5")]
public sealed class DirectJoinTests(DirectCluster cluster)
{
    private static readonly string[] WithKeys =
    [
        "SELECT string_agg(c.n || ':' || o.line, ',' ORDER BY line) FROM {c} c JOIN {o} o ON o.customer = c.id WHERE c.id = {key}",
        "SELECT count(*) || ':' || count(o.line) FROM {c} c LEFT JOIN {o} o ON o.customer = c.id AND o.line > 2 WHERE c.id = {key}",
        "SELECT sum(o.total + c.n) FROM {o} o JOIN {c} c ON c.id = o.customer WHERE o.customer = {key}",
        "SELECT (SELECT json_agg(total ORDER BY line)::text FROM {o} o WHERE o.customer = c.id) FROM {c} c WHERE id = {key}",
        "SELECT n FROM {c} c WHERE id = {key} AND EXISTS (SELECT FROM {o} o WHERE o.customer = c.id AND total > 20)",
        "SELECT last.line FROM {c} c, LATERAL (SELECT line FROM {o} WHERE customer = c.id ORDER BY line DESC LIMIT 1) last WHERE c.id = {key}",
        "SELECT max(running) FROM (SELECT sum(total) OVER (ORDER BY line) AS running FROM {o} WHERE customer = {key}) s",
        "SELECT count(*) FROM (SELECT n FROM {c} WHERE id = {key} UNION ALL SELECT line FROM {o} WHERE customer = {key}) s",
        "WITH own AS MATERIALIZED (SELECT total FROM {o} WHERE customer = {key}) SELECT max(total) - (SELECT min(total) FROM own) FROM own",
        "UPDATE {c} SET n = (SELECT count(*) FROM {o} WHERE customer = {key}) WHERE id = {key} RETURNING n",
        "UPDATE {o} o SET total = line * 10 FROM {c} c WHERE c.id = o.customer AND c.id = {key} AND line = 2 RETURNING total",
        "WITH own AS (UPDATE {o} SET total = total WHERE customer = {key} RETURNING 1) SELECT count(*) FROM own",
        "SELECT count(*) FROM {c} c, {o} o WHERE c.id = {key} AND o.customer = {other}",
        "SELECT sum(g) FROM {o}, generate_series(1, line) g WHERE customer = {key}",
        "SELECT max(total) FROM (SELECT total FROM {o} WHERE customer = {key} FOR UPDATE) locked",
        "WITH RECURSIVE r AS (SELECT 1 AS n UNION SELECT line FROM {o}, r WHERE customer = {key} AND line = n + 1) SELECT max(n) FROM r",
        "INSERT INTO {o} VALUES ({key}, 1, 10), ({key}, 2, 20) ON CONFLICT (customer, line) DO UPDATE SET total = excluded.total "
            + "RETURNING total",
    ];

    private static readonly string[] WithoutKeys =
    [
        "SELECT count(*) FROM {o} o JOIN {c} c ON c.id = o.line + {other} - 1 WHERE o.customer = {key}",
        "WITH RECURSIVE r AS (SELECT id FROM {c} WHERE id = {key} UNION SELECT customer FROM {o}, r WHERE customer = id + 1) "
            + "SELECT max(id) FROM r",
        "SELECT count(*) FROM {c} c JOIN {o} o ON o.line = c.n + 1 WHERE c.id = {key}",
        "SELECT count(*) FROM {c} c RIGHT JOIN {o} o ON o.customer = c.id AND c.id = {key}",
        "SELECT count(*) FROM {o} o LEFT JOIN {c} c ON c.id = o.customer AND o.customer = {key}",
        "SELECT (SELECT count(*) FROM {o} o WHERE o.customer >= c.id) FROM {c} c WHERE id = {key}",
        "SELECT (SELECT count(*) FROM {o} o WHERE o.customer = c.id OR line = 1) FROM {c} c WHERE id = {key}",
        "SELECT max(g) FROM {c}, generate_series(1, (SELECT count(*) FROM {o})) g WHERE id = {key}",
        "SELECT generate_series((SELECT count(*) FROM {o}), 2000) FROM {c} WHERE id = {key} LIMIT 1",
    ];

    /// <summary>They read the catalog, or write where the home has buckets.</summary>
    private static readonly string[] AtHome =
    [
        "SELECT count(*) FROM {c} c JOIN _pico_tier t ON true WHERE c.id = {key}",
        "WITH own AS (UPDATE {o} SET total = total WHERE customer >= {key} RETURNING 1) SELECT count(*) FROM own",
        "MERGE INTO {c} USING (SELECT {key} AS k) s ON id = {key} WHEN MATCHED AND (SELECT count(*) FROM {o}) < 9 THEN DELETE",
    ];

    [Theory]
    [InlineData("i2")]
    [InlineData("i3")]
    public async Task They_run_at_an_owner_unless_they_need_the_home(string instance)
    {
        (string c, long key, long other) = (await cluster.TableAsync(), cluster.Keys[0], cluster.OtherKeys[0]);
        await cluster.AtHomeAsync(
            $"""
            CREATE TABLE {c}_orders (customer bigint, line int, total int, PRIMARY KEY (customer, line)) DISTRIBUTED BY (customer);
            INSERT INTO {c} VALUES ({other});
            INSERT INTO {c}_orders SELECT id, line, line * 10 FROM sample, generate_series(1, 3) line
            """);
        string Text(string sql) => sql.Replace("{c}", c).Replace("{o}", $"{c}_orders").Replace("{key}", $"{key}").Replace("{other}", $"{other}");
        await using NpgsqlConnection client = await cluster.Processes[instance].OpenAsync(), atHome = await cluster.Processes[instance].OpenAsync();
        await RunAsync(atHome, "SET direct_statements = off");

        foreach (string sql in WithKeys.Concat(WithoutKeys).Select(Text))
        {
            object? expected = await RunAsync(atHome, sql);
            Assert.NotNull(expected);
            await cluster.UntilDirectAsync(client, sql);
            Assert.Equal((sql, expected), (sql, await RunAsync(client, sql)));
        }

        foreach (string sql in AtHome.Select(Text))
        {
            Assert.Equal((sql, (await RunAsync(atHome, sql), false)), (sql, await cluster.TellAsync(client, sql)));
        }
    }

    [Fact]
    public async Task Generated_joins_give_what_the_home_gives_wherever_they_run()
    {
        const int statements = 600;
        string t = await cluster.TableAsync();
        await cluster.AtHomeAsync(TablesToJoin(t));
        await using NpgsqlConnection client = await cluster.Processes["i3"].OpenAsync(), atHome = await cluster.Processes["i1"].OpenAsync();
        await RunAsync(atHome, "SET direct_statements = off");
        await cluster.UntilDirectAsync(client, $"SELECT count(*) FROM {t}_a JOIN {t}_b USING (k) JOIN {t}_c USING (k) WHERE k = {cluster.Keys[0]}");
        (var chance, int direct) = (new Random(1), 0);

        for (int i = 0; i < statements; i++)
        {
            string sql = $"SELECT string_agg(r::text, ' ' ORDER BY r::text) FROM ({Generate(chance, t, chance.GetItems(cluster.Keys[..5], 1)[0])}) r";
            Assert.Equal((sql, await RunAsync(atHome, sql)), (sql, await RunAsync(client, sql)));
            direct += await RunAsync(atHome, WasDirect(client)) is true ? 1 : 0;
        }

        Assert.InRange(direct, statements * 3 / 4, statements);
    }

    internal static string TablesToJoin(string t) =>
        $"""
        CREATE TABLE {t}_a (k bigint PRIMARY KEY, v bigint);
        CREATE TABLE {t}_b (k int, v bigint, PRIMARY KEY (k, v)) DISTRIBUTED BY (k);
        CREATE TABLE {t}_c (k bigint, v bigint, PRIMARY KEY (v, k)) DISTRIBUTED BY (k);
        INSERT INTO {t}_a SELECT k, nullif(k * 7 % 13, 0) FROM generate_series(1, 24) k WHERE k % 7 <> 0;
        INSERT INTO {t}_b SELECT k, v FROM generate_series(1, 24) k, generate_series(1, 12) v WHERE (k + v) % 5 = 0;
        INSERT INTO {t}_c SELECT k, v FROM generate_series(1, 24) k, generate_series(1, 12) v WHERE k * v % 11 < 2
        """;

    /// <summary>Many name the key of each table, and many nearly do.</summary>
    internal static string Generate(Random chance, string t, long key)
    {
        string One(params string[] choices) => chance.GetItems(choices, 1)[0];
        string Table() => $"{t}_{One("a", "b", "c")}";
        string Source() => chance.Next(5) > 0 ? Table() : One(
            $"(SELECT k, max(v) AS v FROM {Table()} GROUP BY k)", $"(SELECT v AS k, k AS v FROM {Table()} WHERE k = {key})", $"(SELECT * FROM {Table()} ORDER BY k, v LIMIT 9)",
            $"(SELECT k + 1 AS k, v FROM {Table()} WHERE k = {key})", $"(SELECT * FROM {Table()} WHERE k = {key} OFFSET 0)");
        string Link(string own, string other) => chance.Next(3) > 0 ? $"{own}.k = {other}.k" : One(
            $"{own}.k = {other}.v", $"{own}.v = {other}.k", $"{own}.k = {key}", $"{own}.k = {other}.k AND {own}.v > 4", $"({own}.k = {other}.k OR {own}.v = 3)", $"{own}.k = coalesce({other}.k, 3)");
        string Join(string own, string other) => $"{One("", "", "LEFT", "LEFT", "RIGHT")} JOIN {Source()} {own} ON {Link(own, other)}";
        string Inner() => $"FROM {Source()} s WHERE {Link("s", One("x", "y"))}";

        return $"""
            SELECT x.k AS xk, x.v AS xv, y.k AS yk, y.v AS yv, {One("0", "0", $"(SELECT sum(v) {Inner()})")} AS sub
            FROM {Source()} x {Join("y", "x")} {One("", "", Join("z", One("x", "y")))}
            WHERE {One("x", "x", "x", "y")}.k = {key} {One("", "", "", $"AND EXISTS (SELECT {Inner()})", $"AND NOT EXISTS (SELECT {Inner()})", $"AND x.v NOT IN (SELECT v {Inner()})")}
            """;
    }
}
