using Picodata.Core;
using Picodata.Harness;
using Picodata.Peers;
using Picodata.Sql;
using Picodata.Sql.Functions;
using Picodata.Unit.Golden;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Spread;

/// <summary>A round in a rented session takes effect as a whole or not at all. The ticket here admits everything.</summary>
public sealed class RentedSessionTests : IAsyncLifetime
{
    private const string Add = "update t set n = n + 1 where id = 1";
    private const string Long = "select sum(g) from t, generate_series(1, 9) g where id = 1";

    private static readonly SessionProfile Profile = SessionProfile.Of(UserCatalog.Admin, DatabaseDef.FirstOid, "picodata", []);

    private readonly ManualTime time = new();
    private SpreadPlaces places = null!;
    private SqlClient admin = null!;

    public async ValueTask InitializeAsync()
    {
        places = await SpreadPlaces.OpenAsync(2);
        places.OwnerTime = time;
        admin = new SqlClient(places.Bench.Session());
        await admin.RunAsync("create table t (id int primary key, n int); insert into t values (1, 0)");
        await places.Coordinator.MoveAsync(places.Bench.Engine.SpreadTables.Single(), [.. Enumerable.Range(1, 3000)], "owner1", default);
        await places.CopyGlobalAsync("owner1");

        // The move can still hold the row's lock at the owner, and a round that has waited for a lock ends with another reason.
        await RunAsync("select from t where id = 1 for update", null, new OpenTicket());
    }

    public async ValueTask DisposeAsync()
    {
        await admin.DisposeAsync();
        await places.DisposeAsync();
    }

    [Theory]
    [InlineData($"{Add}; {Add}", true, null, 2)]
    [InlineData(Add, false, HomeReason.Unavailable, 0)]
    [InlineData($"{Add}; commit; {Add}", true, HomeReason.Command, 0)]
    [InlineData($"{Add}; commit; select 1 / 0", true, HomeReason.Command, 0)]
    [InlineData($"{Add}; rollback; set local work_mem = '8MB'", true, null, 0)]
    [InlineData($"{Add}; begin", true, HomeReason.Command, 0)]
    [InlineData($"{Add}; lock table t", true, HomeReason.Command, 0)]
    [InlineData($"{Add}; set work_mem = '8MB'", true, HomeReason.Command, 0)]
    [InlineData($"{Add}; reset all", true, HomeReason.Command, 0)]
    [InlineData($"{Add}; show application_name", true, HomeReason.Command, 0)]
    [InlineData($"{Add}; select pg_backend_pid()", true, HomeReason.Function, 0)]
    [InlineData($"{Add}; select 1 / (n - 1) from t where id = 1", true, HomeReason.Error, 0)]
    public async Task A_round_is_committed_only_at_its_end(string script, bool mayCommit, HomeReason? refusal, int stored)
    {
        Assert.Equal(refusal, (await RunAsync(script, null, new OpenTicket(), mayCommit)).Refusal);

        var output = new TextOutput(places.Bench.Session());
        await RunAsync("select n from t where id = 1", null, new OpenTicket(), output: output);
        Assert.Contains($"\n{stored}\n", output.Take());
    }

    [Theory]
    [InlineData(Long, true)]
    [InlineData($"{Long}; show work_mem", true)]
    [InlineData($"{Long}; {Long}", false)]
    [InlineData($"{Long}; {Add}", false)]
    [InlineData($"{Long}; set local role admin", false)]
    [InlineData($"{Add}; {Long}", false)]
    [InlineData("select g from t, generate_series(1, 9) g where id = 1 for update of t", false)]
    [InlineData($"do 'begin perform from ({Long}) q; end'", false)]
    public async Task Only_a_query_that_is_alone_in_its_round_leaves_the_ticket_sealed(string script, bool isSealed)
    {
        var ticket = new OpenTicket();

        RoundOutcome outcome = await RunAsync(script, null, ticket);

        Assert.Equal((null, isSealed), (outcome.Refusal, ticket.IsSealed));
    }

