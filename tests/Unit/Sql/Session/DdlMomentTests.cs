using Picodata.Core;
using Picodata.Sql;
using Picodata.Sql.Commands;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using Picodata.Storage;
using Picodata.Unit.Golden;
using Picodata.Unit.Sql.Execution;
using Picodata.Unit.Sql.Spread;
using Xunit;

namespace Picodata.Unit.Sql.Session;

/// <summary>A transaction that has changed the catalog reads it in a view of its own, before it has the locks of the next statement. What others commit between the two counts.</summary>
public sealed class DdlMomentTests
{
    /// <param name="meanwhile">Committed when the catalog was read, and nothing is locked yet.</param>
    /// <param name="statement">Goes by all rows, or by the definition of the table.</param>
    /// <param name="refusal">SQLSTATE of the statement behind the lock; null when it succeeds.</param>
    /// <param name="row">What the row with the largest key is then.</param>
    [Theory]
    [InlineData("insert into t values (2, -2)", "alter table t add constraint positive check (v > 0)", SqlStates.CheckViolation, "(2,-2)")]
    [InlineData("insert into t values (2, null)", "alter table t alter column v set not null", SqlStates.NotNullViolation, "(2,-)")]
    [InlineData("alter table t add column b int default 7", "alter table t add column c int default 8", null, "(1,1,7,8)")]
    [InlineData("alter table t add constraint positive check (v > 0)", "comment on table t is 'x'", null, "(1,1)")]
    public async Task What_is_committed_before_the_lock_counts(string meanwhile, string statement, string? refusal, string row)
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using var other = new SqlClient(bench.Session());
        await other.RunAsync("create table t (k int primary key, v int); insert into t values (1, 1)");
        using (Transaction transaction = bench.Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false))
        {
            DdlContext before = Begin(bench, transaction);
            int start = transaction.Savepoint();
            await other.RunAsync(meanwhile);
            LockWaitException again = Assert.Throws<LockWaitException>(() => Run(before, statement));
            Assert.True(again.Wait.IsCompletedSuccessfully);
            transaction.RollbackStatement();
            transaction.RollbackTo(start);

            DdlContext behind = Begin(bench, transaction);
            Assert.Equal(refusal, Record.Exception(() => Run(behind, statement)) is { } refused ? Assert.IsType<DbException>(refused).SqlState : null);
            if (refusal is null)
            {
                transaction.EndStatement();
                await bench.Database.WaitDurableAsync(transaction.Commit(), CancellationToken.None);
                bench.Engine.CatalogChanged();
            }
        }

        Assert.Equal(row, await other.RunAsync("select * from t order by k desc limit 1"));
        if (meanwhile.Contains("positive", StringComparison.Ordinal))
        {
            Assert.Equal(SqlStates.CheckViolation, (await Assert.ThrowsAsync<DbException>(() => other.RunAsync("insert into t values (3, -3)"))).SqlState);
        }
    }

    /// <summary>A conversion opens a new view after its lock, so it needs no second attempt.</summary>
    [Theory]
    [InlineData("text", "(1) (2)")]
    [InlineData("int using v * 10", "(10) (20)")]
    public async Task A_conversion_includes_the_rows_committed_before_its_lock(string type, string values)
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using var other = new SqlClient(bench.Session());
        await other.RunAsync("create table t (k int primary key, v int); insert into t values (1, 1)");
        using (Transaction transaction = bench.Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false))
        {
            DdlContext context = Begin(bench, transaction);
            await other.RunAsync("insert into t values (2, 2)");
            Run(context, $"alter table t alter column v type {type}");
            transaction.EndStatement();
            await bench.Database.WaitDurableAsync(transaction.Commit(), CancellationToken.None);
            bench.Engine.CatalogChanged();
        }

        Assert.Equal(values, await other.RunAsync("select v from t order by k"));
    }

    /// <summary>In REPEATABLE READ the view stays: what would miss rows, or break a rule that it does not know, has to begin anew.</summary>
    [Theory]
    [InlineData("insert into t values (2, -2)", "alter table t add check (v > 0)")]
    [InlineData("insert into t values (2, -2)", "alter table t add column c float default random()")]
    [InlineData("insert into t values (2, -2)", "alter table t alter column v type text")]
    [InlineData("insert into t values (2, -2)", "alter table t alter column v type int using v * 10")]
    [InlineData("alter table t add check (v > 0)", "insert into t values (2, -2)")]
    public async Task A_repeatable_view_is_too_old(string meanwhile, string statement)
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using SqlClient client = new(bench.Session()), other = new(bench.Session());
        await client.RunAsync("create table t (k int primary key, v int); create table u (k int primary key)");
        await client.RunAsync("begin isolation level repeatable read; select * from u");
        await other.RunAsync(meanwhile);
        Assert.Equal(SqlStates.SerializationFailure, (await Assert.ThrowsAsync<DbException>(() => client.RunAsync(statement))).SqlState);
    }

    [Fact]
    public async Task A_plan_made_before_the_lock_is_made_anew()
    {
        HomeShards? shards = null;
        await using SqlBench bench = await SqlBench.OpenAsync(makeShards: database => shards = new HomeShards(database));
        await using SqlClient client = new(bench.Session()), other = new(bench.Session());
        await client.RunAsync("create table t (k int primary key, v int)");
        await client.RunAsync("begin; create role r");
        shards!.Planning = () =>
        {
            shards.Planning = () => { };
            other.RunAsync("alter table t add column c int default 5").GetAwaiter().GetResult();
        };
        await client.RunAsync("insert into t (k, v) values (1, 1)");
        await client.RunAsync("commit");
        Assert.Equal("(1,1,5)", await client.RunAsync("select * from t"));
    }

    [Theory]
    [InlineData("drop schema app", "create table app.made (k int)")]
    [InlineData("drop schema app", "create view app.made as select 1")]
    [InlineData("drop schema app", "create function app.made() returns int language sql as 'select 1'")]
    [InlineData("drop schema app", "alter table t set schema app")]
    [InlineData("drop table t", "create view made as select k from t")]
    [InlineData("alter table t rename to other", "create view made as select k from t")]
    [InlineData("drop function one", "create table made (k int default one())")]
    [InlineData("drop function one", "alter table t add check (k > one()) not valid")]
    [InlineData("drop type mood cascade", "create table made (like t)")]
    public async Task A_statement_runs_again_when_what_it_builds_on_has_gone(string meanwhile, string statement)
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using var other = new SqlClient(bench.Session());
        await other.RunAsync("create schema app; create type mood as enum ('a'); create table t (k int primary key, m mood)");
        await other.RunAsync("create function one() returns int language sql immutable as 'select 1'");
        using Transaction transaction = bench.Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        DdlContext context = Begin(bench, transaction);
        await other.RunAsync(meanwhile);

        Assert.True(Assert.Throws<LockWaitException>(() => Run(context, statement)).Wait.IsCompletedSuccessfully);
    }

    [Fact]
    public async Task A_statement_counts_only_its_own_objects_as_changed()
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using var other = new SqlClient(bench.Session());
        await other.RunAsync("create table t (k int primary key, v int)");
        using Transaction transaction = bench.Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        DdlContext context = Begin(bench, transaction);
        await other.RunAsync("create table meanwhile (k int)");
        Run(context, "alter table t add n int unique");

        Assert.NotNull(context.Catalog.FindTable("meanwhile"));
        Assert.Equal([context.Catalog.FindTable("t")!.Oid], context.Locks.Changed(context.State));
    }

    private static DdlContext Begin(SqlBench bench, Transaction transaction)
    {
        transaction.BeginStatement();
        CatalogState state = bench.Engine.Load(transaction);
        CatalogWriters writers = ((IInstance)bench.Engine).CatalogWriters;
        return new DdlContext(transaction, state, state.Users.Find("admin")!, new EvaluationContext(new TypeContext()), writers, () =>
        {
            transaction.EndStatement();
            transaction.BeginStatement();
            return bench.Engine.Load(transaction);
        })
        {
            Notice = (_, _) => { },
            Tiers = bench.Engine.Tiers,
            HomeTier = bench.Engine.Options.Tier,
        };
    }

    /// <summary>One attempt, as <see cref="DdlRunner"/> makes it.</summary>
    private static void Run(DdlContext context, string statement)
    {
        try
        {
            Change(context, statement);
            context.LockChanges();
        }
        catch (Exception error) when (StatementLocks.MayComeFromOthers(error))
        {
            context.Locks.RepeatIfOutdated();
            throw;
        }
    }

    private static void Change(DdlContext context, string statement)
    {
        switch (SqlParser.ParseStatement(statement))
        {
            case AlterTableStatement alter:
                AlterTable.Run(context, alter);
                break;
            case CreateTableStatement table:
                CreateTable.Run(context, table);
                break;
            case CreateViewStatement view:
                ViewDdl.Create(context, view);
                break;
            case CreateFunctionStatement function:
                FunctionDdl.Create(context, function);
                break;
            case var comment:
                CommentDdl.Run(context, (CommentStatement)comment);
                break;
        }
    }
}
