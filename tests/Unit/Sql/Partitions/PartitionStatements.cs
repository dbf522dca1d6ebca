using System.Globalization;

namespace Picodata.Unit.Sql.Partitions;

/// <summary>Random statements that must give the same answers on a partitioned table and on a plain one, both named t.</summary>
internal sealed class PartitionStatements(int seed)
{
    private const string Columns = "id int NOT NULL, k int NOT NULL, tag text NOT NULL DEFAULT 'a', v int CHECK (v < 5000), "
        + "twice int GENERATED ALWAYS AS (v * 2) STORED";

    private const string Others = """
        CREATE INDEX t_v ON t (v);
        CREATE INDEX t_tag ON t (upper(tag), id);
        CREATE TABLE d (id int PRIMARY KEY, k int, name text);
        INSERT INTO d SELECT g, nullif(g * 7 % 45, 14), 'd' || g FROM generate_series(1, 30) g;
        INSERT INTO t (id, k, tag, v) SELECT g, g * 11 % 47 - 3, chr(97 + g % 4), nullif(g * 13 % 200, 26) FROM generate_series(1, 400) g;
        """;

    private const string Children = """
        CREATE TABLE c (n int PRIMARY KEY, id int, k int, tag text,
            FOREIGN KEY (id, k, tag) REFERENCES t ON UPDATE CASCADE ON DELETE CASCADE);
        INSERT INTO c SELECT id, id, k, tag FROM t WHERE id % 3 = 0;
        """;

    private readonly Random random = new(seed);
    private int lastId = 400;

    /// <summary>Has ranges, a list and a hash below them, a DEFAULT partition, and a leaf with other ordinals and its own index.</summary>
    public static string Partitioned(bool hasKey) => $"""
        CREATE TABLE t ({Columns}{Key(hasKey)}) PARTITION BY RANGE (k);
        CREATE TABLE t_low PARTITION OF t FOR VALUES FROM (MINVALUE) TO (5);
        CREATE TABLE t_list PARTITION OF t FOR VALUES FROM (5) TO (15) PARTITION BY LIST (tag);
        CREATE TABLE t_ab PARTITION OF t_list FOR VALUES IN ('a', 'b');
        CREATE TABLE t_other PARTITION OF t_list DEFAULT;
        CREATE TABLE t_hash PARTITION OF t FOR VALUES FROM (20) TO (30) PARTITION BY HASH (id);
        CREATE TABLE t_even PARTITION OF t_hash FOR VALUES WITH (MODULUS 2, REMAINDER 0);
        CREATE TABLE t_odd PARTITION OF t_hash FOR VALUES WITH (MODULUS 2, REMAINDER 1);
        CREATE TABLE t_turned (gone int, tag text NOT NULL, v int CONSTRAINT t_v_check CHECK (v < 5000),
            twice int GENERATED ALWAYS AS (v * 2) STORED, k int NOT NULL, id int NOT NULL, PRIMARY KEY (id, k, tag));
        ALTER TABLE t_turned DROP gone;
        CREATE INDEX ON t_turned ((v + k));
        ALTER TABLE t ATTACH PARTITION t_turned FOR VALUES FROM (30) TO (40);
        CREATE TABLE t_rest PARTITION OF t DEFAULT;
        {Others}{(hasKey ? Children : "")}
        """;

    public static string Plain(bool hasKey) => $"CREATE TABLE t ({Columns}{Key(hasKey)}); {Others}{(hasKey ? Children : "")}";

