using System.Globalization;
using Picodata.Core;
using Picodata.Server;
using Picodata.Storage;
using Picodata.Storage.Files;
using Picodata.Unit.Golden;
using Picodata.Unit.Sql.Spread;
using Xunit;

namespace Picodata.Unit.Server;

/// <summary>Stored tuples reach the owners of their buckets as they are, and only admin can send them.</summary>
public sealed class StoredRowTests
{
    private const int Rows = 3000;

    [Fact]
    public async Task Rows_go_to_their_owners_and_an_existing_key_is_refused()
    {
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(3);
        using PgClient client = await places.Bench.ConnectAsync();
        await client.QueryAsync("CREATE TABLE t (id int PRIMARY KEY, v int CHECK (v < 0))", default);
        uint space = uint.Parse(
            (await client.ScalarAsync("SELECT id FROM _pico_table WHERE name = 't'", default))!, CultureInfo.InvariantCulture);
        await places.SpreadAsync();
        var loader = new StoredRowLoader(client);
        RowSum sent = await LoadAsync(loader, space, Rows);
        PgServerException twice = await Assert.ThrowsAsync<PgServerException>(() => LoadAsync(new StoredRowLoader(client), space, Rows));
        Assert.Equal(SqlStates.UniqueViolation, twice.SqlState);
        Assert.Equal((Rows, sent.ToString()), await loader.SumAsync(space, default));
        Assert.InRange(places.RowsElsewhere, Rows / 2, Rows - 1);
        Assert.Equal("2777", await client.ScalarAsync("SELECT v FROM t WHERE id = 2777", default));
    }

    [Fact]
    public async Task A_staged_table_whose_buckets_have_moved_keeps_its_rows()
    {
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(3);
        var cluster = new ObjectBench(places.Bench);
        await cluster.RunAsync(
            """
            CREATE SCHEMA app; CREATE TYPE app.kind AS ENUM ('a', 'b'); CREATE TYPE app.pair AS (x int);
            CREATE TABLE app.t (id int, kind app.kind, pair app.pair, PRIMARY KEY (id, kind));
            INSERT INTO app.t SELECT g, 'b', ROW(g)::app.pair FROM generate_series(1, 300) g
            """);
        cluster.Backup();
        await cluster.RunAsync("DROP SCHEMA app CASCADE");
        cluster.Watch = work => (work.StartsWith("loading", StringComparison.Ordinal) ? places.SpreadAsync() : Task.CompletedTask).Wait();
        Assert.Equal(300, Assert.Single((await cluster.RestoreAsync(ObjectBench.Schema("app"))).Tables).Rows);
        Assert.InRange(places.RowsElsewhere, 100, 299);
        for (int id = 1; id <= 10; id++)
        {
            Assert.Equal($"({id})", await cluster.RunAsync($"SELECT pair FROM app.t WHERE id = {id} AND kind = 'b'"));
        }
    }

    [Theory]
    [InlineData("SET ROLE bob; RESTORE ROWS 1025", "", SqlStates.InsufficientPrivilege)]
    [InlineData("SET ROLE bob; RESTORE SUM 1025", "", SqlStates.InsufficientPrivilege)]
    [InlineData("SET ROLE bob; RESTORE HOLD 1025 'x'", "", SqlStates.InsufficientPrivilege)]
    [InlineData("SET ROLE bob; RESTORE STAGE", "", SqlStates.InsufficientPrivilege)]
    [InlineData("RESTORE ROWS 520", "", SqlStates.UndefinedTable)]
    [InlineData("RESTORE CLEAR 1025", "", SqlStates.ObjectNotInPrerequisiteState)]
    [InlineData("RESTORE FINISH", "", SqlStates.ObjectNotInPrerequisiteState)]
    [InlineData("RESTORE DATABASE shop", "", SqlStates.SyntaxError)]
    [InlineData("RESTORE ROWS 1025", "910192", SqlStates.BadCopyFileFormat)]
    [InlineData("RESTORE ROWS 1025", "01", SqlStates.BadCopyFileFormat)]
    [InlineData("RESTORE STAGE", "01", SqlStates.BadCopyFileFormat)]
    public async Task What_is_not_allowed_or_malformed_is_refused(string sql, string data, string state)
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        using PgClient client = await bench.ConnectAsync();
        await client.QueryAsync("CREATE ROLE bob; CREATE TABLE t (id int PRIMARY KEY); ALTER TABLE t OWNER TO bob", default);
        Assert.Equal(state, (await Assert.ThrowsAsync<PgServerException>(() => client.SendAsync(sql, Convert.FromHexString(data), default)))
            .SqlState);
        Assert.Equal("0", await client.ScalarAsync("SELECT count(*) FROM t", default));
    }

    private static async Task<RowSum> LoadAsync(StoredRowLoader loader, uint space, int rows)
    {
        RowSum sent = default;
        for (int id = 1; id <= rows; id++)
        {
            var tuple = new MsgPackWriter();
            tuple.WriteArrayHead(2);
            tuple.WriteInt64(id);
            tuple.WriteInt64(id);
            sent.Add(tuple.WrittenSpan);
            loader.Add(space, tuple.WrittenSpan);
        }

        await loader.FlushAsync(default);
        return sent;
    }
}
