using Picodata.Core;
using Picodata.Sql;
using Picodata.Unit.Golden;
using Picodata.Unit.Sql.Execution;
using Xunit;
using static Picodata.Unit.Sql.Transactions.Sessions;

namespace Picodata.Unit.Sql.Transactions;

/// <summary>MERGE, writes in WITH and cursors, where the corpus does not reach: spread tables, other sessions, rights, the extended protocol.</summary>
public sealed class CompoundWriteTests
{
    private const string Merge = "merge into t using generate_series(1, 15) i on k = i ";

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Merge_goes_by_the_rows_that_it_has_waited_for(int replicasets)
    {
        await using Sessions s = await OpenAsync(replicasets);
        await s.A.RunAsync("begin; delete from t where k = 9; update t set v = 0 where k = 8");
        Task merge = await s.BlockAsync(
            s.B, Merge + "when matched and v < 60 then delete when matched then update set k = -k when not matched and i < 13 then insert values (i, 1)");
        await s.A.RunAsync("commit");
        await merge;
        Assert.Equal("MERGE 12", s.B.Tag);
        Assert.Equal("(-7,70) (-6,60) (9,1) (10,1) (11,1) (12,1)", await s.C.RunAsync("select * from t order by k"));
    }

    [Fact]
    public async Task Writes_in_with_and_by_cursors_reach_spread_rows()
    {
        await using Sessions s = await OpenAsync(3);
        await s.A.RunAsync("with u as (update t set v = 0), d as (delete from t where k < 9 returning *) insert into t select k, -v from d");
        await s.A.RunAsync("begin; declare c cursor for select 1 from t order by v");
        for (int i = 0; i < 7; i++)
        {
            await s.A.RunAsync("move c; delete from t where current of c");
        }

        Assert.Equal("(1,-10) (9,0)", await s.A.RunAsync("commit; select * from t order by k"));
    }

    [Fact]
    public async Task Explain_analyze_counts_a_write_in_with()
    {
        await using Sessions s = await OpenAsync(1);
        Assert.Matches("Delete on t .*rows=9 loops=1", await s.A.LinesAsync("explain analyze with d as (delete from t returning k) table d"));
    }

    [Fact]
    public async Task Rights_and_policies_count()
    {
        await using Sessions s = await OpenAsync(1);
        await s.A.RunAsync("create user u; grant select on t to u");
        await using var user = new SqlClient(s.Places.Bench.Session("u"));
        foreach (string sql in (string[])[Merge + "when matched then delete", "with d as (delete from t) select 1", "select (select 1 from t limit 1 for update)"])
        {
            await FailsAsync(user, sql, SqlStates.InsufficientPrivilege);
        }

        await s.A.RunAsync(
            "grant insert, update, delete on t to u; alter table t enable row level security; " +
            "create policy sees on t for select using (k <= 4); create policy writes on t using (k <= 2)");
        string[] refused = ["matched then delete", "matched and k = 3 then update set k = 0", "matched and k = 1 then update set k = 20", "not matched then insert values (i + 20)"];
        foreach (string clause in refused)
        {
            await FailsAsync(user, $"{Merge} when {clause}", SqlStates.InsufficientPrivilege);
        }

        await user.RunAsync(Merge + "when matched and (k = 1 or k > 4) then delete");
        Assert.Equal("MERGE 1", user.Tag);
        Assert.Equal("(2)", await user.RunAsync("with d as (delete from t returning k) table d"));
    }

    [Fact]
    public async Task A_cursor_takes_parameters()
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using ISqlSession session = bench.Session();
        var client = new SqlClient(session);
        await client.RunAsync("begin");
        IPreparedStatement declare = await session.ParseAsync("", "declare c cursor for select generate_series($1::int8, 9)", [], CancellationToken.None);
        Assert.Equal([SqlType.Int8], declare.ParameterTypes);
        await session.ExecuteAsync(await session.BindAsync("", "", [Datum.Int(4)], [], CancellationToken.None), 0, client, CancellationToken.None);
        Assert.Equal("(4) (5)", await client.RunAsync("fetch 2 from c"));
    }
}
