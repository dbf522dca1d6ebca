using Picodata.Core;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Session;

/// <summary>The storage does not keep a deferrable key unique: the checks of the sessions must.</summary>
public sealed class DeferrableKeyTests
{
    [Theory]
    [InlineData("initially immediate", "read committed")]
    [InlineData("initially deferred", "repeatable read")]
    public async Task Of_many_writers_of_a_key_one_succeeds(string when, string isolation)
    {
        const int Keys = 100;
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync($"create table t (id serial primary key, k int unique deferrable {when})");
        await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => Task.Run(WriteAsync)));
        Assert.Equal($"({Keys},{Keys})", await server.RunAsync("select count(*), count(distinct k) from t"));

        async Task WriteAsync()
        {
            await using SqlClient client = server.Connect();
            await client.RunAsync($"set default_transaction_isolation = '{isolation}'");
            for (int key = 0; key < Keys; key++)
            {
                await client.TryAsync($"insert into t (k) values ({key})", SqlStates.UniqueViolation);
            }
        }
    }
}
