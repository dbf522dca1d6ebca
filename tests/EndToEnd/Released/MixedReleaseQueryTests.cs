using System.Text.RegularExpressions;
using Npgsql;
using Picodata.Peers;
using Picodata.Unit.Sql.Queries;
using Xunit;

namespace Picodata.EndToEnd.Released;

/// <summary>An upgraded home gives the right answers while an owner still runs 114953f, which lacks many functions and calls.</summary>
[Trait("peer", "git")]
[Trait("speed", "long")]
public sealed partial class MixedReleaseQueryTests
{
    private const string Tables = """
        CREATE TABLE customer (id int PRIMARY KEY, name text, made timestamptz, tags text[], doc jsonb, total numeric);
        CREATE INDEX ON customer (name);
        CREATE TABLE sale (customer int REFERENCES customer ON UPDATE CASCADE ON DELETE CASCADE, id int, code int, amount float8,
            PRIMARY KEY (customer, id), UNIQUE (customer, code)) DISTRIBUTED BY (customer);
        CREATE TABLE event (id int, at int, PRIMARY KEY (id, at)) PARTITION BY RANGE (at);
        CREATE TABLE early PARTITION OF event FOR VALUES FROM (0) TO (500);
        CREATE TABLE late PARTITION OF event FOR VALUES FROM (500) TO (5000);
        INSERT INTO event SELECT i, i FROM generate_series(1, 1000) i;
        CREATE INDEX ON customer (lower(name));
        CREATE INDEX ON customer USING gin (tags);
        CREATE FUNCTION touch() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.total := NEW.id; RETURN NEW; END';
        CREATE TRIGGER touch BEFORE INSERT ON customer FOR EACH ROW EXECUTE FUNCTION touch();
        INSERT INTO customer SELECT i, 'n' || i, '2024-03-01Z'::timestamptz + i * interval '97 min', ARRAY['t' || i % 7],
            jsonb_build_object('a', i % 5) FROM generate_series(1, 2000) i;
        INSERT INTO sale SELECT i % 2000 + 1, i, i, i % 9 FROM generate_series(1, 4000) i
        """;

    /// <summary>Each can use something that 0.3.0 has added between replicasets.</summary>
    private static readonly string[] Statements =
    [
        "SELECT * FROM customer WHERE id IN (1, 2, 3, 50, 51, 52, 900)",
        "SELECT * FROM customer WHERE name = ANY ('{n1, n2, n77, n78}')",
        "SELECT count(*) FROM sale WHERE code <> ALL (ARRAY[1, 2, id - 1]) AND nullif(id, 5) > 2",
        "SELECT * FROM sale WHERE (customer, id) IN ((2, 1), (3, 2), (4, 3))",
        "SELECT made::date, date_trunc('month', made), count(*) FROM customer GROUP BY 1, 2",
        "SELECT id FROM customer WHERE sha224(name::bytea) < '\\x08'",
        "SELECT id FROM customer WHERE name COLLATE \"C\" < 'n11' AND doc @> '{\"a\": 1}' AND tags && '{t1, t2}'",
        "SELECT count(*) FROM customer WHERE id::int4 * 2000000::int4 > 0",
        "SELECT id % 3, avg(total), stddev(id), bit_xor(id), min(made), bool_or(id > 7) FROM customer GROUP BY 1",
        "SELECT customer, count(*) FROM sale GROUP BY 1 ORDER BY 1 LIMIT 5",
        "SELECT sum((SELECT count(*) FROM sale WHERE customer = c.id)) FROM customer c",
        "SELECT count(*) FROM generate_series(1, 300) i JOIN customer ON name = 'n' || i",
        "SELECT count(*) FROM (SELECT FROM customer WHERE id < 200 FOR SHARE) locked",
        "INSERT INTO sale SELECT i, -i, -i FROM generate_series(1, 300) i",
        "INSERT INTO sale SELECT i, -i, -i FROM generate_series(1900, 2100) i",
        "INSERT INTO customer SELECT generate_series(3000, 3300) RETURNING total",
        "INSERT INTO sale SELECT i + 1, i, i FROM generate_series(1, 90) i ON CONFLICT (customer, id) DO UPDATE SET amount = 0",
        "UPDATE sale SET code = -code WHERE id < 300",
        "UPDATE customer SET id = -id WHERE id < 60",
        "DELETE FROM customer WHERE id < 300",
        "MERGE INTO customer USING generate_series(1950, 2050) i ON id = i "
            + "WHEN MATCHED THEN DELETE WHEN NOT MATCHED THEN INSERT VALUES (i)",
        "SELECT id FROM customer WHERE lower(name) IN ('n5', 'n6', 'n7') OR id = 9",
        "SELECT count(*) FROM customer WHERE tags @> '{t3}'",
        "SELECT sum(id), count(DISTINCT name), string_agg(name, '' ORDER BY id) < 'n2', corr(id, total), max(tags) FROM customer",
        "SELECT count(*) FROM sale JOIN customer c ON c.id = sale.code JOIN event e ON e.id = c.id AND e.at = c.id",
        "SELECT id FROM sale WHERE (customer, id) > (1990, 0) ORDER BY customer, id LIMIT 7",
        "SELECT id FROM customer ORDER BY name NULLS LAST, id DESC LIMIT 3 OFFSET 2",
        "SELECT ctid IS NOT NULL, tableoid::regclass, id FROM event WHERE id IN (1, 2, 700, 701)",
        "SELECT at / 400, count(*) FROM event GROUP BY 1",
        "UPDATE event SET at = at + 500 WHERE id < 40 RETURNING *",
        "SELECT id FROM customer WHERE id < 20 FOR UPDATE SKIP LOCKED",
        "SAVEPOINT s; DELETE FROM sale; ROLLBACK TO s; UPDATE sale SET amount = 1 WHERE id < 50",
        "SELECT s.id, v.price FROM sale s JOIN (VALUES (1, '5'::money), (2, '6'::money)) v (id, price) ON v.id = s.code",
        "SELECT '1'::cid, id FROM sale ORDER BY amount, id LIMIT 3",
        "TRUNCATE sale",
        "ANALYZE sale",
        "CREATE TABLE copied AS SELECT * FROM sale WHERE id < 99; SELECT count(*) FROM copied",
    ];

