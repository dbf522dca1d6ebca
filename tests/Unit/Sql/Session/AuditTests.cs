using Picodata.Core;
using Picodata.Sql;
using Picodata.Sql.Commands;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Session;

/// <summary>What the audit log hears of statements: what has happened, once, and by whom.</summary>
public sealed class AuditTests : IAuditLog
{
    private readonly List<string> told = [];

    [Fact]
    public async Task Definitions_are_told_when_they_are_committed_and_only_what_is_left_of_them()
    {
        await using SqlServer server = await SqlServer.StartAsync(this);
        await using SqlClient client = server.Connect();
        await client.RunAsync("create table t (id int primary key, a int)");
        await client.RunAsync("create table if not exists t (id int primary key)");
        await client.RunAsync("create index i on t (a); alter index i rename to j; drop index j");
        await client.RunAsync("alter table t add column b text; alter table t alter column b set default 'x'; alter table t rename to u");
        await client.RunAsync("create procedure p(int) as $$ insert into u values ($1, 0, 'p') $$; alter procedure p rename to q; drop procedure q");
        Assert.Equal(
            [
                "medium create_table admin name=t", "medium create_index admin name=i", "medium rename_index admin old_name=i new_name=j", "medium drop_index admin name=j",
                "medium change_table_format admin name=t", "medium alter_table admin name=t",
                "medium rename_table admin old_name=t new_name=u",
                "medium create_procedure admin name=p", "medium rename_procedure admin old_name=p new_name=q", "medium drop_procedure admin name=q",
            ],
            Take());

        await client.RunAsync("begin; truncate u; savepoint s; drop table u; rollback to s");
        Assert.Empty(Take());
        await client.RunAsync("commit");
        Assert.Equal(["medium truncate_table admin name=u"], Take());
        await client.RunAsync("begin; drop table u; rollback");
        await client.TryAsync("begin; drop table u; select 1/0; commit", SqlStates.DivisionByZero);
        Assert.Empty(Take());
    }

    [Theory]
    [InlineData("alter database d owner to r", "high change_owner admin object_type=database object=d owner=r")]
    [InlineData("alter table t owner to r", "high change_owner admin object_type=table object=t owner=r")]
    [InlineData("create or replace view v as select 2 as a", "medium change_view admin name=v")]
    public async Task New_owners_and_replaced_views_have_events_of_their_own(string sql, string expected)
    {
        await using SqlServer server = await SqlServer.StartAsync(this);
        await using SqlClient admin = server.Connect();
        await admin.RunAsync("create database d");
        await admin.RunAsync("create role r; create table t (id int primary key); create view v as select 1 as a");
        Take();
        await admin.RunAsync(sql);
        Assert.Contains(expected, Take());
    }

    [Fact]
    public async Task Users_rights_refusals_and_log_ins_are_told()
    {
        await using SqlServer server = await SqlServer.StartAsync(this);
        await using SqlClient admin = server.Connect();
        await admin.RunAsync("create table t (id int primary key)");
        Take();
        await admin.RunAsync("create user alice with password 'T0psecret!'; create role r; grant r to alice; grant r to alice; grant read on table t to r; grant create table to alice");
        await admin.RunAsync("alter user alice with password 'An0ther!!'; alter user alice rename to bob; revoke read on table t from r; revoke r from bob; drop role r");
        Assert.Equal(
            [
                "high create_user admin user=alice auth_type=scram-sha256", "high create_role admin role=r", "high grant_role admin role=r grantee=alice grantee_type=user",
                "high grant_privilege admin privilege=read object_type=table grantee=r grantee_type=role object=t",
                "high grant_privilege admin privilege=create object_type=table grantee=alice grantee_type=user",
                "high change_password admin user=alice auth_type=scram-sha256", "high rename_user admin old_name=alice new_name=bob",
                "high revoke_privilege admin privilege=read object_type=table grantee=r grantee_type=role object=t",
                "high revoke_role admin role=r grantee=bob grantee_type=user", "medium drop_role admin role=r",
            ],
            Take());

        await using SqlClient bob = server.Connect("bob");
        await bob.TryAsync("select * from t", SqlStates.InsufficientPrivilege);
        await bob.TryAsync("audit policy dml_default by bob", SqlStates.InsufficientPrivilege);
        Assert.True(await server.Engine.JudgeAsync("bob", () => true));
        for (int attempt = 0; attempt < 4; attempt++)
        {
            Assert.False(await server.Engine.JudgeAsync("bob", () => false));
        }

        Assert.False(await server.Engine.JudgeAsync("bob", () => true));
        Assert.Equal(
            [
                "medium access_denied bob privilege=read object_type=table object=t user=bob",
                "medium access_denied bob privilege=admin object_type=universe object=Audit policy user=bob",
                "high auth_ok bob user=bob verdict=user is not blocked remote_address=",
                .. Enumerable.Repeat("high auth_fail bob user=bob verdict=user is not blocked remote_address=", 4),
                "high auth_fail bob user=bob verdict=Maximum number of login attempts exceeded; user blocked remote_address=",
            ],
            Take());
    }

