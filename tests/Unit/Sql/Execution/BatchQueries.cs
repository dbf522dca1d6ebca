namespace Picodata.Unit.Sql.Execution;

/// <summary>Random queries over tables whose values have every stored form: NULLs, all sizes of numbers, mixed scales, infinities, rows that lack a column.</summary>
internal sealed class BatchQueries(Random random)
{
    public const string Setup = """
        CREATE TABLE a (
            id int PRIMARY KEY, k int, big bigint, price numeric(12, 2), free numeric, s text, c char(3), day date, at timestamp,
            flag bool, list int[], tail text);
        INSERT INTO a SELECT g, nullif(g * 7 % 41, 3),
            CASE WHEN g % 1900 = 0 THEN 9223372036854775807 WHEN g % 5 = 0 THEN NULL ELSE (g % 7 - 3) * (13 ^ (g % 11))::bigint END,
            nullif((g * 37 % 2001 - 1000) / 7.0, 0),
            CASE WHEN g = 2500 THEN 'NaN' WHEN g % 1300 = 0 THEN 1234567890123456789012.5 WHEN g > 1800 AND g % 9 = 0 THEN 0.000000000125
                WHEN g % 6 = 0 THEN NULL ELSE round(g % 13 / 4.0 - 1, g % 4) END,
            CASE WHEN g % 11 = 0 THEN NULL ELSE repeat((ARRAY['ab', 'b_', 'жук', '%', 'abab ab'])[g % 5 + 1], g % 4 + g / 2900 * 200) END,
            (ARRAY['x', 'xy', 'я', NULL])[g % 4 + 1],
            CASE WHEN g = 700 THEN 'infinity' WHEN g = 2700 THEN '4000-01-01 BC' WHEN g % 13 = 0 THEN NULL ELSE date '1969-12-20' + g % 30 END,
            CASE WHEN g = 1700 THEN '-infinity' WHEN g % 17 > 0 THEN timestamp '1969-12-25' + g % 19 * interval '12 hours' + g % 2 * interval '1 us' END,
            nullif(g % 3, 2) = 1, ARRAY[g % 3, NULL], 't' || g % 3
        FROM generate_series(1, 3000) g;
        CREATE INDEX a_k ON a (k);
        CREATE INDEX a_s ON a (s, day);
        CREATE TABLE b (
            id int PRIMARY KEY, k int, big bigint, price numeric(12, 2), free numeric, s text, c char(3), day date, at timestamp,
            flag bool, list int[], tail text);
        INSERT INTO b SELECT id / 43, k, big, price, free, s, c, day, at, flag, list, tail FROM a WHERE id % 43 = 1 AND id <> 2495 OR id = 2500;
        ALTER TABLE a ADD COLUMN late int;
        ALTER TABLE b ADD COLUMN late int;
        ALTER TABLE a ADD COLUMN doc jsonb;
        ALTER TABLE b ADD COLUMN doc jsonb;
        UPDATE a SET doc = CASE WHEN id % 23 = 0 THEN (ARRAY['[1, {"n": 2}]', '"n"', '{}', 'null'])[id % 4 + 1]::jsonb
            ELSE jsonb_build_object('n', k, 'p', price, 'e', e'"\n', 'in', jsonb_build_object('s', c, 'l', list, 'n', flag),
                's', CASE WHEN id = 1111 THEN e'a\tb' ELSE left(s, 9) END) END WHERE id < 2800;
        UPDATE b SET doc = jsonb_build_object('n', id, 's', tail, 'in', id % 2);
        UPDATE a SET late = id % 4 WHERE id BETWEEN 400 AND 1600;
        UPDATE b SET late = id % 3 WHERE id < 30;
        """;

    private static readonly string[] Comparisons = ["=", "<>", "<", "<=", ">", ">="];

    private string[] tables = [];

