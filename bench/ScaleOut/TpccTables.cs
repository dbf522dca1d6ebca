namespace Picodata.Bench;

/// <summary>
/// Tables derived from TPC-C, distributed by the warehouse. A warehouse has a hundredth of the standard's rows. Addresses are one column,
/// money is in cents, and the history has a primary key. Results are not comparable with published TPC-C results.
/// </summary>
internal static class TpccTables
{
    public const int Items = 1000, Districts = 10, Customers = 30, Surnames = 10;

    /// <summary>Each customer starts with one order. Those after this number are not delivered yet.</summary>
    private const int Delivered = 21;

    public static readonly string Definitions = $"""
        CREATE TABLE item (i int PRIMARY KEY, name text, price int, data text) DISTRIBUTED GLOBALLY;
        CREATE TABLE warehouse (w int PRIMARY KEY, address text, tax numeric(4, 4), ytd bigint);
        CREATE TABLE district (w int, d int, address text, tax numeric(4, 4), ytd bigint, next_order int, PRIMARY KEY (w, d))
            DISTRIBUTED BY (w);
        CREATE TABLE customer (w int, d int, c int, surname text, first_name text, credit text, discount numeric(4, 4), balance bigint,
            paid bigint, payments int, deliveries int, data text, PRIMARY KEY (w, d, c)) DISTRIBUTED BY (w);
        CREATE INDEX ON customer (w, d, surname, first_name);
        CREATE TABLE history (w int, id uuid, d int, customer_w int, customer_d int, c int, paid_at timestamptz, amount int,
            PRIMARY KEY (w, id)) DISTRIBUTED BY (w);
        CREATE TABLE orders (w int, d int, o int, c int, entered timestamptz, carrier int, lines int, is_local boolean,
            PRIMARY KEY (w, d, o)) DISTRIBUTED BY (w);
        CREATE INDEX ON orders (w, d, c, o);
        CREATE TABLE new_order (w int, d int, o int, PRIMARY KEY (w, d, o)) DISTRIBUTED BY (w);
        CREATE TABLE order_line (w int, d int, o int, line int, i int, supplier int, delivered timestamptz, quantity int, amount int,
            PRIMARY KEY (w, d, o, line)) DISTRIBUTED BY (w);
        CREATE TABLE stock (w int, i int, quantity int, ytd bigint, order_count int, remote_count int, data text, PRIMARY KEY (w, i))
            DISTRIBUTED BY (w);
        INSERT INTO item SELECT i, 'item ' || i, 100 + i * 7919 % 9900, md5(i::text) FROM generate_series(1, {Items}) i
        """;

    /// <summary>The last two span warehouses, so they fail when a transaction commits at only some of its replicasets.</summary>
    public static readonly string[] Conditions =
    [
        Differences("SELECT w, ytd FROM warehouse", "SELECT w, sum(ytd) FROM district GROUP BY w"),
        Differences("SELECT w, d, next_order - 1 FROM district", "SELECT w, d, max(o) FROM orders GROUP BY w, d"),
        "SELECT count(*) FROM (SELECT w FROM new_order GROUP BY w, d HAVING max(o) - min(o) + 1 <> count(*)) gaps",
        Differences("SELECT w, d, o, lines FROM orders", "SELECT w, d, o, count(*) FROM order_line GROUP BY w, d, o"),
        Differences("SELECT w, d, o FROM orders WHERE carrier IS NULL", "SELECT w, d, o FROM new_order"),
        Differences("SELECT w, d, o FROM order_line WHERE delivered IS NULL", "SELECT w, d, o FROM new_order"),
        Differences("SELECT w, d, ytd FROM district", "SELECT w, d, sum(amount) FROM history GROUP BY w, d"),
        Differences(
            "SELECT w, d, c, balance + paid FROM customer",
            "SELECT w, d, c, sum(CASE WHEN delivered IS NULL THEN 0 ELSE amount END) FROM orders JOIN order_line USING (w, d, o) "
                + "GROUP BY w, d, c"),
        Differences("SELECT w, d, c, paid FROM customer", "SELECT customer_w, customer_d, c, sum(amount) FROM history GROUP BY 1, 2, 3"),
        Differences(
            "SELECT w, i, ytd FROM stock WHERE ytd > 0",
            $"SELECT supplier, i, sum(quantity) FROM order_line WHERE o > {Customers} GROUP BY supplier, i"),
    ];

    /// <summary>The statements that fill one warehouse.</summary>
    public static string Rows(int w)
    {
        string customers = $"generate_series(1, {Districts}) d, generate_series(1, {Customers}) c";
        return $"""
            INSERT INTO warehouse VALUES ({w}, repeat('w', 80), 0.1, {1000 * Customers * Districts});
            INSERT INTO district SELECT {w}, d, repeat('d', 80), 0.1, {1000 * Customers}, {Customers + 1}
                FROM generate_series(1, {Districts}) d;
            INSERT INTO customer SELECT {w}, d, c, 'name ' || c % {Surnames}, md5(c::text), CASE WHEN c % 10 = 0 THEN 'BC' ELSE 'GC' END,
                0.2, -1000, 1000, 1, 0, repeat('c', 400) FROM {customers};
            INSERT INTO history SELECT {w}, gen_random_uuid(), d, {w}, d, c, now(), 1000 FROM {customers};
            INSERT INTO orders SELECT {w}, d, c, c, now(), CASE WHEN c <= {Delivered} THEN 1 END, 10, true FROM {customers};
            INSERT INTO new_order SELECT {w}, d, c FROM {customers} WHERE c > {Delivered};
            INSERT INTO order_line SELECT {w}, d, c, line, 1 + (c * 31 + line * 97) % {Items}, {w},
                CASE WHEN c <= {Delivered} THEN now() END, 5, CASE WHEN c <= {Delivered} THEN 0 ELSE 500 * line END
                FROM {customers}, generate_series(1, 10) line;
            INSERT INTO stock SELECT {w}, i, 10 + i % 91, 0, 0, 0, repeat('s', 280) FROM generate_series(1, {Items}) i
            """;
    }

    private static string Differences(string one, string other) =>
        $"SELECT count(*) FROM (({one} EXCEPT {other}) UNION ALL ({other} EXCEPT {one})) differences";
}
