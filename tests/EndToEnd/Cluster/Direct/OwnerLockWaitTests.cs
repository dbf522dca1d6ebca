using Npgsql;
using Picodata.Peers;
using Xunit;
using static Picodata.EndToEnd.Cluster.DirectCluster;

namespace Picodata.EndToEnd.Cluster;

/// <summary>Waits for row locks at another process (docs/internals/row-locks.md).</summary>
[Collection(nameof(DirectCluster))]
[Trait("speed", "slow")]
public sealed class OwnerLockWaitTests(DirectCluster cluster)
{
    [Theory]
    [InlineData("lock_timeout", "55P03")]
    [InlineData("statement_timeout", "57014")]
    public async Task A_transaction_keeps_its_writes_and_leaves_the_queue_after_a_timeout(string setting, string code)
    {
        string t = await cluster.TableAsync();
        (long taken, long own) = (cluster.Keys[0], cluster.Keys[1]);
        await using NpgsqlConnection holder = await cluster.Processes["i1"].OpenAsync(), waiter = await cluster.Processes["i1"].OpenAsync();
        await RunAsync(holder, $"BEGIN; SELECT n FROM {t} WHERE id = {taken} FOR SHARE");
        await RunAsync(waiter, $"BEGIN; UPDATE {t} SET n = 5 WHERE id = {own}; SAVEPOINT s; SET LOCAL {setting} = 1000");

        Assert.Equal(code, await StateOfAsync(waiter, $"UPDATE {t} SET n = 1 WHERE id = {taken}"));
        await RunAsync(waiter, "ROLLBACK TO s");
        await RunAsync(holder, "COMMIT");

        Assert.Equal(0, await RunAsync(holder, $"SELECT n FROM {t} WHERE id = {taken} FOR UPDATE NOWAIT"));
        Assert.Equal("55P03", await StateOfAsync(holder, $"SELECT n FROM {t} WHERE id = {own} FOR UPDATE NOWAIT"));
        await RunAsync(waiter, "COMMIT");
        Assert.Equal(5L, await RunAsync(holder, $"SELECT sum(n) FROM {t}"));
    }

    [Theory]
    [InlineData("i1", "off")]
    [InlineData("i1", "on")]
    [InlineData("i3", "on")]
    public async Task A_transaction_keeps_its_writes_after_a_timeout_of_a_fragment(string instance, string direct)
    {
        string t = await cluster.TableAsync();
        await using NpgsqlConnection client = await cluster.Processes[instance].OpenAsync();
        await RunAsync(client, $"SET direct_statements = {direct}");
        await RunAsync(client, $"BEGIN; UPDATE {t} SET n = 5 WHERE id = {cluster.Keys[0]}; SAVEPOINT s; SET LOCAL statement_timeout = 500");
        string slow = "repeat('a', 3000000 + n) LIKE '%' || repeat('a', 100000) || '_b%'";
        Assert.Equal("57014", await StateOfAsync(client, $"SELECT count(*) FROM {t} WHERE {slow}"));

        await RunAsync(client, "ROLLBACK TO s; COMMIT");

        Assert.Equal(5L, await RunAsync(client, $"SELECT sum(n) FROM {t}"));
    }

    [Fact]
    public async Task A_transaction_keeps_its_writes_after_a_timeout_in_the_second_page_of_a_fragment()
    {
        await using NpgsqlConnection client = await cluster.Processes["i1"].OpenAsync();
        await RunAsync(client, "SET direct_statements = off; CREATE SCHEMA paged; ALTER SCHEMA paged SET REPLICASET default_2");
        await RunAsync(client, "CREATE TABLE paged.t (id int PRIMARY KEY, v text); INSERT INTO paged.t VALUES (1, ''), (2, '')");
        await RunAsync(client, "BEGIN; UPDATE paged.t SET v = repeat('v', 70000) WHERE id = 1; SAVEPOINT s");
        string slow = "repeat('a', 3000000 + id) LIKE '%' || repeat('a', 100000) || '_b%'";
        await RunAsync(client, "SET LOCAL statement_timeout = 500");
        Assert.Equal("57014", await StateOfAsync(client, $"SELECT array_agg(v) FROM paged.t WHERE id = 1 OR {slow}"));

        await RunAsync(client, "ROLLBACK TO s; COMMIT");

        Assert.Equal(70000L, await RunAsync(client, "SELECT sum(length(v)) FROM paged.t"));
        await RunAsync(client, "DROP SCHEMA paged CASCADE");
    }

    [Fact]
    public async Task A_transaction_keeps_its_writes_after_timeouts_between_short_calls()
    {
        string t = await cluster.TableAsync(), add = $"UPDATE {t} SET n = n + 1 WHERE id = {cluster.Keys[0]}";
        await using NpgsqlConnection client = await cluster.Processes["i1"].OpenAsync();
        await RunAsync(client, $"SET direct_statements = off; BEGIN; {add}; SAVEPOINT s");
        for (int i = 0; i < 20; i++)
        {
            await RunAsync(client, "SET LOCAL statement_timeout = 50");
            Assert.Equal("57014", await StateOfAsync(client, $"DO $$ BEGIN LOOP {add}; END LOOP; END $$"));
            await RunAsync(client, "ROLLBACK TO s");
        }

        await RunAsync(client, $"{add}; COMMIT");

        Assert.Equal(2L, await RunAsync(client, $"SELECT sum(n) FROM {t}"));
    }

    [Fact]
    public async Task A_transaction_that_has_only_locks_commits_after_a_cancelled_statement()
    {
        string t = await cluster.TableAsync();
        await using NpgsqlConnection client = await cluster.Processes["i1"].OpenAsync();
        string locking = $"SELECT n FROM {t} WHERE id = {cluster.Keys[0]} FOR UPDATE NOWAIT";
        await RunAsync(client, $"BEGIN; {locking}; SAVEPOINT s; SET LOCAL statement_timeout = 500");
        Assert.Equal("57014", await StateOfAsync(client, "SELECT pg_sleep(60)"));

        await RunAsync(client, "ROLLBACK TO s; COMMIT");

        Assert.Equal(0, await cluster.AtHomeAsync(locking));
    }

    [Fact]
    public async Task Direct_statements_go_on_beside_a_shared_lock()
    {
        string t = await cluster.TableAsync();
        await using NpgsqlConnection holder = await cluster.Processes["i1"].OpenAsync(), client = await cluster.Processes["i3"].OpenAsync();
        await RunAsync(holder, $"BEGIN; SAVEPOINT s; SELECT n FROM {t} WHERE id = {cluster.Keys[0]} FOR SHARE");

        await cluster.UntilDirectAsync(client, $"UPDATE {t} SET n = 1 WHERE id = {cluster.Keys[1]}");
        await cluster.UntilDirectAsync(client, $"SELECT n FROM {t} WHERE id = {cluster.Keys[0]} FOR SHARE");
        Assert.Equal("55P03", await StateOfAsync(client, $"SELECT n FROM {t} WHERE id = {cluster.Keys[0]} FOR UPDATE NOWAIT"));
    }
}
