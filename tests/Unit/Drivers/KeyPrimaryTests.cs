using Picodata.Unit.PgWire;
using Xunit;

namespace Picodata.Unit.Drivers;

/// <summary><c>pico_key_primary</c> (docs/sql/routing.md).</summary>
public sealed class KeyPrimaryTests
{
    private const string Tables = """
        create table t (id int primary key, n int);
        create table g (id int primary key) distributed globally;
        create table whole (id int primary key, n int unique);
        create table parted (id int primary key) partition by range (id);
        create table part partition of parted default;
        create temp table own (id int primary key);
        create view v as select * from t;
        create role clerk
        """;

    [Theory]
    [InlineData("int", "5000000000")]
    [InlineData("bigint", "'42'")]
    [InlineData("text", "42")]
    [InlineData("double precision", "2")]
    [InlineData("real", "0.1")]
    [InlineData("char(3)", "'a'")]
    [InlineData("varchar(2)", "'a   '")]
    [InlineData("timestamptz(0)", "'2020-01-01 00:00:00.7+03'")]
    [InlineData("date", "'2020-01-01'")]
    [InlineData("uuid", "'00112233-4455-6677-8899-aabbccddeeff'")]
    [InlineData("mood", "'a'")]
    public async Task It_uses_the_bucket_of_the_stored_row(string type, string value)
    {
        await using DriverBench bench = await DriverBench.OpenAsync(
            $"create type mood as enum ('a'); create table k (a {type}, b int, primary key (a, b)) distributed by (b, a)");
        string? primary = await bench.RunAsync($"select pico_key_primary('k', 7, {value})");
        Assert.Equal(await bench.RunAsync($"insert into k values ({value}, 7); select 'default ' || bucket_id from k"), primary);
    }

    [Theory]
    [InlineData("select pico_key_primary('g', 1)", "home")]
    [InlineData("select pico_key_primary('whole', 1)", "home")]
    [InlineData("select pico_key_primary('own', 1)", "home")]
    [InlineData("select pico_key_primary('part', 1)", "default 1934")]
    [InlineData("select pico_key_primary('t', null)", null)]
    [InlineData("grant insert (id) on t to clerk; set role clerk; select pico_key_primary('t', 1)", "default 1934")]
    public async Task It_answers_for_every_kind_of_table(string script, string? expected)
    {
        await using DriverBench bench = await DriverBench.OpenAsync(Tables);
        Assert.Equal(expected, await bench.RunAsync(script));
    }

    [Theory]
    [InlineData("select pico_key_primary('t', 1, 2)", "22023 wrong number of key values for table \"t\": expected 1, got 2")]
    [InlineData("select pico_key_primary('t', 'x')", "22P02")]
    [InlineData("select pico_key_primary('t', now())", "42846")]
    [InlineData("select pico_key_primary('v', 1)", "42809 \"v\" is not a table")]
    [InlineData("select pico_key_primary('t_pkey', 1)", "42809")]
    [InlineData("select pico_key_primary('missing', 1)", "42P01")]
    [InlineData("set role clerk; select pico_key_primary('t', 1, 2)", "42501")]
    public async Task It_refuses_bad_arguments_and_users_without_privileges(string script, string expected)
    {
        await using DriverBench bench = await DriverBench.OpenAsync(Tables);
        Assert.StartsWith(expected, await bench.ErrorOfAsync(new Frames().Query(script)), StringComparison.Ordinal);
    }
}
