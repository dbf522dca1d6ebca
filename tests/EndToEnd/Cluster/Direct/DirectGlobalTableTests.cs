using Npgsql;
using Xunit;
using static Picodata.EndToEnd.Cluster.DirectCluster;

namespace Picodata.EndToEnd.Cluster;

/// <summary>Direct statements read rows and lock parents in their replicaset's copy of a global table (docs/internals/leases.md).</summary>
[Collection(nameof(DirectCluster))]
[Trait("speed", "slow")]
[Trait("turn", "5")]
public sealed class DirectGlobalTableTests(DirectCluster cluster)
{
    private long Key => cluster.Keys[0];

    [Theory]
    [InlineData("UPDATE g_{t} SET v = v + 1")]
    [InlineData("BEGIN; UPDATE g_{t} SET v = v + 1; PREPARE TRANSACTION '{t}'|COMMIT PREPARED '{t}'")]
    [InlineData("WITH old AS (DELETE FROM g_{t} WHERE id = 2 RETURNING v) INSERT INTO g_{t} SELECT 2, v + 1 FROM old")]
    public async Task The_very_next_statement_sees_a_write(string write)
    {
        string t = await TablesAsync(), read = $"SELECT v FROM {t}, g_{t} g WHERE {t}.id = {Key} AND g.id = 2";
        await using NpgsqlConnection client = await cluster.Processes["i3"].OpenAsync(), writer = await cluster.Processes["i1"].OpenAsync();
        await cluster.UntilDirectAsync(client, read);
        double before = await cluster.CountAsync();

        for (int value = 1; value <= 30; value++)
        {
            foreach (string message in write.Replace("{t}", t).Split('|'))
            {
                await RunAsync(writer, message);
            }

            Assert.Equal(value, await RunAsync(client, read));
        }

        Assert.NotEqual(before, await cluster.CountAsync());
    }

    [Fact]
    public async Task A_statement_sees_all_of_a_transaction_that_writes_both_kinds_of_tables()
    {
        string t = await TablesAsync(), read = $"SELECT v - n FROM {t}, g_{t} g WHERE {t}.id = {Key} AND g.id = 1";
        await using NpgsqlConnection client = await cluster.Processes["i2"].OpenAsync(), writer = await cluster.Processes["i1"].OpenAsync();
        await cluster.UntilDirectAsync(client, read);
        Task writing = Task.Run(async () =>
        {
            for (int i = 0; i < 150; i++)
            {
                await RunAsync(writer, $"UPDATE g_{t} SET v = v + 1; UPDATE {t} SET n = n + 1 WHERE id = {Key}");
            }
        });

        while (!writing.IsCompleted)
        {
            Assert.Equal(0L, Convert.ToInt64(await RunAsync(client, read)));
        }

        await writing;
    }

    [Fact]
    public async Task A_lock_of_the_table_stops_readers_of_its_copies()
    {
        string t = await TablesAsync(), read = $"SELECT sum(v) FROM g_{t}";
        await using NpgsqlConnection client = await cluster.Processes["i2"].OpenAsync(), locker = await cluster.Processes["i1"].OpenAsync();
        await RunAsync(client, "SET lock_timeout = 100");
        await cluster.UntilDirectAsync(client, read);

        await RunAsync(locker, $"BEGIN; LOCK TABLE g_{t}");

        Assert.Equal("55P03", await StateOfAsync(client, read));
    }

    [Theory]
    [InlineData("SELECT v FROM g_{t} WHERE id = 1 FOR UPDATE")]
    [InlineData("DELETE FROM g_{t} WHERE id = 1")]
    [InlineData("INSERT INTO g_{t} VALUES (1) ON CONFLICT (id) DO UPDATE SET id = 9")]
    public async Task No_child_comes_to_a_parent_that_is_locked(string locking)
    {
        string t = await TablesAsync();
        await using NpgsqlConnection client = await cluster.Processes["i3"].OpenAsync(), holder = await cluster.Processes["i3"].OpenAsync();
        await RunAsync(client, "SET lock_timeout = 100");
        await cluster.UntilDirectAsync(client, Refer(t, Key, 2));

        await RunAsync(holder, "BEGIN");
        await RunAsync(holder, locking.Replace("{t}", t));

        Assert.Equal("55P03", await StateOfAsync(client, Refer(t, cluster.Keys[1], 1)));
        Assert.Equal(3, await RunAsync(client, Refer(t, cluster.Keys[1], 3)));
    }

