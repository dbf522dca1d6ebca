using System.Runtime.CompilerServices;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.SystemViews;

/// <summary>What is printed for a view means what the view means. The corpus compares the texts themselves with PostgreSQL's.</summary>
public sealed class ViewDefinitionTests
{
    /// <summary>In PostgreSQL too these change once: a cast of an array moves to its items, and so on.</summary>
    private static readonly string[] SettleLater = ["e_varchar_list", "c_named_values"];

    [Theory]
    [InlineData("false", "shown")]
    [InlineData("true", "''")]
    public async Task Each_view_of_the_corpus_can_be_made_again_from_its_text(string pretty, string path)
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient client = server.Connect();
        foreach (string sql in Compare.Script.Read(Corpus()).Select(statement => statement.Sql).TakeWhile(sql => !sql.StartsWith("drop schema", StringComparison.Ordinal)))
        {
            await client.RunAsync(sql.StartsWith("select", StringComparison.Ordinal) ? "" : sql);
        }

        await client.RunAsync($"set search_path = {path}");
        string[] views = (await client.LinesAsync("select viewname from pg_views where schemaname = 'shown'")).Split('\n');
        Assert.True(views.Length > 40);
        foreach (string view in views)
        {
            string text = await client.LinesAsync($"select pg_get_viewdef('shown.{view}', {pretty})");
            Assert.Matches(@"^[ (\n]+(SELECT|WITH|VALUES)\s", text);
            await client.RunAsync($"create view aside.again as {text}");
            Assert.Equal(await RowsAsync($"shown.{view}"), await RowsAsync("aside.again"));
            if (!SettleLater.Contains(view))
            {
                Assert.Equal(text, await client.LinesAsync($"select pg_get_viewdef('aside.again', {pretty})"));
            }

            await client.RunAsync("drop view aside.again");
        }

        Task<string> RowsAsync(string view) => client.LinesAsync($"select row_to_json(r)::text from {view} r order by 1");
    }

    [Theory]
    [InlineData("select a from t indexed by t_pkey")]
    [InlineData("select bucket_id from t")]
    [InlineData("select t from t")]
    [InlineData("(select a from t order by a limit 2) order by a desc")]
    public async Task What_has_no_printed_form_is_given_as_it_is_kept(string query) => Assert.Equal($" {query};", await PrintedAsync(query));

    [Theory]
    [InlineData("select a from t order by a nulls last, -a desc nulls first", " SELECT t.a\n   FROM t\n  ORDER BY t.a NULLS LAST, (- t.a) DESC NULLS FIRST;")]
    [InlineData("select col_1 from (select 1e2)", " SELECT unnamed_subquery.\"?column?\" AS col_1\n   FROM ( SELECT '100'::double precision AS \"?column?\") unnamed_subquery;")]
    public async Task What_PostgreSQL_would_read_otherwise_is_spelled_out(string query, string text) => Assert.Equal(text, await PrintedAsync(query));

    private static async Task<string> PrintedAsync(string query)
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient client = server.Connect();
        await client.RunAsync("create table t (a int primary key)");
        await client.RunAsync($"create view v as {query}");
        return await client.LinesAsync("select pg_get_viewdef('v')");
    }

    private static string Corpus([CallerFilePath] string path = "") => Path.Combine(Path.GetDirectoryName(path)!, "../../Compare/corpus/view-definitions.sql");
}
