using Picodata.Core;
using Picodata.Peers;
using Picodata.Sql;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Spread;

/// <summary>What an exchange promises beyond the right rows: when the home's plan runs instead, and that it ends and leaves nothing behind.</summary>
public sealed class ExchangeTests : IAsyncLifetime
{
    private const string Join = "select count(*), sum(a.id) from a join b on a.k = b.k", Answer = "(600,180300)";

    private const string AtHome = "At home: the places could not exchange rows";

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private SpreadPlaces places = null!;
    private SqlClient client = null!;

    public async ValueTask InitializeAsync()
    {
        places = await SpreadPlaces.OpenAsync(3, TimeProvider.System, leastExchanged: 1000);
        client = new SqlClient(places.Bench.Session());
        await FillAsync(places, client);
    }

    public async ValueTask DisposeAsync()
    {
        await client.DisposeAsync();
        await places.DisposeAsync();
    }

    [Fact]
    public async Task Explain_tells_what_is_sent_and_one_row_of_each_place_comes_home()
    {
        string plan = await AnalyzeAsync(Join);
        Assert.Contains("Exchange rows between the places", plan);
        Assert.Matches(@"Send by hash as brought.x0 \(actual time=\S+ rows=600 loops=1\)", plan);
        Assert.Matches(@"Hash Key: c\d\s+Sent: bytes=\d+", plan);
        Assert.Matches(@"home: rows=1 .*\s+owner1: rows=1 .*\s+owner2: rows=1 ", plan);
        Assert.Contains("Hash Join", await client.LinesAsync("explain (raw) " + Join));
        Assert.Matches(@"motion \[policy: segment\]\s+scan a\s+motion \[policy: segment\]\s+scan b", await client.LinesAsync("explain " + Join));
    }

    [Theory]
    [InlineData("select count(*) from a join b on a.k = b.k where a.id < 100 and b.id < 100")]
    [InlineData("select a.id from a left join b on a.k = b.k left join b c on c.k = a.k limit 3")]
    [InlineData("select count(*) from a join b on a.id = b.id")]
    [InlineData("select s, count(*) from a group by s order by 2 limit 1")]
    public async Task Nothing_is_exchanged_where_it_does_not_pay(string sql) => Assert.DoesNotContain("Exchange", await AnalyzeAsync(sql));

    [Fact]
    public async Task A_key_is_not_computed_for_rows_that_an_earlier_join_excludes()
    {
        await client.RunAsync("create table ok (id int primary key); insert into ok select generate_series(2, 600)");
        await places.SpreadAsync();
        await client.RunAsync("select count(*) from ok");
        const string Query = "select count(*) from a join ok on ok.id = a.id join b on b.k = a.k + 0 / (a.id - 1)";

        Assert.Equal("(599)", await client.RunAsync(Query));
        Assert.Contains("Send by hash", await AnalyzeAsync(Query));
    }

    /// <summary>Every primary coordinates exchanges, and the outboxes of all wait at the same places.</summary>
    [Fact]
    public async Task An_exchange_does_not_meet_the_outboxes_of_another_coordinator()
    {
        Outboxes own = places.Bench.Engine.Outboxes, other = places.Engines["owner1"].Outboxes;
        Assert.True(Math.Abs(own.NextId() - other.NextId()) > uint.MaxValue);

        long taken = own.NextId() + 1;
        using var foreign = new Outbox(1, new StatementMemory(0));
        Assert.True(other.TryAdd(taken, foreign));

        Assert.Contains(AtHome, await AnalyzeAsync(Join));
        Assert.Same(foreign, other.Find(taken));
    }

    [Fact]
    public async Task A_transaction_keeps_its_view()
    {
        await using var other = new SqlClient(places.Bench.Session());
        await client.RunAsync("begin isolation level repeatable read");
        Assert.Equal(Answer, await client.RunAsync(Join));
        await other.RunAsync("delete from b where id % 2 = 0");
        Assert.Equal(Answer, await client.RunAsync(Join));
        Assert.Equal("(300,90300)", await other.RunAsync(Join));
    }

    [Fact]
    public async Task The_home_joins_while_a_member_is_older_or_the_maps_differ()
    {
        places.AreMembersCurrent = false;
        Assert.Contains(AtHome, await AnalyzeAsync(Join));
        Assert.Equal(Answer, await client.RunAsync(Join));
        places.AreMembersCurrent = true;
        Assert.DoesNotContain(AtHome, await AnalyzeAsync(Join));
        await places.Coordinator.MoveAsync(places.Bench.Engine.SpreadTables[0], [.. Enumerable.Range(1, 500)], "owner1", CancellationToken.None);
        Assert.Contains(AtHome, await AnalyzeAsync(Join));
        Assert.Equal(Answer, await client.RunAsync(Join));
    }

    [Fact]
    public async Task No_exchange_is_planned_while_the_catalog_has_an_older_member()
    {
        await using SpreadPlaces mixed = await SpreadPlaces.OpenAsync(2, leastExchanged: 1000, version: "0.1.0");
        await using var session = new SqlClient(mixed.Bench.Session());
        await FillAsync(mixed, session);
        string plan = await session.LinesAsync("explain (costs off) " + Join);
        Assert.Contains("Places: all", plan);
        Assert.DoesNotContain("Exchange", plan);
    }

    [Fact]
    public async Task The_home_streams_rows_that_are_too_large_for_an_outbox()
    {
        const string wide = "select count(*), sum(length(a.s) + b.k - a.k) from a left join b on a.k = b.k";
        await client.RunAsync("update a set s = repeat('x', 8000)");
        Assert.DoesNotContain(AtHome, await AnalyzeAsync(wide));
        await client.RunAsync("alter system set sql_statement_memory_max = 1048576");
        Assert.Contains(AtHome, await AnalyzeAsync(wide));
        Assert.Equal("(600,4800000)", await client.RunAsync(wide));
        await UntilNothingIsHeldAsync();
    }

