using Picodata.Peers;
using Xunit;

namespace Picodata.Unit.Sql.Transactions;

/// <summary><c>pg_blocking_pids</c> names the sessions that a session waits for.</summary>
public sealed class BlockingPidsTests
{
    [Theory]
    [InlineData(1, "update t set v = 0", "update t set v = 1 where k = 5")]
    [InlineData(3, "update t set v = 0", "update t set v = 1 where k = 5")]
    [InlineData(3, "lock table t", "select count(*) from t")]
    [InlineData(1, "select pg_advisory_xact_lock(7)", "select pg_advisory_xact_lock(7)")]
    public async Task The_holder_is_named_until_it_ends(int replicasets, string holding, string waiting)
    {
        await using Sessions sessions = await Sessions.OpenAsync(replicasets);
        if (replicasets > 1)
        {
            await sessions.MoveAsync(5, "owner1");
        }

        string holder = await sessions.A.LinesAsync("select pg_backend_pid()");
        string question = $"select pg_blocking_pids({await sessions.B.LinesAsync("select pg_backend_pid()")})::text";
        await sessions.A.RunAsync($"begin; {holding}");
        Task<string> blocked = Task.Run(() => sessions.B.RunAsync(waiting));
        await Poll.UntilAsync(async () => await sessions.C.LinesAsync(question) != "{}" || blocked.IsCompleted, pauseMs: 1);
        Assert.False(blocked.IsCompleted, $"did not wait: {waiting}");

        Assert.Equal($"{{{holder}}}", await sessions.C.LinesAsync(question));
        Assert.Equal("{}", await sessions.C.LinesAsync($"select pg_blocking_pids({holder})::text"));
        await sessions.A.RunAsync("commit");
        await blocked;
        Assert.Equal("{}", await sessions.C.LinesAsync(question));
    }

    [Fact]
    public async Task A_prepared_transaction_is_named_as_0()
    {
        await using Sessions sessions = await Sessions.OpenAsync(1);
        string waiter = await sessions.B.LinesAsync("select pg_backend_pid()");
        await sessions.A.RunAsync("alter system set max_prepared_transactions = 1");
        await sessions.A.RunAsync("begin; update t set v = 0; prepare transaction 'forgotten'");
        Task<string> blocked = await sessions.BlockAsync(sessions.B, "delete from t");
        Assert.Equal("{0}", await sessions.C.LinesAsync($"select pg_blocking_pids({waiter})::text"));
        await sessions.A.RunAsync("rollback prepared 'forgotten'");
        await blocked;
    }
}
