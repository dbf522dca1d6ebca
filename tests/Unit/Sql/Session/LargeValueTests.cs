using Picodata.Core;
using Picodata.Sql;
using Picodata.Unit.Golden;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Session;

/// <summary>The large values that statements compute share one budget.</summary>
public sealed class LargeValueTests
{
    private const int Mebibyte = 1 << 20;

    private readonly MemoryShare clients = new("all clients", 16 * Mebibyte);

    [Fact]
    public void The_largest_value_is_reserved_until_the_statement_ends()
    {
        var values = new ValueMemory(clients);
        values.Begin(0);
        values.Reserve(2 * Mebibyte);
        values.Reserve(5 * Mebibyte);
        values.Reserve(3 * Mebibyte);
        Assert.Throws<DbException>(() => values.Reserve(17 * Mebibyte));
        Assert.Equal(5 * Mebibyte, clients.Used);
        values.End();
        values.Reserve(2 * Mebibyte);
        Assert.Equal(0, clients.Used);
    }

    [Fact]
    public async Task A_large_value_is_refused_while_another_statement_holds_the_memory()
    {
        await using SqlBench bench = await OpenAsync();
        await using SqlClient client = LogIn(bench);
        var other = new ValueMemory(clients);
        other.Begin(0);
        other.Reserve(clients.Limit);
        Assert.Equal("(60000)", await client.RunAsync(LengthOf(60_000)));
        DbException refused = await Assert.ThrowsAsync<DbException>(() => client.RunAsync(LengthOf(1_000_000)));
        Assert.Equal((SqlStates.OutOfMemory, clients.Hint), (refused.SqlState, refused.Hint));
        other.End();
        Assert.Equal("(1000000)", await client.RunAsync(LengthOf(1_000_000)));
        Assert.Equal(0, clients.Used);
    }

    [Fact]
    public async Task Each_statement_of_a_script_releases_its_values()
    {
        await using SqlBench bench = await OpenAsync();
        await using SqlClient client = LogIn(bench);

        // The value takes seven eighths of the session's share, and the locks need more than the rest.
        await client.RunAsync(
            "do $$ begin perform length(repeat('x', 3600000)); end $$; "
                + "select count(pg_advisory_xact_lock(g)) from generate_series(1, 10000) g");
        Assert.Equal(0, clients.Used);
    }

    [Fact]
    public async Task The_values_of_a_deferred_trigger_count_at_Sync()
    {
        await using SqlBench bench = await OpenAsync();
        ISqlSession session = bench.Engine.OpenSession(new SessionOptions("admin", "postgres"));
        await using var client = new SqlClient(session);
        await client.RunAsync(
            """
            create table t (id int primary key);
            create function f() returns trigger language plpgsql as $$ begin perform length(repeat('x', new.id)); return null; end $$;
            create constraint trigger late after insert on t initially deferred for each row execute function f()
            """);
        await session.ParseAsync("", "insert into t values (5000000)", [], CancellationToken.None);
        await session.ExecuteAsync(await session.BindAsync("", "", [], [], CancellationToken.None), 0, client, CancellationToken.None);
        DbException refused = await Assert.ThrowsAsync<DbException>(() => session.SyncAsync(client, CancellationToken.None).AsTask());
        Assert.Equal(SqlStates.OutOfMemory, refused.SqlState);
    }

    [Theory]
    [InlineData("r := row(1); for i in 1..60 loop r := row(r::text, r); end loop")]
    [InlineData("perform length(row(x, x, x, x, x)::text)")]
    [InlineData("perform length(array[x, x, x, x, x]::text)")]
    [InlineData("perform to_json(repeat(chr(1), length(x))) is null")]
    [InlineData("perform length(quote_literal(repeat('''', 2 * length(x))))")]
    [InlineData("perform length(quote_ident(repeat(chr(34), 2 * length(x))))")]
    [InlineData("perform cardinality(string_to_array(x, 'x'))")]
    [InlineData("perform cardinality(string_to_array(x, null))")]
    public async Task A_value_cannot_outgrow_the_share_of_its_session(string body)
    {
        await using SqlBench bench = await OpenAsync();
        await using SqlClient client = LogIn(bench);
        DbException refused = await Assert.ThrowsAsync<DbException>(
            () => client.RunAsync($"do $$ declare r record; x text := repeat('x', 1000000); begin {body}; end $$"));
        Assert.Equal(SqlStates.OutOfMemory, refused.SqlState);
        Assert.Contains("this session", refused.Message);
        Assert.Equal(0, clients.Used);
    }

    private static string LengthOf(int characters) => $"select length(repeat('x', {characters}))";

    private static SqlClient LogIn(SqlBench bench) => new(bench.Engine.OpenSession(new SessionOptions("admin", "postgres")));

    private async Task<SqlBench> OpenAsync() => await SqlBench.OpenAsync(settle: options => options with { ClientMemory = clients });
}
