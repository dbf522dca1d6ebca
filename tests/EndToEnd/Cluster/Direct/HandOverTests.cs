using Npgsql;
using Xunit;
using static Picodata.EndToEnd.Cluster.DirectCluster;

namespace Picodata.EndToEnd.Cluster;

/// <summary>The savepoints of a block hold whether they were set before or after its session took it over.</summary>
[Collection(nameof(DirectCluster))]
[Trait("speed", "slow")]
public sealed class HandOverTests(DirectCluster cluster)
{
    private const string HandOver = "SELECT pg_backend_pid() > 0";

    private const string Caught = "DO $$ BEGIN UPDATE {t} SET n = n + 1000 WHERE id = {id}; RAISE 'undone'; "
        + "EXCEPTION WHEN raise_exception THEN NULL; END $$";

    [Theory]
    [InlineData("SAVEPOINT b|UPDATE {t} SET n = n + 10 WHERE id = {id}|ROLLBACK TO b")]
    [InlineData("RELEASE a|SAVEPOINT b|UPDATE {t} SET n = n + 10 WHERE id = {id}|ROLLBACK TO b")]
    [InlineData(Caught)]
    public async Task A_rollback_to_a_later_savepoint_keeps_the_writes_before_it(string later)
    {
        string t = await cluster.TableAsync();
        await using NpgsqlConnection client = await cluster.BeginAsync(t, "BEGIN; SAVEPOINT a");

        foreach (string sql in $"{HandOver}|{later}|COMMIT".Split('|'))
        {
            await RunAsync(client, sql.Replace("{t}", t).Replace("{id}", $"{cluster.Keys[0]}"));
        }

        Assert.Equal(1L, await cluster.AtHomeAsync($"SELECT sum(n) FROM {t}"));
    }

    /// <summary>The statement is too long for a round. So the session parses it, and reads the clock, before it gets the block.</summary>
    [Fact]
    public async Task A_block_keeps_its_snapshot_when_its_session_has_begun_a_transaction_for_a_literal()
    {
        string t = await cluster.TableAsync(), read = $"SELECT n FROM {t} WHERE id = {cluster.HomeKey}";
        await cluster.AtHomeAsync($"INSERT INTO {t} VALUES ({cluster.HomeKey})");
        await using NpgsqlConnection client = await cluster.BeginAsync(t, "BEGIN ISOLATION LEVEL REPEATABLE READ", at: "i1");
        await cluster.AtHomeAsync($"UPDATE {t} SET n = 5 WHERE id = {cluster.HomeKey}");

        await RunAsync(client, $"SELECT 'now'::timestamptz -- {new string('x', 1_100_000)}");

        Assert.Equal(0, await RunAsync(client, read));
    }

    [Fact]
    public async Task Generated_blocks_give_what_a_session_gives()
    {
        string t = await cluster.TableAsync(), reset = $"UPDATE {t} SET n = 0";
        long[] keys = [cluster.Keys[0], cluster.OtherKeys[0], cluster.HomeKey];
        await cluster.AtHomeAsync($"INSERT INTO {t} VALUES ({keys[1]}), ({keys[2]})");
        double before = await cluster.CountAtHomeAsync("function");
        for (int seed = 1; seed <= 60; seed++)
        {
            string[] block = [.. Generate(new Random(seed), t, keys)];
            string expected = await cluster.InSessionAsync(reset, block), found = "";
            await cluster.AtHomeAsync(reset);
            await using NpgsqlConnection client = await cluster.Processes[$"i{1 + (seed % 3)}"].OpenAsync();
            await cluster.UntilDirectAsync(client, $"SELECT n FROM {t} WHERE id = {keys[0]}");
            foreach (string sql in block)
            {
                found += $"{await Outcome.OfAsync(client, sql)}|";
            }

            Assert.True(expected == found, $"seed {seed}: expected {expected}, but got {found} for\n{string.Join('\n', block)}");
        }

        Assert.True(await cluster.CountAtHomeAsync("function") > before, "no block was handed over");
    }

    private static IEnumerable<string> Generate(Random chance, string t, long[] keys)
    {
        yield return chance.Next(4) == 0 ? "BEGIN ISOLATION LEVEL REPEATABLE READ" : "BEGIN";
        for (int step = 0, savepoints = 0, handOver = chance.Next(2, 9); step < 16; step++)
        {
            long key = chance.GetItems(keys, 1)[0];
            int chosen = chance.Next(savepoints);
            (string sql, savepoints) = (step == handOver ? -1 : chance.Next(savepoints == 0 ? 7 : 11)) switch
            {
                -1 => (HandOver, savepoints),
                < 4 => ($"UPDATE {t} SET n = n * 2 + 1 WHERE id = {key} RETURNING n", savepoints),
                4 => (Caught.Replace("{t}", t).Replace("{id}", $"{key}"), savepoints),
                5 or 6 => ($"SAVEPOINT s{savepoints}", savepoints + 1),
                7 or 8 => ($"ROLLBACK TO s{chosen}", chosen + 1),
                9 => ($"RELEASE s{chosen}", chosen),
                _ => ($"INSERT INTO {t} VALUES ({key})", savepoints),
            };
            yield return sql;
            if (sql.StartsWith("INSERT", StringComparison.Ordinal))
            {
                yield return $"ROLLBACK TO s{savepoints - 1}";
            }
        }

        yield return "COMMIT";
        yield return $"SELECT string_agg(n::text, ' ' ORDER BY id) FROM {t}";
    }
}
