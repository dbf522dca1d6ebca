using Npgsql;
using Xunit;
using static Picodata.EndToEnd.Cluster.DirectCluster;

namespace Picodata.EndToEnd.Cluster;

/// <summary>Stable functions, transition tables, cursors and the catalog's functions give an owner a session's answers.</summary>
[Collection(nameof(DirectCluster))]
[Trait("speed", "slow")]
public sealed class DirectFunctionTests(DirectCluster cluster)
{
    private long Key => cluster.Keys[0];

    private long Other => cluster.OtherKeys[0];

    [Theory]
    [InlineData("i2")]
    [InlineData("i3")]
    public async Task A_stable_function_reads_other_replicasets(string instance)
    {
        string t = await TableWithSumAsync("");
        await AssertAsInSessionAsync(
            instance, $"UPDATE {t} SET n = 1",
            $"SELECT sum_{t}({Key}, {Other})",
            $"SELECT n + sum_{t}(id, id) + sum_{t}(id, {Other}) FROM {t} WHERE id = {Key}",
            "BEGIN",
            $"UPDATE {t} SET n = 10 WHERE id = {Other}",
            $"UPDATE {t} SET n = sum_{t}(id, {Other}) WHERE id = {Key} RETURNING n + sum_{t}(id, {Other})",
            $"SELECT sum_{t}(id, {cluster.HomeKey}) + sum_{t}(id, {Other}) FROM {t} WHERE id = {Key}",
            "COMMIT");
    }

    /// <summary>The caller's view is older than the views that other owners can open.</summary>
    [Fact]
    public async Task A_statement_of_a_stable_function_sees_one_moment()
    {
        string t = await TableWithSumAsync("PERFORM pg_sleep(0.02);");
        await AssertSeesWholeTransfersAsync(t, "SELECT 1", $"SELECT sum_{t}({Key}, {Other})");
    }

    [Fact]
    public async Task A_lone_query_under_REPEATABLE_READ_sees_one_moment()
    {
        string t = await TableWithSumAsync("");
        await AssertSeesWholeTransfersAsync(
            t, "SET default_transaction_isolation = 'repeatable read'", $"SELECT sum(n) FROM {t} WHERE id IN ({Key}, {Other})");
    }

    [Fact]
    public async Task The_queries_of_a_batch_under_REPEATABLE_READ_share_their_moment()
    {
        string t = await TableWithSumAsync(""), read = $"SELECT max(n) FROM {t} WHERE id IN ({Key}, {Other})";
        await using NpgsqlConnection client = await cluster.Processes["i2"].OpenAsync();
        await RunAsync(client, "SET default_transaction_isolation = 'repeatable read'");
        await cluster.UntilDirectAsync(client, read);
        await WhileTransferringAsync(t, async () =>
        {
            await using var batch = new NpgsqlCommand($"{read}; SELECT pg_sleep(0.02); {read}", client);
            await using NpgsqlDataReader rows = await batch.ExecuteReaderAsync();
            Assert.True(await rows.ReadAsync());
            object first = rows.GetValue(0);
            Assert.True(await rows.NextResultAsync() && await rows.NextResultAsync() && await rows.ReadAsync());
            Assert.Equal(first, rows.GetValue(0));
            return true;
        });
    }

    [Theory]
    [InlineData("i2")]
    [InlineData("i3")]
    public async Task A_trigger_reads_its_transition_tables(string instance)
    {
        string t = await TableWithSumAsync("");
        await cluster.AtHomeAsync(
            $"""
            CREATE TABLE log_{t} (id bigint, was int, n int, PRIMARY KEY (id, n)) DISTRIBUTED BY (id);
            CREATE FUNCTION f_{t}() RETURNS trigger LANGUAGE plpgsql AS $$
            BEGIN
                INSERT INTO log_{t} SELECT id, o.n, w.n FROM olds o JOIN news w USING (id) JOIN {t} USING (id);
                RETURN NULL;
            END $$;
            CREATE TRIGGER logs AFTER UPDATE ON {t} REFERENCING OLD TABLE olds NEW TABLE news EXECUTE FUNCTION f_{t}()
            """);
        await cluster.UntilMovedAsync($"log_{t}");
        await AssertAsInSessionAsync(
            instance, $"DELETE FROM log_{t}; UPDATE {t} SET n = 0; DELETE FROM log_{t}",
            $"UPDATE {t} SET n = 1 WHERE id = {Key}",
            $"UPDATE {t} SET n = n + 2 WHERE id IN ({Key}, {Other})",
            $"UPDATE {t} SET n = 1 WHERE id = {Key}",
            $"SELECT string_agg(concat_ws(' ', id, was, n), ', ' ORDER BY id, n) FROM log_{t} WHERE id IN ({Key}, {Other})");
    }

