using Picodata.Core;
using Picodata.Unit.Sql.Execution;
using Picodata.Unit.Sql.Transactions;
using Xunit;

namespace Picodata.Unit.Sql.SchemaChanges;

/// <summary>
/// Runs pairs of DDL statements in two overlapping transactions. The outcome must be that of the two in some order: the same errors, and
/// the same definitions. A missing lock leaves a state that no order has, such as a view over a dropped table.
/// </summary>
public sealed class DdlPairTests
{
    private const string Start = """
        create schema app; create type mood as enum ('a', 'b'); create domain small as int; create sequence numbers;
        create type pair as (x int, y int); create function one() returns int language sql immutable as 'select 1';
        create function keep() returns trigger language plpgsql as $$ begin return new; end $$;
        create table parent (id serial primary key, n int, u int); create unique index parent_u on parent (u);
        create table app.child (id int primary key, parent int, m mood, p pair); create view top as select id from parent;
        create table tree (k int) partition by range (k); create table loose (k int)
        """;

    private const string Definitions = """
        select 'r ' || oid::regclass || ' ' || relkind::text || ' ' || coalesce(pg_get_expr(relpartbound, oid), '') from pg_class
            where relnamespace in (select oid from pg_namespace where nspname !~ '^pg_|^information')
        union all select 'a ' || attrelid::regclass || ' ' || attname || ' ' || format_type(atttypid, atttypmod) from pg_attribute
            where attrelid in (select oid from pg_class where relname in ('parent', 'child', 'elder', 'fresh', 'loose')) and attnum > 0
        union all select 'v ' || viewname || ' ' || definition from pg_views where schemaname !~ '^pg_|^information'
        union all select 'd ' || adrelid::regclass || ' ' || pg_get_expr(adbin, adrelid) from pg_attrdef
        union all select 'c ' || conname || ' ' || pg_get_constraintdef(oid) from pg_constraint where conname !~ '^_'
        union all select 'i ' || indexdef from pg_indexes where schemaname !~ '^pg_|^information'
        union all select 't ' || pg_get_triggerdef(oid) from pg_trigger where not tgisinternal
        union all select 'p ' || policyname || ' ' || qual from pg_policies
        union all select 'f ' || oid::regprocedure from pg_proc where proname in ('one', 'uno', 'keep', 'made')
        union all select 'y ' || oid::regtype from pg_type where typname in ('mood', 'small', 'pair', 'fresh')
        union all select 's ' || nspname from pg_namespace
        order by 1
        """;

    private static readonly string[] Statements =
    [
        "create table fresh (k int)", "create view fresh as select n from parent", "create type fresh as enum ('f')",
        "create index fresh on parent (n)", "create view fresh as select one(), * from top",
        "create table app.fresh (m mood, s small, k int default nextval('numbers'))", "create sequence fresh owned by parent.n",
        "create view fresh as select (p).y from app.child", "create function made(mood) returns int language sql as 'select 1'",
        "create or replace view top as select id, n from parent", "alter table app.child add foreign key (parent) references parent (u)",
        "alter table loose add check (k > one())", "alter table loose alter k set default nextval('parent_id_seq')",
        "create index on loose ((k + one()))", "create trigger keep before insert on loose for each row execute function keep()",
        "create policy mine on loose using (k in (select n from parent))", "create table low partition of tree for values from (0) to (9)",
        "alter table tree attach partition loose for values from (5) to (20)", "alter table tree add v int",
        "alter table loose set schema app", "alter table parent rename to elder", "alter table parent drop n",
        "alter table parent rename n to m", "alter table parent alter n type text", "alter function one rename to uno",
        "alter schema app rename to other", "alter type pair drop attribute y", "drop table parent cascade", "drop index parent_u",
        "drop view top", "drop function one", "drop function keep", "drop type mood cascade", "drop domain small", "drop sequence numbers",
        "drop schema app cascade", "drop table loose",
    ];

