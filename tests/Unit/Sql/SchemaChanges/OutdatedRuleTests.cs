using Picodata.Core;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.SchemaChanges;

/// <summary>No statement writes by a rule that another transaction has replaced, or reads by such a policy.</summary>
public sealed class OutdatedRuleTests
{
    private const string Objects = """
        create domain d as int;
        create domain outer_d as d;
        create type pair as (a outer_d, b int);
        create type mood as enum ('a', 'b');
        create function yes() returns bool language plpgsql as 'begin return true; end';
        create function may() returns bool language plpgsql as 'begin return yes(); end';
        create function stamp() returns trigger language plpgsql as 'begin new.id = 1; return new; end';
        create table plain (id int primary key);
        create table t (id int primary key, v d);
        create table deep (id int primary key, v pair[]);
        create table moods (id int primary key, v mood);
        create table stamped (id int primary key);
        create trigger stamp before insert on stamped for each row execute function stamp();
        create table guarded (id int primary key);
        alter table guarded enable row level security;
        create policy p on guarded using (may());
        create view narrow as select * from plain;
        create function as_admin() returns void language sql security definer as 'insert into plain values (7)';
        create view outer_view as select * from narrow;
        create table listed (id int primary key);
        alter table listed enable row level security;
        create policy p on listed using (id in (select id from outer_view));
        create function share() returns void language plpgsql security definer as 'begin grant all on plain to public; end';
        create schema s;
        create schema own;
        create table own.t (id int primary key);
        create table s.t (id int primary key);
        create table given (id int primary key);
        create sequence numbers;
        create user u password 'Secret-word-1';
        alter table given owner to u;
        alter sequence numbers owner to u;
        alter schema own owner to u;
        grant usage on schema s to u;
        grant all on plain, t, deep, moods, stamped, guarded, narrow, outer_view, listed, s.t, own.t to u
        """;

    private const string Narrow = "alter domain d add check (value < 100)";
    private const string Hide = "create or replace view narrow as select * from plain where id < 0";
    private const string Forbid = "create or replace function yes() returns bool language plpgsql as 'begin return false; end'";

    [Theory]
    [InlineData(Narrow, "insert into t values (1, 500)")]
    [InlineData("alter domain d set not null", "insert into t values (1, null)")]
    [InlineData("alter type mood rename value 'a' to 'x'; alter type mood rename value 'b' to 'a'", "insert into moods values (1, 'a')")]
    [InlineData("alter type mood add value 'c'; alter domain outer_d set default 1", "insert into deep values (1, array[(1, 1)::pair])")]
    [InlineData(
        "create or replace function stamp() returns trigger language plpgsql as 'begin return null; end'",
        "insert into stamped values (1)")]
    [InlineData(Forbid, "select * from guarded")]
    [InlineData("alter policy p on guarded using (false)", "select * from guarded")]
    [InlineData("alter table plain enable row level security", "select * from plain")]
    [InlineData(Hide, "update narrow set id = 1")]
    [InlineData(Hide, "update outer_view set id = 1")]
    [InlineData(Hide, "update listed set id = 1")]
    [InlineData("alter function share security invoker", "select share()")]
    [InlineData("create trigger late before truncate on plain execute function stamp()", "truncate plain")]
    [InlineData("alter schema own owner to admin", "update own.t set id = 1")]
    [InlineData("alter table given owner to admin", "select * from given for update")]
    [InlineData("alter sequence numbers owner to admin", "select nextval('numbers')")]
    [InlineData("alter function as_admin security invoker", "select as_admin()")]
    [InlineData("alter table given owner to admin", "grant all on given to public")]
    [InlineData("alter table given owner to admin", "truncate given")]
    [InlineData("alter table given owner to admin", "lock given")]
    [InlineData("alter sequence numbers owner to admin", "select setval('numbers', 5)")]
    public async Task An_old_snapshot_is_refused(string change, string statement)
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient old = await BeginBeforeAsync(server, change);

