using Picodata.Core;
using Picodata.Peers;
using Picodata.Sharding;
using Picodata.Sql;
using Picodata.Storage;
using Xunit;

namespace Picodata.Unit.Sql.Spread;

/// <summary>PREPARE TRANSACTION with rows at other replicasets.</summary>
public sealed class PreparedTransactionTests
{
    [Theory]
    [InlineData("update t set a = -a", "select sum(a) from t")]
    [InlineData("delete from t where id > 1", "select count(*) from t")]
    public async Task The_commit_sends_its_rows_in_batches(string write, string check)
    {
        await using SpreadTwins twins = await OpenAsync();
        await twins.RunAsync($"begin; {write}; prepare transaction 'x'");
        twins.Places.Silence = RoundTrip;

        Assert.InRange(await twins.CountCallsAsync("commit prepared 'x'"), 1, 400);

        await twins.RunAsync(check);
    }

    [Fact]
    public async Task An_update_does_not_overtake_the_delete_that_frees_its_key()
    {
        await using SpreadTwins twins = await OpenAsync();
        await twins.RunAsync("create unique index on t (k, a)");
        await twins.RunAsync("begin; delete from t where id = 901");
        await twins.RunAsync(string.Concat(Enumerable.Range(1, 30).Select(k =>
            $"update t set v = '' where id = {k}; delete from t where id = {k + 100}; update t set a = {k + 100} where id = {k + 200};")));
        await twins.RunAsync("prepare transaction 'x'");
        twins.Places.Silence = RoundTrip;

        Assert.Equal("", await twins.RunAsync("commit prepared 'x'"));

        await twins.RunAsync("select * from t order by id");
    }

    [Fact]
    public async Task A_row_that_an_owner_has_lost_leaves_it_prepared()
    {
        await using SpreadTwins twins = await OpenAsync();
        await twins.Spread.RunAsync("begin; update p set code = 0; prepare transaction 'x'");
        Database owner = twins.Places.Owners["owner1"];
        using (Transaction loss = owner.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false))
        {
            Durability.TestTables.Truncate(loss, owner.Schema.Space("p")!.Id);
            loss.Commit();
        }

        string outcome = await SpreadTwins.OutcomeAsync(twins.Spread, "commit prepared 'x'");

        Assert.StartsWith(SqlStates.ObjectNotInPrerequisiteState, outcome, StringComparison.Ordinal);
        Assert.Equal("(1)", await twins.Spread.RunAsync("select count(*) from pg_prepared_xacts"));
    }

    /// <summary>In an asynchronous tier, a failover could otherwise lose a parent or a row that it is going to write.</summary>
    [Fact]
    public async Task It_is_prepared_when_the_replicas_have_the_rows_that_it_has_locked()
    {
        await using SpreadTwins twins = await OpenAsync();
        await Poll.UntilAsync(() => Decisions.StoredIn(twins.Places.Bench.Database).Count == 0, "the decisions of the moves are gone");
        TaskCompletionSource asked = new(), replicated = new();
        twins.Places.Owners["owner1"].SetReplicaWait(_ =>
        {
            asked.TrySetResult();
            return replicated.Task;
        });

        Task<string> prepare = Task.Run(() => twins.Spread.RunAsync("begin; select from p for key share; prepare transaction 'x'"));

        Assert.Same(asked.Task, await Task.WhenAny(asked.Task, prepare));
        replicated.SetResult();
        await prepare;
    }

    [Fact]
    public async Task It_is_counted_for_the_metrics_and_its_claim_outlives_the_engine()
    {
        await using SpreadTwins twins = await OpenAsync();
        await twins.Spread.RunAsync("begin; update p set code = 0; prepare transaction 'x'");
        SqlEngine engine = twins.Places.Bench.Engine;
        Assert.Equal(1, engine.Options.Counters.CountPrepared!());
        LeaseBook book = twins.Places.Coordinator.Leases.Book;
        LeaseBook.OpenClaim claim = book.Open(ClaimKind.Writes, 4000);

        await engine.DisposeAsync();
        claim.Dispose();

        Assert.Contains(claim.Claim, book.StateFor(book.Join("owner1", 1)!, granted: null)!.Claims);
    }

    private static Task RoundTrip(string call) => call == "writes" ? Task.Delay(5) : Task.CompletedTask;

    private static async Task<SpreadTwins> OpenAsync()
    {
        SpreadTwins twins = await SpreadTwins.OpenAsync();
        await twins.RunAsync("alter system set max_prepared_transactions = 1");
        return twins;
    }
}
