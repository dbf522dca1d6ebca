using Picodata.Core;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Unit.Golden;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Session;

/// <summary>Which types new columns get in clusters that are older than the rules.</summary>
public sealed class ColumnTypeTests
{
    private const string Create = "create table t (a int, b varchar(2), c real)";

    private const string Types = "select format_type(atttypid, atttypmod) from pg_attribute where attrelid = 't'::regclass and attnum > 0 order by attnum";

    [Fact]
    public async Task Nothing_new_is_stored_while_a_member_runs_an_older_version()
    {
        await using SqlServer server = await SqlServer.StartAsync(version: "0.1.0");
        await using SqlClient client = server.Connect();
        await client.RunAsync(Create);
        Assert.Equal("(bigint) (character varying) (double precision)", await client.RunAsync(Types));
        await client.RunAsync("alter table t add unique (a) initially deferred");
        Assert.Equal("(0)", await client.RunAsync("select count(*) from pg_constraint where condeferrable"));
        string[] refused =
        [
            "alter table t add g int generated always as (a) stored", "create unique index on t (b) nulls not distinct", "alter table t rename to _t",
            "create view v with (security_invoker) as select a from t", "create temp table u (a int) on commit delete rows",
        ];
        foreach (string statement in refused)
        {
            Assert.Contains("needs all instances", (await Assert.ThrowsAsync<DbException>(() => client.RunAsync(statement))).Message);
        }
    }

    [Fact]
    public async Task A_cluster_without_the_parameter_keeps_the_old_rule_until_it_switches()
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        using (Transaction transaction = bench.Database.BeginTransaction(IsolationLevel.ReadCommitted, false))
        {
            transaction.BeginStatement();
            Assert.True(new SystemWriter(transaction).Delete(SystemSpaces.PicoDbConfig, new RowBuilder(2).Text("sql_strict_column_types").Text("").Row()));
            transaction.EndStatement();
            transaction.Commit();
        }

        bench.Engine.Refresh();
        await using var client = new SqlClient(bench.Session());
        await client.RunAsync($"alter system reset all; {Create}");
        Assert.Equal("(integer) (character varying) (double precision)", await client.RunAsync(Types));
        await client.RunAsync($"alter system set sql_strict_column_types = true; drop table t; {Create}");
        Assert.Equal("(integer) (character varying(2)) (real)", await client.RunAsync(Types));
    }
}
