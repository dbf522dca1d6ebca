using Picodata.Sharding;
using Picodata.Storage;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Spread;

/// <summary>Which changes of a table keep its earlier rows fit for the fill of a lost replicaset's buckets.</summary>
public sealed class TableShapeTests
{
    private const string Added = "it got a column with NOT NULL, a default or a computed value, or an expression or partial index";

    [Theory]
    [InlineData("alter table t rename to u; alter table u rename column n to m", null)]
    [InlineData("alter table t add column x text", null)]
    [InlineData("alter table t drop column v", null)]
    [InlineData("alter table t alter column n set default 5", null)]
    [InlineData("create index on t (n)", null)]
    [InlineData("create index on t (lower(v))", Added)]
    [InlineData("truncate t", "it was truncated, or a change of its definition wrote all rows again")]
    [InlineData("alter table t alter column n type text", "the type of a column was changed")]
    [InlineData("alter table t alter column v type varchar(3)", "the type of a column was changed")]
    [InlineData("alter table t add column x int default 5", Added)]
    [InlineData("alter table t add column x bigint generated always as (n + 1) stored", Added)]
    public async Task A_change_is_named_when_stored_rows_would_be_wrong(string change, string? expected)
    {
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(2);
        await using var client = new SqlClient(places.Bench.Session());
        await client.RunAsync("create table t (id bigint primary key, n bigint, v text); insert into t values (1, 1, 'a')");
        await places.SpreadAsync();
        uint space = places.Bench.Engine.SpreadTables.Single().SpaceId;
        TableShape earlier = ShapeOf(places, space);

        await client.RunAsync(change);

        Assert.Equal(expected, ShapeOf(places, space).ChangeSince(earlier));
    }

    private static TableShape ShapeOf(SpreadPlaces places, uint space)
    {
        using DatabaseImage image = places.Bench.Engine.Database.OpenImage();
        return TableShape.Of(image, space)!;
    }
}
