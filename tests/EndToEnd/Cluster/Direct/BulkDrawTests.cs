using Npgsql;
using Xunit;
using static Picodata.EndToEnd.Cluster.DirectCluster;

namespace Picodata.EndToEnd.Cluster;

/// <summary>An owner gives many new rows the values of a sequence with CACHE 1 that a session would give them.</summary>
[Collection(nameof(DirectCluster))]
[Trait("speed", "slow")]
[Trait("turn", "5")]
public sealed class BulkDrawTests(DirectCluster cluster) : IAsyncLifetime
{
    private string s = "";

    private string Reset => $"DELETE FROM {s}.p; SELECT setval('{s}.p_id_seq', 1, false), setval('{s}.down', -1, false)";

    private string Summary => $"SELECT md5(string_agg(concat_ws(' ', id, n, other), ',' ORDER BY id)) FROM {s}.p";

    public async ValueTask InitializeAsync()
    {
        s = await cluster.TableAsync();
        await cluster.AtHomeAsync($"CREATE SCHEMA {s}");
        await cluster.AtHomeAsync($"ALTER SCHEMA {s} SET REPLICASET default_2");
        await cluster.AtHomeAsync(
            $"""
            CREATE SEQUENCE {s}.down INCREMENT -3;
            CREATE TABLE {s}.p (id serial PRIMARY KEY, n int UNIQUE, other bigint DEFAULT nextval('{s}.down'))
            """);
    }

    public async ValueTask DisposeAsync() => await cluster.AtHomeAsync($"DROP SCHEMA {s} CASCADE");

    [Fact]
    public async Task The_rows_get_the_numbers_that_a_session_gives()
    {
        string[] statements =
        [
            $"INSERT INTO {s}.p (n) VALUES {Rows(1, 2000, n => $"({n})")}",
            $"INSERT INTO {s}.p (id, n) VALUES {Rows(3000, 100, n => n % 3 == 0 ? $"(-{n}, {n})" : $"(DEFAULT, {n})")}",
            $"INSERT INTO {s}.p (n) SELECT g FROM generate_series(1990, 2100) g WHERE g % 7 > 0 ON CONFLICT DO NOTHING",
            $"INSERT INTO {s}.p (n) SELECT -n FROM {s}.p WHERE n < 50 ORDER BY n RETURNING id",
            $"INSERT INTO {s}.p (n) SELECT 5000 + g + 0 / (40 - g) FROM generate_series(1, 99) g",
            $"INSERT INTO {s}.p (n) VALUES (9001), (9002), (1)",
            $"INSERT INTO {s}.p (n) SELECT unnest(ARRAY[{Rows(6000, 20, n => $"{n}")}]) RETURNING other",
            $"INSERT INTO {s}.p (n) VALUES (currval('{s}.p_id_seq') + 10000)",
            Summary,
        ];

        Assert.Equal(await cluster.InSessionAsync(Reset, statements), await cluster.UntilAllDirectAsync("i3", Reset, statements));
    }

    /// <summary>Counting the rows first would leave the last row's setting for all.</summary>
    [Fact]
    public async Task A_setting_that_each_row_changes_is_seen_by_that_row()
    {
        await using NpgsqlConnection client = await cluster.Processes["i3"].OpenAsync();
        await cluster.UntilDirectAsync(client, $"SELECT count(*) FROM {s}.p");
        const string Source = "SELECT set_config('a.b', g::text, true)::int FROM generate_series(1, 40) g";

        Assert.Equal("1", await RunAsync(client, $"INSERT INTO {s}.p (n) {Source} RETURNING current_setting('a.b')"));
    }

