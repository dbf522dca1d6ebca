using Npgsql;
using Xunit;
using static Picodata.EndToEnd.Cluster.DirectCluster;

namespace Picodata.EndToEnd.Cluster;

/// <summary>An owner checks the parents of new rows that are in their bucket, and no orphan comes of that (docs/internals/direct.md).</summary>
[Collection(nameof(DirectCluster))]
[Trait("speed", "slow")]
[Trait("turn", "3")]
public sealed class DirectForeignKeyTests(DirectCluster cluster)
{
    private long Key => cluster.Keys[0];

    [Theory]
    [InlineData("")]
    [InlineData("DEFERRABLE INITIALLY DEFERRED")]
    public async Task Children_come_and_go_without_the_home(string deferral)
    {
        string t = await TablesAsync(deferral);
        await using NpgsqlConnection client = await cluster.Processes["i3"].OpenAsync();

        await cluster.UntilDirectAsync(client, $"INSERT INTO {t} VALUES ({cluster.Keys[20]}) ON CONFLICT DO NOTHING");
        await cluster.UntilDirectAsync(client, NewChild(t, cluster.Keys[20]));
        await cluster.UntilDirectAsync(client, $"DELETE FROM child_{t} WHERE parent = {cluster.Keys[20]}");

        Assert.Equal("23503", await StateOfAsync(client, NewChild(t, cluster.Keys[21])));
    }

    [Fact]
    public async Task A_parent_takes_its_children_along_without_the_home()
    {
        string t = await TablesAsync("ON DELETE CASCADE");
        await using NpgsqlConnection client = await cluster.Processes["i3"].OpenAsync();

        await cluster.Processes.UntilAsync("the delete is direct", async () =>
        {
            await RunAsync(client, $"INSERT INTO {t} VALUES ({Key}) ON CONFLICT DO NOTHING; {NewChild(t, Key)}");
            return (await cluster.TellAsync(client, $"DELETE FROM {t} WHERE id = {Key}")).IsDirect;
        });

        Assert.Equal(0L, await cluster.AtHomeAsync($"SELECT count(*) FROM child_{t}"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("DISTRIBUTED GLOBALLY")]
    public async Task A_parent_is_kept_by_children_on_other_replicasets(string distribution)
    {
        string t = await cluster.TableAsync();
        await cluster.AtHomeAsync(
            $"""
            CREATE TABLE far_{t} (id bigint PRIMARY KEY, parent bigint REFERENCES {t}) {distribution};
            INSERT INTO far_{t} VALUES ({cluster.OtherKeys[0]}, {Key})
            """);
        await using NpgsqlConnection client = await cluster.Processes["i2"].OpenAsync();
        await cluster.UntilDirectAsync(client, $"SELECT parent FROM far_{t} WHERE id = {cluster.OtherKeys[0]}");

        Assert.Equal("23503", await StateOfAsync(client, $"DELETE FROM {t} WHERE id = {Key}"));
    }

    [Fact]
    public async Task A_deferred_key_lets_the_parent_come_later()
    {
        string t = await TablesAsync("DEFERRABLE INITIALLY DEFERRED");
        await using NpgsqlConnection client = await cluster.BeginAsync(t, statement: NewChild(t, Key));

        await RunAsync(client, NewChild(t, cluster.Keys[20]));
        await RunAsync(client, $"INSERT INTO {t} VALUES ({cluster.Keys[20]})");
        await RunAsync(client, "COMMIT");

        Assert.Equal(2L, await cluster.AtHomeAsync($"SELECT count(*) FROM child_{t}"));
    }

    [Theory]
    [InlineData("DELETE FROM {t} WHERE id = {key}")]
    [InlineData("DELETE FROM {t}")]
    [InlineData("UPDATE {t} SET id = -id WHERE id = {key}")]
    public async Task Who_takes_a_parent_away_waits_for_a_block_that_gives_it_a_child(string change)
    {
        string t = await TablesAsync("");
        await using NpgsqlConnection other = await cluster.Processes["i1"].OpenAsync(), client = await cluster.BeginAsync(t, statement: NewChild(t, Key));
        Task<string> refused = StateOfAsync(other, change.Replace("{t}", t).Replace("{key}", $"{Key}"));
        await cluster.Processes.UntilAsync("it waits", async () => await cluster.AtHomeAsync($"SELECT wait_event_type FROM pg_stat_activity WHERE pid = {other.ProcessID}") is "Lock");

        await RunAsync(client, "COMMIT");

        Assert.Equal("23503", await refused);
    }

    [Theory]
    [InlineData("SELECT n FROM {t} WHERE id = {key} FOR UPDATE")]
    [InlineData("DELETE FROM {t} WHERE id = {key}")]
    public async Task No_child_comes_to_a_parent_that_is_locked(string locking)
    {
        string t = await TablesAsync("");
        await using NpgsqlConnection holder = await cluster.Processes["i3"].OpenAsync(), client = await cluster.Processes["i3"].OpenAsync();
        await RunAsync(client, "SET lock_timeout = 100");
        await cluster.UntilDirectAsync(client, NewChild(t, cluster.Keys[1]));

        await RunAsync(holder, "BEGIN");
        await RunAsync(holder, locking.Replace("{t}", t).Replace("{key}", $"{Key}"));

        Assert.Equal("55P03", await StateOfAsync(client, NewChild(t, Key)));
    }

    [Fact]
    public async Task No_orphan_is_left_where_parents_come_and_go()
    {
        string t = await TablesAsync("ON DELETE CASCADE"), orphans = $"SELECT count(*) FROM child_{t} WHERE parent NOT IN (SELECT id FROM {t})";
        await Task.WhenAll(((string[])["i1", "i2", "i3", "i3"]).Select(async (instance, seed) =>
        {
            var chance = new Random(seed);
            await using NpgsqlConnection client = await cluster.Processes[instance].OpenAsync();
            for (int i = 0; i < 150; i++)
            {
                long key = cluster.Keys[chance.Next(3)];
                await RunAsync(client, "BEGIN");
                Exception? failure = await Record.ExceptionAsync(async () =>
                {
                    await RunAsync(client, chance.Next(4) == 0 ? $"DELETE FROM {t} WHERE id + 0 = {key}" : $"INSERT INTO {t} VALUES ({key}) ON CONFLICT DO NOTHING");
                    await RunAsync(client, NewChild(t, cluster.Keys[chance.Next(3)]));
                });
                await RunAsync(client, "COMMIT");
                Assert.True(failure is null or PostgresException { SqlState: "23503" or "40P01" }, failure?.Message);
                Assert.Equal(0L, await RunAsync(client, orphans));
            }
        }));
    }

    private static string NewChild(string table, long parent) => $"INSERT INTO child_{table} (parent) VALUES ({parent})";

    /// <summary>A table of <see cref="DirectCluster.TableAsync"/>, and one of its children that is distributed as it is.</summary>
    private async Task<string> TablesAsync(string options)
    {
        string t = await cluster.TableAsync();
        await cluster.AtHomeAsync($"CREATE TABLE child_{t} (parent bigint REFERENCES {t} {options}, id uuid DEFAULT gen_random_uuid(), PRIMARY KEY (parent, id)) DISTRIBUTED BY (parent)");
        await using NpgsqlConnection client = await cluster.Processes["i3"].OpenAsync();
        await cluster.UntilDirectAsync(client, $"SELECT id FROM child_{t} WHERE parent = {Key}");
        await cluster.UntilDirectAsync(client, $"SELECT n FROM {t} WHERE id = {Key}");
        return t;
    }
}
