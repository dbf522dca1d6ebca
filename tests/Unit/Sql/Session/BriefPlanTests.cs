using Picodata.Sql;
using Picodata.Unit.Golden;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Session;

/// <summary>A statement stays on the thread of its client's socket only if no content of its tables can make it long.</summary>
public sealed class BriefPlanTests
{
    private const string Joined = "select t.n from t join t u on u.id = t.n";

    [Theory]
    [InlineData("select n from t where id = $1 for update", true)]
    [InlineData("select n from t where id = $1 limit 1", true)]
    [InlineData("select n from t where id = $1 limit 1 for update skip locked", true)]
    [InlineData($"{Joined} where t.id = $1", true)]
    [InlineData($"{Joined} left join t v on v.id = u.n where t.id = $1", true)]
    [InlineData("select t.n from t, t u where t.id = $1 and u.id = $2", true)]
    [InlineData("select n from t where n = $1 limit 1", false)]
    [InlineData("select n from t where n = $1 for update", false)]
    [InlineData("select n from t where id = $1 limit (select count(*) from t)", false)]
    [InlineData("select t.n from t join t u on u.n = t.id where t.id = $1", false)]
    [InlineData("select t.n from t join pair on pair.a = t.n where t.id = $1", false)]
    [InlineData($"{Joined} and u.s ~ t.s where t.id = $1", false)]
    [InlineData($"{Joined} join t v on v.id = u.n join t w on w.id = v.n join t x on x.id = w.n where t.id = $1", false)]
    public async Task A_plan_is_brief_when_it_reads_one_row_of_a_few_tables(string sql, bool isBrief)
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using ISqlSession session = bench.Session();
        await new SqlClient(session).RunAsync("""
            create table t (id bigint primary key, n bigint, s text); create index on t (n);
            create table pair (a bigint, b bigint, primary key (a, b));
            insert into t select g, g, 's' from generate_series(1, 1000) g; insert into pair select id, id from t
            """);

        var prepared = (PreparedStatement)await session.ParseAsync("", sql, [], default);

        Assert.Equal(isBrief, prepared.Planned.Plan!.IsBrief);
    }
}
