using Picodata.Core;
using Picodata.Unit.Sql.Execution;
using Picodata.Unit.Sql.Spread;
using Xunit;

namespace Picodata.Unit.Sql.Users;

/// <summary>The scripts of this folder give the answers that PostgreSQL 15 has given.</summary>
public sealed class UserScriptTests
{
    public static TheoryData<string> Scripts => ["row-security", "code-owners", "privileges"];

    [Theory]
    [MemberData(nameof(Scripts))]
    public async Task Answers_are_those_of_PostgreSQL(string script)
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await CompareAsync(script, user => user == "admin" ? server.Connect() : server.LogIn(user), () => Task.CompletedTask);
    }

    [Theory]
    [MemberData(nameof(Scripts))]
    public async Task Answers_are_the_same_when_rows_are_at_other_replicasets(string script)
    {
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(2);
        await CompareAsync(script, user => new SqlClient(places.Bench.Session(user)), places.SpreadAsync);
        Assert.NotEmpty(places.Calls);
    }

    private static async Task CompareAsync(string script, Func<string, SqlClient> connect, Func<Task> beforeEach)
    {
        string differences = await UserScript.DifferencesAsync(script, async (user, sql) =>
        {
            await beforeEach();
            await using SqlClient client = connect(user);
            return await AnswerAsync(client, sql);
        });
        Assert.True(differences.Length == 0, differences);
    }

    /// <summary>Rows as <c>(a,b)</c> of all statements together, or <c>! SQLSTATE</c>.</summary>
    private static async Task<string> AnswerAsync(SqlClient client, string sql)
    {
        try
        {
            return (await client.RunAsync(sql)).Replace(",-", ",").Replace("(-", "(");
        }
        catch (DbException error)
        {
            return "! " + error.SqlState;
        }
    }
}
