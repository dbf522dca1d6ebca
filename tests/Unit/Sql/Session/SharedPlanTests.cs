using Picodata.Core;
using Picodata.Sql;
using Picodata.Sql.Types;
using Picodata.Unit.Golden;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Session;

/// <summary>A statement keeps the types of its parameters. One that is prepared later with the same text infers its own.</summary>
public sealed class SharedPlanTests
{
    private const string Update = "update t set at = $1 where id = 1";

    [Theory]
    [InlineData("alter table t alter at type timestamptz", true)]
    [InlineData("alter table t alter at type timestamptz", false)]
    [InlineData("set search_path = other", true)]
    [InlineData("set search_path = other", false)]
    public async Task Two_statements_with_one_text_do_not_get_each_others_types(string change, bool isOldFirst)
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        (ISqlSession old, ISqlSession fresh) = (bench.Session(), bench.Session());
        await using SqlClient oldClient = new(old), freshClient = new(fresh);
        await oldClient.RunAsync("""
            create table t (id int primary key, at date); insert into t values (1);
            create schema other; create table other.t (id int primary key, at timestamptz); insert into other.t values (1)
            """);
        await old.ParseAsync("s", Update, [], default);
        await oldClient.RunAsync(change);
        await freshClient.RunAsync(change.StartsWith("set", StringComparison.Ordinal) ? change : "select 1");

        foreach (bool isOld in (bool[])[isOldFirst, !isOldFirst])
        {
            (ISqlSession session, SqlClient client) = isOld ? (old, oldClient) : (fresh, freshClient);
            IPreparedStatement statement = isOld ? old.GetStatement("s") : await fresh.ParseAsync("s", Update, [], default);
            Datum value = TypeCodec.For(statement.ParameterTypes[0]).ParseText("2020-01-01 12:00+09", session.Types);
            await session.ExecuteAsync(await session.BindAsync("", "s", [value], [], default), 0, client, default);
            await session.SyncAsync(client, default);

            Assert.Equal("(t)", await client.RunAsync($"select at = '2020-01-01 {(isOld ? "00" : "03")}:00+00' from t"));
        }
    }
}
