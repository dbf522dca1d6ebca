using Xunit;

namespace Picodata.Unit.Sql.Spread;

/// <summary>Rows of spread tables are locked and written in batches, and a statement cannot tell.</summary>
public sealed class WriteOrderTests
{
    [Theory]
    [InlineData("update p set code = -1 where marked() < 3", "select marked()", "(3)")]
    [InlineData("update p set code = -1 where marked() in (select id from g where id < 3) is true", "select marked()", "(3)")]
    [InlineData("delete from p where (select remaining() + 0 * id) > 90", "select remaining()", "(90)")]
    [InlineData("select count(b) from (select bump(id - 1) b from p for update) q", "select marked()", "(99)")]
    public async Task A_volatile_function_sees_the_earlier_rows_done(string sql, string check, string expected)
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        await twins.RunAsync("""
            create function marked() returns bigint language plpgsql as 'begin return (select count(*) from p where code < 0); end';
            create function remaining() returns bigint language plpgsql as 'begin return (select count(*) from p); end';
            create function bump(n int) returns int language plpgsql as 'begin update p set code = -1 where id = n; return n; end'
            """);

        await twins.RunAsync(sql);

        Assert.Equal(expected, await twins.RunAsync(check));
    }

    [Theory]
    [InlineData("update t set a = a + 1 where random() < 2")]
    [InlineData("update t set a = n from numbers() n where t.id = n")]
    public async Task Other_volatile_calls_leave_the_batches_whole(string sql)
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        await twins.RunAsync("""
            create function numbers() returns setof int language plpgsql as 'begin return query select generate_series(1, 1200); end';
            create function nothing() returns trigger language plpgsql as 'begin return null; end';
            create trigger once after update on t execute function nothing()
            """);

        int plain = await twins.CountCallsAsync("update t set a = a + 1");

        Assert.InRange(await twins.CountCallsAsync(sql), 1, plain + 50);
    }

    /// <summary>The ten rows of the first partition do not fill a batch, and must leave before those of the second come.</summary>
    [Fact]
    public async Task Partitions_are_changed_in_their_order()
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        await twins.RunAsync("""
            create table r (gen int, id int, primary key (gen, id)) partition by list (gen);
            create table r0 partition of r for values in (0); create table r1 partition of r for values in (1);
            create table r2 partition of r for values in (2);
            insert into r select 1, generate_series(1, 10); insert into r select 2, generate_series(1, 100)
            """);
        await twins.SpreadAsync();

        Assert.Equal("", await twins.RunAsync("update r set gen = gen - 1"));
        Assert.Equal("(100)", await twins.RunAsync("select sum(gen) from r"));
    }

    [Fact]
    public async Task A_key_that_only_a_partition_has_is_updated_in_the_order_of_the_scan()
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        await twins.RunAsync("""
            create table r (id int not null, v int) partition by range (v); create table r0 (v int, id int primary key);
            alter table r attach partition r0 for values from (0) to (9); insert into r select generate_series(1, 100), 1
            """);
        await twins.SpreadAsync();

        Assert.Equal("", await twins.RunAsync("update r set id = id - 1 where v % 2 = 1"));
    }

    [Theory]
    [InlineData("update orders set id = id - 1")]
    [InlineData("update lines set n = n - 1 from orders where id = o")]
    [InlineData("update lines set o = o - 1 from generate_series(1, 300) s where s = o")]
    public async Task Keys_are_shifted_through_a_join_as_on_one_replicaset(string sql)
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        await twins.RunAsync("""
            create table orders (id int primary key); insert into orders select generate_series(0, 300);
            create table lines (o int references orders on update cascade, n int, primary key (o, n)) distributed by (o);
            insert into lines select o, n from generate_series(1, 300) o, generate_series(1, 5) n
            """);
        await twins.SpreadAsync();
        await twins.RunAsync("analyze");

        Assert.Equal("", await twins.RunAsync(sql));
    }

    [Fact]
    public async Task A_row_that_the_trigger_of_an_earlier_one_has_changed_is_an_error()
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        await twins.RunAsync("""
            create function soft() returns trigger language plpgsql as 'begin update t set a = -1 where k = old.k; return null; end';
            create trigger soft before delete on t for each row execute function soft()
            """);

        Assert.StartsWith("27000", await twins.RunAsync("delete from t where k = 5 and id < 200"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_merge_sends_its_new_rows_before_it_frees_a_partial_key_of_a_partition()
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        await twins.RunAsync("""
            create table r (k int, id int, active bool, primary key (k, id)) partition by range (id) distributed by (k);
            create table r0 partition of r default; create unique index on r0 (k) where active;
            insert into r select generate_series(1, 9), 1, true
            """);
        await twins.SpreadAsync();

        foreach (int k in Enumerable.Range(1, 9))
        {
            Assert.StartsWith("23505", await twins.RunAsync($"""
                merge into r using (values ({k}, 2, true), ({k}, 1, false)) s (k, id, a) on r.k = s.k and r.id = s.id
                when matched then update set active = s.a when not matched then insert values (s.k, s.id, s.a)
                """), StringComparison.Ordinal);
        }
    }
}
