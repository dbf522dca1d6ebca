using Npgsql;
using Xunit;
using static Picodata.EndToEnd.Cluster.DirectCluster;

namespace Picodata.EndToEnd.Cluster;

/// <summary>Direct transactions use the home's buckets, and the tables that stay there (docs/internals/direct.md).</summary>
[Collection(nameof(DirectCluster))]
[Trait("speed", "slow")]
public sealed class HomeRowsTests(DirectCluster cluster)
{
    private const string Reset =
        "DELETE FROM {t}_note; DELETE FROM {t}_user WHERE id > 1; UPDATE {t}_user SET visits = 0; UPDATE {t} SET n = 0";

    private const string HandOver = "SELECT pg_backend_pid() > 0";

    [Theory]
    [InlineData("i1")]
    [InlineData("i2")]
    [InlineData("i3")]
    public async Task A_block_on_all_replicasets_stays_direct(string instance)
    {
        string t = await TablesAsync();
        string[] block = Texts(
            t, "BEGIN", "SELECT id FROM {t}_user WHERE email = 'a@b'", "UPDATE {t} SET n = 1 WHERE id = {key}",
            "UPDATE {t} SET n = 2 WHERE id = {home}", "UPDATE {t}_user SET visits = visits + 1 WHERE id = 1 RETURNING visits",
            "SAVEPOINT s", "INSERT INTO {t}_user VALUES (2, 'a@b')", "ROLLBACK TO s", "INSERT INTO {t}_note VALUES ({other}, 7)",
            "ROLLBACK TO s", "INSERT INTO {t}_user VALUES (2, 'c@d')", "INSERT INTO {t}_note VALUES ({other}, 2)",
            "SELECT email FROM {t}_note n JOIN {t}_user u ON u.id = n.author WHERE n.id = {other}",
            "UPDATE {t} SET n = n + 10 WHERE id IN ({key}, {home}, {other})", "COMMIT",
            "SELECT sum(n) FROM {t} WHERE id IN ({key}, {home}, {other})");

        string outcomes = await cluster.UntilAllDirectAsync(instance, Text(Reset, t), block);

        Assert.Equal("no row|1|no row|no row|1|no row|error 23505|no row|error 23503|no row|no row|no row|c@d|no row|no row|33|", outcomes);
        Assert.Equal("1 2", await cluster.AtHomeAsync(Text("SELECT sum(visits) || ' ' || (SELECT author FROM {t}_note) FROM {t}_user", t)));
    }

    [Theory]
    [InlineData("i1")]
    [InlineData("i2")]
    public async Task A_call_that_writes_at_the_home_and_then_elsewhere_is_direct(string instance)
    {
        string t = await TablesAsync();
        await cluster.AtHomeAsync(Text(
            """
            CREATE PROCEDURE {t}_both() LANGUAGE sql AS 'UPDATE {t} SET n = 1 WHERE id = {home}; UPDATE {t} SET n = 1 WHERE id = {key}'
            """,
            t));
        string[] statements = Texts(t, "CALL {t}_both()", "SELECT sum(n) FROM {t} WHERE id IN ({key}, {home})");

        Assert.Equal("no row|2|", await cluster.UntilAllDirectAsync(instance, Text(Reset, t), statements));
    }

    [Fact]
    public async Task After_a_hand_over_a_rollback_to_a_savepoint_frees_only_the_later_locks()
    {
        string t = await TablesAsync();
        await using NpgsqlConnection other = await cluster.Processes["i1"].OpenAsync();
        await using NpgsqlConnection client = await BeginAsync(
            t, "BEGIN", "UPDATE {t} SET n = 1 WHERE id = {home}", "INSERT INTO {t}_child VALUES ({key}, 1)", "SAVEPOINT s",
            "UPDATE {t} SET n = 2 WHERE id = {second}", "INSERT INTO {t}_child VALUES ({other}, 2)");
        await RunAsync(client, HandOver);

        // The second rollback meets the locks that the first has taken again.
        await RunAsync(client, "ROLLBACK TO s; ROLLBACK TO s");

        string[] outcomes = new string[5];
        foreach ((int i, string sql) in Texts(
            t, "SELECT n FROM {t} WHERE id = {second} FOR UPDATE NOWAIT", "SELECT n FROM {t} WHERE id = {home} FOR UPDATE NOWAIT",
            "SELECT id FROM {t}_parent WHERE id = 2 FOR UPDATE NOWAIT", "SELECT id FROM {t}_parent WHERE id = 1 FOR UPDATE NOWAIT",
            "BEGIN; LOCK {t}_child IN SHARE MODE NOWAIT").Index())
        {
            outcomes[i] = await Outcome.OfAsync(other, sql);
        }

        Assert.Equal(["0", "error 55P03", "2", "error 55P03", "error 55P03"], outcomes);
        await RunAsync(client, "COMMIT");
        Assert.Equal("1 1", await cluster.AtHomeAsync(Text("SELECT sum(n) || ' ' || (SELECT count(*) FROM {t}_child) FROM {t}", t)));
    }

