using Npgsql;
using Xunit;
using static Picodata.EndToEnd.Cluster.DirectCluster;

namespace Picodata.EndToEnd.Cluster;

/// <summary>Stable functions, transition tables and questions about privileges give an owner the answers that a session gets.</summary>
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
