using Microsoft.Extensions.Logging.Abstractions;
using Picodata.Core;
using Picodata.PgWire;
using Picodata.Server;
using Picodata.Sql;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Users;

/// <summary>What the engine asks of an LDAP server, and what it makes of the answers.</summary>
public sealed class LdapLoginTests : IAsyncLifetime, ILdapServer, IAuditLog
{
    private const string Right = "of the directory", Local = "T0psecret";

    private static readonly LoginOrigin Private = new("192.0.2.7:5000", IsPrivate: true), Exposed = new("192.0.2.7:5001");
    private static readonly string[] Unknown = [.. Enumerable.Range(0, 40).Select(i => $"nobody{i}")];

    private readonly List<(string User, string Password)> binds = [];
    private readonly List<AuditEvent> events = [];
    private SqlServer server = null!;
    private bool isDown;

    public async ValueTask InitializeAsync()
    {
        server = await SqlServer.StartAsync(this, ldap: this);
        await server.RunAsync($"create user ann using ldap; create user erin password '{Local}'");
    }

    public ValueTask DisposeAsync() => server.DisposeAsync();

    /// <summary>Accepts an empty password, as directories that allow unauthenticated binds do.</summary>
    Task<bool> ILdapServer.BindAsync(string user, string password)
    {
        binds.Add((user, password));
        return isDown ? throw new IOException("down") : Task.FromResult(password.Split('\0')[0] is Right or "");
    }

    void IAuditLog.Tell(AuditEvent told) => events.Add(told);

    void IAuditLog.TellEverywhere(IReadOnlyList<AuditEvent> told) => events.AddRange(told);

    [Theory]
    [InlineData("alter user erin using ldap")]
    [InlineData("alter user erin password using ldap")]
    public async Task Alter_user_replaces_the_password(string sql)
    {
        await server.RunAsync(sql);
        Assert.False(await ProveAsync("erin", Local));
        Assert.True(await ProveAsync("erin", Right));
        await server.RunAsync($"alter user erin password '{Local}'");
        Assert.False(await ProveAsync("erin", Right));
        Assert.True(await ProveAsync("erin", Local));
        await server.RunAsync("alter user ann password null");
        Assert.False(await ProveAsync("ann", Right));
    }

    [Theory]
    [InlineData("admin", "alter user erin using md5", "22023")]
    [InlineData("admin", "alter user ann using scram-sha256", "22023")]
    [InlineData("admin", "alter user erin password null using chap-sha1", "22023")]
    [InlineData("admin", "create user made using md5", "22023")]
    [InlineData("admin", "create user made password 'T0psecret' using ldap", "22023")]
    [InlineData("admin", "alter user erin password 'md500000000000000000000000000000000' using scram-sha256", "22023")]
    [InlineData("admin", "create role made using ldap", "42809")]
    [InlineData("admin", "alter user pico_service using ldap", "42501")]
    [InlineData("erin", "alter user erin using ldap", "42501")]
    [InlineData("ann", "alter user ann password 'T0psecret'", "42501")]
    public async Task A_statement_that_cannot_be_obeyed_is_refused(string actor, string sql, string state)
    {
        await using SqlClient client = server.Connect(actor);
        Assert.Equal(state, (await Assert.ThrowsAsync<DbException>(() => client.RunAsync(sql))).SqlState);
        Assert.True(await ProveAsync("erin", Local) && await ProveAsync("ann", Right));
    }

    [Fact]
    public async Task The_directory_gets_only_usable_passwords_of_its_own_users()
    {
        Assert.False(await ProveAsync("ann", ""));
        Assert.False(await ProveAsync("ann", "\0tail"));
        Assert.False(await ProveAsync("erin", Right));
        Assert.False(await server.Engine.ProveAsync("ann", Right, Exposed));
        foreach (string name in Unknown)
        {
            Assert.False(await ProveAsync(name, Right));
        }

        Assert.Equal([("picodata-no-such-user", "picodata-no-such-user")], binds.Distinct());
    }

    [Fact]
    public void Challenges_do_not_show_who_exists_and_are_in_clear_text_only_in_private()
    {
        Assert.Equal(AuthenticationMethod.ClearText, server.Engine.GetAuthentication("ann", Private).Method);
        Assert.InRange(
            Unknown.Count(name => server.Engine.GetAuthentication(name, Private).Method == AuthenticationMethod.ClearText), 8, 32);
        Assert.All([.. Unknown, "ann", "erin"], (string name) =>
        {
            AuthenticationRequirement asked = server.Engine.GetAuthentication(name, Exposed);
            Assert.Equal(AuthenticationMethod.ScramSha256, asked.Method);
            Assert.Contains("only with TLS", asked.Hint);
        });
    }

    [Fact]
    public async Task Only_checked_passwords_lock_a_user_out()
    {
        isDown = true;
        for (int i = 0; i < 5; i++)
        {
            Assert.Equal("57P03", (await Assert.ThrowsAsync<DbException>(() => ProveAsync("ann", Right))).SqlState);
            Assert.Equal(("auth_fail", true), (events[^1].Title, events[^1].Fields.Contains(("remote_address", Private.Address!))));
            Assert.False(await server.Engine.JudgeAsync("ann", () => false, Exposed));
        }

        isDown = false;
        Assert.True(await ProveAsync("ann", Right));
        binds.Clear();
        for (int i = 0; i < 6; i++)
        {
            Assert.False(await ProveAsync("ann", "wrong"));
        }

        Assert.False(await ProveAsync("ann", Right));
        Assert.Equal(4, binds.Count(bind => bind.User == "ann"));
    }

    [Fact]
    public async Task Without_a_server_the_statement_warns_and_the_user_stays_out()
    {
        await using SqlServer plain = await SqlServer.StartAsync();
        await using SqlClient client = plain.Connect();
        await client.RunAsync("create user ann using ldap");
        Assert.Contains("instance.ldap", Assert.Single(client.Notices));
        await Assert.ThrowsAsync<DbException>(async () => await plain.Engine.ProveAsync("ann", Right, Private));
    }

    [Fact]
    public async Task Older_members_prevent_LDAP_users()
    {
        await using SqlServer older = await SqlServer.StartAsync(version: "0.2.0", ldap: this);
        Assert.Equal("0A000", (await Assert.ThrowsAsync<DbException>(() => older.RunAsync("create user ann using ldap"))).SqlState);
    }

    [Fact]
    public async Task A_missing_library_fails_binds_but_not_the_start()
    {
        var settings = new LdapSettings("127.0.0.1:1", "cn=$USER", LdapTls.None, null, TimeSpan.FromSeconds(1));
        LdapServer without = LdapServer.Open(settings, NullLogger.Instance, ["libldap-missing.so"]);
        Assert.Contains("install libldap", (await Assert.ThrowsAsync<IOException>(() => without.BindAsync("ann", Right))).Message);
    }

    [Theory]
    [InlineData("127.0.0.1:1", true)]
    [InlineData("[::1]:1", true)]
    [InlineData("[::ffff:127.0.0.1]:1", true)]
    [InlineData("localhost:1", true)]
    [InlineData("192.0.2.7:1", false)]
    [InlineData("localhost.example.org:1", false)]
    [InlineData(null, false)]
    public void Only_loopback_is_private_without_TLS(string? address, bool expected) => Assert.Equal(expected, Loopback.Is(address));

    private async Task<bool> ProveAsync(string user, string password) => await server.Engine.ProveAsync(user, password, Private);
}