        Assert.Null(await old.TryAsync(statement, "40001"));
    }

    [Theory]
    [InlineData(Narrow, "select * from t")]
    [InlineData("alter sequence numbers owner to admin", "lock given in access share mode")]
    [InlineData("alter table t add check (v > 0); truncate moods", "insert into plain values (1); truncate given")]
    [InlineData(Forbid, "select may() from plain")]
    [InlineData("drop view narrow cascade", "insert into plain values (1); select * from guarded")]
    [InlineData("create function other() returns int language sql as 'select 1'", "insert into stamped values (1); select * from guarded")]
    public async Task An_old_snapshot_goes_on_if_its_rules_stand(string change, string statement)
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient old = await BeginBeforeAsync(server, change);

        Assert.Equal("", await old.RunAsync($"{statement}; commit"));
    }

    [Theory]
    [InlineData("read committed", true, "", "P0001")]
    [InlineData("read committed", false, "", "P0001")]
    [InlineData("repeatable read", true, "", "P0001")]
    [InlineData("repeatable read", false, "", "P0001")]
    [InlineData("repeatable read", false, "; create table later (id int primary key)", "40001")]
    public async Task A_deferred_trigger_does_not_run_a_replaced_function(string level, bool isOwnChange, string more, string state)
    {
        const string Replace = """
            create or replace function late() returns trigger language plpgsql as 'begin raise exception ''new''; end'
            """;
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient client = server.Connect();
        await server.RunAsync("""
            create table t (id int primary key);
            create function late() returns trigger language plpgsql as 'begin return null; end';
            create constraint trigger late after insert on t initially deferred for each row execute function late()
            """);
        await client.RunAsync($"begin isolation level {level}; insert into t values (1)");

        await (isOwnChange ? client.RunAsync(Replace) : server.RunAsync(Replace + more));

        Assert.Null(await client.TryAsync("commit", state));
    }

    [Fact]
    public async Task The_temporary_objects_of_others_do_not_count()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient other = server.Connect();
        await other.RunAsync("create temp view mine as select 1");
        await using SqlClient old = await BeginBeforeAsync(server, "select 1");
        await other.RunAsync("drop view mine");

        Assert.Equal("(1)", await old.RunAsync("insert into plain values (1) returning id"));
    }

    [Fact]
    public async Task An_old_snapshot_loses_a_schema_at_once()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient old = await BeginBeforeAsync(server, "revoke usage on schema s from u");

        Assert.Null(await old.TryAsync("update s.t set id = 1", "42501"));
    }

    [Fact]
    public async Task Own_changes_keep_the_catalog_of_the_snapshot_too()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient old = server.Connect();
        await server.RunAsync(Objects);
        await old.RunAsync("begin isolation level repeatable read; alter domain outer_d set default 1; insert into plain values (1)");
        await old.RunAsync(Forbid + "; insert into stamped values (1)");
        await server.RunAsync("alter type mood rename value 'a' to 'x'");

        Assert.Null(await old.TryAsync("insert into moods values (1, 'a')", "40001"));
    }

    [Theory]
    [InlineData(Narrow)]
    [InlineData("alter table t add check (v < 100)")]
    public async Task A_writer_that_has_waited_for_the_change_follows_it(string change)
    {
        var audit = new SlowAudit();
        await using SqlServer server = await SqlServer.StartAsync(audit);
        await using SqlClient changing = server.Connect(), writer = server.Connect();
        await changing.RunAsync(Objects);
        await changing.RunAsync($"begin; {change}");
        Task<string?> writing = writer.TryAsync("insert into t values (1, 500)", "23514");
        await server.UntilBlockedAsync(writer);

        // The changing session stands still just after its commit, until the writer has ended.
        audit.Until = writing;
        await Task.Run(() => changing.RunAsync("commit"));

        Assert.True(audit.HasWaited);
        Assert.Null(await writing);
    }

    /// <summary>The unrelated table makes the snapshot's tables differ from the newest ones.</summary>
    private static async Task<SqlClient> BeginBeforeAsync(SqlServer server, string change)
    {
        await server.RunAsync(Objects);
        SqlClient old = server.Connect("u");
        await old.RunAsync("begin isolation level repeatable read; select 1");
        await server.RunAsync($"{change}; create table unrelated (id int primary key)");
        return old;
    }

    private sealed class SlowAudit : IAuditLog
    {
        public Task? Until { get; set; }

        public bool HasWaited { get; private set; }

        public void Tell(AuditEvent what)
        {
        }

        public void TellEverywhere(IReadOnlyList<AuditEvent> changes) => HasWaited |= Until?.Wait(TimeSpan.FromSeconds(60)) == true;
    }
}