    [Fact]
    public async Task Currval_and_lastval_are_the_values_of_the_last_row()
    {
        string[] statements =
        [
            $"INSERT INTO {s}.p (n) VALUES (1)",
            $"""
            DO 'BEGIN INSERT INTO {s}.p (n) SELECT generate_series(1, 99);
                EXCEPTION WHEN unique_violation THEN INSERT INTO {s}.p (n) SELECT generate_series(2, 3); END'
            """,
            $"SELECT id = currval('{s}.p_id_seq') FROM {s}.p WHERE n = 3",
            $"INSERT INTO {s}.q (n) SELECT generate_series(1, 20)",
            $"SELECT max(id) = lastval() FROM {s}.q",
        ];
        await cluster.AtHomeAsync(
            $"CREATE TABLE {s}.q (n int, cached int GENERATED ALWAYS AS IDENTITY (CACHE 100 START 999), id serial UNIQUE)");

        Assert.Equal("no row|no row|True|no row|True|", await cluster.UntilAllDirectAsync("i3", Reset, statements));
    }

    [Fact]
    public async Task Lastval_follows_the_order_of_the_columns_although_the_key_is_drawn_first()
    {
        string t = await cluster.TableAsync(), insert = $"INSERT INTO {t}_k (n) VALUES (1)";
        await cluster.AtHomeAsync(
            $"CREATE TABLE {t}_k (n int, no bigserial, id bigserial PRIMARY KEY); SELECT setval('{t}_k_no_seq', 1000000)");
        await cluster.UntilMovedAsync($"{t}_k");

        Assert.Equal("no row|True|", await cluster.UntilAllDirectAsync("i3", "SELECT 1", [insert, "SELECT lastval() < 1000000"]));
    }

    [Fact]
    public async Task A_statement_that_has_waited_for_a_row_stores_newer_numbers_than_the_holder()
    {
        string Upsert(int rows) =>
            $"INSERT INTO {s}.p (n) SELECT generate_series(1, {rows}) ON CONFLICT (n) DO UPDATE SET id = excluded.id RETURNING id";
        await cluster.AtHomeAsync(Upsert(1));
        await using NpgsqlConnection holder = await cluster.Processes["i2"].OpenAsync(), client = await cluster.Processes["i3"].OpenAsync();
        await cluster.UntilDirectAsync(client, Summary);
        await RunAsync(holder, $"BEGIN; {Upsert(1)}");

        Task<object?> waiting = RunAsync(client, Upsert(20));
        await cluster.Processes.UntilAsync(
            "the statement waits",
            async () => await cluster.AtHomeAsync($"SELECT cardinality(pg_blocking_pids({client.ProcessID}))") is 1);
        int held = (int)(await RunAsync(holder, $"{Upsert(1)}; COMMIT"))!;

        Assert.InRange((int)(await waiting)!, held + 1, int.MaxValue);
    }

    [Fact]
    public async Task A_repetition_at_the_home_uses_the_same_numbers()
    {
        await using NpgsqlConnection client = await cluster.Processes["i3"].OpenAsync();
        await cluster.UntilDirectAsync(client, Summary);

        await RunAsync(client, $"INSERT INTO {s}.p (n) SELECT generate_series(1, 3000); SELECT pg_backend_pid() FROM {s}.p LIMIT 1");

        Assert.Equal(3000L, await RunAsync(client, $"SELECT count(*) FROM {s}.p WHERE id = n AND other = 2 - 3 * n"));
    }

    [Fact]
    public async Task COPY_draws_a_number_for_each_row()
    {
        await cluster.Processes.UntilAsync("the COPY is direct", async () =>
        {
            await cluster.AtHomeAsync(Reset);
            await using NpgsqlConnection client = await cluster.Processes["i3"].OpenAsync();
            await using (TextWriter data = await client.BeginTextImportAsync($"COPY {s}.p (n) FROM STDIN (FORMAT csv, HEADER)"))
            {
                await data.WriteAsync($"n\n{string.Join('\n', Enumerable.Range(1, 30_000).Select(n => $"\"{n}\n\""))}");
            }

            return await cluster.AtHomeAsync(WasDirect(client)) is true;
        });

        Assert.Equal(30_000L, await cluster.AtHomeAsync($"SELECT count(*) FROM {s}.p WHERE id = n"));
        Assert.Equal(30_001L, await cluster.AtHomeAsync($"SELECT nextval('{s}.p_id_seq')"));
    }

    private static string Rows(int first, int count, Func<int, string> row) =>
        string.Join(", ", Enumerable.Range(first, count).Select(row));
}
