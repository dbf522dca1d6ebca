using Npgsql;
using Picodata.Peers;
using Xunit;
using static Picodata.EndToEnd.Cluster.DirectCluster;

namespace Picodata.EndToEnd.Cluster;

/// <summary>A metric and EXPLAIN say why a transaction needs the home (docs/operate/sharding.md).</summary>
[Collection(nameof(DirectCluster))]
[Trait("speed", "slow")]
public sealed class HomeReasonTests(DirectCluster cluster)
{
    /// <summary>Each replicaset has enough rows of <c>sample</c> for an estimate.</summary>
    private const string LargeWrite = "INSERT INTO {t} SELECT a.id FROM sample a, sample b ON CONFLICT DO NOTHING";

    /// <summary>No statement is too large, but each replicaset's part is.</summary>
    private static readonly string ManyWrites = string.Join('|', Enumerable.Range(1, 5)
        .Select(part => $"INSERT INTO {{t}} SELECT {part}000000 + g FROM generate_series(1, 9000) g"));

    private static readonly (string Reason, string Messages)[] Transactions =
    [
        ("session", "SET direct_statements = off|SELECT n FROM {t} WHERE id = {key}"),
        ("command", "BEGIN|SELECT n FROM {t} WHERE id = {key}|LOCK TABLE {t}"),
        ("home_table", "SELECT count(*) FROM pg_class"),
        ("global_write", "DELETE FROM g_{t}"),
        ("no_table", "SELECT pg_advisory_lock(1)|SELECT 1"),
        ("home_bucket", "UPDATE {t} SET id = {home} WHERE id = {key}|UPDATE {t} SET id = {key} WHERE id = {home}"),
        ("other_rows", "SET default_transaction_isolation = 'repeatable read'|UPDATE {t} SET n = n WHERE id IN ({key}, {other})"),
        ("other_rows", "BEGIN|INSERT INTO c_{t} VALUES ({key}, 1), ({other}, 1)"),
        ("function", "SELECT pg_backend_pid() FROM {t} WHERE id = {key}"),
        ("error", "SELECT absent FROM {t} WHERE id = {key}"),
        ("too_long", "UPDATE {t} SET n = n WHERE id = {key} RETURNING repeat('x', 1100000)"),
        ("too_long", "BEGIN|" + LargeWrite),
        ("idle", "BEGIN|" + ManyWrites),
        ("repeated", "SELECT txid_current() FROM {t} WHERE id = {key}"),
    ];

    [Fact]
    public async Task The_metric_counts_each_reason()
    {
        string t = await TablesAsync();
        foreach ((string reason, string messages) in Transactions)
        {
            double before = await cluster.CountAtHomeAsync(reason);
            await cluster.Processes.UntilAsync($"{reason} is counted", async () =>
            {
                await using NpgsqlConnection client = await cluster.Processes["i2"].OpenAsync();
                foreach (string sql in messages.Split('|'))
                {
                    await Outcome.OfAsync(client, Text(sql, t));
                }

                return await Poll.TryUntilAsync(async () => await cluster.CountAtHomeAsync(reason) > before, 0.5, pauseMs: 20);
            });
        }
    }

    [Fact]
    public async Task The_first_statement_of_a_connection_is_counted()
    {
        double before = await cluster.CountAtHomeAsync("home_table") + await cluster.CountAtHomeAsync("repeated");
        for (int i = 0; i < 30; i++)
        {
            await cluster.Processes["i2"].ScalarAsync("SELECT count(*) FROM pg_class");
        }

        Assert.Equal(before + 30, await cluster.CountAtHomeAsync("home_table") + await cluster.CountAtHomeAsync("repeated"));
    }

    [Theory]
    [InlineData("SELECT n FROM {t} JOIN g_{t} USING (id) WHERE id = {key}", null)]
    [InlineData("SELECT count(*) FROM pg_class", null)]
    [InlineData("SELECT sum(n) FROM {t}", null)]
    [InlineData("SELECT FROM sample a, sample b", null)]
    [InlineData(LargeWrite,
        "it reads table \"sample\" without its distribution key (id), and is expected to return or write more than 10000 rows")]
    [InlineData("SELECT FROM g_{t} FOR SHARE", "it writes or locks rows of global table \"g_{t}\"")]
    [InlineData("SELECT FROM {t}, pg_class WHERE id = {key}", "only the home has \"pg_class\"")]
    [InlineData("INSERT INTO n_{t} VALUES ({key}, 1)", "only the home has \"u_{t}\"")]
    [InlineData("INSERT INTO n_{t} SELECT g, nextval('n_{t}_n_seq') / 2 FROM generate_series(1, 99) g",
        "it draws from a sequence for many rows of table \"n_{t}\"")]
    public async Task EXPLAIN_names_the_table_that_needs_the_home(string sql, string? cause)
    {
        string t = await TablesAsync();
        await using NpgsqlConnection client = await cluster.Processes["i2"].OpenAsync();
        List<string> notices = [];
        client.Notice += (_, told) => notices.Add(told.Notice.MessageText);

        await RunAsync(client, $"EXPLAIN {Text(sql, t)}");

        Assert.Equal(cause is null ? [] : [$"the statement runs on the home replicaset: {Text(cause, t)}"], notices);
    }

    private string Text(string sql, string t) => sql.Replace("{t}", t).Replace("{key}", $"{cluster.Keys[0]}")
        .Replace("{other}", $"{cluster.OtherKeys[0]}")
        .Replace("{home}", $"{cluster.HomeKey}");

    private async Task<string> TablesAsync()
    {
        string t = await cluster.TableAsync();
        await cluster.AtHomeAsync(
            $"""
            CREATE TABLE g_{t} (id bigint PRIMARY KEY) DISTRIBUTED GLOBALLY;
            CREATE TABLE parent_{t} (id bigint PRIMARY KEY) DISTRIBUTED GLOBALLY; INSERT INTO parent_{t} VALUES (1);
            CREATE TABLE c_{t} (id bigint PRIMARY KEY, parent bigint REFERENCES parent_{t});
            CREATE TABLE u_{t} (id int PRIMARY KEY, email text UNIQUE);
            CREATE TABLE n_{t} (id bigint PRIMARY KEY, n serial REFERENCES u_{t})
            """);
        return t;
    }
}
