using Npgsql;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd.Cluster;

/// <summary>
/// Generated transactions follow each other without a pause, at changing instances. They must give the answers that unsharded tables
/// give, although each begins while the owners may still hold the parts and locks of the one before.
/// </summary>
[Collection(nameof(DirectCluster))]
public sealed class SerialHistoryTests(DirectCluster cluster)
{
    private const int Transactions = 150;

    /// <summary>It leaves a prepared part that has deleted a row, and inserted it again.</summary>
    private const string Renewing = "SELECT {t}_renew({a}) + {t}_renew({b})";

    /// <summary>The keys {a} and {b} are at different replicasets. {c} is a third key.</summary>
    private static readonly string[] Statements =
    [
        "INSERT INTO {t} VALUES ({a}, 1), ({b}, 2) ON CONFLICT DO NOTHING",
        "INSERT INTO {t} VALUES ({a}, 3), ({b}, 4), ({c}, 5) ON CONFLICT (id) DO UPDATE SET n = {t}.n + excluded.n",
        "INSERT INTO {t} VALUES ({a}, 6)",
        "DELETE FROM {t} WHERE id IN ({a}, {b})",
        "DELETE FROM {t} WHERE id = {a} RETURNING n",
        "UPDATE {t} SET n = n + 1 WHERE id = {a} RETURNING n",
        "UPDATE {t} SET n = n + 1 WHERE id IN ({a}, {b})",
        "UPDATE {t} SET id = {b} WHERE id = {a} RETURNING n",
        "UPDATE {t} SET n = coalesce((SELECT n FROM {t} WHERE id = {b}), 7) WHERE id = {a} RETURNING n",
        Renewing,
        "SELECT {t}_add({a}) * 100 + {t}_add({b})",
        "SELECT n FROM {t} WHERE id = {a}",
        "SELECT sum(n) FROM {t} WHERE id IN ({a}, {b}, {c})",
        "SELECT n FROM {t} WHERE id = {a} FOR UPDATE NOWAIT",
        "SELECT n FROM {t} WHERE id = {a} FOR UPDATE SKIP LOCKED",
        "SELECT count(*) FROM (SELECT FROM {t} WHERE id IN ({a}, {b}, {c}) FOR UPDATE SKIP LOCKED) free",
        "INSERT INTO {t}_child VALUES ({a}, {b}) ON CONFLICT (id) DO UPDATE SET parent = excluded.parent",
        "DELETE FROM {t}_child WHERE id IN ({a}, {b}, {c})",
        "SELECT parent FROM {t}_child WHERE id = {a}",
        "SELECT count(*) * 1000 + coalesce(sum(n), 0) FROM {t}",
        "UPDATE {t} SET n = n + 1 WHERE n % 3 = 0",
        "INSERT INTO {t} SELECT k, 2 FROM (VALUES ({a}), ({b})) v (k) ORDER BY k ON CONFLICT DO NOTHING",

        // The session repeats this one, after its parts have locked rows.
        "SELECT count(*), pg_backend_pid() FROM (SELECT FROM {t} WHERE id IN ({a}, {b}) FOR UPDATE SKIP LOCKED) free",
    ];

