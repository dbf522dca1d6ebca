using Npgsql;
using Xunit;
using static Picodata.EndToEnd.Cluster.DirectCluster;

namespace Picodata.EndToEnd.Cluster;

/// <summary>An owner coordinates statements with rows at other owners (docs/internals/direct.md).</summary>
[Collection(nameof(DirectCluster))]
[Trait("speed", "slow")]
[Trait("turn", "3")]
public sealed class CoordinatedStatementTests(DirectCluster cluster)
{
    /// <summary>The rows of {a}, {b}, {x} and {y} exist, and those of {c} and {z} do not. i2 has the first three letters.</summary>
    private static readonly string[] Statements =
    [
        "SELECT string_agg(id || ':' || n, ' ' ORDER BY id) FROM {t} WHERE id IN ({a}, {x}, {y}, {z})",
        "SELECT sum(n) FROM {t} WHERE id = ANY ('{{b},{x}}')",
        "SELECT one.n * 100 + two.n FROM {t} one, {t} two WHERE one.id = {a} AND two.id = {x}",
        "SELECT n FROM {t} WHERE id IN ({a}, {x}) ORDER BY n DESC LIMIT 1 FOR UPDATE",
        "INSERT INTO {t} VALUES ({c}, 5), ({z}, 6) ON CONFLICT DO NOTHING",
        "INSERT INTO {t} VALUES ({a}, 5), ({x}, 6), ({z}, 7) ON CONFLICT (id) DO UPDATE SET n = {t}.n + excluded.n",
        "UPDATE {t} SET n = n + CASE id WHEN {a} THEN -3 ELSE 3 END WHERE id IN ({a}, {x})",
        "UPDATE {t} SET n = (SELECT n + 1 FROM {t} WHERE id = {y}) WHERE id = {b}",
        "UPDATE {t}_child SET id = {z} WHERE id = {a}",
        "DELETE FROM {t}_child WHERE id IN ({a}, {x})",
        "INSERT INTO {t}_child VALUES ({c}, {y}) ON CONFLICT DO NOTHING",
        "SELECT {t}_pay({a}, {x}, 4)",
        "SELECT {t}_pay({y}, {x}, 1)",
        "WITH gone AS (DELETE FROM {t}_child WHERE id = {x} RETURNING 1) UPDATE {t} SET n = (SELECT count(*) FROM gone) WHERE id = {a}",
    ];

    /// <summary>These fail, or need the home, after they have written at both owners.</summary>
    private static readonly string[] Failing =
    [
        "INSERT INTO {t} VALUES ({c}, 1), ({z}, 1), ({x}, 1)",
        "INSERT INTO {t}_child VALUES ({b}, {x}), ({y}, -1)",
        "UPDATE {t} SET n = n + 1 WHERE id IN ({a}, {x}) RETURNING pg_backend_pid() > 0",
        "SELECT {t}_pay({a}, {x}, 1), {t}_pay({y}, {home}, 1)",
    ];

    private const string AtHome = "SET direct_statements = off";

    [Theory]
    [InlineData("i2")]
    [InlineData("i3")]
    public async Task They_run_without_the_home_and_give_what_it_gives(string instance)
    {
        string t = await TablesAsync();
        await using NpgsqlConnection client = await cluster.Processes[instance].OpenAsync(), home = await OpenAtHomeAsync();
        foreach (string sql in Statements)
        {
            await ResetAsync(t);
            string expected = $"{await Outcome.OfAsync(home, Text(sql, t))} {await RowsAsync(t)}";
            await cluster.Processes.UntilAsync($"the home does not hear of {sql}", async () =>
            {
                await ResetAsync(t);
                (object? value, bool isDirect) = await cluster.TellAsync(client, Text(sql, t));
                Assert.Equal(expected, $"{value ?? "no row"} {await RowsAsync(t)}");
                return isDirect;
            });
        }
    }

    [Fact]
    public async Task Generated_blocks_give_what_the_home_gives()
    {
        string t = await TablesAsync();
        string[] all =
        [
            .. Statements, .. Statements, .. Failing, "UPDATE {t} SET n = n * 2 WHERE id = {x}", "SELECT n FROM {t} WHERE id = {x}",
            "SAVEPOINT s", "SAVEPOINT s", "SAVEPOINT s", "ROLLBACK TO s", "ROLLBACK TO s",
        ];
        await using NpgsqlConnection home = await OpenAtHomeAsync();
        double before = await cluster.CountAsync("wide_blocks");
        for (int seed = 1; seed <= 60 || (seed <= 600 && await cluster.CountAsync("wide_blocks") == before); seed++)
        {
            var chance = new Random(seed);
            string[] block = ["BEGIN", .. chance.GetItems(all, chance.Next(1, 7)), chance.Next(5) == 0 ? "ROLLBACK" : "COMMIT"];
            await using NpgsqlConnection client = await cluster.Processes[seed % 2 == 0 ? "i2" : "i3"].OpenAsync();
            Assert.Equal(await TranscriptAsync(home, t, block), await TranscriptAsync(client, t, block));
        }

        Assert.True(await cluster.CountAsync("wide_blocks") > before, "i2 has decided no block");
    }

