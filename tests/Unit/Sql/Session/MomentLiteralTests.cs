using Picodata.Harness;
using Picodata.Sql;
using Picodata.Unit.Golden;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Session;

/// <summary>The texts 'now' and 'today' stand for the start of their own transaction.</summary>
public sealed class MomentLiteralTests
{
    [Theory]
    [InlineData("update t set at = 'now' where id = 1")]
    [InlineData("update t set at = 'today'::timestamptz where id = 1")]
    public async Task A_repeated_statement_gets_the_time_anew(string update)
    {
        var time = new ManualTime();
        await using SqlBench bench = await SqlBench.OpenAsync(clock: time);
        ISqlSession session = bench.Session();
        await using SqlClient client = new(session);
        await client.RunAsync("create table t (id int primary key, at timestamptz); insert into t values (1)");
        foreach (bool isSimple in (bool[])[true, true, false, false])
        {
            time.Advance(TimeSpan.FromDays(1));

            await (isSimple ? client.RunAsync(update) : RunExtendedAsync());

            Assert.Equal("(t)", await client.RunAsync("select at = now() from t"));
        }

        async Task RunExtendedAsync()
        {
            await session.ParseAsync("", update, [], default);
            await session.ExecuteAsync(await session.BindAsync("", "", [], [], default), 0, client, default);
            await session.SyncAsync(client, default);
        }
    }

    [Fact]
    public async Task Parameters_are_read_with_the_present_time_or_that_of_their_block()
    {
        var time = new ManualTime();
        await using SqlBench bench = await SqlBench.OpenAsync(clock: time);
        ISqlSession session = bench.Session();
        await using SqlClient client = new(session);
        await client.RunAsync("begin");
        long began = session.Types.TransactionTimestamp;

        time.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal(began, session.Types.TransactionTimestamp);
        await client.RunAsync("commit");
        Assert.Equal(began + 1_000_000, session.Types.TransactionTimestamp);
    }
}
