using Picodata.Sql;
using Picodata.Unit.Golden;
using Picodata.Unit.PgWire;
using Picodata.Unit.Sql.Spread;
using Xunit;

namespace Picodata.Unit.Drivers;

/// <summary>The notice of <c>pico_query_metadata</c> (docs/sql/routing.md).</summary>
public sealed class QueryMetadataTests
{
    private const string Tables = """
        create table t (a int, b text, c int, primary key (b, c)) distributed by (c, b);
        create table u (id int primary key, n int);
        create table lines (id int, line int, primary key (id, line)) distributed by (id);
        create table codes (id varchar(3) primary key);
        create table g (id int primary key) distributed globally;
        create table whole (id int primary key, n int unique);
        create table shifted (id int primary key);
        create function shift() returns trigger language plpgsql as $$ begin new.id := new.id + 1; return new; end $$;
        create trigger shift before insert on shifted for each row execute function shift();
        create view v as select * from u;
        create role clerk
        """;

    [Theory]
    [InlineData("insert into t(a, b, c) values ($1, $2, $3);", "default [[3,20],[2,25]]")]
    [InlineData("select a as \"é😀\"\n from t where b = $1 and c = $2", "default [[2,20],[1,25]]")]
    [InlineData("update u set n = $1 where id = $2", "default [[2,20]]")]
    [InlineData("delete from lines where id = $1", "default [[1,20]]")]
    [InlineData("select * from v join lines using (id) where v.id = $1 and lines.id = $1", "default [[1,20]]")]
    [InlineData("select * from codes where id = $1", "default [[1,25]]")]
    [InlineData("select * from shifted where id = $1", "default [[1,20]]")]
    [InlineData("select * from u, lines where u.id = $1 and lines.id = $2", "default []")]
    [InlineData("insert into t values ($1, 'x', $2)", "default []")]
    [InlineData("insert into u values ($1), ($2)", "default []")]
    [InlineData("insert into u select $1 from lines", "default []")]
    [InlineData("insert into u values ($1 + 1)", "default []")]
    [InlineData("insert into u values ($1::text::int)", "default []")]
    [InlineData("insert into shifted values ($1)", "default []")]
    [InlineData("select * from t where c = $1", "default []")]
    [InlineData("select * from whole where id = $1", "default []")]
    [InlineData("select * from g where id = $1", "null []")]
    [InlineData("begin", "null []")]
    [InlineData("", "null []")]
    public async Task The_notice_names_the_parameters_of_the_key(string statement, string expected)
    {
        await using DriverBench bench = await DriverBench.OpenAsync(Tables);
        Assert.Equal(expected, await bench.PrepareAsync(statement));
        Assert.Equal(expected, await bench.PrepareAsync(statement));
    }

    [Theory]
    [InlineData("int", 20, "1", "01")]
    [InlineData("smallint", 20, "-33", "d0df")]
    [InlineData("bigint", 21, "200", "ccc8")]
    [InlineData("bigint", 23, "-40000", "d2ffff63c0")]
    [InlineData("int", 20, "4294967296", "cf0000000100000000")]
    [InlineData("text", 1043, "é ", "c3a920")]
    [InlineData("varchar", 25, "", "")]
    [InlineData("boolean", 16, "true", "c3")]
    [InlineData("uuid", 2950, "00112233-4455-6677-8899-aabbccddeeff", "d80200112233445566778899aabbccddeeff")]
    [InlineData("datetime", 1184, "1970-01-01 03:00:02+03", "d7040200000000000000")]
    [InlineData("timestamptz", 1184, "1969-12-31 23:59:59.000001+00", "d804ffffffffffffffffe803000000000000")]
    public async Task The_encoding_of_drivers_gives_the_stored_bucket(string type, int oid, string value, string encoded)
    {
        await using DriverBench bench = await DriverBench.OpenAsync(
            $"create table k (a {type}, b int, primary key (a, b)) distributed by (b, a)");
        Assert.Equal($"default [[2,20],[1,{oid}]]", await bench.PrepareAsync("insert into k values ($1, $2)", (uint)oid));
        Assert.Null(await bench.ExecuteAsync(value, "7"));

        // The content of a MessagePack string is hashed as it is.
        byte[] key = [7, .. Convert.FromHexString(encoded)];
        var hash = new BucketHash();
        hash.Add([0xd9, (byte)key.Length, .. key]);
        Assert.Equal($"{hash.Bucket(3000)}", await bench.RunAsync("select bucket_id from k"));
    }