    [Theory]
    [InlineData(100, false)]
    [InlineData(599, false)]
    [InlineData(600, true)]
    public async Task No_exchange_moves_more_rows_than_were_allowed(int most, bool isEnough)
    {
        Assert.Equal(isEnough ? Answer : null, await client.TryAsync($"{Join} option (sql_motion_row_max = {most})", SqlStates.ProgramLimitExceeded));
        await UntilNothingIsHeldAsync();
    }

    /// <summary>Row 7 fails at one place, while it is sent, when it was received, or when it is written.</summary>
    [Theory]
    [InlineData("select count(*) from a join b on a.k = b.k + 0 * (1 / (b.id - 7))")]
    [InlineData("select sum(1 / (a.id - 7) + b.id) from a join b on a.k = b.k")]
    [InlineData("update a set k = 1 / (a.id - 7) from b where a.k = b.k")]
    [InlineData("update a set id = a.id + 0 * (1 / (a.id - 7)) from b where a.k = b.k")]
    public async Task An_error_at_one_place_is_the_statements(string sql)
    {
        Assert.Contains("Send by hash", await client.LinesAsync("explain (costs off) " + sql));
        await client.RunAsync("begin; savepoint s");
        Assert.Equal(SqlStates.DivisionByZero, (await Assert.ThrowsAsync<DbException>(() => client.RunAsync(sql))).SqlState);
        await UntilNothingIsHeldAsync();
        await client.RunAsync("rollback to s");
        Assert.Equal(Answer, await client.RunAsync(Join));
    }

    [Fact]
    public async Task Outboxes_go_when_no_more_rows_are_wanted()
    {
        await client.RunAsync("insert into a select i, i % 700, 'x' from generate_series(601, 3000) i");
        await client.RunAsync("begin");
        const string first = "select count(n) from (select count(distinct id) n from a group by k % 90 limit 1) few";
        Assert.Contains("Send by hash", await AnalyzeAsync(first));
        Assert.Equal("(1)", await client.RunAsync(first));
        await UntilNothingIsHeldAsync();
    }

    [Fact]
    public async Task Outboxes_are_counted_and_go_when_the_client_does()
    {
        const string groups = "select k % 90, string_agg(s, '' order by id) from a group by 1";
        await client.RunAsync("insert into a select i, i, repeat('x', 1000) from generate_series(601, 3000) i");
        Assert.Contains("Send by hash", await AnalyzeAsync(groups));
        var asked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        places.BeforeSending = cancel =>
        {
            asked.TrySetResult();
            return Task.Delay(Patience, cancel);
        };
        Task<string> running = Task.Run(() => client.RunAsync(groups));
        await asked.Task.WaitAsync(Patience, TestContext.Current.CancellationToken);
        Assert.InRange(places.ExchangeBytes, 2_000_000, long.MaxValue);
        client.Abandon();
        await Assert.ThrowsAsync<DbException>(() => running.WaitAsync(TimeSpan.FromSeconds(3), TestContext.Current.CancellationToken));
        await UntilNothingIsHeldAsync();
    }

    /// <summary>Every place waits for rows of another one that do not come.</summary>
    [Theory]
    [InlineData(SqlStates.QueryCanceled)]
    [InlineData(SqlStates.ConnectionFailure)]
    public async Task A_cancel_or_a_lost_owner_ends_places_that_wait_for_rows(string expected)
    {
        var silence = new TaskCompletionSource();
        using var asked = new SemaphoreSlim(0);
        places.BeforeSending = cancel =>
        {
            asked.Release();
            return silence.Task.WaitAsync(cancel);
        };
        Task<string> running = Task.Run(() => client.RunAsync(Join));
        for (int streams = 0; streams < 6; streams++)
        {
            Assert.True(await asked.WaitAsync(Patience, TestContext.Current.CancellationToken));
        }

        Assert.Equal(6, places.Outboxes);
        if (expected == SqlStates.QueryCanceled)
        {
            client.Cancel();
        }
        else
        {
            places.Network.Stop("owner1");
        }

        DbException failure = await Assert.ThrowsAsync<DbException>(() => running.WaitAsync(TimeSpan.FromSeconds(3), TestContext.Current.CancellationToken));
        Assert.Equal(expected, failure.SqlState);
        Assert.Contains(expected == SqlStates.QueryCanceled ? "canceling" : "replicaset owner1 cannot be reached", failure.Message);
        await UntilNothingIsHeldAsync();
        silence.SetResult();
    }

    private static async Task FillAsync(SpreadPlaces places, SqlClient client)
    {
        await client.RunAsync("""
            create table a (id int primary key, k int, s text); insert into a select i, 1000 + i, 'x' from generate_series(1, 600) i;
            create table b (id int primary key, k int); insert into b select i, 1601 - i from generate_series(1, 600) i
            """);
        await places.SpreadAsync();
        await client.RunAsync("select count(*) from a; select count(*) from b"); // estimates go by the map that was read last
    }

    private Task<string> AnalyzeAsync(string sql) => client.LinesAsync("explain (analyze, costs off) " + sql);

    /// <summary>Owners release what they hold a moment behind the statement's end.</summary>
    private async Task UntilNothingIsHeldAsync()
    {
        await places.UntilComputingAsync(0).WaitAsync(Patience);
        await Poll.UntilAsync(
            () => places is { Outboxes: 0, ExchangeBytes: 0 },
            seconds: Patience.TotalSeconds,
            detail: () => $"{places.Outboxes} outboxes and {places.ExchangeBytes} bytes are left");
    }
}