    [Theory]
    [InlineData("nothing", null)]
    [InlineData("another round", null)]
    [InlineData("the client", HomeReason.Unavailable)]
    [InlineData("the stream", HomeReason.Unavailable)]
    [InlineData("the ticket", HomeReason.TooLong)]
    public async Task A_round_runs_until_something_stops_it_even_between_its_statements(string stopper, HomeReason? refusal)
    {
        RentedSession session = places.Engines["owner1"].Direct.Rent(Profile, null)!;
        var output = new TextOutput(session.Sql);
        var ticket = new OpenTicket { Obstacle = stopper == "the ticket" ? HomeReason.TooLong : null };
        var means = new RoundMeans(ticket, Lost: new CancellationToken(stopper == "the stream"));
        places.Engines["owner1"].Direct.Stops.Add(stopper switch { "the client" => -1, "another round" => -2, _ => 0 });

        RoundOutcome outcome = await session.RunAsync(new() { MayCommit = true, LockTicket = -1 }, means, async () =>
        {
            await session.Sql.ParseAsync("", Add, [], default);
            await session.Sql.ExecuteAsync(await session.Sql.BindAsync("", "", [], [], default), 0, output, default);
            time.Advance(TimeSpan.FromHours(1));
            await session.Sql.ExecuteAsync(await session.Sql.BindAsync("", "", [], [], default), 0, output, default);
            await session.Sql.SyncAsync(output, default);
        });
        session.GiveBack();

        Assert.Equal(refusal, outcome.Refusal);
    }

    /// <summary>Such a call would cut off an answer that has begun to stream.</summary>
    [Fact]
    public async Task No_function_of_a_query_that_may_stream_needs_the_home()
    {
        string[] calls =
        [
            .. from function in FunctionTable.BuiltIn.All
            where function.Kind is FunctionKind.Scalar or FunctionKind.Set && !SessionUse.MayComeFrom(function)
            where function.Volatility != Volatility.Immutable && function.Name != "pg_sleep"
            select $"\"{function.Name}\"({string.Join(", ", function.Parameters.Select(ValueOf))})",
            .. SqlType.All.Where(type => type.Name.StartsWith("reg", StringComparison.Ordinal))
                .SelectMany(type => (string[])[$"(n + 23)::oid::{type.Name}", $"(n + 1259)::oid::{type.Name}::text::{type.Name}"]),
        ];
        var outcomes = new List<(string Call, HomeReason? Refusal)>();
        foreach (string call in calls)
        {
            outcomes.Add((call, (await RunAsync($"select {call} from t where id = 1", null, new OpenTicket())).Refusal));
        }

        Assert.All(outcomes, run => Assert.True(run.Refusal is null or HomeReason.Error, run.Call));
        Assert.InRange(outcomes.Count(run => run.Refusal is null), calls.Length * 2 / 3, calls.Length);

        static string ValueOf(SqlType type) => type.Name switch
        {
            "timestamp" or "timestamptz" or "date" => $"'2020-01-01'::{type.Name}",
            "time" or "timetz" => $"'10:00'::{type.Name}",
            "regconfig" => "'simple'",
            _ => type.Name.StartsWith("any", StringComparison.Ordinal) ? "n" : $"(n + 1)::text::{type.Name}",
        };
    }

    [Fact]
    public async Task A_round_that_is_stopped_just_before_its_end_commits_nothing()
    {
        RentedSession session = places.Engines["owner1"].Direct.Rent(Profile, null)!;

        RoundOutcome outcome = await session.RunAsync(new() { MayCommit = true, LockTicket = -1 }, new(new OpenTicket()), async () =>
        {
            await session.Sql.SimpleQueryAsync(Add, new TextOutput(session.Sql), default);
            places.Engines["owner1"].Direct.Stops.Add(-1);
        });
        session.GiveBack();

        Assert.Equal(HomeReason.Unavailable, outcome.Refusal);
    }

    [Fact]
    public async Task Clients_share_a_prepared_text_under_any_names()
    {
        await using ISqlSession client = places.Bench.Session();
        await client.ParseAsync("own", Add, [], default);
        DirectText text = client.Handover!.TextOf("own")!.Text;
        var statements = new HashSet<IPreparedStatement>();

        foreach (string[] names in (string[][])[["a"], ["b", "c"]])
        {
            RentedSession session = places.Engines["owner1"].Direct.Rent(Profile, null)!;
            var terms = new RoundTerms { Prepared = [.. names.Select(name => (name, text))], MayCommit = true };
            RoundOutcome outcome = await session.RunAsync(terms, new(new OpenTicket()), async () =>
            {
                Assert.All(((string[])["a", "b", "c"]).Except(names), other => Assert.Null(session.Sql.Handover!.TextOf(other)));
                foreach (string name in names)
                {
                    statements.Add(session.Sql.GetStatement(name));
                    IPortal portal = await session.Sql.BindAsync("", name, [], [], default);
                    await session.Sql.ExecuteAsync(portal, 0, new TextOutput(client), default);
                }

                await session.Sql.SyncAsync(new TextOutput(client), default);
            });
            session.GiveBack();
            Assert.Null(outcome.Refusal);
        }

        Assert.Single(statements);
        Assert.Equal("(3)", await admin.RunAsync("select n from t"));
    }

