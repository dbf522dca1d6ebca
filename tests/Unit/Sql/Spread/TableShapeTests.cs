using Picodata.Sharding;
using Picodata.Storage;
using Picodata.Storage.Files;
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

    /// <summary>These changes leave the table's format as it was.</summary>
    [Theory]
    [InlineData("alter table t alter n type bigint using n * 100", true)]
    [InlineData("alter table t alter n type bigint using length(f(v))", true)]
    [InlineData("alter table t alter n type text; alter table t alter n type bigint using length(n)", true)]
    [InlineData("drop index i; create index j on t (upper(v))", true)]
    [InlineData("create or replace function f(text) returns text immutable return 'x'; reindex index i", true)]
    [InlineData("reindex index i", false)]
    [InlineData("drop index i; create index j on t (upper(v)); drop index j", false)]
    [InlineData("alter table t alter n type bigint using n * 100; alter table t drop n", false)]
    public async Task Values_that_were_computed_in_place_make_earlier_rows_unfit(string change, bool isUnfit)
    {
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(2);
        await using var client = new SqlClient(places.Bench.Session());
        await client.RunAsync("""
            create function f(text) returns text immutable return lower($1);
            create table t (id bigint primary key, n bigint, v text); insert into t values (1, 1, 'a'); create index i on t (f(v))
            """);
        await places.SpreadAsync();
        uint space = places.Bench.Engine.SpreadTables.Single().SpaceId;
        TableShape earlier = ShapeOf(places, space);

        await client.RunAsync(change);

        Assert.Equal(isUnfit, ShapeOf(places, space).ChangeSince(earlier) is not null);
    }

    [Theory]
    [InlineData("numeric", "(1, 1.0), (2, 1.00), (3, 2), (4, null), (5, null)", "create unique index on t (v)", "2")]
    [InlineData("float8", "(1, '0'), (2, '-0'), (3, 'NaN'), (4, 'NaN')", "create unique index on t (v)", "2 4")]
    [InlineData("citext", "(1, 'Ann'), (2, 'ANN'), (3, 'Bob')", "create unique index on t (v)", "2")]
    [InlineData("int", "(1, null), (2, null), (3, 1)", "create unique index on t (v) nulls not distinct", "2")]
    [InlineData("int", "(1, null), (2, 1), (3, 1)", "alter table t alter v set not null", "1")]
    [InlineData("int", "(1, 1), (2, 1), (3, 2)", "create unique index on t (v, padded)", "2")]
    [InlineData("int", "(1, 1), (2, 1)", "create index on t (v)", "")]
    public async Task Earlier_rows_are_left_out_as_the_later_index_would_refuse_them(string type, string rows, string change, string unfit)
    {
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(2);
        await using var client = new SqlClient(places.Bench.Session());
        await client.RunAsync($"create extension citext; create table t (id int primary key, v {type}); insert into t values {rows}");
        await client.RunAsync("alter table t add padded int default 7");
        uint space = places.Bench.Engine.SpreadTables.Single().SpaceId;
        using DatabaseImage earlier = places.Bench.Engine.Database.OpenImage();
        await client.RunAsync($"delete from t; {change}");
        Assert.Null(ShapeOf(places, space).ChangeSince(TableShape.Of(earlier, space)!));
        var sieve = new RowSieve(ShapeOf(places, space).Space, earlier.Schema.Space(space)!);

        List<int> refused = [];
        using IndexCursor cursor = earlier.OpenCursor(space, KeyRange.All);
        for (int id = 1; cursor.MoveNext(); id++)
        {
            refused.AddRange(sieve.IsComplete(cursor.Current) && sieve.TryTakeKeys(cursor.Current) ? [] : [id]);
        }

        Assert.Equal(unfit, string.Join(' ', refused));
    }

    [Fact]
    public async Task A_later_not_null_takes_rows_that_rely_on_a_default_but_no_stored_null()
    {
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(2);
        await using var client = new SqlClient(places.Bench.Session());
        await client.RunAsync("create table t (id int primary key); insert into t values (1), (2)");
        await client.RunAsync("alter table t add v int default 5; update t set v = null where id = 2");
        uint space = places.Bench.Engine.SpreadTables.Single().SpaceId;
        using DatabaseImage earlier = places.Bench.Engine.Database.OpenImage();
        await client.RunAsync("update t set v = 1 where id = 2; alter table t alter v set not null");
        var sieve = new RowSieve(ShapeOf(places, space).Space, earlier.Schema.Space(space)!);

        using IndexCursor cursor = earlier.OpenCursor(space, KeyRange.All);
        Assert.True(cursor.MoveNext() && sieve.IsComplete(cursor.Current));
        Assert.True(cursor.MoveNext() && !sieve.IsComplete(cursor.Current));
    }

    [Theory]
    [InlineData("list (id)", "alter table p attach partition t for values in (1, 3)", "2 4")]
    [InlineData("range (v)", "alter table p attach partition t for values from ('b') to ('d')", "1 4")]
    [InlineData("list ((6 / (id - 1)))", "alter table p attach partition t for values in (6, 2)", "1 3")]
    [InlineData("list (padded)", "alter table p attach partition t for values in (7)", "")]
    [InlineData("list (v)", "alter table p attach partition t default; create table u partition of p for values in ('a', null)", "1 4")]
    [InlineData("list (id)", "alter table p attach partition t default; alter table top attach partition p for values in (2)", "1 3 4")]
    public async Task Earlier_rows_outside_of_later_bounds_are_found(string key, string change, string outside)
    {
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(2);
        await using var client = new SqlClient(places.Bench.Session());
        await client.RunAsync("create table t (id int primary key, v text); insert into t values (1, 'a'), (2, 'b'), (3, 'c'), (4, null)");
        await client.RunAsync("alter table t add padded int default 7");
        uint space = places.Bench.Engine.SpreadTables.Single().SpaceId;
        Assert.Null(places.Bench.Engine.BoundsOf(space));
        using DatabaseImage earlier = places.Bench.Engine.Database.OpenImage();
        await client.RunAsync($"""
            delete from t; create table p (padded int, v text, id int not null) partition by {key};
            create table top (like t) partition by list (id); {change}
            """);

        List<int> refused = [];
        using IndexCursor cursor = earlier.OpenCursor(space, KeyRange.All);
        for (int id = 1; cursor.MoveNext(); id++)
        {
            refused.AddRange(places.Bench.Engine.BoundsOf(space)!.Holds(cursor.Current) ? [] : [id]);
        }

        Assert.Equal(outside, string.Join(' ', refused));
    }

    [Theory]
    [InlineData("mood", "list", "in ('ok', 'sad')", "'ok'", "'glad'")]
    [InlineData("mood", "range", "from ('sad') to ('glad')", "'ok'", "'glad'")]
    [InlineData("citext", "list", "in ('Ann')", "'ANN'", "'Bob'")]
    [InlineData("char(3)", "list", "in ('a')", "'a '", "'b'")]
    [InlineData("numeric", "list", "in (1.0)", "1.00", "2")]
    [InlineData("timestamptz", "range", "from ('2020-01-01') to ('2020-01-02')", "'2020-01-01 00:30'", "'2020-01-02 00:30'")]
    [InlineData("int", "hash", "with (modulus 2, remainder 0)", "1", "3")]
    public async Task A_partition_holds_its_own_rows_and_not_its_siblings(string type, string by, string bound, string own, string other)
    {
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(2);
        await using var client = new SqlClient(places.Bench.Session());
        await client.RunAsync($"""
            set timezone = 'Asia/Tokyo'; create extension citext; create type mood as enum ('sad', 'ok', 'glad');
            create table p (id int, v {type}) partition by {by} (v); create table t partition of p for values {bound};
            create table u partition of p {(by == "hash" ? "for values with (modulus 2, remainder 1)" : "default")}
            """);
        await client.RunAsync($"insert into p values (1, {own}), (2, {other})");
        using DatabaseImage image = places.Bench.Engine.Database.OpenImage();
        uint[] spaces = [image.Schema.Space("t")!.Id, image.Schema.Space("u")!.Id];

        foreach (uint space in spaces)
        {
            using IndexCursor cursor = image.OpenCursor(space, KeyRange.All);
            Assert.True(cursor.MoveNext());
            byte[] row = cursor.Current.ToArray();
            Assert.Equal([space], spaces.Where(holder => places.Bench.Engine.BoundsOf(holder)!.Holds(row)));
        }
    }

    /// <summary>The shape as the command gets it, through a message.</summary>
    private static TableShape ShapeOf(SpreadPlaces places, uint space)
    {
        using DatabaseImage image = places.Bench.Engine.Database.OpenImage();
        var writer = new MsgPackWriter(64);
        TableShape.Of(image, space)!.Write(writer);
        var reader = new MsgPackReader(writer.WrittenSpan);
        return TableShape.Read(ref reader);
    }
}
