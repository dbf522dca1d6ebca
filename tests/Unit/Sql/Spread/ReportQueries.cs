namespace Picodata.Unit.Sql.Spread;

/// <summary>
/// Generates queries with windows, DISTINCT ON, grouping sets and NOT IN over the tables of <see cref="JoinQueries.Setup"/>.
/// Each has one right set of rows, because an order that matters ends with the row's unique key.
/// </summary>
internal sealed class ReportQueries(Random random)
{
    public const string Setup = JoinQueries.Setup + """
        ;
        create table parted (k int, n int, v int, s text, primary key (k, n)) distributed by (k) partition by range (n);
        create table low partition of parted for values from (0) to (50);
        create table high partition of parted for values from (50) to (1000);
        insert into parted select i % 23, i, nullif(i % 7, 0), 's' || i % 5 from generate_series(1, 120) i;
        create table loose (k int, n int, v int, s text) distributed by (k);
        insert into loose select nullif(i % 9, 0), i, i % 4, nullif('s' || i % 6, 's0') from generate_series(1, 80) i
        """;

    /// <summary>Each has the columns k, n, v and s. No two of its rows have the same k and n.</summary>
    private static readonly string[] Sources =
    [
        "b", "b", "parted", "loose",
        "(select k, id n, v, s from c)",
        "(select k, n, v, s from b where k = 7)",
        "(select k, n, nullif(v, 3) v, s from b where n % 3 > 0)",
        "(select a.k, b.n, b.v, a.s from a left join b on b.k = a.k and b.v > 4)",
        "(select b.k, a.k * 1000 + coalesce(b.n, 0) n, a.v, a.s from a left join b on b.k = a.k and b.v > 6)",
        "(select a.k, coalesce(b.n, 0) n, b.v, a.s from a full join b on b.k = a.k)",
        "(select b.k, b.n, w.v, w.s from b join w on w.id = b.v)",
        "(select a.k, c.id n, c.v, a.s from a join c on c.k = a.g)",
        "(select b.k, a.k n, count(*) v, min(a.s) s from a left join b on b.k = a.k and b.v > 7 group by a.k, b.k)",
    ];

    public string Next() => random.Next(7) switch
    {
        0 => DistinctOn(),
        1 => GroupingSets(),
        2 => NotIn(),
        _ => Windows(),
    };

    private string Windows()
    {
        string partition = Pick("k", "k", "k", "k, v", "s, k", "v", "s", "k % 5", "");
        string query = $"select k, n, v, s, {Call(partition)} x, {Call(Chance(2) ? partition : Pick("k", "v"))} y from {Source()} t";
        return random.Next(7) switch
        {
            0 => query,
            1 => $"{query} order by x desc, k, n limit {random.Next(1, 20)}",
            2 => $"select count(*), min(x), max(y) from ({query}) q where x <= 2",
            3 => $"select q.k, q.n, x, a.v from ({query}) q {Pick("join", "left join", "right join")} a on a.k = q.{Pick("k", "k", "v")}",
            4 => $"select k, v from a where {Pick("", "not")} exists (select from ({query}) q where q.k = a.k and x = 2)",
            5 => $"select {Pick("k", "v")}, count(distinct x), max(y) from ({query}) q group by 1",
            _ => $"select k, n, x, y from ({query}) q where x = {random.Next(1, 4)}",
        };
    }

    private string Call(string partition)
    {
        string window = partition.Length == 0 ? "" : $"partition by {partition}", peers = $"order by v {Direction()}";
        string total = $"{window} order by {Pick("v", "s", "n % 4")} {Direction()}, n {Direction()}, k";
        string exclusion = Pick("", "", "exclude current row", "exclude group", "exclude ties");
        return random.Next(9) switch
        {
            0 or 1 => $"row_number() over ({total})",
            2 => $"{Pick("rank()", "dense_rank()", "cume_dist()", "percent_rank()")} over ({window} {peers})",
            3 => $"{Pick("lag(v)", "lead(n, 2)", "lag(v, 1, -1)", "ntile(3)", "first_value(n)", "nth_value(v, 2)")} over ({total})",
            4 => $"{Aggregate()} over ({window})",
            5 => $"{Aggregate()} over ({total} rows between {Pick("2", "unbounded")} preceding and 1 following {exclusion})",
            6 => $"{Aggregate()} over ({window} {peers} {Pick("range", "groups")} between 2 preceding and current row {exclusion})",
            7 => $"length(string_agg(s, ',') over ({total}))",
            _ => $"{Aggregate()} over ({window} {peers})",
        };
    }

    private string DistinctOn()
    {
        string[] keys = Pick("k", "v", "s", "v, s", "k % 7", "v, v").Split(", ");
        string order = string.Join(", ", keys.Reverse().Select(key => $"{key} {Direction()}"));
        return $"select distinct on ({string.Join(", ", keys)}) {Pick("*", "n", "v, v, n + 1")} from {Source()} t "
            + $"order by {order}, n {Direction()}, k{Pick("", "", " limit 4 offset 1")}";
    }

    private string GroupingSets()
    {
        string sets = Pick("rollup (v, s)", "cube (s, v)", "grouping sets ((v), (s), (), ())", "s, rollup (v)");
        return $"select v, s, grouping(v, s), {Aggregate()}, count(*) from {Source()} t {Pick("", "", "where n < 0")} group by {sets}";
    }

    private string NotIn()
    {
        string listed =
            Pick("k from a", "v from w", "nullif(v, 1) from w", "k from c", "id from c", "k from w where v > 9", "k from loose");
        return $"select k, n from {Source()} t where {Pick("k", "k", "v", "n")} not in (select {listed})";
    }

    private string Aggregate() =>
        Pick("count(*)", "count(s)", "sum(v)", "avg(n)", "max(v + 1)") + Pick("", "", $" filter (where n > {random.Next(60)})");

    private string Source() => Pick(Sources);

    private string Direction() => Pick("", "desc", "nulls first", "nulls last", "desc nulls first", "desc nulls last");

    private bool Chance(int of) => random.Next(of) == 0;

    private string Pick(params string[] choices) => choices[random.Next(choices.Length)];
}