    public string Next()
    {
        tables = ["x"];
        string from = Pick("a x", "a x", "(SELECT * FROM a ORDER BY id DESC OFFSET 5) x");
        foreach (string alias in ((string[])["y", "z"]).Take(random.Next(3)))
        {
            from += Join(alias);
        }

        string where = Pick("", $" WHERE {Condition(2)}", $" WHERE {Condition(1)} AND {Pick("x.id > 130", "x.id BETWEEN 64 AND 2047", "x.k < 9", Membership())}");
        string keys = string.Join(", ", Enumerable.Range(0, random.Next(1, 3)).Select(_ => Pick(Any(), Any(), "x.id")));
        return random.Next(8) switch
        {
            0 => $"SELECT {Pick("x.id,", "DISTINCT")} {Any()}, {Any()} FROM {from}{where}",
            1 or 3 => $"SELECT {Any()}, {Any()} FROM {from}{where} ORDER BY {Order()}, {Order()}{Limit()}",
            2 => $"SELECT {Aggregate()}, {Aggregate()}, count(*) FROM {from}{where}",
            6 or 7 => Windows($"{from}{where}"),
            _ => $"SELECT {keys}, {Aggregate()}, {Aggregate()} FROM {from}{where} GROUP BY {keys}",
        };
    }

    private string Pick(params string[] choices) => choices[random.Next(choices.Length)];

    private string Column(params string[] names) => $"{Pick(tables)}.{Pick(names)}";

    private string Join(string alias)
    {
        (string table, string on) = random.Next(8) switch
        {
            0 => ("a", $"{alias}.id = {Column("k", "id", "late")}"),
            1 => ("b", $"{alias}.k = {Column("k")}"),
            2 => ("b", $"{alias}.s = {Column("s")} AND {alias}.day = {Column("day")}"),
            3 => ("b", $"{alias}.free = {Column("free", "price")} AND {alias}.id < 9"),
            4 => ("a", $"{alias}.k = {Column("k")} AND x.id < 90"),
            5 => ("(SELECT *, 1 AS one FROM b ORDER BY s LIMIT 20)", $"{alias}.s || '' = {Column("s")} AND {alias}.one = {Column("late")}"),
            6 => ("b", $"{alias}.id < 3 AND {alias}.k < {Column("k")}"),
            _ => ("a", $"{alias}.s = {Column("s")} AND {alias}.day = {Column("day")} AND x.id % 9 = 0"),
        };
        tables = [.. tables, alias];
        return $" {Pick("JOIN", "LEFT JOIN")} {table} {alias} ON {on}{Pick("", "", $" AND {Condition(1)}")}";
    }

    private string Order() => Pick("1", "2", Column("s", "tail", "price"), $"{Column("price")}::float8") + Pick("", " DESC", " NULLS LAST", " DESC NULLS FIRST");

    private string Limit() => Pick("", " LIMIT 700", " LIMIT 3", " LIMIT 20 OFFSET 90", " OFFSET 600");

    /// <summary>Window results go to the client, an aggregate, a filter, a sort, a join or another window.</summary>
    private string Windows(string from)
    {
        string key = Column("k", "price", "late", "big");
        string partition = Pick("", $"PARTITION BY {Column("k", "s", "c", "free")}", $"PARTITION BY {Column("flag")}, {Column("day")}");
        string window = $"{partition} ORDER BY {key}{Pick("", " DESC", " NULLS FIRST")}";
        string rows = $"SELECT x.id, {WindowCall(window, hasOneKey: true)} AS u, "
            + $"{WindowCall(Pick(window, partition, $"{partition} ORDER BY {Key()}, {Key()}"), hasOneKey: false)} AS v FROM {from}";
        return Pick(
            rows, rows, $"SELECT count(u), count(DISTINCT v), max(u::text), min(id) FROM ({rows}) w",
            $"SELECT u, count(v), count(*) FROM ({rows}) w GROUP BY u", $"SELECT * FROM ({rows}) w WHERE u IS NOT NULL AND id % 3 = 0",
            $"SELECT * FROM ({rows}) w ORDER BY u DESC, v{Limit()}", $"SELECT u, v, b.s FROM ({rows}) w JOIN b ON b.k = w.id % 50",
            $"SELECT lag(u) OVER (PARTITION BY v ORDER BY id) FROM ({rows}) w");
    }