    /// <summary>These bring the rows to the home. As in 0.2.0, only READ COMMITTED allows that.</summary>
    private static readonly string[] Changes =
    [
        "ALTER TABLE sale ADD note text DEFAULT 'x'; SELECT note, count(*) FROM sale GROUP BY 1",
        "ALTER TABLE sale ADD CHECK (amount < 8)",
        "ALTER TABLE sale ALTER amount SET NOT NULL",
        "ALTER TABLE sale ALTER amount TYPE numeric",
        "ALTER TABLE sale ALTER code TYPE bigint; SELECT max(code) FROM sale",
        "ALTER TABLE sale ADD FOREIGN KEY (code) REFERENCES customer",
        "CREATE UNIQUE INDEX ON sale (customer, amount)",
        "CREATE INDEX ON sale ((code % 7)); SELECT count(*) FROM sale WHERE code % 7 = 3",
    ];

    [Fact]
    public async Task Statements_give_the_answers_of_one_instance()
    {
        await using var cluster = new ArchivedCluster();
        await cluster.StartAsync(server: await ReleasedBuild.RequireAsync(ReleasedBuild.Second));
        using InstanceProcess single = await InstanceProcess.StartAsync(cluster.Directory.Sub("single"));
        await single.ScalarAsync(Tables);
        foreach (string sql in QueryCases.Setup.Prepend(Tables))
        {
            await cluster.Home.ScalarAsync(sql);
        }

        await cluster.UntilSpreadAsync(["customer", "sale", "event", .. QueryCases.Setup.Select(SpreadTableOf).OfType<string>()]);
        Assert.Equal(0, await cluster.Home.StopAsync());
        cluster.Home.Server = InstanceProcess.Program;
        await cluster.Processes.StartAgainAsync("i1");
        await using NpgsqlConnection mixed = await cluster.Home.OpenAsync(), alone = await single.OpenAsync();
        await cluster.Processes.UntilAsync("the owner answers", async () => await AskAsync(mixed, "SELECT count(*) FROM sale") == "4000");

        string differences = "";
        foreach (string level in (string[])["READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"])
        {
            foreach (string sql in Statements.Concat(Changes))
            {
                bool isRefused = level != "READ COMMITTED" && Changes.Contains(sql);
                string expected = isRefused ? "ERROR 25P02 ERROR 0A000" : await TryAsync(alone, level, sql);
                string given = await TryAsync(mixed, level, sql);
                differences += expected == given ? "" : $"{level}: {sql}\n  expected: {Start(expected)}\n  given: {Start(given)}\n";
            }
        }

        foreach (string index in (string[])["(sha224(name::bytea))", "(id) WHERE hashtext(name) > 0", "((name::macaddr))"])
        {
            Assert.Equal("ERROR 0A000", await AskAsync(mixed, $"CREATE INDEX ON customer {index}"));
        }

        foreach (string name in QueryCases.Names)
        {
            differences += await QueryCases.DifferencesAsync(name, sql => AskAsync(mixed, sql));
        }

        Assert.True(differences == "", differences);
    }

    /// <summary>Returns the sorted answer and the tables' sums after it, and rolls back.</summary>
    private static async Task<string> TryAsync(NpgsqlConnection client, string level, string sql)
    {
        await AskAsync(client, $"BEGIN ISOLATION LEVEL {level}; SET LOCAL TIME ZONE 'Asia/Tokyo'");
        string answer = string.Join(' ', (await AskAsync(client, sql)).Split('\n').Order(StringComparer.Ordinal));
        string sums = await AskAsync(
            client, "SELECT count(*), sum(customer), sum(code), (SELECT sum(id) FROM customer) FROM sale WHERE amount IS DISTINCT FROM 0");
        await AskAsync(client, "ROLLBACK");
        return $"{sums} {answer}";
    }

    /// <summary>Answers in the form of <see cref="QueryCases"/>.</summary>
    private static async Task<string> AskAsync(NpgsqlConnection client, string sql)
    {
        await using var command = new NpgsqlCommand(sql, client) { AllResultTypesAreUnknown = true };
        List<string> rows = [];
        try
        {
            await using NpgsqlDataReader reader = await command.ExecuteReaderAsync();
            do
            {
                while (await reader.ReadAsync())
                {
                    rows.Add(string.Join('|', Enumerable.Range(0, reader.FieldCount).Select(reader.GetValue)));
                }
            }
            while (await reader.NextResultAsync());
        }
        catch (PostgresException error)
        {
            return $"ERROR {error.SqlState}";
        }

        return string.Join('\n', rows.DefaultIfEmpty("(none)"));
    }

    private static string Start(string answer) => answer[..Math.Min(answer.Length, 200)];

    private static string? SpreadTableOf(string sql) => Keyed().Match(sql) is { Success: true } found ? found.Groups[1].Value : null;

    [GeneratedRegex(@"^CREATE TABLE (\w+) (?!.*UNIQUE).*PRIMARY KEY")]
    private static partial Regex Keyed();
}