    [Fact]
    public async Task A_snapshot_holds_for_the_homes_rows_before_and_after_a_hand_over()
    {
        string t = await TablesAsync();
        await using NpgsqlConnection client =
            await BeginAsync(t, "BEGIN ISOLATION LEVEL REPEATABLE READ", "SELECT n FROM {t} WHERE id = {key}");
        await cluster.AtHomeAsync(Text("UPDATE {t} SET n = 5; UPDATE {t}_user SET visits = 5", t));
        string read = Text("SELECT n + visits FROM {t}, {t}_user WHERE {t}.id = {home}", t);

        Assert.Equal(0, await RunAsync(client, read));
        Assert.Equal(true, await cluster.AtHomeAsync(WasDirect(client)));

        await RunAsync(client, HandOver);
        Assert.Equal(0, await RunAsync(client, read));
        Assert.Equal("40001", await StateOfAsync(client, Text("UPDATE {t}_user SET visits = 1", t)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_wait_between_a_session_and_a_direct_block_names_its_blocker(bool directWaits)
    {
        string t = await TablesAsync(), update = Text("UPDATE {t} SET n = n + 1 WHERE id = {home}", t);
        await using NpgsqlConnection direct = await BeginAsync(t, "BEGIN", "SELECT n FROM {t} WHERE id = {home}");
        await using NpgsqlConnection session = await cluster.Processes["i1"].OpenAsync();
        await RunAsync(session, "SET direct_statements = off; BEGIN");
        (NpgsqlConnection holder, NpgsqlConnection waiter) = directWaits ? (session, direct) : (direct, session);
        await RunAsync(holder, update);

        Task waiting = RunAsync(waiter, update);

        await cluster.Processes.UntilAsync("the blocker is named", async () =>
            await cluster.AtHomeAsync($"SELECT pg_blocking_pids({waiter.ProcessID}) = ARRAY[{holder.ProcessID}]") is true);
        Assert.Equal(true, await cluster.AtHomeAsync(WasDirect(direct)));
        await RunAsync(holder, "COMMIT");
        await waiting;
    }

    [Theory]
    [InlineData("UPDATE {t}_slot SET place = 3 - place", "no row|no row|no row|")]
    [InlineData("UPDATE {t}_slot SET place = 1", "no row|error 23505|no row|")]
    [InlineData("UPDATE {t}_slot SET rank = 1", "no row|no row|error 23505|")]
    [InlineData("UPDATE {t}_slot SET span = '[1,9)'", "no row|error 23P01|no row|")]
    [InlineData("DELETE FROM {t}_user", "no row|error 23503|no row|")]
    public async Task The_constraints_of_a_table_that_stays_at_the_home_hold_in_a_direct_block(string sql, string expected)
    {
        string t = await TablesAsync();
        await cluster.AtHomeAsync(Text(
            """
            CREATE TABLE {t}_slot (id int PRIMARY KEY, place int UNIQUE DEFERRABLE, rank int UNIQUE INITIALLY DEFERRED, span int4range,
                EXCLUDE USING gist (span WITH &&));
            INSERT INTO {t}_slot VALUES (1, 1, 1, '[1,2)'), (2, 2, 2, '[2,3)'); INSERT INTO {t}_note VALUES ({key}, 1)
            """,
            t));
        await using NpgsqlConnection client = await BeginAsync(t, "BEGIN", "UPDATE {t} SET n = 1 WHERE id = {key}");

        string outcomes = $"no row|{await Outcome.OfAsync(client, Text(sql, t))}|{await Outcome.OfAsync(client, "COMMIT")}|";

        Assert.Equal(expected, outcomes);
        Assert.Equal(expected.Contains("error") ? 0L : 1L, await cluster.AtHomeAsync($"SELECT sum(n) FROM {t}"));
    }

    [Fact]
    public async Task Privileges_and_policies_of_a_table_that_stays_at_the_home_hold_in_a_direct_block()
    {
        string t = await TablesAsync();
        await cluster.AtHomeAsync(Text(
            """
            CREATE ROLE {t}_clerk; GRANT SELECT ON {t}_user TO {t}_clerk; INSERT INTO {t}_user VALUES (2, 'c@d');
            ALTER TABLE {t}_user ENABLE ROW LEVEL SECURITY; CREATE POLICY own ON {t}_user USING (id = 2)
            """,
            t));
        await using NpgsqlConnection client = await cluster.Processes["i3"].OpenAsync();
        await RunAsync(client, Text("SET ROLE {t}_clerk", t));
        await RunAsync(client, "BEGIN");

        Assert.Equal("c@d", await RunAsync(client, Text("SELECT string_agg(email, ' ') FROM {t}_user", t)));
        Assert.Equal(true, await cluster.AtHomeAsync(WasDirect(client)));
        Assert.Equal("42501", await StateOfAsync(client, Text("UPDATE {t}_user SET visits = 1", t)));
    }

    [Theory]
    [InlineData("i1")]
    [InlineData("i2")]
    public async Task A_serial_key_is_drawn_before_its_insert_goes_to_the_owner(string instance)
    {
        string t = $"{await cluster.TableAsync()}_serial";
        await cluster.AtHomeAsync($"CREATE TABLE {t} (id serial PRIMARY KEY, n int)");
        IEnumerable<string> inserts = Enumerable.Repeat($"INSERT INTO {t} (n) VALUES (0) RETURNING id", 12);

        string ids = await cluster.UntilAllDirectAsync(instance, $"DELETE FROM {t}; SELECT setval('{t}_id_seq', 100)", inserts);

        Assert.Equal(string.Concat(Enumerable.Range(101, 12).Select(id => $"{id}|")), ids);
        Assert.Equal(12L, await cluster.AtHomeAsync($"SELECT count(*) FROM {t} WHERE id IN ({ids.TrimEnd('|').Replace('|', ',')})"));
    }

    [Fact]
    public async Task A_serial_key_is_not_drawn_before_the_lock_of_an_earlier_call()
    {
        string t = await cluster.TableAsync(), update = Text("UPDATE {t} SET n = 1 WHERE id = {key}", t);
        await cluster.AtHomeAsync($"CREATE TABLE {t}_log (id serial PRIMARY KEY); CREATE PROCEDURE {t}_lock() LANGUAGE sql AS '{update}'");
        await cluster.UntilMovedAsync($"{t}_log");
        await using NpgsqlConnection holder = await BeginAsync(t, "BEGIN", update), client = await cluster.Processes["i2"].OpenAsync();
        string insert = $"INSERT INTO {t}_log DEFAULT VALUES RETURNING id";

        Task<object?> later = RunAsync(client, $"CALL {t}_lock(); {insert}");
        await cluster.Processes.UntilAsync("the call waits", async () =>
            await cluster.AtHomeAsync($"SELECT pg_blocking_pids({client.ProcessID}) <> '{{}}'") is true);

        Assert.Equal(1, await RunAsync(holder, insert));
        await RunAsync(holder, "COMMIT");
        await later;
        Assert.Equal(2, await cluster.AtHomeAsync($"SELECT max(id) FROM {t}_log"));
    }

    private string Text(string sql, string t) => sql.Replace("{t}", t).Replace("{key}", $"{cluster.Keys[0]}")
        .Replace("{other}", $"{cluster.OtherKeys[0]}").Replace("{home}", $"{cluster.HomeKey}")
        .Replace("{second}", $"{cluster.HomeKeys[1]}");

    private string[] Texts(string t, params string[] statements) => Array.ConvertAll(statements, sql => Text(sql, t));

    /// <summary>A client of i3 that has run these statements without its session.</summary>
    private async Task<NpgsqlConnection> BeginAsync(string t, params string[] statements)
    {
        NpgsqlConnection? client = null;
        await cluster.Processes.UntilAsync("the block is direct", async () =>
        {
            await (client?.DisposeAsync() ?? default);
            client = await cluster.Processes["i3"].OpenAsync();
            foreach (string sql in Texts(t, statements))
            {
                await RunAsync(client, sql);
            }

            return await cluster.AtHomeAsync(WasDirect(client)) is true;
        });
        return client!;
    }

    private async Task<string> TablesAsync()
    {
        string t = await cluster.TableAsync();
        await cluster.AtHomeAsync(Text(
            """
            INSERT INTO {t} VALUES ({other}), ({home}), ({second});
            CREATE TABLE {t}_user (id int PRIMARY KEY, email text UNIQUE, visits int DEFAULT 0); INSERT INTO {t}_user VALUES (1, 'a@b');
            CREATE TABLE {t}_parent (id int PRIMARY KEY) DISTRIBUTED GLOBALLY; INSERT INTO {t}_parent VALUES (1), (2);
            CREATE TABLE {t}_note (id bigint PRIMARY KEY, author int REFERENCES {t}_user);
            CREATE TABLE {t}_child (id bigint PRIMARY KEY, parent int REFERENCES {t}_parent)
            """,
            t));
        await cluster.UntilMovedAsync($"{t}_note");
        await cluster.UntilMovedAsync($"{t}_child");
        return t;
    }
}
