using Picodata.Core;
using Picodata.Sql;
using Picodata.Sql.Parsing;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Users;

/// <summary>The table of rights is complete, and holds: for each command, for each way to a right, beside what PostgreSQL 15 answers (rights.txt).</summary>
public sealed class AccessRulesTests
{
    [Fact]
    public void Every_statement_of_the_grammar_is_in_the_table()
    {
        Type[] all = [.. typeof(Statement).Assembly.GetTypes().Where(type => type.IsSubclassOf(typeof(Statement)) && !type.IsAbstract)];
        Assert.True(all.Length > 50);
        Assert.Equal(all.Select(type => type.Name).Order(), AccessRules.Statements.Keys.Select(type => type.Name).Order());
    }

    [Fact]
    public void Every_rule_belongs_to_a_statement_and_has_a_line_of_answers()
    {
        HashSet<AccessCommand> asked =
        [
            .. AccessRules.Statements.Values.SelectMany(commands => commands), AccessCommand.NextValue, AccessCommand.CurrentValue,
            AccessCommand.SetValue, AccessCommand.RestorePoint, AccessCommand.WriteLog, AccessCommand.ReloadFiles,
            AccessCommand.ResetStatistics,
        ];
        Assert.DoesNotContain(AccessRules.All, rule => !asked.Contains(rule.Command));
        Assert.Equal(
            AccessRules.All.Where(rule => rule.Class != AccessClass.Universe).Select(rule => $"{rule.Command} {rule.Class}").Order(StringComparer.Ordinal),
            RightsTable.Lines.Select(line => line.Rule).Except(["LargeObject"]).Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Answers_differ_from_PostgreSQL_only_for_a_reason()
    {
        string differences = await RightsTable.DifferencesAsync(async way =>
        {
            await using SqlServer server = await SqlServer.StartAsync();
            var clients = new Dictionary<string, SqlClient> { ["admin"] = server.Connect() };
            string[] answers = await RightsTable.AnswersAsync(way, (user, sql) => StateAsync(clients.TryGetValue(user, out SqlClient? known) ? known : clients[user] = server.LogIn(user), sql));
            foreach (SqlClient client in clients.Values)
            {
                await client.DisposeAsync();
            }

            return answers;
        });
        Assert.True(differences.Length == 0, differences);
    }

    /// <summary>Each statement on rows by the two ways that lead around a right: a procedure has its caller's, a view its owner's.</summary>
    [Fact]
    public async Task Procedures_and_views_open_no_table()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync("create user owner; create user middle; create user actor; grant create table to owner; grant create procedure to owner; grant create table to middle");
        await using SqlClient owner = server.LogIn("owner"), middle = server.LogIn("middle"), actor = server.LogIn("actor");
        await owner.RunAsync("create table t (a int primary key, b int); insert into t values (1, 1); grant all on table t to middle");
        await middle.RunAsync("create view v as select * from t; grant all on table v to actor");
        var seen = new List<string>();
        foreach (RightsTable.Line line in RightsTable.Lines.Where(line => line.Rule is "Select Table" or "SelectForUpdate Table" or "Insert Table" or "Update Table" or "Delete Table"))
        {
            bool reads = line.Rule.StartsWith("Select", StringComparison.Ordinal);
            string call = reads ? line.Sql.Replace(" t", " v") : "call q()";
            await (reads ? Task.CompletedTask : owner.RunAsync($"create procedure q() language sql as $$ {line.Sql} $$; grant execute on procedure q to actor"));
            string before = await MayAsync(actor, call);
            await owner.RunAsync(reads ? "revoke all on table t from middle" : "grant all on table t to actor");
            string behind = await MayAsync(actor, call);
            await owner.RunAsync(reads ? "grant all on table t to middle" : "revoke all on table t from actor; drop procedure q");
            seen.Add($"{line.Rule}: {before} {behind}");
        }

        Assert.Equal(["Select Table: yes no", "SelectForUpdate Table: yes no", "Insert Table: no yes", "Update Table: no yes", "Delete Table: no yes"], seen);
    }

    [Fact]
    public async Task Views_read_with_the_rights_that_their_owner_has_now_and_procedures_with_the_callers()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync("create user alice; create user bob; create table secret (a int primary key); insert into secret values (7); grant read on table secret to alice; grant create table to alice");
        await using SqlClient alice = server.LogIn("alice");
        await alice.RunAsync("create view v as select * from secret; create view w as select * from v; grant read on table w to bob");
        await using SqlClient bob = server.LogIn("bob");
        Assert.Equal("(7)", await bob.RunAsync("select * from w"));
        Assert.Null(await bob.TryAsync("select * from v", SqlStates.InsufficientPrivilege));
        await server.RunAsync("revoke read on table secret from alice");
        Assert.Null(await bob.TryAsync("select * from w", SqlStates.InsufficientPrivilege));
        Assert.Null(await alice.TryAsync("select * from v", SqlStates.InsufficientPrivilege));
        await server.RunAsync("create procedure p(int) language sql as $$ delete from secret where a = $1 $$; grant execute on procedure p to bob");
        Assert.Null(await bob.TryAsync("call p(7)", SqlStates.InsufficientPrivilege));
        await server.RunAsync("grant read on table secret to bob; grant write on table secret to bob");
        await bob.RunAsync("call p(7)");
        Assert.Equal("(0)", await server.RunAsync("select count(*) from secret"));
    }