    [Fact]
    public async Task An_owner_answers_questions_about_privileges_and_sequences()
    {
        string t = await cluster.TableAsync(", s serial");
        await cluster.AtHomeAsync(
            $"""
            CREATE ROLE r_{t}; GRANT SELECT, UPDATE (n) ON {t} TO r_{t}; CREATE UNLOGGED TABLE u_{t} (id int PRIMARY KEY);
            CREATE FUNCTION f_{t}() RETURNS int LANGUAGE sql AS 'SELECT 1'; REVOKE EXECUTE ON FUNCTION f_{t} FROM PUBLIC
            """);
        string[] calls =
        [
            $"has_table_privilege('r_{t}', '{t}', 'select')", $"has_table_privilege('r_{t}', '{t}', 'update')",
            $"has_column_privilege('r_{t}', '{t}', 'n', 'update')", $"has_any_column_privilege('r_{t}', '{t}', 'insert')",
            $"has_function_privilege('r_{t}', 'f_{t}()', 'execute')", $"has_schema_privilege('r_{t}', 'public', 'usage')",
            $"has_database_privilege('r_{t}', current_database(), 'connect')", $"has_table_privilege('u_{t}', 'delete')",
            $"has_table_privilege('r_{t}', 'pg_class', 'select')", $"pg_get_serial_sequence('{t}', 's')",
            $"has_sequence_privilege('r_{t}', pg_get_serial_sequence('{t}', 's'), 'usage')", $"has_table_privilege('{t}', 'nonsense')",
        ];
        await AssertAsInSessionAsync("i3", "SELECT 1", [.. calls.Select(call => $"SELECT {call} FROM {t} WHERE id = {Key}")]);

        await using NpgsqlConnection client = await cluster.Processes["i2"].OpenAsync();
        await cluster.UntilDirectAsync(client, $"SELECT {calls[0]} FROM {t} WHERE id = {Key}");
        await cluster.AtHomeAsync($"REVOKE SELECT ON {t} FROM r_{t}");
        Assert.Equal(false, await RunAsync(client, $"SELECT {calls[0]} FROM {t} WHERE id = {Key}"));

        // It could be a temporary table, whose creation is not announced.
        string ofUnknown = $"SELECT has_table_privilege(1::oid, 'select') FROM {t} WHERE id = {Key}";
        Assert.Equal((DBNull.Value, false), await cluster.TellAsync(client, ofUnknown));
    }

    [Fact]
    public async Task An_owner_describes_definitions()
    {
        string t = await TableWithSumAsync("");
        await cluster.AtHomeAsync(
            $"""
            COMMENT ON TABLE {t} IS 'sums'; COMMENT ON COLUMN {t}.n IS 'amount'; CREATE VIEW v_{t} AS SELECT n FROM {t} WHERE n > 1;
            CREATE INDEX i_{t} ON {t} (n) WHERE n > 0
            """);
        string[] calls =
        [
            "current_schema()", "current_schemas(true)::text", "pg_my_temp_schema()", "format_type(1043, 24)",
            $"to_regclass('v_{t}')::text", "inet_client_addr()",
            $"obj_description('{t}'::regclass, 'pg_class')", $"col_description('{t}'::regclass, 2)", $"pg_get_viewdef('v_{t}')",
            $"pg_get_indexdef('i_{t}'::regclass)", $"pg_get_functiondef('sum_{t}'::regproc)", $"pg_table_is_visible('{t}'::regclass)",
            $"row_security_active('{t}')", $"pg_relation_is_updatable('v_{t}', false)", $"pg_partition_root('{t}')::text",
        ];

        await AssertAsInSessionAsync("i3", "SELECT 1", [.. calls.Select(call => $"SELECT {call} FROM {t} WHERE id = {Key}")]);
    }

    [Theory]
    [InlineData("i1")]
    [InlineData("i3")]
    public async Task An_owner_knows_the_port_of_the_client(string instance)
    {
        string port = $"SELECT inet_client_port() FROM {await cluster.TableAsync()} WHERE id = {Key}";
        await using NpgsqlConnection client = await cluster.Processes[instance].OpenAsync();
        object? own = await RunAsync(client, "SELECT client_port FROM pg_stat_activity WHERE pid = pg_backend_pid()");

        await cluster.Processes.UntilAsync("an owner tells it", async () => (own, true).Equals(await cluster.TellAsync(client, port)));
    }

    [Theory]
    [InlineData("i2")]
    [InlineData("i3")]
    public async Task A_function_uses_cursors_of_its_own(string instance)
    {
        string t = await TableWithCursorsAsync();
        await AssertAsInSessionAsync(
            instance, $"UPDATE {t} SET n = 1",
            $"SELECT walk_{t}({Key}, {Key})",
            $"SELECT walk_{t}({Key}, {Other})",
            $"SELECT open_{t}({Key})",
            "BEGIN",
            $"SELECT walk_{t}({Other}, {cluster.HomeKey})",
            $"SELECT walk_{t}({Key}, {Other})",
            "COMMIT",
            $"SELECT sum_{t}({Key}, {Other}) * 100 + sum_{t}({cluster.HomeKey}, 0)");
    }