    /// <summary>One pair for each way in which objects depend on each other.</summary>
    [Theory]
    [InlineData("create table fresh (k int)", "create type fresh as enum ('f')")]
    [InlineData("create view fresh as select one(), * from top", "drop table parent cascade")]
    [InlineData("drop function one", "create index on loose ((k + one()))")]
    [InlineData("drop sequence numbers", "drop sequence numbers")]
    [InlineData("create table app.fresh (k int)", "drop schema app cascade")]
    [InlineData("create view fresh as select (p).y from app.child", "alter type pair drop attribute y")]
    [InlineData("create sequence fresh owned by parent.n", "alter table parent drop n")]
    [InlineData("create trigger keep before insert on loose for each row execute function keep()", "drop function keep")]
    [InlineData("create policy mine on loose using (k in (select n from parent))", "alter table parent rename to elder")]
    public async Task Related_statements_run_in_turn(string first, string second)
    {
        await using Sessions s = await Sessions.OpenAsync(1);
        await ResetAsync(s.A);
        string inTurn = await InTurnAsync(s.A, first, second, isSwapped: false);

        Assert.Equal((inTurn, true), await OverlapAsync(s, first, second));
    }

    [Fact]
    public Task Some_pairs_end_as_in_some_order() => CheckAsync(every: 67);

    [Fact]
    [Trait("speed", "long")]
    public Task All_pairs_end_as_in_some_order() => CheckAsync(every: 1);

    private static async Task CheckAsync(int every)
    {
        await using Sessions s = await Sessions.OpenAsync(1);
        (string First, string Second)[] pairs = [.. Statements.SelectMany(_ => Statements, (first, second) => (first, second))];
        var wrong = new List<string>();
        int waits = 0;
        foreach ((string first, string second) in pairs.Where((_, i) => i % every == 0))
        {
            await ResetAsync(s.A);
            string forward = await InTurnAsync(s.A, first, second, isSwapped: false);
            string backward = await InTurnAsync(s.A, second, first, isSwapped: true);
            (string seen, bool hasWaited) = await OverlapAsync(s, first, second);
            waits += hasWaited ? 1 : 0;
            if (seen != forward && seen != backward)
            {
                wrong.Add($"{first} | {second}: {string.Join("; ", seen.Split('\n').Except(forward.Split('\n')))}");
            }
        }

        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
        Assert.InRange(waits, 1, pairs.Length / every / 2);
    }

    private static Task<string> ResetAsync(SqlClient client) =>
        client.RunAsync("drop schema if exists app, other, public cascade; create schema public; " + Start);

    private static async Task<string> InTurnAsync(SqlClient client, string first, string second, bool isSwapped)
    {
        await client.RunAsync("begin");
        (string one, string two) = (await TryAsync(client, first), await TryAsync(client, second));
        string outcome = await OutcomeAsync(client, isSwapped ? two : one, isSwapped ? one : two);
        await client.RunAsync("rollback");
        return outcome;
    }

    /// <summary>The second statement begins while the first is uncommitted.</summary>
    private static async Task<(string Outcome, bool HasWaited)> OverlapAsync(Sessions s, string first, string second)
    {
        await s.A.RunAsync("begin");
        await s.B.RunAsync("begin");
        string one = await TryAsync(s.A, first);
        Task<string> running = TryAsync(s.B, second);
        bool hasWaited = await s.WaitsAsync(s.B, running, second);
        await s.A.RunAsync("commit");
        string two = await running;
        await s.B.RunAsync("commit");
        return (await OutcomeAsync(s.C, one, two), hasWaited);
    }

    private static async Task<string> OutcomeAsync(SqlClient client, string first, string second) =>
        $"first {first}\nsecond {second}\n{await client.LinesAsync(Definitions)}";

    private static async Task<string> TryAsync(SqlClient client, string statement)
    {
        await client.RunAsync("savepoint attempt");
        try
        {
            await client.RunAsync(statement);
            return "ok";
        }
        catch (DbException error)
        {
            await client.RunAsync("rollback to attempt");
            return error.SqlState;
        }
    }
}
