using Picodata.Core;
using Picodata.Sql;
using Picodata.Unit.Golden;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Session;

public sealed class LastValueTests
{
    [Fact]
    public async Task A_row_id_is_never_the_last_value()
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        ISqlSession session = bench.Session();
        await using var client = new SqlClient(session);
        await client.RunAsync("CREATE SEQUENCE s START 500; CREATE TABLE log (k int); INSERT INTO log VALUES (1)");
        Assert.Null(await client.TryAsync("SELECT lastval()", SqlStates.ObjectNotInPrerequisiteState));

        await client.RunAsync("INSERT INTO log VALUES (nextval('s'))");
        Assert.Equal("(500)", await client.RunAsync("SELECT lastval()"));

        // A direct statement has drawn both values at another instance.
        session.Handover!.NoteDraws([(OidOf("s"), 700), (OidOf("log__rowid_seq"), 9)], []);
        Assert.Equal("(700)", await client.RunAsync("SELECT lastval()"));

        uint OidOf(string name) => bench.Engine.State.Catalog.AllRelations.Single(relation => relation.Name == name).Oid;
    }
}
