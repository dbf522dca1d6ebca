using Picodata.Unit.Golden;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Spread;

/// <summary>Which statements make the other replicasets wait (docs/internals/leases.md).</summary>
public sealed class AnnouncementTests
{
    private const string Objects = """
        CREATE TABLE kept (id int PRIMARY KEY); CREATE SEQUENCE plain; CREATE SEQUENCE cached CACHE 10; CREATE ROLE reader;
        CREATE TEMP TABLE scratch (id serial PRIMARY KEY, n int)
        """;

    [Theory]
    [InlineData("CREATE TABLE other (id int PRIMARY KEY)", 1)]
    [InlineData("CREATE INDEX ON kept (id)", 1)]
    [InlineData("GRANT SELECT ON kept TO reader", 1)]
    [InlineData("ALTER SYSTEM SET max_prepared_transactions = 3", 1)]
    [InlineData("ALTER SEQUENCE cached RESTART", 1)]
    [InlineData("TRUNCATE scratch, kept", 1)]
    [InlineData("DROP TABLE scratch, kept", 1)]
    [InlineData("CREATE TABLE other (id int PRIMARY KEY); CREATE TEMP TABLE more (n int); DROP TABLE more", 1)]
    [InlineData("SELECT setval('cached', n) FROM generate_series(1, 100) n", 1)]
    [InlineData("SELECT setval('plain', 5)", 0)]
    [InlineData("DROP TABLE IF EXISTS absent", 0)]
    [InlineData("CREATE TABLE IF NOT EXISTS kept (id int PRIMARY KEY)", 0)]
    [InlineData("CREATE TEMP TABLE more (id serial PRIMARY KEY); CREATE INDEX ON more (id); DROP TABLE more", 0)]
    [InlineData("CREATE TEMP TABLE more ON COMMIT DROP AS SELECT * FROM kept", 0)]
    [InlineData("CREATE TEMP VIEW seen AS SELECT * FROM kept; CREATE SEQUENCE pg_temp.numbers", 0)]
    [InlineData("TRUNCATE scratch RESTART IDENTITY", 0)]
    [InlineData("DISCARD TEMP", 0)]
    public async Task Only_changes_that_other_sessions_can_see_are_announced(string sql, int announcements)
    {
        HomeShards? shards = null;
        await using SqlBench bench = await SqlBench.OpenAsync(makeShards: database => shards = new HomeShards(database));
        await using SqlClient client = new(bench.Session());
        await client.RunAsync(Objects);
        int before = shards!.Announcements;

        await client.RunAsync(sql);

        Assert.Equal(announcements, shards.Announcements - before);
    }

    [Theory]
    [InlineData("INSERT INTO copied VALUES (2, 1)", 1)]
    [InlineData("BEGIN; UPDATE copied SET id = 3; INSERT INTO copied_too VALUES (1); COMMIT", 2)]
    [InlineData("DELETE FROM kept", 1)]
    [InlineData("BEGIN; DELETE FROM copied; PREPARE TRANSACTION 'p'", 0)]
    [InlineData("BEGIN; DELETE FROM copied; PREPARE TRANSACTION 'p'|COMMIT PREPARED 'p'", 1)]
    [InlineData("BEGIN; SAVEPOINT s; DELETE FROM copied; ROLLBACK TO s; INSERT INTO kept VALUES (2); COMMIT", 0)]
    [InlineData("SELECT FROM copied FOR UPDATE", 0)]
    public async Task A_commit_announces_the_global_tables_that_it_writes(string sql, int tables)
    {
        HomeShards? shards = null;
        await using SqlBench bench = await SqlBench.OpenAsync(makeShards: database => shards = new HomeShards(database));
        await using SqlClient client = new(bench.Session());
        await client.RunAsync("ALTER SYSTEM SET max_prepared_transactions = 3");
        await client.RunAsync(
            """
            CREATE TABLE kept (id int PRIMARY KEY);
            CREATE TABLE copied (id int PRIMARY KEY, kept int REFERENCES kept ON DELETE CASCADE) DISTRIBUTED GLOBALLY;
            CREATE TABLE copied_too (id int PRIMARY KEY) DISTRIBUTED GLOBALLY;
            INSERT INTO kept VALUES (1);
            INSERT INTO copied VALUES (1, 1)
            """);
        shards!.AnnouncedRows.Clear();

        foreach (string message in sql.Split('|'))
        {
            await client.RunAsync(message);
        }

        Assert.Equal(tables == 0 ? [] : [tables], shards.AnnouncedRows.Select(announced => announced.Count));
    }
}
