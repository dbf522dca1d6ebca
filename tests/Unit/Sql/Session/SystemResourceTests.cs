using Picodata.Core;
using Picodata.Peers;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Session;

/// <summary>Statements cannot use up the threads, stacks, heap or file descriptors of the process.</summary>
public sealed class SystemResourceTests
{
    private const string Recursion = """
        create user bob; create table t (id int primary key); insert into t values (1); grant all on t to bob;
        create function r(n int) returns int language plpgsql as $$ begin begin begin begin begin begin begin begin
            if n = 0 then perform from t for update; return 0; end if; return 1 + r(n - 1);
        end; end; end; end; end; end; end; end $$
        """;

    [Fact]
    public async Task A_statement_without_a_thread_fails_and_admin_still_works()
    {
        await using SqlServer server = await SqlServer.StartAsync(adjust: options => options with { MostThreads = 1 });
        await server.RunAsync(Recursion);
        await using SqlClient admin = server.LogIn("admin"), first = server.LogIn("bob"), second = server.LogIn("bob");
        await admin.RunAsync("begin; select from t for update");
        Task<string> waiting = first.RunAsync("select r(1)");
        await server.UntilBlockedAsync(first);

        Assert.Null(await second.TryAsync("select r(1)", SqlStates.InsufficientResources));
        Assert.Equal("(1)", await second.RunAsync("table t"));
        Assert.Equal("(2)", await admin.RunAsync("select r(2); commit"));
        Assert.Equal("(1)", await waiting);
        Assert.Equal("(3)", await second.RunAsync("select r(3)"));
    }

    [Fact]
    public async Task A_large_transaction_commits_while_all_threads_wait_for_its_locks()
    {
        await using SqlServer server = await SqlServer.StartAsync(adjust: options => options with { MostThreads = 1 });
        await server.RunAsync(Recursion);
        await using SqlClient holder = server.LogIn("bob"), waiter = server.LogIn("bob");
        await holder.RunAsync("begin; select from t for update; insert into t select generate_series(2, 200)");
        Task<string> waiting = waiter.RunAsync("select r(1)");
        await server.UntilBlockedAsync(waiter);
        while (((Picodata.Sql.SqlEngine)server.Engine).Seats.TryTake())
        {
        }

        await holder.RunAsync("commit");
        Assert.Equal("(1)", await waiting);
        Assert.Equal("(200)", await holder.RunAsync("select count(*) from t"));
    }

    [Fact]
    public async Task Fragments_leave_threads_of_the_pool_for_heartbeats()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        using var running = new CountdownEvent(40);
        bool IsOnPool()
        {
            running.Signal();
            running.Wait();
            return Thread.CurrentThread.IsThreadPoolThread;
        }

        var engine = (Picodata.Sql.SqlEngine)server.Engine;

        // Statements have taken all seats but one.
        while (engine.Seats.TryTake())
        {
        }