    private string WindowCall(string window, bool hasOneKey)
    {
        string near = $"ROWS BETWEEN {Pick("3 PRECEDING", "CURRENT ROW", "1 FOLLOWING")} AND {Pick("1", "2", "5")} FOLLOWING";
        string excluding = near + Pick("", " EXCLUDE CURRENT ROW", " EXCLUDE GROUP", " EXCLUDE TIES");
        string frame = Pick(
            "", "", near, "ROWS UNBOUNDED PRECEDING", "ROWS BETWEEN 4 PRECEDING AND 2 PRECEDING",
            "RANGE BETWEEN CURRENT ROW AND UNBOUNDED FOLLOWING", hasOneKey ? "RANGE BETWEEN 2 PRECEDING AND 1 FOLLOWING" : "",
            hasOneKey ? "GROUPS BETWEEN 1 PRECEDING AND 1 FOLLOWING" : "");
        string sum = $"{Pick("sum", "sum", "avg")}({Pick(Column("price", "k"), Number(1), Integer(1))}){Filter()}";
        string other = Pick($"count({Pick("*", Any())})", $"min({Column("s", "price", "at")})", $"max({Column("free", "k")})") + Filter();
        string value = Pick($"first_value({Any()})", $"last_value({Any()})", $"nth_value({Any()}, 2)");
        string unmergeable = Pick($"sum({Column("price")}::float8)", $"array_agg({Column("c")}){Filter()}");
        return random.Next(6) switch
        {
            0 => $"{Pick("row_number()", "rank()", "dense_rank()", "percent_rank()", "cume_dist()", "ntile(7)")} OVER ({window})",
            1 => $"{Pick("lag", "lead")}({Pick(Any(), $"{Any()}, {Column("late")}", $"{Column("price")}, 600, 0.5")}) OVER ({window})",
            2 => $"{Pick(sum, value, unmergeable)} OVER ({window} {excluding})",
            _ => $"{Pick(sum, sum, other, value)} OVER ({window} {frame})",
        };
    }

    private string Member() => Column("doc") + Pick(
        " ->> 'n'", " ->> 's'", " ->> 'p'", " ->> 'e'", " ->> 'in'", " ->> 'none'", " ->> NULL::text",
        " -> 'in' ->> 's'", " -> 'in' ->> 'n'");

    private string Membership() => Pick("", "NOT ") + Pick(
        $"EXISTS (SELECT FROM a m WHERE m.k = x.k AND m.id {Pick(Comparisons)} x.id - 2900)",
        $"EXISTS (SELECT FROM b m WHERE m.c = x.c AND m.price * 2 > x.price + {random.Next(300)})",
        $"x.k IN (SELECT k FROM b WHERE id {Pick("< 0", "< 20", "> 0")})",
        "x.price > (SELECT avg(price) FROM b m WHERE m.k = x.k)");

