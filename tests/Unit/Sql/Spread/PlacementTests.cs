using Picodata.Core;
using Picodata.Peers;
using Picodata.Sql;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Spread;

/// <summary>The rules of docs/internals/placement.md, without the mover's loop: each test moves the tables itself.</summary>
public sealed class PlacementTests : IAsyncLifetime
{
    private const string Tables = """
        create schema shop;
        create table shop.users (id int primary key, email text unique);
        create table shop.orders (id int primary key, buyer int references shop.users, code int);
        insert into shop.users select i, 'u' || i from generate_series(1, 200) i;
        insert into shop.orders select i, i % 200 + 1, i from generate_series(1, 600) i
        """;

    private const string Counts = "select (select count(*) from shop.users), (select count(*) from shop.orders)";

    private SpreadPlaces places = null!;
    private SqlClient admin = null!;

    public async ValueTask InitializeAsync()
    {
        places = await SpreadPlaces.OpenAsync(3);
        admin = new SqlClient(places.Bench.Session());
        await admin.RunAsync(Tables);
        await places.SpreadAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await admin.DisposeAsync();
        await places.DisposeAsync();
    }

    [Theory]
    [InlineData("(id int primary key, code int unique)")]
    [InlineData("(id numeric primary key, code int)")]
    [InlineData("(id int, code int) distributed by (code)")]
    [InlineData("(id int, code int)")]
    public async Task Tables_with_any_keys_go_to_their_replicaset_and_on_to_the_next(string definition)
    {
        await admin.RunAsync($"create table shop.t {definition}; insert into shop.t select i, i from generate_series(1, 50) i");
        await PlaceAsync("owner1");
        Assert.Equal("0 50 0", await RowsAsync("t"));

        await admin.RunAsync("update shop.t set id = id + 100 where id <= 10; delete from shop.t where code = 50");
        await PlaceAsync("owner2");
        Assert.Equal("0 0 49", await RowsAsync("t"));
        Assert.Equal("(49,2225)", await admin.RunAsync("select count(*), sum(id)::int from shop.t"));
    }

    [Fact]
    public async Task A_placed_table_keeps_its_unique_and_foreign_keys()
    {
        await PlaceAsync("owner1");

        Assert.Equal("23505", await StateOfAsync("insert into shop.users values (1000, 'u7')"));
        Assert.Equal("23505", await StateOfAsync("update shop.users set email = 'u7' where id = 8"));
        Assert.Equal("23503", await StateOfAsync("delete from shop.users where email = 'u7'"));
        Assert.Equal("(7)", await admin.RunAsync(
            "insert into shop.users values (1000, 'u7') on conflict (email) do update set email = 'x' returning id"));
        Assert.Equal("0 200 0", await RowsAsync("users"));
    }

    [Theory]
    [InlineData("(id int primary key, code int unique)")]
    [InlineData("(like shop.users including all)")]
    public async Task A_new_table_has_its_first_row_at_its_replicaset(string definition)
    {
        await admin.RunAsync("alter schema shop set replicaset owner2; create unique index on shop.users (upper(email))");
        await admin.RunAsync($"create table shop.t {definition}");
        await admin.RunAsync("insert into shop.t values (1, '1')");
        Assert.Equal("0 0 1", await RowsAsync("t"));
    }