        engine.Seats.Leave();
        Picodata.Sql.IFragments fragments = engine;
        Assert.Single(await Task.WhenAll(Enumerable.Range(0, 40).Select(_ => fragments.ComputeAsync(IsOnPool).AsTask())), true);
    }

    [Fact]
    public async Task A_deep_stack_counts_while_it_is_used()
    {
        var clients = new MemoryShare("all clients", 64 << 20);
        await using SqlServer server = await SqlServer.StartAsync(adjust: options => options with { ClientMemory = clients });
        await server.RunAsync(Recursion);
        await using SqlClient admin = server.Connect(), bob = server.LogIn("bob");
        await bob.RunAsync("select r(1)");
        long before = clients.Used;
        await admin.RunAsync("begin; select from t for update");
        Task<string> waiting = bob.RunAsync("select r(900)");
        await server.UntilBlockedAsync(bob);
        Assert.InRange(clients.Used - before, 512 << 10, 8 << 20);

        await admin.RunAsync("commit");
        Assert.Equal("(900)", await waiting);
        await Poll.UntilAsync(() => clients.Used == before, "the stack is given back");

        clients.Take(clients.Room - (256 << 10));
        DbException refused = await Assert.ThrowsAsync<DbException>(() => bob.RunAsync("select r(900)"));
        Assert.Equal(SqlStates.OutOfMemory, refused.SqlState);
        Assert.Contains("less deeply", refused.Hint);
        Assert.Equal("(2)", await bob.RunAsync("select r(2)"));
    }

    [Theory]
    [InlineData("release first")]
    [InlineData("rollback to first")]
    [InlineData("commit")]
    [InlineData("rollback")]
    [InlineData(null)]
    public async Task Savepoints_count_until_they_end(string? end)
    {
        var clients = new MemoryShare("all clients", 64 << 20);
        await using SqlServer server = await SqlServer.StartAsync(adjust: options => options with { ClientMemory = clients });
        await using SqlClient client = server.LogIn("admin");
        await client.RunAsync($"begin; savepoint first; {string.Concat(Enumerable.Repeat("savepoint a;", 1000))}");
        Assert.InRange(clients.Used, 150_000, 300_000);
        await (end is null ? client.DisposeAsync().AsTask() : client.RunAsync(end));
        Assert.Equal(0, clients.Used);
    }

    [Fact]
    public async Task With_a_full_heap_only_small_transactions_run()
    {
        var guard = new SwitchedGuard();
        await using SqlServer server =
            await SqlServer.StartAsync(adjust: options => options with { ClientMemory = new("all clients", 64 << 20) { Guard = guard } });
        await using SqlClient client = server.LogIn("admin");
        await client.RunAsync("create table t (id int primary key)");
        await client.RunAsync("insert into t values (0)");
        await client.RunAsync("insert into t values (1)");
        guard.HasRoom = false;
        for (int id = 2; id < 500; id++)
        {
            await client.RunAsync($"insert into t values ({id})");
        }

        Assert.Null(await client.TryAsync("select length(repeat('x', 100000))", SqlStates.OutOfMemory));
        await client.RunAsync("begin");
        await Assert.ThrowsAsync<DbException>(async () =>
        {
            for (int id = 500; id < 3000; id++)
            {
                await client.RunAsync($"insert into t values ({id})");
            }
        });
        await client.RunAsync("rollback");
        Assert.Equal("(500)", await server.RunAsync("select count(*) from t"));
    }

    [Theory]
    [InlineData("rollback", "ROLLBACK")]
    [InlineData("close all", "CLOSE CURSOR ALL")]
    [InlineData("deallocate all", "DEALLOCATE ALL")]
    [InlineData("discard plans", "DISCARD PLANS")]
    [InlineData("unlisten *", "UNLISTEN")]
    [InlineData("reset all", "RESET")]
    public async Task A_large_block_can_free_memory_while_the_heap_is_full(string command, string tag)
    {
        var guard = new SwitchedGuard();
        await using SqlServer server =
            await SqlServer.StartAsync(adjust: options => options with { ClientMemory = new("all clients", 64 << 20) { Guard = guard } });
        await using SqlClient client = server.LogIn("admin");
        await client.RunAsync("begin");
        await client.RunAsync(command);
        await client.RunAsync("rollback");
        await client.RunAsync("begin; select length(repeat('x', g)) from generate_series(100000, 100000) g");
        guard.HasRoom = false;
        await client.RunAsync(command);
        Assert.Equal(tag, client.Tag);
    }

    [Fact]
    public async Task A_statement_does_not_spill_into_the_last_file_descriptors()
    {
        bool mayOpen = false;
        await using SqlServer server = await SqlServer.StartAsync(adjust: options => options with { MayOpenFile = () => mayOpen });
        await server.RunAsync("alter system set sql_statement_memory_max = 2000000");
        await using SqlClient client = server.Connect();
        const string sort = "select g from generate_series(1, 50000) g order by -g offset 49999";
        Assert.Null(await client.TryAsync(sort, SqlStates.InsufficientResources));
        mayOpen = true;
        Assert.Equal("(1)", await client.RunAsync(sort));
    }

    private sealed class SwitchedGuard : IMemoryGuard
    {
        public bool HasRoom { get; set; } = true;

        public void Expect(long bytes)
        {
        }

        public bool Admit(long bytes) => HasRoom;
    }
}
