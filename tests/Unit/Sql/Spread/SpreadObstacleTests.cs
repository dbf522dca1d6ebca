using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Spread;

/// <summary>A table that cannot be spread is named, with its reason and a remedy that works.</summary>
public sealed class SpreadObstacleTests
{
    private const string Nullable = "it has no primary key, and its distribution key (k) is not declared NOT NULL";

    [Theory]
    [InlineData(
        "create table t (k int primary key, email text unique)", "unique_key",
        "key \"t_email_key\" does not contain the distribution key (k)",
        "alter table t drop constraint t_email_key, add unique (email, k)")]
    [InlineData(
        "create table t (k int, n int primary key) distributed by (k)", "unique_key",
        "key \"t_pkey\" does not contain the distribution key (k)",
        "alter table t drop constraint t_pkey, add primary key (k, n)")]
    [InlineData(
        "create table t (k int, n int) distributed by (k)", "no_primary_key", Nullable,
        "alter table t add primary key (k, n)")]
    [InlineData(
        "create table t (k int primary key, n int, unique (k, n) deferrable)", "deferrable_key", "key \"t_k_n_key\" is deferrable",
        "alter table t drop constraint t_k_n_key, add unique (k, n)")]
    [InlineData(
        "create table t (k int primary key, r int4range, exclude using gist (r with &&))", "exclusion",
        "it has exclusion constraint \"t_r_excl\"", "alter table t drop constraint t_r_excl")]
    [InlineData(
        "create table t (k numeric primary key)", "key_type", "the type of column \"k\" cannot be in a distribution key",
        "create table u (k bigint primary key); insert into u select k from t; drop table t")]
    [InlineData(
        "create table t (k citext primary key)", "key_type", "the type of column \"k\" cannot be in a distribution key",
        "create table u (k text primary key); insert into u select k from t; drop table t")]
    [InlineData(
        "create unlogged table t (k int primary key)", "unlogged", "it is UNLOGGED",
        "create table u (k int primary key); insert into u select k from t; drop table t")]
    [InlineData(
        "create table t (k int, n int) partition by list (n) distributed by (k); create table p partition of t for values in (1)",
        "no_primary_key", Nullable, "alter table t add primary key (k, n)")]
    [InlineData(
        "create table t (k int, n int) distributed by (k)", "no_primary_key", Nullable,
        "alter table t alter k set not null")]
    [InlineData(
        "create table t (k int, n int) partition by list (n) distributed by (k); create table p partition of t for values in (1)",
        "no_primary_key", Nullable, "alter table t alter k set not null")]
    [InlineData(
        "create table t (k int, n int primary key) distributed by (k)", "unique_key",
        "key \"t_pkey\" does not contain the distribution key (k)", "alter table t drop k")]
    [InlineData("create table t (k int, n int) distributed by (k)", "no_primary_key", Nullable, "alter table t drop k")]
    public async Task The_remedy_makes_the_table_spread(string definition, string reason, string message, string remedy)
    {
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(2);
        await using var client = new SqlClient(places.Bench.Session());
        await client.RunAsync($"{definition}; create temp table own (k int); create table g (k numeric primary key) distributed globally");
        Assert.Empty(places.Bench.Engine.SpreadObstacles);

        places.SpreadsTier = true;
        var obstacle = Assert.Single(places.Bench.Engine.SpreadObstacles);
        Assert.Equal(
            ("t", reason, $"table \"t\" stays on the home replicaset: {message}"),
            (obstacle.StoredName, obstacle.Reason, obstacle.Message));
        Assert.DoesNotContain(places.Bench.Engine.SpreadTables, table => table.Name == "t");

        await client.RunAsync(remedy);
        await places.SpreadAsync();
        Assert.Empty(places.Bench.Engine.SpreadObstacles);
        string holder = await client.LinesAsync("select min(relname) from pg_class where relname in ('p', 't', 'u')");
        Assert.Contains(
            places.Coordinator.RangesOf(places.Bench.Engine.SpreadTables.Single(table => table.Name == holder)),
            range => range.Owner == "owner1");
    }

    [Theory]
    [InlineData("create materialized view s.v distributed by (id) as select id from p")]
    [InlineData("create materialized view s.v as select id from p; create unique index on s.v (id)")]
    public async Task The_remedy_for_a_materialized_view_is_one_that_it_allows(string create)
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        twins.Places.SpreadsTier = true;
        await twins.Spread.RunAsync($"create schema s; {create}");

        Assert.Contains("SET REPLICASET", Assert.Single(twins.Places.Bench.Engine.SpreadObstacles).Remedy, StringComparison.Ordinal);

        await twins.Spread.RunAsync("alter schema s set replicaset owner1");
        await twins.SpreadAsync();
        Assert.Empty(twins.Places.Bench.Engine.SpreadObstacles);
        Assert.Equal("(100)", await twins.Spread.RunAsync("select count(*) from s.v"));
    }
}