    [Fact]
    public async Task A_prepared_transaction_keeps_its_parent_locked_through_a_restart_of_the_home()
    {
        string t = await TablesAsync();
        await cluster.AtHomeAsync($"BEGIN; DELETE FROM g_{t} WHERE id = 1; PREPARE TRANSACTION '{t}'");

        cluster.Processes.Kill("i1");
        await cluster.Processes.StartAgainAsync("i1");
        await ScenarioCluster.PatientlyAsync(cluster.Processes["i1"], $"SELECT count(*) FROM {t}");

        await using NpgsqlConnection client = await cluster.Processes["i2"].OpenAsync();
        await RunAsync(client, "SET lock_timeout = 100");
        await cluster.UntilDirectAsync(client, $"SELECT v FROM g_{t} WHERE id = 1");
        Assert.Equal("55P03", await StateOfAsync(client, Refer(t, Key, 1)));
        await cluster.AtHomeAsync($"COMMIT PREPARED '{t}'");
        Assert.Equal("23503", await StateOfAsync(client, Refer(t, Key, 1)));
    }

    [Fact]
    public async Task A_block_that_is_handed_over_keeps_exactly_its_own_parents()
    {
        string t = await TablesAsync();
        await using NpgsqlConnection client = await cluster.BeginAsync(t, statement: Refer(t, Key, 1));
        await using NpgsqlConnection other = await cluster.Processes["i1"].OpenAsync();
        await RunAsync(client, "SAVEPOINT s");
        await RunAsync(client, Refer(t, cluster.Keys[1], 2));
        await RunAsync(client, "ROLLBACK TO s");

        await RunAsync(other, $"DELETE FROM g_{t} WHERE id > 1");
        Task<string> refused = StateOfAsync(other, $"DELETE FROM g_{t}");
        await cluster.Processes.UntilAsync("it waits for the block", async () =>
            await cluster.AtHomeAsync($"SELECT pg_blocking_pids({other.ProcessID}) = ARRAY[{client.ProcessID}]") is true);
        await RunAsync(client, "COMMIT");

        Assert.Equal("23503", await refused);
    }

    [Fact]
    public async Task No_orphan_is_left_where_parents_come_and_go()
    {
        string t = await TablesAsync("ON DELETE SET NULL");
        string orphans = $"SELECT count(*) FROM {t} WHERE parent NOT IN (SELECT id FROM g_{t})";
        double before = await cluster.CountAsync();
        await Task.WhenAll(((string[])["i1", "i2", "i2", "i3"]).Select(async (instance, seed) =>
        {
            var chance = new Random(seed);
            await using NpgsqlConnection client = await cluster.Processes[instance].OpenAsync();
            for (int i = 0; i < 120; i++)
            {
                int parent = chance.Next(2, 4);
                string[] steps = seed > 0 ? ["BEGIN", Refer(t, cluster.Keys[seed], parent), i % 3 == 0 ? orphans : "SELECT 0", "COMMIT"]
                    : i % 2 == 0 ? [$"DELETE FROM g_{t} WHERE id = {parent}"]
                    : [$"INSERT INTO g_{t} VALUES ({parent}) ON CONFLICT DO NOTHING"];
                foreach (string step in steps)
                {
                    Assert.Matches("^(\\d|no row|error (23503|40P01|25P02))$", await Outcome.OfAsync(client, step));
                }

                Assert.Equal(0L, await RunAsync(client, orphans));
            }
        }));

        Assert.NotEqual(before, await cluster.CountAsync());
    }

    private static string Refer(string t, long key, int parent) => $"UPDATE {t} SET parent = {parent} WHERE id = {key} RETURNING parent";

    /// <summary>A table of <see cref="DirectCluster.TableAsync"/>, and a global one with the parents 1 to 3.</summary>
    private async Task<string> TablesAsync(string action = "")
    {
        string t = await cluster.TableAsync(", parent int");
        await cluster.AtHomeAsync(
            $"""
            CREATE TABLE g_{t} (id int PRIMARY KEY, v int DEFAULT 0) DISTRIBUTED GLOBALLY;
            INSERT INTO g_{t} VALUES (1), (2), (3);
            ALTER TABLE {t} ADD FOREIGN KEY (parent) REFERENCES g_{t} {action}
            """);
        await cluster.UntilMovedAsync(t);
        return t;
    }
}