    [Fact]
    public async Task Sequences_of_columns_are_filled_by_who_writes_the_table()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync("create user bob; create table t (a serial primary key, b int); create table hidden (b int); create sequence s; create table u (a int primary key default nextval('s'))");
        await server.RunAsync("grant write on table t to bob; grant write on table hidden to bob; grant write on table u to bob");
        await using SqlClient bob = server.LogIn("bob");
        await bob.RunAsync("insert into t (b) values (1); insert into hidden values (1); insert into u default values");
        Assert.Null(await bob.TryAsync("select setval('t_a_seq', 1)", SqlStates.InsufficientPrivilege));
        await server.RunAsync("revoke write on table t from bob");
        Assert.Null(await bob.TryAsync("select nextval('t_a_seq')", SqlStates.InsufficientPrivilege));
        await server.RunAsync("grant create table to bob");

        // a table of one's own does not open somebody else's sequence
        await bob.RunAsync("create table own (a int primary key default nextval('t_a_seq'))");
        Assert.Null(await bob.TryAsync("insert into own default values", SqlStates.InsufficientPrivilege));
    }

    [Theory]
    [InlineData("alter table own alter column b type text using (select s from secret)")]
    [InlineData("alter table own add column c text default (select s from secret)")]
    [InlineData("alter table own add check ((select count(*) from secret) = 0)")]
    [InlineData("prepare p as select $1::text; execute p((select s from secret))")]
    [InlineData("call p((select s from secret))")]
    public async Task Expressions_in_other_places_than_queries_read_no_tables(string sql)
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync("create table secret (s text primary key); insert into secret values ('x'); create user eve; grant create table to eve; create procedure p(text) language sql as $$ delete from secret where s = $1 $$; grant execute on procedure p to eve");
        await using SqlClient eve = server.LogIn("eve");
        await eve.RunAsync("create table own (a int primary key, b text); insert into own values (1, 'y')");
        Assert.Null(await eve.TryAsync(sql, SqlStates.FeatureNotSupported));
        Assert.Equal("(1,y)", await eve.RunAsync("select * from own"));
    }

    [Fact]
    public async Task Nobody_becomes_admin_or_reads_what_others_run()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync("create user boss; grant alter user to boss; grant drop user to boss; create user bob");
        await using SqlClient boss = server.LogIn("boss"), bob = server.LogIn("bob");
        await boss.RunAsync("alter user bob password 'An0ther!!'");
        Assert.Null(await boss.TryAsync("alter user admin password 'An0ther!!'", SqlStates.InsufficientPrivilege));
        Assert.Null(await boss.TryAsync("alter user admin set search_path = x", SqlStates.InsufficientPrivilege));
        Assert.Equal("(<insufficient privilege>)", await bob.RunAsync("select query from pg_stat_activity where usename = 'boss'"));
        Assert.DoesNotContain("insufficient", await server.RunAsync("select query from pg_stat_activity where usename = 'boss'"));
    }

    [Fact]
    public async Task A_role_is_given_with_a_new_user_by_who_may_grant_it()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync("create role hr; create user bob; grant create user to bob; grant create role to bob");
        await using SqlClient bob = server.LogIn("bob");
        Assert.Null(await bob.TryAsync("create user hired in role hr", SqlStates.InsufficientPrivilege));
        await bob.RunAsync("create role own; create user hired in role own");
        Assert.Null(await bob.TryAsync("alter user bob login", SqlStates.InsufficientPrivilege));
        Assert.Null(await bob.TryAsync("alter user bob rename to admin2", SqlStates.InsufficientPrivilege));
    }

    private static Task<string> MayAsync(SqlClient actor, string sql) => RightsTable.MayAsync(text => StateAsync(actor, text), sql);

    private static async Task<string?> StateAsync(SqlClient client, string sql)
    {
        try
        {
            await client.RunAsync(sql);
            return null;
        }
        catch (DbException error)
        {
            return error.SqlState;
        }
    }
}
