using Picodata.Core;
using Picodata.Sql;
using Picodata.Unit.Golden;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Session;

/// <summary>Plans, cursors and portals outlive their statements, and count against the session's memory until they are closed.</summary>
public sealed class KeptMemoryTests : IAsyncLifetime
{
    private const string Megabyte = "repeat('x', 500000)";
    private const int SessionMegabytes = 16;

    private readonly MemoryShare clients = new("all clients", 2 * SessionMegabytes * 1_000_000);
    private SqlBench bench = null!;
    private ISqlSession session = null!;
    private SqlClient bob = null!;

    public async ValueTask InitializeAsync()
    {
        bench = await SqlBench.OpenAsync(settle: options => options with { ClientMemory = clients });
        await using (var admin = new SqlClient(bench.Session("admin")))
        {
            await admin.RunAsync("create user bob; create schema bob authorization bob");
            await admin.RunAsync("alter system set sql_statement_disk_max = 0");
        }

        bob = new SqlClient(session = Open());
    }

    public async ValueTask DisposeAsync()
    {
        await bob.DisposeAsync();
        await bench.DisposeAsync();
        Assert.Equal(0, clients.Used);
    }

    [Theory]
    [InlineData($"prepare p{{0}} as select {Megabyte}", "deallocate all")]
    [InlineData("prepare p{0} as select * from wordy", "deallocate all")]
    [InlineData("prepare p{0} as select inlined()", "discard all")]
    [InlineData($"declare c{{0}} cursor with hold for select {Megabyte} where random() < 0", "close all")]
    [InlineData("declare c{0} cursor with hold for select repeat('x', 5000) || g from generate_series(1, 100) g", "close all")]
    public async Task A_session_keeps_only_what_fits(string keep, string release)
    {
        await bob.RunAsync($"create view wordy as select '{new string('x', 500_000)}'::text as t");
        await bob.RunAsync($"create function inlined() returns text language sql immutable return {Megabyte}");
        for (int round = 0; round < 2; round++)
        {
            await FillAsync(number => bob.RunAsync(string.Format(keep, number)));
            await bob.RunAsync(release);
            Assert.Equal(0, clients.Used);
        }
    }

    [Theory]
    [InlineData($"select {Megabyte} as c{{0}}, $1::text", 0)]
    [InlineData("select $1::text", 500_000)]
    public Task A_portal_keeps_its_parameters_and_its_replaced_statement(string sql, int length) => FillAsync(async number =>
    {
        await session.ParseAsync("", string.Format(sql, number), [], CancellationToken.None);
        await session.BindAsync($"p{number}", "", [Datum.Text(new string('x', length))], [], CancellationToken.None);
    });

    [Fact]
    public async Task A_new_plan_of_a_prepared_statement_is_counted()
    {
        await bob.RunAsync("create view v as select 'x'::text as t");
        for (int number = 0; number <= SessionMegabytes; number++)
        {
            await bob.RunAsync($"prepare p{number} as select t from v");
        }

        await bob.RunAsync($"create or replace view v as select {Megabyte} as t");
        await FillAsync(number => bob.RunAsync($"execute p{number}"));
    }

    [Fact]
    public async Task A_shared_plan_counts_once_until_its_last_holder_leaves()
    {
        await using (ISqlSession first = Open())
        {
            // The first plan of a process also allocates the tables of functions, and may be too large to share.
            await first.ParseAsync("", "select repeat('x', 1)", [], CancellationToken.None);
            await first.ParseAsync("p", $"select {Megabyte}", [], CancellationToken.None);
            await session.ParseAsync("p", $"select {Megabyte}", [], CancellationToken.None);
            Assert.Equal(1, clients.Used / 1_000_000);
        }

        Assert.Equal(1, clients.Used / 1_000_000);
    }

    [Fact]
    public async Task One_cursor_can_take_most_of_the_share()
    {
        await bob.RunAsync("begin; declare c cursor for select repeat('x', 5000) || g from generate_series(1, 1300) g");
        Assert.Equal(13, clients.Used / 1_000_000);
        await bob.RunAsync("commit");
        Assert.Equal(0, clients.Used);
    }

    [Fact]
    public async Task A_cursor_that_may_spill_leaves_half_of_the_share()
    {
        await using var admin = new SqlClient(bench.Session("admin"));
        await admin.RunAsync("alter system reset sql_statement_disk_max");
        await bob.RunAsync("declare c cursor with hold for select repeat('x', 5000) || g from generate_series(1, 2000) g");
        Assert.InRange(clients.Used / 1_000_000, 1, SessionMegabytes / 2);
    }

    [Fact]
    public async Task Functions_discard_their_plans_instead_of_failing()
    {
        string body = $"declare n int := 0; begin {string.Concat(Enumerable.Repeat($"n := n + length({Megabyte} || n % 2);", 42))}";
        await bob.RunAsync($"do $$ {body} end $$");
        Assert.Equal(0, clients.Used);

        await bob.RunAsync($"create function f() returns int language plpgsql as $$ {body} return n; end $$");
        Assert.Equal("(21000042)", await bob.RunAsync("select f()"));
        Assert.InRange(clients.Used / 1_000_000, 1, SessionMegabytes / 4);
        Assert.Equal("(21000042)", await bob.RunAsync("select f()"));
    }

    /// <summary>Repeats a step that keeps about a megabyte, and requires 53200 when the share is full.</summary>
    private static async Task FillAsync(Func<int, Task> step)
    {
        int number = 0;
        DbException refused = await Assert.ThrowsAsync<DbException>(async () =>
        {
            for (; number <= SessionMegabytes; number++)
            {
                await step(number);
            }
        });
        Assert.Equal(SqlStates.OutOfMemory, refused.SqlState);
        Assert.InRange(number, SessionMegabytes - 3, SessionMegabytes);
    }

    private ISqlSession Open() => bench.Engine.OpenSession(new SessionOptions("bob", "postgres"));
}