    [Fact]
    public async Task An_engine_that_closes_stops_its_rounds()
    {
        int timers = time.Timers;
        Task<RoundOutcome> sleeping = Task.Run(() => RunAsync("select pg_sleep(1e6) from t where id = 1", null, new OpenTicket()));
        await Poll.UntilAsync(() => time.Timers > timers);

        Task closed = places.Engines["owner1"].Direct.CloseAsync();
        time.Advance(RoundWatch.Interval);

        Assert.Equal(HomeReason.Unavailable, (await sleeping.WaitAsync(TimeSpan.FromMinutes(1))).Refusal);
        await closed;
    }

    [Fact]
    public async Task A_block_carries_its_settings_and_savepoints_from_round_to_round()
    {
        BlockState? block = (await RunAsync("begin read only; savepoint a; set local lock_timeout = 70", null)).Block;
        block = (await RunAsync("savepoint b; savepoint c", block)).Block;
        block = (await RunAsync("release c; set local lock_timeout = 80", block)).Block;

        Assert.True(block!.IsReadOnly);
        Assert.Equal([("a", 0), ("b", 1)], block.Savepoints.Select(savepoint => (savepoint.Name, savepoint.Settings)));
        Assert.Equal(["70", "80"], block.Settings.Select(setting => setting.Value));
        Assert.Equal(BlockEnd.Commit, (await RunAsync("commit", block)).End);
        Assert.Equal(BlockEnd.Rollback, (await RunAsync("rollback; set local lock_timeout = 1; commit", block)).End);
    }

    [Fact]
    public async Task A_rollback_to_a_savepoint_leaves_the_parts_and_settings_that_the_block_had_then()
    {
        BlockPart[] first = [new("a", 1, false)], later = [new("a", 3, true), new("b", 1, true)];
        BlockState begun = (await RunAsync("begin; set local lock_timeout = 60", null)).Block! with { Parts = first };
        BlockState block = (await RunAsync("set local lock_timeout = 70; savepoint a; set local lock_timeout = 80", begun)).Block!;
        block = block with { Parts = later, IsFailed = true };

        BlockState after = (await RunAsync("rollback to a", block)).Block!;

        Assert.Equal(first, after.Parts);
        Assert.Equal((false, "70"), (after.IsFailed, after.Settings.Single().Value));
        Assert.Equal(BlockEnd.Rollback, (await RunAsync("commit", block)).End);
        Assert.Equal(HomeReason.Command, (await RunAsync("rollback to a; commit", block)).Refusal);
        Assert.Equal(HomeReason.Command, (await RunAsync($"rollback to a; {Add}", block, new OpenTicket())).Refusal);
    }

    [Fact]
    public async Task A_block_carries_the_modes_that_are_set_before_its_first_query()
    {
        BlockState? block = (await RunAsync("begin", null)).Block;
        block = (await RunAsync("set transaction isolation level repeatable read", block)).Block;
        block = (await RunAsync("set transaction read only", block)).Block;

        Assert.Equal(("repeatable read", true), (block!.Isolation, block.IsReadOnly));
        BlockState used = block with { Parts = [new("a", 1, false)] };
        Assert.Equal(HomeReason.Command, (await RunAsync("set transaction read write", used)).Refusal);
    }

    [Theory]
    [InlineData("savepoint a; set transaction read only")]
    [InlineData("set transaction isolation level serializable")]
    [InlineData("set transaction deferrable")]
    [InlineData("commit and chain")]
    [InlineData("commit; begin isolation level serializable")]
    [InlineData("set local direct_statements = off")]
    [InlineData("select n from t where id = 1")]
    public async Task What_a_block_cannot_carry_is_left_to_the_home(string script)
    {
        BlockState? block = (await RunAsync("begin", null)).Block;

        Assert.Equal(HomeReason.Command, (await RunAsync(script, block)).Refusal);

        var output = new TextOutput(places.Bench.Session());
        await RunAsync("show lock_timeout", block, output: output);
        Assert.Contains("\n0\n", output.Take());
    }

    private async Task<RoundOutcome> RunAsync(
        string script, BlockState? block, IDirectTicket? ticket = null, bool mayCommit = true, TextOutput? output = null)
    {
        RentedSession session = places.Engines["owner1"].Direct.Rent(Profile, block)!;
        try
        {
            return await session.RunAsync(
                new() { MayCommit = mayCommit }, new(ticket),
                () => session.Sql.SimpleQueryAsync(script, output ?? new(session.Sql), default));
        }
        finally
        {
            session.GiveBack();
        }
    }
}