    [Fact]
    public async Task One_that_is_left_to_the_home_has_its_effect_once()
    {
        string t = await TablesAsync();
        await using NpgsqlConnection client = await cluster.Processes["i2"].OpenAsync(), home = await OpenAtHomeAsync();
        foreach (string sql in Failing)
        {
            Assert.Equal(await TranscriptAsync(home, t, [sql]), await TranscriptAsync(client, t, [sql]));
        }
    }

    [Fact]
    public async Task Sums_at_both_owners_see_all_of_each_transfer_or_nothing()
    {
        const int wanted = 300;
        string t = await TablesAsync();
        string sum = Text("SELECT sum(n) FROM {t} WHERE id IN ({a}, {b}, {x}, {y})", t);
        using var end = new CancellationTokenSource();
        (string Instance, string Sql)[] payers = [("i2", Statements[6]), ("i3", "SELECT {t}_pay({y}, {b}, 1)")];
        Task[] paying = [.. payers.Select(async payer =>
        {
            await using NpgsqlConnection client = await cluster.Processes[payer.Instance].OpenAsync();
            while (!end.IsCancellationRequested)
            {
                await RunAsync(client, Text(payer.Sql, t));
            }
        })];

        await using NpgsqlConnection second = await cluster.Processes["i2"].OpenAsync(), third = await cluster.Processes["i3"].OpenAsync();
        for (int i = 0; i < wanted; i++)
        {
            Assert.Equal(10L, await RunAsync(i % 2 == 0 ? second : third, sum));
        }

        await cluster.UntilDirectAsync(second, sum);
        await end.CancelAsync();
        await Task.WhenAll(paying);
    }

    [Fact]
    public async Task A_block_keeps_its_writes_when_a_statement_waits_too_long_at_another_owner()
    {
        string t = await TablesAsync();
        await using NpgsqlConnection holder = await OpenAtHomeAsync();
        await RunAsync(holder, Text("BEGIN; UPDATE {t} SET n = 40 WHERE id = {y}", t));
        await using NpgsqlConnection client = await cluster.BeginAsync(t, statement: Text(Statements[6], t), at: "i2");

        Task waiting = RunAsync(client, Text("UPDATE {t} SET n = n + 1 WHERE id IN ({b}, {y})", t));
        await cluster.Processes.UntilAsync("the home shows the wait", async () =>
            await cluster.AtHomeAsync($"SELECT pg_blocking_pids({client.ProcessID}) = ARRAY[{holder.ProcessID}]") is true);
        await RunAsync(holder, "COMMIT");
        await waiting;
        await RunAsync(client, "COMMIT");

        Assert.Equal("-2 3 6 41", await cluster.AtHomeAsync(Text(
            "SELECT string_agg(n::text, ' ' ORDER BY array_position(ARRAY[{a}, {b}, {x}, {y}], id::int)) FROM {t} WHERE n <> 0", t)));
    }

    /// <summary>A client hears of a transaction's end before the owners have freed its locks.</summary>
    [Fact]
    public async Task A_statement_does_not_skip_the_rows_of_a_transaction_that_has_just_ended()
    {
        string t = await TablesAsync();
        string paying = Text("SELECT {t}_pay({y}, {x}, 1) * 10 + {t}_pay({x}, {y}, 0)", t);
        await using NpgsqlConnection client = await cluster.Processes["i3"].OpenAsync(), home = await OpenAtHomeAsync();
        await cluster.UntilDirectAsync(client, paying);
        await RunAsync(home, $"DELETE FROM {t}_child");

        for (int round = 0; round < 60; round++)
        {
            await RunAsync(home, Text("DELETE FROM {t}; INSERT INTO {t} VALUES ({a}, 1), ({x}, 3), ({y}, 4), ({home}, 0)", t));
            Assert.Equal(43, await RunAsync(client, paying));
        }
    }

    /// <summary>The holder may have ended, and only the home knows that.</summary>
    [Fact]
    public async Task The_home_decides_whether_to_skip_a_row_that_a_branch_has_locked()
    {
        string t = await TablesAsync();
        string skipping = Text("SELECT count(*) FROM (SELECT FROM {t} WHERE id IN ({a}, {y}) FOR UPDATE SKIP LOCKED) free", t);
        await using NpgsqlConnection client = await cluster.Processes["i2"].OpenAsync(), holder = await OpenAtHomeAsync();
        foreach (string key in (string[])["{a}", "{y}"])
        {
            await cluster.UntilDirectAsync(client, skipping);
            await RunAsync(holder, Text($"BEGIN; SELECT FROM {t} WHERE id = {key} FOR UPDATE", t));

            Assert.Equal((1L, false), await cluster.TellAsync(client, skipping));

            await RunAsync(holder, "ROLLBACK");
            Assert.Equal(2L, await RunAsync(client, skipping));
        }
    }

