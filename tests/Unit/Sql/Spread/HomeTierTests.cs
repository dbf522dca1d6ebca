using Picodata.Core;
using Picodata.Peers;
using Picodata.Sql;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Spread;

/// <summary>A table that cannot be spread stays in the home's tier, although that is not the default one and has no buckets.</summary>
public sealed class HomeTierTests
{
    [Theory]
    [InlineData("create table t (id int primary key, v int unique deferrable)", "update t set v = 3 - v")]
    [InlineData("create table t (id int primary key, k int default 1, v int, unique (k, v) deferrable) distributed by (k)",
        "update t set v = 3 - v")]
    [InlineData("create table t (id int primary key, v int, tags text[] unique)", "update t set tags = array[id::text]")]
    [InlineData("create table s (id int primary key, v int unique); create unique index on s ((v + 1)); "
        + "alter table s drop constraint s_v_key; create table t (like s including all)", "update t set v = v + 5")]
    [InlineData("create table t (id int, v int, r int, primary key (id, v), unique (r, v)) partition by range (v); "
        + "create table t1 partition of t default", "update t set r = id")]
    public async Task It_has_all_features(string create, string write)
    {
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(1, settle: options => options with
        {
            Tiers = () => [new TableTier("default", 0, IsDefault: false, true), new TableTier("hot", 3000, IsDefault: true, true)],
        });
        await using var client = new SqlClient(places.Bench.Session());

        await client.RunAsync(create);

        await client.RunAsync($"insert into t (id, v) values (1, 1), (2, 2); {write}");
        Assert.Equal("(2)", await client.RunAsync("select count(*) from t"));
    }

    [Fact]
    public async Task A_spread_cluster_refuses_a_temporary_type_in_a_lasting_table()
    {
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(2);
        await using var client = new SqlClient(places.Bench.Session());
        await client.RunAsync("create table t (id int primary key); create domain pg_temp.code as int; create temp table own (c code)");
        await places.SpreadAsync();

        Assert.Null(await client.TryAsync("create table u (k code primary key)", SqlStates.FeatureNotSupported));
        Assert.Null(await client.TryAsync("alter table t add k code[]", SqlStates.FeatureNotSupported));
        await client.RunAsync("create temp table more (c code); create domain lasting as code");
        Assert.Null(await client.TryAsync("alter table t add k lasting", SqlStates.FeatureNotSupported));
    }

    [Fact]
    public async Task Columns_that_got_a_temporary_type_before_the_spreading_go_with_their_session()
    {
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(2);
        await using var other = new SqlClient(places.Bench.Session());
        await using (var client = new SqlClient(places.Bench.Session()))
        {
            await client.RunAsync("create domain pg_temp.code as int; create table t (id int primary key, a code, b code, n int)");
            await client.RunAsync("insert into t select g, 1, 2, g from generate_series(1, 100) g");
            await places.SpreadAsync();
        }

        await Poll.UntilAsync(
            async () => await other.RunAsync("select count(*) from pg_type where typname = 'code'") == "(0)", seconds: 10);
        Assert.Equal("(100,5050)", await other.RunAsync("select count(*), sum(n) from t"));
    }
}