    [Theory]
    [InlineData("double precision", 0)]
    [InlineData("real", 0)]
    [InlineData("numeric", 0)]
    [InlineData("char(3)", 0)]
    [InlineData("varchar(3)", 0)]
    [InlineData("timestamptz(0)", 0)]
    [InlineData("timestamp", 0)]
    [InlineData("date", 0)]
    [InlineData("bytea", 0)]
    [InlineData("mood", 0)]
    [InlineData("int", 701)]
    [InlineData("text", 20)]
    [InlineData("text", 1042)]
    [InlineData("timestamptz", 1114)]
    public async Task A_key_that_a_driver_would_hash_differently_is_left_out(string type, int oid)
    {
        await using DriverBench bench = await DriverBench.OpenAsync(
            $"create type mood as enum ('a'); create table k (a {type} primary key)");
        Assert.Equal("default []", await bench.PrepareAsync("insert into k values ($1)", (uint)oid));
    }

    [Fact]
    public async Task The_key_is_followed_through_a_join_of_distributed_tables()
    {
        HomeShards? shards = null;
        await using SqlBench bench = await SqlBench.OpenAsync(makeShards: database => shards = new HomeShards(database));
        await using WireClient client = DriverBench.Connect(bench);
        await client.AskAsync(new Frames().Startup("admin", ("pico_query_metadata", "true")));
        await client.AskAsync(new Frames().Query(Tables));
        shards!.Spread(bench.Engine.SpreadTables);

        Frames parse = new Frames().Parse("", "select * from v join lines using (id) where v.id = $1").Sync();
        Assert.EndsWith("[[1,20]]}", (await client.AskAsync(parse))[0].Fields['M'], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Only_a_user_who_may_run_the_statement_learns_its_tier_and_key()
    {
        await using DriverBench bench = await DriverBench.OpenAsync(Tables + "; grant select (id) on u to clerk");
        Assert.Equal("default [[1,20]]", await bench.PrepareAsync("select n from u where id = $1"));
        await bench.RunAsync("set role clerk");
        Assert.Equal("null []", await bench.PrepareAsync("select n from u where id = $1"));
        Assert.Equal("null []", await bench.PrepareAsync("select id from v where id = $1"));
        Assert.Equal("default [[1,20]]", await bench.PrepareAsync("select id from u where id = $1"));
    }

    [Fact]
    public async Task Other_settings_neither_hide_the_notice_nor_change_its_text()
    {
        await using DriverBench bench = await DriverBench.OpenAsync(
            "set client_min_messages = error; set standard_conforming_strings = off");
        Assert.Equal("null []", await bench.PrepareAsync(@"select 'a\'b'"));
        Assert.Equal("EZ", WireClient.Types(await bench.Client.AskAsync(new Frames().Parse("", "select missing").Sync())));
    }

    [Theory]
    [InlineData("application_name", "", "1Z")]
    [InlineData("application_name", "pico_query_metadata=true", "N1Z")]
    [InlineData("pico_query_metadata", "pico_query_metadata=true", "1Z")]
    public async Task A_startup_parameter_overrides_the_options(string parameter, string options, string expected)
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using WireClient client = DriverBench.Connect(bench);
        await client.AskAsync(new Frames().Startup("admin", (parameter, "false"), ("options", options)));
        Assert.Equal(expected, WireClient.Types(await client.AskAsync(new Frames().Parse("", "select 1").Sync())));
    }

    [Theory]
    [InlineData("pico_query_metadata")]
    [InlineData("pico_stmt_invalidation")]
    public async Task A_bad_value_is_refused(string name)
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using WireClient client = DriverBench.Connect(bench);
        await client.SendAsync(new Frames().Startup("admin", (name, "maybe")));
        ServerMessage error = (await client.UntilClosedAsync())[^1];
        Assert.Equal(("22023", $"parameter \"{name}\" requires a Boolean value"), (error.SqlState, error.Fields['M']));
    }
}