    [Fact]
    [Trait("speed", "long")]
    public async Task Each_transaction_sees_all_of_the_one_before()
    {
        string spread = await cluster.TableAsync(), whole = $"{spread}_whole";
        string ballast = await cluster.TableAsync(", filler text");
        await cluster.AtHomeAsync(
            $"""
            INSERT INTO {ballast} VALUES ({cluster.OtherKeys[0]}); UPDATE {ballast} SET filler = repeat('x', 500000);
            DELETE FROM {spread}; CREATE TABLE {whole} (id bigint PRIMARY KEY, n int NOT NULL) DISTRIBUTED GLOBALLY;
            {Definitions(spread, "")}; {Definitions(whole, "DISTRIBUTED GLOBALLY")}
            """);
        await cluster.UntilMovedAsync($"{spread}_child");
        await using NpgsqlConnection first = await OpenAsync("i1"), second = await OpenAsync("i2"), third = await OpenAsync("i3");
        double before = await cluster.CountAsync();
        for (int seed = 1; seed <= Soak.Count(60); seed++)
        {
            List<(int Client, string Sql)> history = Generate(new Random(seed));
            List<string> expected = await RunAsync(history, whole, [first, first, first]);
            Task<List<string>> running = RunAsync(history, spread, [first, second, third]);
            await Task.WhenAll(running, BurdenAsync("i2", cluster.Keys[0]), BurdenAsync("i3", cluster.OtherKeys[0]));
            List<string> found = await running;
            int wrong = expected.Zip(found).TakeWhile(pair => pair.First == pair.Second).Count();
            Assert.True(wrong == found.Count, wrong == found.Count ? "" :
                $"seed {seed}: expected {expected[wrong]}, but got\n{string.Join('\n', found[Math.Max(0, wrong - 12)..(wrong + 1)])}");

            // Large writes delay an owner's log, so that it keeps each part for longer.
            async Task BurdenAsync(string instance, long key)
            {
                await using NpgsqlConnection writer = await OpenAsync(instance);
                while (!running.IsCompleted)
                {
                    await DirectCluster.RunAsync(writer, $"UPDATE {ballast} SET n = n + 1 WHERE id = {key}");
                }
            }
        }

        Assert.True(await cluster.CountAsync() > before, "i2 has run no direct statement");
    }

    private static string Definitions(string t, string distribution) =>
        $"""
        CREATE TABLE {t}_child (id bigint PRIMARY KEY, parent bigint REFERENCES {t} ON DELETE CASCADE) {distribution};
        CREATE FUNCTION {t}_add(k bigint) RETURNS int LANGUAGE plpgsql AS $$
        DECLARE now int;
        BEGIN
            UPDATE {t} SET n = n % 50 + 1 WHERE id = k RETURNING n INTO now;
            RETURN coalesce(now, 0);
        END $$;
        CREATE FUNCTION {t}_renew(k bigint) RETURNS int LANGUAGE plpgsql AS $$
        DECLARE old int;
        BEGIN
            DELETE FROM {t} WHERE id = k RETURNING n INTO old;
            INSERT INTO {t} VALUES (k, 1);
            RETURN coalesce(old, 0);
        END $$
        """;

    private static async Task<List<string>> RunAsync(List<(int Client, string Sql)> history, string t, NpgsqlConnection[] clients)
    {
        var lines = new List<string>();
        foreach ((int client, string sql) in history)
        {
            lines.Add($"i{client + 1}: {sql}: {await Outcome.OfAsync(clients[client], sql.Replace("{t}", t))}");
        }

        return lines;
    }

    private Task<NpgsqlConnection> OpenAsync(string instance) => cluster.Processes[instance].OpenAsync();

    private List<(int Client, string Sql)> Generate(Random chance)
    {
        var history = new List<(int Client, string Sql)>();
        for (int i = 0; i < Transactions; i++)
        {
            string[] transaction = i % 3 == 0 ? [Fill(Renewing)]
                : chance.Next(3) > 0 ? [Statement()]
                : ["BEGIN", .. Enumerable.Range(0, chance.Next(1, 4)).Select(_ => Statement()), chance.Next(4) > 0 ? "COMMIT" : "ROLLBACK"];
            int client = chance.Next(3);
            history.AddRange(transaction.Select(sql => (client, sql)));
        }

        history.Add((0, "SELECT string_agg(id || '=' || n, ' ' ORDER BY id) FROM {t}"));
        history.Add((0, "SELECT string_agg(id || '>' || parent, ' ' ORDER BY id) FROM {t}_child"));
        return history;

        string Statement() => Fill(chance.GetItems(Statements, 1)[0]);

        string Fill(string sql)
        {
            long[] keys = [cluster.Keys[0], cluster.OtherKeys[0], cluster.HomeKey];
            chance.Shuffle(keys);
            return sql.Replace("{a}", $"{keys[0]}").Replace("{b}", $"{keys[1]}")
                .Replace("{c}", $"{(chance.Next(2) > 0 ? cluster.Keys : cluster.OtherKeys)[1]}");
        }
    }
}