    [Fact]
    public async Task The_rights_and_policies_of_the_client_hold_at_the_other_owner()
    {
        string t = await TablesAsync();
        await cluster.AtHomeAsync(
            $"""
            CREATE ROLE {t}_reader; GRANT SELECT ON {t} TO {t}_reader;
            ALTER TABLE {t} ENABLE ROW LEVEL SECURITY; CREATE POLICY odd ON {t} USING (n % 2 = 1)
            """);
        await using NpgsqlConnection client = await cluster.Processes["i2"].OpenAsync();
        await RunAsync(client, $"SET ROLE {t}_reader");
        string sum = Text("SELECT sum(n) FROM {t} WHERE id IN ({a}, {b}, {x}, {y})", t);

        await cluster.UntilDirectAsync(client, sum);

        Assert.Equal(4L, await RunAsync(client, sum));
        Assert.Equal("42501", await StateOfAsync(client, Text(Statements[6], t)));
    }

    private string Text(string sql, string t) => sql.Replace("{t}", t)
        .Replace("{a}", $"{cluster.Keys[0]}").Replace("{b}", $"{cluster.Keys[1]}").Replace("{c}", $"{cluster.Keys[20]}")
        .Replace("{x}", $"{cluster.OtherKeys[0]}").Replace("{y}", $"{cluster.OtherKeys[1]}").Replace("{z}", $"{cluster.OtherKeys[20]}")
        .Replace("{home}", $"{cluster.HomeKey}");

    private async Task<NpgsqlConnection> OpenAtHomeAsync()
    {
        NpgsqlConnection home = await cluster.Processes["i1"].OpenAsync();
        await RunAsync(home, AtHome);
        return home;
    }

    private async Task<string> TablesAsync()
    {
        string t = await cluster.TableAsync();
        await cluster.AtHomeAsync(
            $"""
            CREATE TABLE {t}_child (id bigint PRIMARY KEY, parent bigint REFERENCES {t});
            CREATE FUNCTION {t}_pay(payer bigint, payee bigint, amount int) RETURNS int LANGUAGE plpgsql AS $$
            BEGIN
                UPDATE {t} SET n = n - amount WHERE id = payer;
                BEGIN
                    UPDATE {t} SET n = n + amount WHERE id = payee;
                EXCEPTION WHEN check_violation THEN NULL;
                END;
                RETURN (SELECT n FROM {t} WHERE id = payee);
            END $$
            """);
        await cluster.UntilMovedAsync($"{t}_child");
        await ResetAsync(t);
        return t;
    }

    private Task ResetAsync(string t) => cluster.AtHomeAsync(Text(
        """
        DELETE FROM {t}_child; DELETE FROM {t};
        INSERT INTO {t} VALUES ({a}, 1), ({b}, 2), ({x}, 3), ({y}, 4), ({home}, 0);
        INSERT INTO {t}_child VALUES ({a}, {x}), ({x}, {b})
        """,
        t));

    private Task<object?> RowsAsync(string t) => cluster.AtHomeAsync(
        $"""
        SELECT concat((SELECT string_agg(id || '=' || n, ' ' ORDER BY id) FROM {t}), ' | ',
            (SELECT string_agg(id || '>' || parent, ' ' ORDER BY id) FROM {t}_child))
        """);

    /// <summary>Each statement with its outcome, and then all rows.</summary>
    private async Task<List<string>> TranscriptAsync(NpgsqlConnection client, string t, string[] statements)
    {
        await ResetAsync(t);
        var lines = new List<string>();
        foreach (string sql in statements)
        {
            lines.Add($"{sql}: {await Outcome.OfAsync(client, Text(sql, t))}");
        }

        return [.. lines, $"{await RowsAsync(t)}"];
    }

    /// <summary>That owner may lack ICU, or have another version.</summary>
    [Fact]
    public async Task The_order_of_a_language_in_another_owners_index_is_not_trusted()
    {
        string t = await cluster.TableAsync();
        await cluster.AtHomeAsync($"""
            CREATE TABLE w_{t} (tenant bigint, id int, name text COLLATE "sv-x-icu", PRIMARY KEY (tenant, id)) DISTRIBUTED BY (tenant);
            CREATE INDEX ON w_{t} (tenant, name); INSERT INTO w_{t} SELECT id, g, 'n' || g FROM {t}, generate_series(1, 50) g
            """);
        string Range(long tenant) => $"SELECT id FROM w_{t} WHERE tenant = {tenant} AND name > 'N8' AND name < 'o' ORDER BY name LIMIT 1";
        await using NpgsqlConnection client = await cluster.Processes["i2"].OpenAsync();
        await cluster.Processes.UntilAsync(
            "a scan here is direct", async () => (await cluster.TellAsync(client, Range(cluster.Keys[0]))).IsDirect);

        double before = await cluster.CountAtHomeAsync("other_rows");
        await cluster.Processes.UntilAsync("the home reads the other owner's rows", async () =>
        {
            Assert.Equal(9, await RunAsync(client, $"{Range(cluster.Keys[0])}; {Range(cluster.OtherKeys[0])}"));
            return await cluster.CountAtHomeAsync("other_rows") > before;
        });
    }
}
