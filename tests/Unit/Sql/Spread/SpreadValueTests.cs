using Picodata.Core;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Spread;

/// <summary>A value means the same at every replicaset.</summary>
public sealed class SpreadValueTests
{
    [Theory]
    [InlineData("extra_float_digits = 0", "f::text = '0.3'")]
    [InlineData("bytea_output = escape", "b::text = 'ab'")]
    [InlineData("bytea_output = escape", "array[b]::text = '{ab}'")]
    [InlineData("timezone = 'Asia/Tokyo'", "t::text like '% 09:00:00+09'")]
    [InlineData("datestyle = German", "t::date::text = '02.01.2026'")]
    [InlineData("timezone = 'Asia/Tokyo'", "(''::text || tstzrange(t, null)) like '%09:00:00+09%'")]
    [InlineData("datestyle = German", "(r || ''::text) like '%02.01.2026%'")]
    [InlineData("pg_trgm.similarity_threshold = 0.1", "encode(b, 'escape') % 'abcdefgh'")]
    [InlineData("intervalstyle = iso_8601", "(t - t)::text = 'PT0S'")]
    public async Task A_condition_follows_the_settings_of_the_session(string setting, string condition)
    {
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(3);
        await using var client = new SqlClient(places.Bench.Session("admin"));
        await client.RunAsync(
            "create extension pg_trgm; "
            + "create table m (id int primary key, f float8, b bytea, t timestamptz, r daterange default '[2026-01-02,)'); "
            + "insert into m select g, 0.1::float8 + 0.2, 'ab', '2026-01-02 00:00Z' from generate_series(1, 30) g");
        await places.SpreadAsync();
        string count = $"select count(*) from m where {condition}";
        Assert.Equal("(0)", await client.RunAsync(count));
        await client.RunAsync($"set {setting}; delete from m where not ({condition})");
        Assert.Equal("(30)", await client.RunAsync(count));
        Assert.Equal("(0)", await client.RunAsync($"reset all; {count}"));
    }

    [Fact]
    public async Task A_primary_key_holds_NaN_once()
    {
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(3);
        await using var client = new SqlClient(places.Bench.Session("admin"));
        await client.RunAsync("create table f (k float8, n int, primary key (k, n)); insert into f select 'NaN', generate_series(1, 20)");
        await places.SpreadAsync();
        await client.RunAsync("insert into f select -('NaN'::float8), generate_series(1, 20) on conflict do nothing");
        Assert.Equal("(20)", await client.RunAsync("select count(*) from f"));
        for (int n = 1; n <= 20; n++)
        {
            Assert.Equal($"({n})", await client.RunAsync($"select n from f where k = -('NaN'::float8) and n = {n}"));
            Assert.Null(await client.TryAsync($"insert into f values (-('NaN'::float8), {n})", SqlStates.UniqueViolation));
        }
    }
}