    public string Next(bool hasKey) => random.Next(hasKey ? 24 : 21) switch
    {
        0 => $"SELECT * FROM t WHERE {Condition()} ORDER BY id",
        1 => $"SELECT count(*), sum(v), min(tag), max(k) FROM t WHERE {Condition()}",
        2 => $"SELECT tag, count(*), avg(v) FROM t WHERE {Condition()} GROUP BY tag ORDER BY 1",
        3 => $"SELECT id, k FROM t WHERE {Condition()} ORDER BY id {Pick("", "DESC")} LIMIT {random.Next(9)} OFFSET {random.Next(3)}",
        4 => $"SELECT v FROM t WHERE {Condition()} ORDER BY v {Pick("", "DESC")} LIMIT 7",
        5 => $"SELECT {Pick("min", "max")}({Pick("id", "v", "k")}) FROM t",
        6 => $"SELECT d.id, t.id, t IS NULL FROM d {Pick("", "LEFT", "FULL")} JOIN t ON {Join()} WHERE d.id < {Number()} ORDER BY 1, 2",
        7 => $"SELECT id FROM d WHERE {Pick("", "NOT")} EXISTS (SELECT FROM t WHERE {Join()} AND v > {Number()}) ORDER BY 1",
        8 => $"SELECT id, (SELECT count(*) FROM t WHERE t.k {Sign()} d.k) FROM d WHERE id < 9 ORDER BY 1",
        9 => $"SELECT DISTINCT k FROM t WHERE {Condition()} ORDER BY 1",
        10 => $"SELECT id FROM t WHERE {Condition()} ORDER BY id LIMIT 5 FOR UPDATE",
        11 => Written($"UPDATE t SET v = v + {Number()} WHERE {Condition()}"),
        12 => Written($"UPDATE t SET k = (k + {Number()}) % 47, tag = {Tag()} WHERE id % 9 = {random.Next(9)} AND {Condition()}"),
        13 => Written($"UPDATE t SET k = d.k FROM d WHERE d.id = t.id AND d.k > {Number()}", "t.*, d.name"),
        14 => Written($"DELETE FROM t WHERE id % 23 = {random.Next(23)} AND {Condition()}"),
        15 => Written($"INSERT INTO t (id, k, tag, v) SELECT {lastId += 10} + g, {Number()} + g, {Tag()}, g FROM generate_series(1, 9) g"),
        16 => $"""
            MERGE INTO t USING d ON t.id = d.id + {Number()} WHEN MATCHED AND v < 20 THEN DELETE
            WHEN MATCHED THEN UPDATE SET k = coalesce(d.k, 0)
            WHEN NOT MATCHED THEN INSERT (id, k, v) VALUES ({lastId += 50} - 40 + d.id, d.id, 1)
            """,
        17 => $"UPDATE t SET v = {Pick("9000", "NULL")}, k = {Pick("k", "NULL")} WHERE id = {random.Next(400)}",
        18 => "SELECT count(*) = count(DISTINCT (tableoid, id)) FROM t",
        19 => $"""
            SELECT a.id, b.v FROM t a {Pick("", "LEFT")} JOIN t b ON {SelfJoin()} AND b.k {Sign()} {Number()}
            WHERE a.k {Sign()} {Number()} ORDER BY a.id {Pick("", "DESC")}, b.id LIMIT 40
            """,
        20 => $"SELECT name, count(*), sum(v) FROM t JOIN d ON {Join()} WHERE t.k {Sign()} {Number()} GROUP BY name ORDER BY 1",
        21 => Written($"""
            INSERT INTO t (id, k, tag, v) SELECT id, k, tag, 5 FROM t WHERE {Condition()}
            ON CONFLICT (id, k, tag) DO UPDATE SET v = t.v + excluded.v WHERE t.id % 2 = 0
            """),
        22 => $"INSERT INTO c SELECT {++lastId}, id, k + {random.Next(2)}, tag FROM t WHERE id = {random.Next(400)}",
        _ => "SELECT * FROM c ORDER BY n",
    };

    private static string Key(bool hasKey) => hasKey ? ", PRIMARY KEY (id, k, tag)" : "";

    private static string Written(string write, string returned = "*") =>
        $"WITH w AS ({write} RETURNING {returned}) SELECT * FROM w ORDER BY id";

    private string Condition(int depth = 0) => random.Next(depth < 2 ? 13 : 10) switch
    {
        0 or 1 => $"k {Sign()} {Number()}",
        2 => $"{Number()} {Sign()} k",
        3 => $"k IN ({Number()}, {Number()}, NULL)",
        4 => $"k = ANY (ARRAY[{Number()}, {Number()}])",
        5 => $"tag {Sign()} {Tag()}",
        6 => $"id {Sign()} {random.Next(400)}",
        7 => $"v {Pick("IS NULL", $"{Sign()} {Number()}", $"+ k = {Number()}")}",
        8 => $"k {Sign()} (SELECT k FROM d WHERE id = {random.Next(30)})",
        9 => $"upper(tag) = upper({Tag()})",
        10 => $"({Condition(depth + 1)} OR {Condition(depth + 1)})",
        11 => $"NOT ({Condition(depth + 1)})",
        _ => $"{Condition(depth + 1)} AND {Condition(depth + 1)}",
    };

    private string Join() => Pick("t.id = d.id", "t.k = d.k", "t.id = d.id AND t.k = d.k", "t.v = d.id");

    private string SelfJoin() => Pick("(a.id, a.k, a.tag) = (b.id, b.k, b.tag)", "a.id = b.id", "a.v = b.id");

    private string Sign() => Pick("=", "=", "<", "<=", ">", ">=", "<>");

    /// <summary>Half of the numbers are bounds of partitions.</summary>
    private string Number() => (random.Next(2) == 0 ? random.Next(9) * 5 : random.Next(46)).ToString(CultureInfo.InvariantCulture);

    private string Tag() => Pick("'a'", "'b'", "'c'", "'d'");

    private string Pick(params string[] choices) => choices[random.Next(choices.Length)];
}
