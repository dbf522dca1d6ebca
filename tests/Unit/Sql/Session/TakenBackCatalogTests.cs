using Picodata.Core;
using Picodata.Sql;
using Picodata.Unit.Golden;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Session;

/// <summary>A change of the catalog that a full disk takes back has no effect, although other sessions have seen it.</summary>
public sealed class TakenBackCatalogTests
{
    private const string Objects = """
        create table t (id serial primary key); insert into t select from generate_series(1, 5); create role ann;
        create function f() returns int language sql as 'select 1'
        """;

    [Theory]
    [InlineData("grant select on t to ann", "select has_table_privilege('ann', 't', 'select')::int", "(0)")]
    [InlineData("create or replace function f() returns int language sql as 'select 2'", "select f()", "(1)")]
    [InlineData("alter sequence t_id_seq increment 1000", "select nextval('t_id_seq')", "(6)")]
    [InlineData("alter sequence t_id_seq restart", "select (nextval('t_id_seq') > 5)::int", "(1)")]
    public async Task The_old_definition_holds_again(string change, string probe, string afterwards)
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using SqlClient admin = new(bench.Session()), other = new(bench.Session());
        await admin.RunAsync(Objects);
        var write = new FailingWrite(bench.Disk);
        Task changing = Task.Run(() => admin.RunAsync(change));
        await write.Began;

        // These calls see the change without waiting until it is durable.
        _ = bench.Engine.State;
        if (change.EndsWith("restart", StringComparison.Ordinal))
        {
            bench.Database.NextSequenceValue(bench.Engine.State.Catalog.AllRelations.OfType<SequenceDef>().Single().SequenceId);
        }

        write.Fail();

        Assert.Equal(SqlStates.DiskFull, (await Assert.ThrowsAsync<DbException>(() => changing)).SqlState);
        Assert.Equal(afterwards, await other.RunAsync(probe));
    }
}