    private string Aggregate() => Pick(
        $"sum({Number(2)})", $"sum({Integer(1)})", $"avg({Number(1)})", $"avg({Integer(1)})", $"count({Any()})",
        $"sum({Column("price")}::float8 / 3)", $"min({Column("s", "day", "price")})",
        $"max({Column("big", "at", "c")})", $"count(*) FILTER (WHERE {Condition(1)})", $"sum({Number(0)}) FILTER (WHERE {Condition(0)})",
        $"count(DISTINCT {Any()})", $"sum(DISTINCT {Number(1)}){Filter()}", $"bool_or({Column("flag")})", $"stddev({Column("price")})",
        $"md5(array_agg({Pick("", "DISTINCT ")}{Column("k", "free", "c", "at")})::text)",
        $"md5(string_agg({Column("s", "c")}, {Pick("','", Column("tail"))} ORDER BY {Key()}, {Key()}){Filter()})",
        "string_agg(DISTINCT x.tail || x.k, ',' ORDER BY x.tail || x.k DESC)", $"sum({Column("k")} ORDER BY {Key()})",
        $"{Pick("percentile_disc(0.3)", "mode()")} WITHIN GROUP (ORDER BY {Key()}){Filter()}",
        $"percentile_cont(ARRAY[0.5, 0.99]) WITHIN GROUP (ORDER BY {Column("k", "price")})");

    private string Filter() => Pick("", $" FILTER (WHERE {Condition(0)})");

    private string Key() =>
        Pick(Column("s", "free", "price", "day", "k"), $"reverse({Column("s")})") + Pick("", " DESC", " NULLS LAST", " DESC NULLS FIRST");

    private string Any() => Pick(
        Integer(1), Number(1), Column("s", "c", "day", "at", "flag", "list", "tail"),
        Pick($"upper({Column("s")})", $"({Member()})", $"({Column("doc")} ->> 'n')::int"));

    private string Integer(int depth) => depth == 0 || random.Next(2) == 0
        ? Column("k", "k", "big", "late")
        : Pick(
            $"({Integer(depth - 1)} {Pick("+", "-", "*")} {Pick(Integer(depth - 1), "3", "NULL::int")})",
            $"CASE WHEN {Column("k")} <> 0 THEN 100 / x.k WHEN {Condition(0)} THEN {Integer(0)} END");

    private string Number(int depth) => depth == 0 || random.Next(3) == 0
        ? Column("price", "free")
        : Pick(
            $"({Number(depth - 1)} {Pick("+", "-", "*")} {Pick(Number(depth - 1), Integer(0), "1", "0.50", "0.000000000000000000001")})",
            $"CASE WHEN {Condition(0)} THEN {Number(depth - 1)} ELSE {Pick("0", "1.000", "NULL")} END");

    private string Condition(int depth) => depth > 0 && random.Next(3) > 0
        ? $"{Pick("", "", "NOT ")}({Condition(depth - 1)} {Pick("AND", "OR")} {Condition(depth - 1)})"
        : random.Next(9) switch
        {
            0 => $"{Integer(depth)} {Pick(Comparisons)} {Pick("2", "20", Integer(0))}",
            1 => $"{Number(depth)} {Pick(Comparisons)} {Pick("0.25", "-1", "1.000", Number(0))}",
            2 => $"{Column("s", "c")} {Pick(Comparisons)} {Pick("'ab'", "''", "'x'", "'жукжук'", "'abab ababab ab'", Column("s"), Column("c"))}",
            3 => $"{Column("s", "c")} {Pick("", "NOT ")}LIKE {Pick("'ab%'", "'%b'", "'%ab%ab%'", "'ab%b'", "'_ук%'", @"'b\_%'", "'%'", "''", "'x%'", "NULL")}",
            4 => $"{Column("day", "at")} {Pick(Comparisons)} {Pick("date '1970-01-01'", "timestamp '1969-12-28 12:00'", "date 'infinity'", Column("at", "day"))}",
            5 => $"{Column("k", "big", "price")} {Pick("", "NOT ")}IN (1, 2, {Pick("NULL", "13", "7.00")})",
            6 => $"{Column("c", "s")} {Pick("", "NOT ")}IN ('x', 'ab', 'я')",
            7 => $"{Column("k", "s", "free", "late", "list")} IS {Pick("", "NOT ")}NULL",
            _ => Pick(Column("flag"), $"length({Column("s")}) > 3", $"{Member()} {Pick("=", "<", "LIKE")} {Pick("'ab'", "'7'", "'x%'")}"),
        };
}
