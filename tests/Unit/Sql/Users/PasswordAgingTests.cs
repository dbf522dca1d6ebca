using Picodata.Core;
using Picodata.Harness;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Users;

/// <summary>The lifetime and the history of passwords.</summary>
public sealed class PasswordAgingTests
{
    [Fact]
    public async Task An_expired_password_opens_no_session_until_a_new_one_is_set()
    {
        var time = new QuietTime();
        await using SqlServer server = await SqlServer.StartAsync(clock: time);
        await server.RunAsync("create user early password 'T0psecret'");
        await server.RunAsync("alter system set auth_password_lifetime_days = 30");
        await server.RunAsync("create user ann password 'T0psecret' connection limit 5");
        time.Advance(TimeSpan.FromDays(29));
        await using SqlClient open = server.LogIn("ann");
        await open.RunAsync("alter user ann set search_path = public");
        time.Advance(TimeSpan.FromDays(2));

        Assert.Equal("the password of user \"ann\" has expired", Assert.Throws<DbException>(() => server.LogIn("ann")).Message);
        await server.LogIn("early").DisposeAsync();

        await open.RunAsync("alter user ann password 'N3wsecret'");
        await using SqlClient again = server.LogIn("ann");
        Assert.Equal("(5)", await again.RunAsync("select rolconnlimit from pg_roles where rolname = 'ann'"));
    }

    [Theory]
    [InlineData("md5")]
    [InlineData("scram-sha256")]
    public async Task A_recent_password_is_refused_and_no_query_shows_the_history(string method)
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync($"create user ann password 'Passw0rd1' using {method}");
        await server.RunAsync("alter system set auth_password_history_length = 2");
        await using SqlClient admin = server.Connect();
        async Task<bool> SetsAsync(int number, string user = "ann") =>
            await admin.TryAsync($"alter user {user} password 'Passw0rd{number}' using {method}", "22023") is not null;

        Assert.Equal((false, true, false), (await SetsAsync(1), await SetsAsync(2), await SetsAsync(1)));
        await admin.RunAsync("alter user ann password null; alter user ann rename to bo");
        Assert.Equal((false, true, true), (await SetsAsync(2, "bo"), await SetsAsync(3, "bo"), await SetsAsync(1, "bo")));

        string shown = await admin.RunAsync("select s::text from _schema s where key like 'sql:user:%'");
        Assert.Contains("sql:user:", shown);
        Assert.DoesNotContain("SCRAM", shown);
    }

    [Theory]
    [InlineData("create user ann password 'T0psecret'")]
    [InlineData("create role keepers backup")]
    public async Task An_older_member_must_be_upgraded_first(string sql)
    {
        await using SqlServer server = await SqlServer.StartAsync(version: "0.2.0");
        await server.RunAsync("alter system set auth_password_lifetime_days = 30");
        Assert.Contains("0.3.0", (await Assert.ThrowsAsync<DbException>(() => server.RunAsync(sql))).Message);
    }
}
