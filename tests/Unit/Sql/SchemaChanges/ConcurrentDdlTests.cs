using Picodata.Core;
using Picodata.Sql;
using Picodata.Unit.Sql.Execution;
using Picodata.Unit.Sql.Transactions;
using Xunit;

namespace Picodata.Unit.Sql.SchemaChanges;

/// <summary>DDL on unrelated objects neither waits nor conflicts.</summary>
public sealed class ConcurrentDdlTests
{
    /// <summary>One object of each kind that is numbered across databases.</summary>
    private const string Migration = """
        create schema jobs; create type jobs.mood as enum ('a', 'b'); create sequence jobs.numbers;
        create table jobs.job (id serial primary key, mood jobs.mood); create view jobs.every as select * from jobs.job;
        create function jobs.keep() returns trigger language plpgsql as $$ begin return new; end $$;
        create trigger keep before insert on jobs.job for each row execute function jobs.keep();
        create procedure jobs.add() language sql as $$ insert into jobs.job (mood) values ('a') $$;
        insert into jobs.job (mood) values ('b')
        """;

    /// <summary>Two sessions put their own letters for the <c>#</c>. Both build on one type and one function.</summary>
    private static readonly string[] Steps =
    [
        "create type mood_# as enum ('x')", "create table job_# (id serial primary key, mood mood_#, kind common, n int default one())",
        "create index on job_# (n)", "alter table job_# rename n to m", "create view every_# as select * from job_#",
        "create table step_# (job int references job_#, k int) partition by list (k)", "create table rest_# partition of step_# default",
        "create function keep_#() returns trigger language plpgsql as $$ begin return new; end $$",
        "create trigger keep before insert on job_# for each row execute function keep_#()",
        "create policy mine on job_# using (m = one())",
        "create sequence numbers_#", "comment on table job_# is 'jobs'", "create schema own_#", "alter sequence numbers_# set schema own_#",
        "drop table step_#", "drop schema own_# cascade", "insert into job_# (mood, kind) values ('x', 'c')",
    ];

    [Theory]
    [InlineData("read committed", true)]
    [InlineData("read committed", false)]
    [InlineData("repeatable read", true)]
    [InlineData("serializable", false)]
    public async Task Migrations_of_two_databases_run_side_by_side(string isolation, bool firstEndsFirst)
    {
        await using Sessions s = await Sessions.OpenAsync(1);
        await using SqlClient neighbour = await NeighbourAsync(s);
        await s.A.RunAsync($"begin isolation level {isolation}; {Migration}");
        await neighbour.RunAsync($"begin; {Migration}");
        await (firstEndsFirst ? s.A : neighbour).RunAsync("commit");
        await (firstEndsFirst ? neighbour : s.A).RunAsync("create table late (k serial); commit");

        foreach (SqlClient client in new[] { s.A, neighbour })
        {
            await client.RunAsync("call jobs.add()");
            Assert.Equal("(1,b) (2,a)", await client.RunAsync("select id, mood::text from jobs.every order by 1"));
        }

        CatalogSnapshot catalog = s.Places.Bench.Engine.State.Catalog;
        Assert.Distinct(catalog.AllRelations.Select(relation => relation.Oid));
        Assert.Equal(2, catalog.StoredRoutines.Triggers.Select(trigger => trigger.Id).Distinct().Count());
    }

    [Fact]
    public async Task The_id_of_a_dropped_table_is_not_used_again()
    {
        await using Sessions s = await Sessions.OpenAsync(1);
        await using SqlClient neighbour = await NeighbourAsync(s);
        await s.A.RunAsync("begin; create table early (k int primary key)");
        await neighbour.RunAsync("create table gone (k int primary key)");
        string gone = await neighbour.LinesAsync("select 'gone'::regclass::oid");
        await neighbour.RunAsync("drop table gone");
        await s.A.RunAsync("commit");

        await s.A.RunAsync("create table later (k int primary key)");
        Assert.Equal("true", await s.A.LinesAsync($"select ('later'::regclass::oid > {gone})::text"));
    }

