using System.Text;
using Picodata.Core;
using Picodata.Peers;
using Picodata.PgWire;
using Picodata.Sql;
using Picodata.Unit.PgWire;
using Picodata.Unit.Sql.Execution;
using Picodata.Unit.Sql.Session;
using Xunit;

namespace Picodata.Unit.Sql.Spread;

/// <summary>An owner answers with an error, or lets a function catch it, only when the home would have raised it too.</summary>
public sealed class RentedRoundTests : IAsyncLifetime
{
    private static readonly SessionProfile Profile = SessionProfile.Of(UserCatalog.Admin, DatabaseDef.FirstOid, "picodata", []);

    private SpreadPlaces places = null!;

    public async ValueTask InitializeAsync()
    {
        places = await SpreadPlaces.OpenAsync(2);
        await using var admin = new SqlClient(places.Bench.Session());
        await admin.RunAsync(
            """
            create table t (id int primary key, n int); insert into t values (1, 0);
            create table g (id int primary key) distributed globally;
            create table child (id int primary key references t, g int references g)
            """);
        foreach (SpreadTable table in places.Bench.Engine.SpreadTables)
        {
            await places.Coordinator.MoveAsync(table, [.. Enumerable.Range(1, 3000)], "owner1", default);
        }

        // The owner commits its part of a move later.
        await Poll.UntilAsync(() => places.Owners["owner1"].PreparedTransactions().Count == 0, "the moves end");
        await places.CopyGlobalAsync("owner1");
    }

    public ValueTask DisposeAsync() => places.DisposeAsync();

    [Theory]
    [InlineData("insert into t values (1, 5)", "23505")]
    [InlineData("select 1 / n from t where id = 1", "22012")]
    [InlineData("do $$ begin raise exception 'no'; end $$", "P0001")]
    [InlineData("do $$ begin raise out_of_memory; end $$", "53200")]
    [InlineData("do $$ begin raise serialization_failure; end $$", "40001")]
    public async Task An_error_of_data_is_answered_while_the_ticket_holds(string sql, string state)
    {
        Assert.Contains($"\0C{state}\0", Encoding.UTF8.GetString((await RunAsync(sql, new OpenTicket())).Answer!));
        Assert.Equal(HomeReason.Unavailable, (await RunAsync(sql, new OpenTicket { Holds = false })).Refusal);
    }

    [Theory]
    [InlineData("select absent from t where id = 1")]
    [InlineData("do $$ begin perform repeat('x', 2000000000); end $$")]
    [InlineData("do $$ begin perform repeat('x', 2000000000); exception when others then null; end $$")]
    [InlineData("select now() at time zone ('Nowhere/' || n) from t where id = 1")]
    [InlineData("update t set n = 1 where id = 1; commit; set local work_mem = 'much'")]
    public async Task Other_errors_are_left_to_the_home(string sql) => Assert.Null((await RunAsync(sql, new OpenTicket())).Answer);

    [Theory]
    [InlineData("t", "insert into child values (2, null)")]
    [InlineData("g", "insert into child values (1, 1)")]
    public async Task A_parent_is_not_missing_while_a_commit_of_its_table_is_on_its_way(string parent, string insert)
    {
        uint space = places.Bench.Engine.State.Catalog.Relations.OfType<TableDef>().Single(table => table.Name == parent).SpaceId;
        string handled = $"do $$ begin {insert}; exception when foreign_key_violation then null; end $$";
        foreach (string sql in (string[])[insert, handled])
        {
            Assert.Null((await RunAsync(sql, new OpenTicket())).Refusal);
            Assert.Equal(HomeReason.Unavailable, (await RunAsync(sql, new OpenTicket { Changing = space })).Refusal);
        }
    }

    [Theory]
    [InlineData("insert into t values (2, 0)")]
    [InlineData("do $$ begin insert into t values (2, 0); exception when unique_violation then null; end $$")]
    [InlineData("do $$ begin update t set n = 1 / (n - 7) where id = 1; exception when division_by_zero then null; end $$",
        "update t set n = 7 where id = 1")]
    public async Task An_error_is_not_reported_or_caught_before_its_cause_is_durable(
        string sql, string cause = "insert into t values (2, 0)")
    {
        // Nothing of the set-up is left to be written after this, so the fault hits the cause below.
        Assert.NotNull((await RunAsync("insert into t values (3, 0)", new OpenTicket())).Answer);
        var write = new FailingWrite(places.OwnerDisks["owner1"]);
        Task first = Task.Run(() => RunAsync(cause, new OpenTicket()));
        await write.Began;

        Task<DirectReply> second = RunAsync(sql, new OpenTicket());
        bool isEarly = await Poll.TryUntilAsync(() => second.IsCompleted, 0.3);
        write.Fail();

        await Assert.ThrowsAsync<DbException>(() => first);
        await Task.WhenAny(second);
        Assert.False(isEarly && (await second).Answer is not null);
    }

    [Theory]
    [InlineData(true, "owner2")]
    [InlineData(false, null)]
    public async Task A_round_without_a_key_is_sent_to_the_owner_of_its_first_rows_once(bool mayTravel, string? owner)
    {
        const string sql = "do $$ begin perform from t where id = 1; exception when others then null; end $$";

        DirectReply reply = await RunAsync(sql, new OpenTicket { Other = "owner2" }, mayTravel);

        Assert.Equal((null, owner), (reply.Answer, reply.Owner));
    }

    private async Task<DirectReply> RunAsync(string sql, OpenTicket ticket, bool mayTravel = false)
    {
        RentedSession session = places.Engines["owner1"].Direct.Rent(Profile, null)!;
        RentedRound round = RentedRound.Of(session);
        try
        {
            var request = new DirectRequest(Profile, new Frames().Query(sql).ToArray(), null) { MayCommit = true, MayTravel = mayTravel };
            return round.ReplyTo(await round.RunAsync(request, new(ticket)));
        }
        finally
        {
            round.End();
            session.GiveBack();
        }
    }
}
