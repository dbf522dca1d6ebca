using System.Runtime.CompilerServices;
using Picodata.Core;
using Picodata.Sql;
using Picodata.Sql.Parsing;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Session;

/// <summary>What is accepted and does nothing is told to the client, and what cannot be done is refused.</summary>
public sealed class WithoutEffectTests
{
    private const string Objects = "create table t (a int primary key, b int); create view v as select a from t; create user u";

    [Fact]
    public async Task What_has_no_effect_is_told()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync(Objects);
        await using SqlClient client = server.Connect();
        string[][] lines = [.. Lines("without-effect.txt").Select(line => line.Split(" | "))];
        foreach (string[] line in lines)
        {
            await client.RunAsync(line[0].StartsWith("vacuum", StringComparison.Ordinal) ? "commit" : "begin");
            client.Notices.Clear();
            await client.RunAsync(line[0]);
            Assert.Equal((line[0], line[1]), (line[0], string.Join("; ", client.Notices)));
            await client.RunAsync("rollback");
        }

        Assert.Empty(UnusedClauses.Notices.Values.Except(lines.Select(line => line[1])));
        Assert.Equal(Enum.GetValues<UnusedClause>(), UnusedClauses.Notices.Keys.Order());
    }

    [Fact]
    public async Task What_cannot_be_done_is_refused()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync(Objects);
        await using SqlClient client = server.Connect();
        foreach (string line in Lines("refused.txt"))
        {
            DbException? refused = null;
            try
            {
                await client.RunAsync(line);
            }
            catch (DbException error)
            {
                refused = error;
            }

            Assert.Equal((line, SqlStates.FeatureNotSupported), (line, refused?.SqlState));
        }
    }

    [Fact]
    public async Task Settings_do_something_or_say_why_not()
    {
        string root = Path.GetFullPath(Path.Combine(Here(), "../../../../src"));
        string source = string.Concat(Directory.GetFiles(root, "*.cs", SearchOption.AllDirectories).Where(file => !file.EndsWith("SettingDef.cs", StringComparison.Ordinal) && !file.Contains("/obj/")).Select(File.ReadAllText));
        Assert.Empty(SettingDef.All.Where(setting => !setting.IsReadOnly && setting.WithoutEffect is null && setting.Only is null && !source.Contains($"\"{setting.Name}\"")).Select(setting => setting.Name));

        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient client = server.Connect();
        await client.RunAsync("set work_mem = '64MB'; set enable_seqscan = on; set statement_timeout = 1000; select set_config('jit', 'on', false)");
        Assert.Equal(
            ["parameter \"work_mem\" has no effect here: statements are limited by sql_statement_memory_max", "parameter \"jit\" has no effect here: plans are chosen by cost"], client.Notices);
    }

    [Fact]
    public async Task Intervals_are_printed_as_the_setting_says()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient client = server.Connect();
        const string Query = "select interval '1 year 2 months 3 days 04:05:06.789'::text, interval '0'::text, interval '-1 day -00:00:00.5'::text, interval '100 hours'::text";
        Assert.Equal("(1 year 2 mons 3 days 04:05:06.789,00:00:00,-1 days -00:00:00.5,100:00:00)", await client.RunAsync(Query));
        await client.RunAsync("set intervalstyle = iso_8601");
        Assert.Equal("(P1Y2M3DT4H5M6.789S,PT0S,P-1DT-0.5S,PT100H)", await client.RunAsync(Query));
    }

    [Fact]
    public async Task A_table_on_commit_drop_ends_with_its_transaction()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient client = server.Connect();
        for (int i = 0; i < 2; i++)
        {
            await client.RunAsync("begin; create temp table x (a int primary key) on commit drop; insert into x values (1)");
            Assert.Equal("(1)", await client.RunAsync("select * from x"));
            await client.RunAsync("commit");
            Assert.Null(await client.TryAsync("select * from x", SqlStates.UndefinedTable));
        }

        await client.RunAsync("begin; create temp table x (a int primary key) on commit drop; rollback; create table x (a int primary key)");
        Assert.Equal("(0)", await client.RunAsync("select count(*) from x"));
    }

    [Theory]
    [InlineData("select fill()")]
    [InlineData("begin; select fill(); set transaction read only; commit")]
    public async Task A_table_on_commit_drop_needs_no_right_of_the_user_who_commits(string sql)
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync("""
            create user bob;
            create function fill() returns void language plpgsql security definer as $$
            begin create temp table scratch (a int) on commit drop; insert into scratch values (1); end $$;
            grant execute on function fill to bob
            """);
        await using SqlClient bob = server.LogIn("bob");

        await bob.RunAsync(sql);
        await bob.RunAsync(sql);

        Assert.Equal("(0)", await server.RunAsync("select count(*) from pg_class where relname = 'scratch'"));
    }

    private static string[] Lines(string file) => [.. File.ReadAllLines(Path.Combine(Here(), file)).Where(line => line.Length > 0 && !line.StartsWith('#'))];

    private static string Here([CallerFilePath] string path = "") => Path.GetDirectoryName(path)!;
}