    [Theory]
    [InlineData("read committed", true)]
    [InlineData("read committed", false)]
    [InlineData("repeatable read", true)]
    [InlineData("serializable", false)]
    public async Task Migrations_of_one_schema_run_side_by_side(string isolation, bool firstEndsFirst)
    {
        await using Sessions s = await Sessions.OpenAsync(1);
        await s.A.RunAsync("create type common as enum ('c'); create function one() returns int language sql as 'select 1'");
        await s.A.RunAsync($"set lock_timeout = 1; begin isolation level {isolation}");
        await s.B.RunAsync("set lock_timeout = 1; begin");
        foreach (string step in Steps)
        {
            await s.A.RunAsync(step.Replace("#", "a"));
            await s.B.RunAsync(step.Replace("#", "b"));
        }

        await (firstEndsFirst ? s.A : s.B).RunAsync("commit");
        await (firstEndsFirst ? s.B : s.A).RunAsync("create table late (k serial); commit");

        Assert.Equal("(1,x,c,1) (1,x,c,1)", await s.C.RunAsync(
            "select id, mood::text, kind::text, m from every_a union all select id, mood::text, kind::text, m from every_b"));
    }

    [Fact]
    public async Task An_old_view_conflicts_only_with_related_changes()
    {
        await using Sessions s = await Sessions.OpenAsync(1);
        await using SqlClient neighbour = await NeighbourAsync(s);
        await s.A.RunAsync("begin isolation level repeatable read; select count(*) from t");
        await neighbour.RunAsync(Migration);
        await s.B.RunAsync("create temp table scratch (k serial); create table meanwhile (k serial); create view other as select 1");
        await s.A.RunAsync(Migration + "; commit");

        await s.A.RunAsync("begin isolation level repeatable read; select count(*) from t");
        await s.B.RunAsync("create view taken as select 1");
        await s.A.RunAsync("create temp table own (k int)");
        await Sessions.FailsAsync(s.A, "create table taken (k int)");
    }

    [Fact]
    public async Task A_migration_sees_what_others_commit_meanwhile()
    {
        await using Sessions s = await Sessions.OpenAsync(1);
        await s.A.RunAsync("create view answer as select 1 as n");
        await s.A.RunAsync("begin; create table own (k int); select * from answer");
        await s.B.RunAsync("create or replace view answer as select 2 as n");

        Assert.Equal("(2)", await s.A.RunAsync("select * from answer"));
    }

    [Fact]
    public async Task Plain_temporary_tables_wait_for_no_migration()
    {
        await using Sessions s = await Sessions.OpenAsync(1);
        await s.A.RunAsync("begin; " + Migration);
        foreach (SqlClient client in new[] { s.B, s.C })
        {
            await client.RunAsync("set lock_timeout = 1; begin");
            await client.RunAsync("create temp table one (k serial primary key, v int default 0) on commit drop");
            await client.RunAsync("create index on one (v); create temp table two as select * from t; drop table two");
        }

        await s.B.RunAsync("commit");
        await s.A.RunAsync("commit");
        await s.C.RunAsync("create view seen as select * from jobs.every; commit");
        Assert.Equal("(1)", await s.B.RunAsync("select count(*) from seen"));
    }

    [Theory]
    [InlineData("create temp table scratch (m mood)", SqlStates.UndefinedObject)]
    [InlineData("create temp table scratch (k int default one())", SqlStates.UndefinedFunction)]
    [InlineData("create view later as select one()", SqlStates.UndefinedFunction)]
    public async Task What_depends_on_an_object_waits_for_its_drop(string statement, string state)
    {
        await using Sessions s = await Sessions.OpenAsync(1);
        await s.A.RunAsync("create type mood as enum ('a'); create function one() returns int language sql as 'select 1'");
        await s.A.RunAsync("begin; drop type mood; drop function one");
        Task<string> waiting = await s.BlockAsync(s.B, statement);
        await s.A.RunAsync("commit");

        Assert.Equal(state, (await Assert.ThrowsAsync<DbException>(() => waiting)).SqlState);
    }

    [Fact]
    public async Task Later_ddl_does_not_starve_a_change_of_databases()
    {
        await using Sessions s = await Sessions.OpenAsync(1);
        await s.A.RunAsync("begin; create temp table one (k int)");
        Task<string> whole = await s.BlockAsync(s.B, "create database other");
        Task<string> later = await s.BlockAsync(s.C, "create table two (k int)");
        await s.A.RunAsync("create table three (k int); commit");

        await Task.WhenAll(whole, later);
        Assert.Equal("(1)", await s.A.RunAsync("select count(*) from pg_database where datname = 'other'"));
    }

    private static async Task<SqlClient> NeighbourAsync(Sessions sessions)
    {
        await sessions.A.RunAsync("create database neighbour");
        var client = new SqlClient(sessions.Places.Bench.Engine.OpenSession(new SessionOptions("admin", "neighbour", IsAdminSocket: true)));
        await client.RunAsync("set lock_timeout = 1");
        return client;
    }
}
