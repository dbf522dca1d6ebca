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
}
