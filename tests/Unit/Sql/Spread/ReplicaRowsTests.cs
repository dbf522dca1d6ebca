using Picodata.Peers;
using Picodata.Sharding;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Unit.Golden;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Spread;

/// <summary>
/// The rules of docs/internals/replica-reads.md. The database of owner1 stands for its replica: it gets the home's global rows only when a
/// test or a branch asks for them.
/// </summary>
public sealed class ReplicaRowsTests : IAsyncLifetime
{
    private static readonly int[] AllBuckets = [.. Enumerable.Range(1, 3000)];

    private SpreadPlaces places = null!;
    private SqlClient admin = null!;
    private ReplicaRows replica = null!;

    private Database Rows => places.Owners["owner1"];

    private SpreadTable Table => places.Bench.Engine.SpreadTables.Single();

    public async ValueTask InitializeAsync()
    {
        places = await SpreadPlaces.OpenAsync(3);
        admin = new SqlClient(places.Bench.Session());
        await admin.RunAsync("create table t (id int primary key); insert into t select generate_series(1, 100)");
        await MoveAsync("owner1");
        replica = new ReplicaRows(Rows, "owner1", _ => new ValueTask(places.CopyGlobalAsync("owner1")), TimeProvider.System);
        await replica.SettleAsync();
        Assert.True(await ReadsAsync(replica.Begin()));
    }

    public async ValueTask DisposeAsync()
    {
        await replica.DisposeAsync();
        await admin.DisposeAsync();
        await places.DisposeAsync();
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("option (sql_motion_row_max = 5)", false)]
    public async Task A_query_whose_moved_rows_are_counted_is_left_to_the_primary(string option, bool runs) =>
        Assert.Equal(runs, await RunsAsync($"select id from t where id = 1 {option}"));

    [Fact]
    public async Task A_source_that_has_given_up_its_rows_does_not_go_by_its_old_map()
    {
        IDirectTicket before = replica.Begin();
        await MoveAsync("owner2");
        Assert.False(await ReadsAsync(before));

        await replica.SettleAsync();
        Assert.False(await ReadsAsync(replica.Begin()));
    }

    [Fact]
    public async Task A_target_does_not_go_by_its_new_map_before_it_has_the_rows()
    {
        await MoveAsync("home");
        await replica.SettleAsync();
        var applying = new TaskCompletionSource();
        var isDecided = new TaskCompletionSource();
        places.Silence = call => call == "apply" && isDecided.TrySetResult() ? applying.Task : Task.CompletedTask;
        Task move = MoveAsync("owner1");
        await isDecided.Task.WaitAsync(TimeSpan.FromSeconds(30));

        await places.CopyGlobalAsync("owner1");
        Task settling = replica.SettleAsync();
        bool readsEarly = await ReadsAsync(replica.Begin());
        applying.SetResult();
        await Task.WhenAll(move, settling);

        Assert.False(readsEarly);
        await Poll.UntilAsync(() => ReadsAsync(replica.Begin()));
    }

    [Fact]
    public async Task Rows_that_have_left_and_returned_end_a_statement_that_began_before()
    {
        IDirectTicket before = replica.Begin();
        await MoveAsync("home");
        await MoveAsync("owner1");
        await places.CopyGlobalAsync("owner1");
        Assert.False(await ReadsAsync(before));
    }

    [Fact]
    public async Task The_same_holds_at_the_home()
    {
        await MoveAsync("home");
        await using var atHome = new ReplicaRows(places.Bench.Database, "home", _ => default, TimeProvider.System);
        await atHome.SettleAsync();
        (IDirectTicket first, IDirectTicket second) = (atHome.Begin(), atHome.Begin());
        Assert.True(await ReadsAsync(first, places.Bench.Database));

        await MoveAsync("owner1");
        await MoveAsync("home");
        Assert.False(await ReadsAsync(second, places.Bench.Database));
    }

    [Fact]
    public async Task A_table_that_was_truncated_is_no_longer_read_here()
    {
        await admin.RunAsync("truncate t; insert into t values (1)");
        await places.CopyGlobalAsync("owner1");
        Assert.False(await ReadsAsync(replica.Begin()));
    }

    [Fact]
    public async Task Ordinary_commits_at_several_places_disturb_no_statement()
    {
        IDirectTicket before = replica.Begin();
        await admin.RunAsync("create table g (id int primary key) distributed globally");
        await admin.RunAsync("insert into g values (1); insert into t values (1000)");
        await places.CopyGlobalAsync("owner1");
        Assert.True(await ReadsAsync(before));
    }

    [Fact]
    public async Task A_statement_is_not_run_under_other_definitions_than_it_was_described_by()
    {
        await admin.RunAsync("create view v as select id from t");
        await places.CopyGlobalAsync("owner1");
        Assert.True(await RunsAsync("select * from v where id = 1"));
        Assert.False(await RunsAsync("select * from v where id = 1", afterPlanning: async () =>
        {
            await admin.RunAsync("drop view v; create view v as select id, 'other' as word from t");
            await places.CopyGlobalAsync("owner1");
        }));
    }

    [Fact]
    public async Task A_read_gives_up_when_its_rows_are_not_acknowledged()
    {
        Rows.SetAnswerGate(new ClosedGate());
        Assert.False(await RunsAsync("select * from t where id = 1").WaitAsync(TimeSpan.FromSeconds(30)));
        Rows.SetAnswerGate(null);
        Assert.True(await RunsAsync("select * from t where id = 1"));
    }

    [Fact]
    public void A_replica_admits_no_write() => Assert.False(replica.Begin().Has(Table, writes: true));

    /// <summary>True when a read of bucket 1 may show its result.</summary>
    private async Task<bool> ReadsAsync(IDirectTicket ticket, Database? at = null)
    {
        using Transaction transaction = (at ?? Rows).BeginTransaction(IsolationLevel.ReadCommitted, readOnly: true);
        return ticket.Admits(Table, 1) && await ticket.CommitAsync(transaction) is not null;
    }

    /// <summary>True when the replica answers a statement.</summary>
    private async Task<bool> RunsAsync(string sql, Func<Task>? afterPlanning = null)
    {
        SessionProfile profile = SessionProfile.Of(UserCatalog.Admin, DatabaseDef.FirstOid, "picodata", []);
        RentedSession session = places.Engines["owner1"].Direct.Rent(profile, block: null)!;
        try
        {
            RoundOutcome outcome = await session.RunAsync(new(), new(replica.Begin()), async () =>
            {
                var output = new TextOutput(session.Sql);
                await session.Sql.ParseAsync("", sql, [], default);
                IPortal portal = await session.Sql.BindAsync("", "", [], [], default);
                output.RowDescription(portal.Columns!);
                await (afterPlanning?.Invoke() ?? Task.CompletedTask);
                await session.Sql.ExecuteAsync(portal, 0, output, default);
                await session.Sql.SyncAsync(output, default);
            });
            return outcome.Refusal is null;
        }
        finally
        {
            session.GiveBack();
        }
    }

    private Task MoveAsync(string target) => places.Coordinator.MoveAsync(Table, AllBuckets, target, CancellationToken.None);

    private sealed class ClosedGate : IAnswerGate
    {
        public bool IsOpen => false;

        public ValueTask WaitOpenAsync(CancellationToken cancel) => new(new TaskCompletionSource().Task.WaitAsync(cancel));
    }
}