    /// <summary>Each statement is repeated once, after the maps of all its tables are deleted.</summary>
    [Fact]
    public async Task A_placed_schema_with_many_tables_is_truncated_and_dropped()
    {
        await using SpreadPlaces many = await SpreadPlaces.OpenAsync(2);
        many.CopiesByLog = true;
        await using var client = new SqlClient(many.Bench.Session());
        string[] tables = [.. Enumerable.Range(1, 200).Select(number => $"s.t{number}")];
        await client.RunAsync("create schema s; alter schema s set replicaset owner1");
        await client.RunAsync(string.Join(';', tables.Select(table => $"create table {table} (id int primary key)")));
        await client.RunAsync("insert into s.t1 values (1); insert into s.t200 values (1)");

        await client.RunAsync($"begin; truncate {string.Join(", ", tables)}");
        Assert.Equal("(0)", await client.RunAsync("select count(*) from s.t200"));
        await client.RunAsync("rollback");
        Assert.Equal("(1)", await client.RunAsync("select count(*) from s.t200"));
        await client.RunAsync("drop schema s cascade");

        await many.CopyGlobalAsync("owner1");
        Assert.DoesNotContain(many.Owners["owner1"].Schema.Spaces, space => space.Name.StartsWith("s.", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_placement_overrides_the_tier_for_a_deferrable_key()
    {
        await using SpreadPlaces tiered = await SpreadPlaces.OpenAsync(2, settle: options => options with
        {
            Tiers = () => [new TableTier("default", 3000, true, true), new TableTier("hot", 3000, false, true)],
        });
        await using var client = new SqlClient(tiered.Bench.Session());
        await client.RunAsync("create schema s; alter schema s set replicaset owner1");
        await client.RunAsync("create table s.t (id int primary key, n int unique deferrable) distributed by (id) in tier hot");
        await client.RunAsync("insert into s.t values (1, 1), (2, 2)");

        await client.RunAsync("update s.t set n = 3 - n");

        Assert.Equal("(2)", await client.RunAsync("select n from s.t where id = 1"));
    }

    [Fact]
    public async Task A_table_of_a_tier_without_replicasets_can_be_written_once_it_is_placed_at_the_home()
    {
        await using SpreadPlaces tiered = await SpreadPlaces.OpenAsync(1, settle: options => options with
        {
            Tiers = () => [new TableTier("default", 3000, true, true), new TableTier("hot", 3000, false, true)],
        });
        await using var client = new SqlClient(tiered.Bench.Session());
        await client.RunAsync("create table t (id int primary key) distributed by (id) in tier hot");
        Assert.Equal("55000", await StateOfAsync("insert into t values (1)", client));

        await client.RunAsync("alter schema public set replicaset home");
        await tiered.SpreadAsync();
        Assert.Equal("(1)", await client.RunAsync("insert into t values (1) returning id"));
    }

    [Fact]
    public async Task The_first_move_of_a_table_tells_how_small_it_is()
    {
        await PlaceAsync("owner1");
        await places.Coordinator.MoveAsync(Table("orders"), [1], Enumerable.Range(1, 3000), "owner2", CancellationToken.None);
        Assert.Equal(600, places.Coordinator.RowsToMove(Table("orders").SpaceId));
    }

    [Fact]
    public async Task A_join_by_any_columns_runs_at_the_replicaset()
    {
        const string Join = "select count(*) from shop.users u join shop.orders o on o.buyer = u.id";
        await PlaceAsync("owner1");
        Assert.Contains("Join where the rows are", await admin.RunAsync($"explain (costs off) {Join}"));
        Assert.Matches(@"owner1: rows=1\b", await admin.RunAsync($"explain analyze {Join}"));
        Assert.Equal("(600)", await admin.RunAsync(Join));
    }

    [Fact]
    public async Task A_new_unique_key_leaves_a_table_that_has_arrived_where_it_is()
    {
        await PlaceAsync("owner1");
        Assert.Equal("23505", await StateOfAsync("create unique index on shop.orders (buyer)"));
        await admin.RunAsync("create unique index codes on shop.orders (code)");
        Assert.Equal("0 600 0", await RowsAsync("orders"));
        Assert.Equal("23505", await StateOfAsync("insert into shop.orders values (1000, 1, 5)"));

        // It moves at once now, and by buckets again without the key.
        await places.Coordinator.MoveAsync(Table("orders"), [1], "owner2", CancellationToken.None);
        Assert.Equal("0 0 600", await RowsAsync("orders"));
        await admin.RunAsync("drop index shop.codes");
        await places.Coordinator.MoveAsync(Table("orders"), [.. Enumerable.Range(1, 1500)], "owner1", CancellationToken.None);
        Assert.Matches("^0 [1-9][0-9]+ [1-9][0-9]+$", await RowsAsync("orders"));
        Assert.Equal("(1) (2)", await admin.RunAsync("select code from shop.orders where id in (1, 2) order by 1"));
    }

    [Fact]
    public async Task A_new_unique_key_gathers_a_table_that_is_on_its_way()
    {
        await admin.RunAsync("alter schema shop set replicaset owner1");
        Assert.Equal("23505", await StateOfAsync("create unique index on shop.orders (buyer)"));
        await admin.RunAsync("create unique index on shop.orders (code)");
        Assert.Equal("600 0 0", await RowsAsync("orders"));
    }

    [Fact]
    public async Task A_row_that_was_written_under_another_key_moves_with_its_bucket()
    {
        int[] all = [.. Enumerable.Range(1, 3000)];
        await PlaceAsync("owner1");

        // This moves nothing, but it lists the keys of all buckets.
        await places.Coordinator.MoveAsync(Table("orders"), [3000], all, "owner1", CancellationToken.None);
        await admin.RunAsync("create unique index codes on shop.orders (code)");
        await admin.RunAsync("insert into shop.orders select i, 1, i from generate_series(601, 620) i");
        await admin.RunAsync("drop index shop.codes");

        await places.Coordinator.MoveAsync(Table("orders"), all[..1500], all, "owner2", CancellationToken.None);

        foreach (int id in Enumerable.Range(601, 20))
        {
            Assert.Equal($"({id})", await admin.RunAsync($"select code from shop.orders where id = {id}"));
        }

        await places.Coordinator.MoveAsync(Table("orders"), all[1500..], all, "owner2", CancellationToken.None);
        Assert.Equal("0 0 620", await RowsAsync("orders"));
    }

    [Theory]
    [InlineData("alter schema shop set replicaset owner1", "alter schema shop reset replicaset")]
    [InlineData("alter database picodata set replicaset to 'owner1'", "alter database picodata set replicaset default")]
    [InlineData("alter schema shop set replicaset = owner1", "alter table shop.users set schema public")]
    [InlineData("alter schema shop set replicaset owner1", "alter table shop.users add unique (id, email) deferrable")]
    [InlineData("alter schema shop set replicaset owner1", "alter table shop.users add exclude (email with =)")]
    public async Task A_table_that_needs_its_placement_comes_home_without_it(string place, string leave)
    {
        await admin.RunAsync($"{place}; set search_path = shop, public");
        await places.SpreadAsync();
        SpreadTable chosen = Table("users");
        Assert.Equal("0 200 0", await RowsAsync("users"));

        await admin.RunAsync(leave);

        // The mover may have chosen the table before.
        DbException late = await Assert.ThrowsAsync<DbException>(() => places.Coordinator.MoveAsync(chosen, [1], "owner2", default));
        Assert.Equal(SqlStates.LockNotAvailable, late.SqlState);
        Assert.Equal("200 0 0", await RowsAsync("users"));
        Assert.Equal("(200)", await admin.RunAsync("select count(*) from users"));
    }

    [Fact]
    public async Task A_schema_goes_by_its_database_unless_it_is_placed_itself()
    {
        await admin.RunAsync("alter database picodata set replicaset owner1; create table t (id int primary key)");
        await admin.RunAsync("create table g (id int primary key) distributed globally; create temp table mine (id int primary key)");
        await PlaceAsync("owner2");
        Assert.Equal("(public,owner1,1,0) (shop,owner2,2,0)", await PlacementsAsync());
        Assert.Equal(3, places.Bench.Engine.SpreadTables.Count(table => table.Replicaset is not null));

        await admin.RunAsync("alter schema shop reset replicaset");
        Assert.Equal("(public,owner1,1,0) (shop,owner1,0,2)", await PlacementsAsync());
        Assert.Equal("0 0 200", await RowsAsync("users"));
    }

    [Fact]
    public async Task A_placement_that_is_rolled_back_changes_nothing()
    {
        await PlaceAsync("owner1");
        await admin.RunAsync($"begin; alter schema shop reset replicaset; {Counts}; rollback");
        Assert.Equal("0 200 0", await RowsAsync("users"));
        Assert.Equal("(200,600)", await admin.RunAsync(Counts));
    }

    [Fact]
    public async Task A_placement_needs_the_newest_definitions()
    {
        await PlaceAsync("owner1");
        await admin.RunAsync("create schema empty; alter schema empty set replicaset owner1");
        await using var late = new SqlClient(places.Bench.Session());
        await late.RunAsync("begin isolation level repeatable read; select 1");
        await admin.RunAsync("alter table shop.users set schema empty");
        Assert.Equal("0A000", await StateOfAsync("alter schema empty reset replicaset", late));
    }

    [Theory]
    [InlineData("alter schema own set replicaset owner1")]
    [InlineData("alter schema own reset replicaset")]
    [InlineData("create database hers replicaset owner1")]
    public async Task A_placement_needs_the_right_to_change_the_topology(string statement)
    {
        await admin.RunAsync("create user ann password 'Passw0rd-1' createdb; create schema own authorization ann");
        await admin.RunAsync("grant write table to ann");
        await using var ann = new SqlClient(places.Bench.Session("ann"));
        Assert.Equal("42501", await StateOfAsync(statement, ann));

        await admin.RunAsync("grant update on _pico_replicaset to ann");
        await ann.RunAsync(statement);
        Assert.Equal("42501", await StateOfAsync("alter schema shop set replicaset owner1", ann));
    }

    [Fact]
    public async Task Nothing_is_placed_while_a_member_runs_an_older_version()
    {
        await using SpreadPlaces old = await SpreadPlaces.OpenAsync(2, version: "0.2.0");
        await using var client = new SqlClient(old.Bench.Session());
        DbException refusal = await Assert.ThrowsAsync<DbException>(() => client.RunAsync("alter schema public set replicaset owner1"));
        Assert.Equal(SqlStates.FeatureNotSupported, refusal.SqlState);
    }

    private async Task PlaceAsync(string replicaset)
    {
        await admin.RunAsync($"alter schema shop set replicaset {replicaset}");
        await places.SpreadAsync();
    }

    private Task<string> PlacementsAsync() =>
        admin.RunAsync("select schema, replicaset, arrived_tables, pending_tables from _pico_placement order by 1");

    private async Task<string> StateOfAsync(string sql, SqlClient? client = null) =>
        (await Assert.ThrowsAsync<DbException>(() => (client ?? admin).RunAsync(sql))).SqlState;

    private SpreadTable Table(string name) => places.Bench.Engine.SpreadTables.Single(table => table.Name == $"shop.{name}");

    /// <summary>The rows of a table at the home, at owner1 and at owner2.</summary>
    private async Task<string> RowsAsync(string name)
    {
        await Poll.UntilAsync(() => places.Owners.Values.All(owner => owner.PreparedTransactions().Count == 0), "the moves end");
        uint space = places.Bench.Database.Schema.Spaces.Single(one => one.Name == name || one.Name == $"shop.{name}").Id;
        return string.Join(' ', places.Owners.Values.Prepend(places.Bench.Database)
            .Select(place => place.Schema.Space(space) is null ? 0 : place.Statistics(space).Rows));
    }
}