    [Fact]
    public async Task What_a_user_writes_is_told_under_the_policy_and_no_longer()
    {
        await using SqlServer server = await SqlServer.StartAsync(this);
        await using SqlClient admin = server.Connect();
        await admin.RunAsync("create user alice with password 'T0psecret!'; grant create table to alice; create role r");
        Assert.Null(await admin.TryAsync("audit policy dml_default by r", SqlStates.WrongObjectType));
        Assert.Null(await admin.TryAsync("audit policy another by alice", SqlStates.UndefinedObject));
        Assert.Null(await admin.TryAsync("audit policy dml_default by nobody", SqlStates.UndefinedObject));
        await admin.RunAsync("audit policy dml_default by alice");
        await using SqlClient alice = server.Connect("alice");
        await alice.RunAsync("create table t (id int primary key)");
        Take();
        await alice.RunAsync("insert into t values (1)");
        await alice.RunAsync("select * from t");
        await admin.RunAsync("insert into t values (2)");
        await alice.RunAsync("prepare p as delete from t where id = $1");
        await alice.RunAsync("execute p (2)");
        Assert.Equal(["medium dml alice sql=insert into t values (1) user=alice remote_address=", "medium dml alice sql=execute p (2) user=alice remote_address="], Take());
        await admin.RunAsync("audit policy dml_default except alice");
        await alice.RunAsync("update t set id = 3");
        Assert.Equal(["high audit_policy admin policy=dml_default user=alice"], Take());
        await admin.RunAsync("audit policy dml_default by alice");
        await alice.RunAsync("drop table t");
        await admin.RunAsync("drop user alice");
        Assert.Equal("(0)", await admin.RunAsync("select count(*) from _pico_user_audit_policy"));
    }

    /// <summary>The examples of the reference cover every kind of statement.</summary>
    [Fact]
    public async Task Every_command_that_changes_a_definition_has_an_event()
    {
        await using SqlServer server = await SqlServer.StartAsync(this);
        await using SqlClient client = server.Connect();
        List<string> silent = [];
        string examples = Reference.SqlReference.Beside("../../Reference/statements.txt");
        foreach (string line in File.ReadLines(examples).Where(line => line[0] is not ('#' or '[')))
        {
            string sql = line.Split(" | ")[1];
            client.Notices.Clear();
            bool hasRun = await Record.ExceptionAsync(() => client.RunAsync(sql)) is null && client.Notices.Count == 0;
            if (Take().Length == 0 && hasRun && sql.Split(' ')[0] is "create" or "alter" or "drop" or "grant" or "revoke" or "comment")
            {
                silent.Add(sql);
            }
        }

        // This example sets the value that the user already has.
        Assert.Equal("alter user ann valid until 'infinity'", string.Join('\n', silent));
    }

    [Fact]
    public async Task A_command_without_an_event_of_its_own_is_recorded_by_its_tag()
    {
        await using SqlServer server = await SqlServer.StartAsync(this);
        await using SqlClient client = server.Connect();
        await client.RunAsync("create table t (id int primary key); create user alice with password 'T0psecret!'");
        Take();
        await client.RunAsync("create sequence s; alter sequence s increment 2; comment on table t is 'x'; drop sequence s");
        await client.RunAsync("drop sequence if exists s");
        await client.RunAsync("alter user alice set search_path = app");
        Assert.Equal(
            [
                "medium create_sequence admin name=s", "medium alter_sequence admin name=s", "medium comment admin name=t",
                "medium drop_sequence admin name=s", "high change_user admin user=alice",
            ],
            Take());
    }

    [Fact]
    public async Task Ending_the_work_of_a_session_is_recorded()
    {
        await using SqlServer server = await SqlServer.StartAsync(this);
        await server.RunAsync("create user ann");
        await using SqlClient ann = server.LogIn("ann"), admin = server.Connect();
        Take();
        await admin.RunAsync($"select pg_cancel_backend(-1), pg_cancel_backend({ann.ProcessId}), pg_terminate_backend({ann.ProcessId})");
        string fields = $"user=ann pid={ann.ProcessId}";
        Assert.Equal([$"medium cancel_statement admin {fields}", $"medium terminate_session admin {fields}"], Take());
    }

    [Fact]
    public async Task The_write_of_a_deferred_trigger_is_audited_with_its_whole_statement()
    {
        await using SqlServer server = await SqlServer.StartAsync(this);
        await server.RunAsync(
            """
            create user ann; create table t (id int primary key); grant all on t to ann;
            create function f() returns trigger language plpgsql as $$ begin delete from t; return null; end $$;
            create constraint trigger late after insert on t initially deferred for each row execute function f();
            audit policy dml_default by ann
            """);
        ISqlSession session = server.Engine.OpenSession(new SessionOptions("ann", "postgres", IsAdminSocket: true));
        await using var client = new SqlClient(session);
        string sql = $"insert into t /* {new string('x', 5000)} */ values (1)";
        await session.ParseAsync("", sql, [], default);
        await session.ExecuteAsync(await session.BindAsync("", "", [], [], default), 0, client, default);
        Take();
        await session.SyncAsync(client, default);
        Assert.Contains(sql, Assert.Single(Take()));
    }

    void IAuditLog.Tell(AuditEvent what) =>
        told.Add($"{what.Severity.ToString().ToLowerInvariant()} {what.Title} {what.Initiator} {string.Join(' ', what.Fields.Select(field => $"{field.Name}={field.Value}"))}");

    void IAuditLog.TellEverywhere(IReadOnlyList<AuditEvent> changes)
    {
        foreach (AuditEvent change in changes)
        {
            ((IAuditLog)this).Tell(change);
        }
    }

    private string[] Take()
    {
        string[] taken = [.. told];
        told.Clear();
        return taken;
    }

    [Fact]
    public async Task A_backup_is_made_in_the_name_of_the_user_who_has_logged_in()
    {
        string? initiator = null;
        await using Golden.SqlBench bench = await Golden.SqlBench.OpenAsync(settle: options => options with
        {
            MakeBackup = (wish, _) =>
            {
                initiator = wish.User;
                return new(new BackupAnswer("20270101T000000", "/backup", []));
            },
        });
        await using var client = new SqlClient(bench.Session());
        await client.RunAsync("create role keepers with backup");

        await client.RunAsync("set role keepers");
        await client.RunAsync("backup");

        Assert.Equal("admin", initiator);
    }
}
