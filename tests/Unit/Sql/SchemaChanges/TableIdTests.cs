using Picodata.Core;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Unit.Golden;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.SchemaChanges;

/// <summary>OIDs keep only the low bits of the ids of tables and sessions. Objects that exist together never share one.</summary>
public sealed class TableIdTests
{
    [Theory]
    [InlineData(1 << 20)]
    [InlineData(1 << 21)]
    [InlineData(1 << 22)]
    [InlineData(5 << 22)]
    public async Task A_table_is_unharmed_by_those_that_are_created_millions_of_tables_later(uint later)
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using var client = new SqlClient(bench.Session());
        await client.RunAsync("create schema app; create table app.orders (id serial primary key)");
        SkipTo(bench, bench.Database.Schema.Spaces.Max(space => space.Id) + later);

        await client.RunAsync("create table late (id int primary key, parent int references app.orders)");

        Assert.Equal("(0)", await client.RunAsync("select count(*) - count(distinct oid) from pg_class"));
        Assert.Equal("(0)", await client.RunAsync("select count(*) - count(distinct oid) from pg_type"));
        Assert.Equal("(f)", await client.RunAsync("select 'late'::regtype = 'late[]'::regtype"));
        await client.RunAsync("drop table late");
        Assert.Equal("(1)", await client.RunAsync("insert into app.orders default values returning id"));
    }

    [Fact]
    public async Task The_end_of_the_ids_is_an_error()
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using var client = new SqlClient(bench.Session());
        SkipTo(bench, (1 << 30) - 5);

        DbException refused = await Assert.ThrowsAsync<DbException>(() => client.RunAsync("create table t (id int primary key)"));

        Assert.Equal(SqlStates.ProgramLimitExceeded, refused.SqlState);
    }

    [Fact]
    public async Task A_session_does_not_see_the_temporary_tables_of_one_that_was_opened_long_before()
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using var old = new SqlClient(bench.Session());
        await old.RunAsync("create temp table mine (id int)");
        int id = int.Parse((await old.RunAsync("select pg_backend_pid()")).Trim('(', ')'));
        bench.Engine.Sessions.SkipProcessIds(id + CatalogOids.HighestProcessId);

        await using var late = new SqlClient(bench.Session());

        Assert.Equal("(t)", await late.RunAsync("select to_regclass('mine') is null"));
    }

    [Fact]
    public async Task The_ids_of_sequences_do_not_reach_the_oids_of_views()
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        var writers = new CatalogWriters(bench.Database, _ => bench.Engine.State);

        uint[] given = [.. Enumerable.Range(0, 4).Select(_ => writers.ReserveIn(new IdRange(IdKind.Sequence, 1, 10), _ => [1, 3, 8]))];

        Assert.Equal([9u, 2u, 4u, 5u], given);
    }

    [Fact]
    public async Task Ids_stay_in_their_range_and_none_is_given_twice()
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        var writers = new CatalogWriters(bench.Database, _ => bench.Engine.State);
        uint Next() => writers.ReserveIn(new IdRange(IdKind.Trigger, 5, 10), _ => [6, 9]);

        Assert.Equal([5u, 7u, 8u], [Next(), Next(), Next()]);
        Assert.Equal(SqlStates.ProgramLimitExceeded, Assert.Throws<DbException>(() => Next()).SqlState);
    }

    [Fact]
    public async Task A_new_database_does_not_get_the_oid_of_a_dropped_one()
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using var client = new SqlClient(bench.Session());
        var oids = new HashSet<string?>();
        for (int i = 0; i < 3; i++)
        {
            await client.RunAsync("create database tenant");
            oids.Add(await client.RunAsync("select oid from pg_database where datname = 'tenant'"));
            await client.RunAsync("drop database tenant");
        }

        Assert.Equal(3, oids.Count);
    }

    [Fact]
    public async Task A_wide_tables_checks_and_defaults_have_oids_of_their_own_and_its_columns_a_limit()
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using var client = new SqlClient(bench.Session());
        IEnumerable<string> columns = Enumerable.Range(0, 1600).Select(i => i < 300 ? $"c{i} int default 1 check (c{i} > 0)" : $"c{i} int");

        await client.RunAsync($"create table wide ({string.Join(',', columns)}); create table next (id serial primary key)");

        Assert.Equal("(301)", await client.RunAsync("select count(distinct oid) from pg_attrdef"));
        Assert.Equal("(0)", await client.RunAsync("select count(*) - count(distinct oid) from pg_constraint"));
        Assert.Null(await client.TryAsync("alter table wide add more int", SqlStates.TooManyColumns));
    }

    /// <summary>The next table gets this id, unless that cannot be used.</summary>
    internal static void SkipTo(SqlBench bench, uint id)
    {
        using Transaction transaction = bench.Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        transaction.BeginStatement();
        SystemWriter.Check(transaction.RaiseCounter(KeyFamily.LastSpaceId.Text, id - 1));
        transaction.EndStatement();
        transaction.Commit();
    }
}