    [Fact]
    public async Task The_cursors_that_outlast_a_statement_are_the_sessions()
    {
        string t = await TableWithCursorsAsync();
        await using NpgsqlConnection client = await cluster.BeginAsync(t);

        Assert.Equal("c", await RunAsync(client, $"SELECT open_{t}({Key})"));
        Assert.Equal(1, await RunAsync(client, "FETCH c"));
        await RunAsync(client, "COMMIT; DECLARE c CURSOR WITH HOLD FOR SELECT 7");
        await cluster.UntilDirectAsync(client, $"SELECT n FROM {t} WHERE id = {Key}");

        Assert.Equal("42P03", await StateOfAsync(client, $"SELECT open_{t}({Key})"));
        Assert.Equal(7, await RunAsync(client, $"SELECT next_{t}() FROM {t} WHERE id = {Key}"));
    }

    private async Task<string> TableWithCursorsAsync()
    {
        string t = await TableWithSumAsync("");
        await cluster.AtHomeAsync(
            $"""
            CREATE FUNCTION walk_{t}(a bigint, b bigint) RETURNS int LANGUAGE plpgsql AS $$
            DECLARE c SCROLL CURSOR FOR SELECT n FROM {t} WHERE id IN (a, b) ORDER BY id; d refcursor; x int; total int := 0;
            BEGIN
                OPEN c;
                OPEN d FOR SELECT n FROM {t} WHERE id IN (a, b) FOR UPDATE;
                LOOP
                    FETCH d INTO x;
                    EXIT WHEN NOT FOUND;
                    UPDATE {t} SET n = n * 2 WHERE CURRENT OF d;
                    total := total + x;
                END LOOP;
                FETCH LAST FROM c INTO x;
                CLOSE c;
                CLOSE d;
                RETURN total * 100 + x;
            END $$;
            CREATE FUNCTION open_{t}(a bigint) RETURNS text LANGUAGE plpgsql
            AS $$DECLARE c refcursor := 'c'; BEGIN OPEN c FOR SELECT n FROM {t} WHERE id = a; RETURN c; END$$;
            CREATE FUNCTION next_{t}() RETURNS int LANGUAGE plpgsql
            AS $$DECLARE c refcursor := 'c'; x int; BEGIN FETCH c INTO x; RETURN x; EXCEPTION WHEN OTHERS THEN RETURN -1; END$$
            """);
        return t;
    }

    private async Task AssertAsInSessionAsync(string instance, string reset, params string[] statements) =>
        Assert.Equal(await cluster.InSessionAsync(reset, statements), await cluster.UntilAllDirectAsync(instance, reset, statements));

    /// <param name="sum">A query for the sum of the two rows, which is always 0.</param>
    private async Task AssertSeesWholeTransfersAsync(string t, string setUp, string sum)
    {
        await using NpgsqlConnection client = await cluster.Processes["i2"].OpenAsync();
        await RunAsync(client, setUp);
        await WhileTransferringAsync(t, async () =>
        {
            (object? value, bool isDirect) = await cluster.TellAsync(client, sum);
            Assert.Equal("0", $"{value}");
            return isDirect;
        });
    }

    /// <summary>Repeats a check until it has returned true twenty times, while another client moves 1 from one row to the other.</summary>
    private async Task WhileTransferringAsync(string t, Func<Task<bool>> check)
    {
        await using NpgsqlConnection writer = await cluster.Processes["i3"].OpenAsync();
        using var end = new CancellationTokenSource();
        Task transfers = Task.Run(async () =>
        {
            while (!end.IsCancellationRequested)
            {
                await RunAsync(writer, $"UPDATE {t} SET n = n + CASE id WHEN {Key} THEN 1 ELSE -1 END WHERE id IN ({Key}, {Other})");
            }
        });
        int passed = 0;
        try
        {
            await cluster.Processes.UntilAsync("twenty checks count", async () => (passed += await check() ? 1 : 0) == 20);
        }
        finally
        {
            await end.CancelAsync();
            await transfers;
        }
    }

    /// <param name="first">What the function does before it reads.</param>
    private async Task<string> TableWithSumAsync(string first)
    {
        string t = await cluster.TableAsync();
        await cluster.AtHomeAsync(
            $"""
            INSERT INTO {t} VALUES ({Other}), ({cluster.HomeKey});
            CREATE FUNCTION sum_{t}(a bigint, b bigint) RETURNS bigint STABLE LANGUAGE plpgsql
            AS 'BEGIN {first} RETURN (SELECT sum(n) FROM {t} WHERE id IN (a, b)); END'
            """);
        return t;
    }
}
