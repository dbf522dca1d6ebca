using Picodata.Sql;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Session;

/// <summary>Whoever asks without a password learns of no name whether it is a user's; guesses are counted however they come.</summary>
public sealed class LoginTests : IAsyncLifetime
{
    private SqlServer server = null!;

    public async ValueTask InitializeAsync()
    {
        server = await SqlServer.StartAsync();
        await server.RunAsync("create user alice with password 'T0psecret!'; create user blocked with password 'T0psecret!'; alter user blocked nologin; create user open; create role r");
    }

    public ValueTask DisposeAsync() => server.DisposeAsync();

    [Fact]
    public async Task All_names_are_asked_alike()
    {
        string[] names = ["alice", "blocked", "open", "r", "nobody", "", .. Enumerable.Range(0, 40).Select(i => $"nobody{i}")];
        Assert.All(names, name =>
        {
            AuthenticationRequirement asked = server.Engine.GetAuthentication(name);
            Assert.Equal(AuthenticationMethod.ScramSha256, asked.Method);
            Assert.Equal(Shape(server.Engine.GetAuthentication("alice")), Shape(asked));
            Assert.Equal(asked, server.Engine.GetAuthentication(name));
        });

        // one who has kept an older password is asked for that, and so are many who are nobody
        await server.RunAsync("create user older with password 'T0psecret!' using md5");
        Assert.Equal(AuthenticationMethod.Md5, server.Engine.GetAuthentication("older").Method);
        Assert.InRange(names.Count(name => server.Engine.GetAuthentication(name).Method == AuthenticationMethod.Md5), 8, 32);
        Assert.Equal(["older"], ((SqlEngine)server.Engine).UsersWithMd5);
        await server.RunAsync("alter user older with password 'An0ther!!'");
        Assert.Equal(AuthenticationMethod.ScramSha256, server.Engine.GetAuthentication("older").Method);
        Assert.Empty(((SqlEngine)server.Engine).UsersWithMd5);
    }

    [Fact]
    public async Task Sixty_at_once_get_as_many_guesses_as_one()
    {
        int judged = 0;
        bool[] proved = await Task.WhenAll(Enumerable.Range(0, 60).Select(i => Task.Run(async () =>
        {
            Interlocked.Increment(ref judged);
            return await server.Engine.JudgeAsync("alice", () => false);
        })));
        Assert.Equal(60, judged);
        Assert.DoesNotContain(true, proved);
        Assert.False(await server.Engine.JudgeAsync("alice", () => true));
        await server.RunAsync("alter user alice login");
        proved = await Task.WhenAll(Enumerable.Range(0, 60).Select(i => Task.Run(async () => await server.Engine.JudgeAsync("alice", () => true))));
        Assert.DoesNotContain(false, proved);
    }

    private static string Shape(AuthenticationRequirement requirement) => string.Concat(requirement.Secret.Select(unit => char.IsLetterOrDigit(unit) || unit is '+' or '/' ? 'x' : unit));
}
