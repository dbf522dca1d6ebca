using Picodata.PgWire;
using Picodata.Server;
using Picodata.Sql;
using Xunit;

namespace Picodata.Unit.PgWire;

/// <summary>A log-in that overlaps a step-down must not leave a pool with a connection that can never write.</summary>
public sealed class LoginAtRoleChangeTests
{
    [Theory]
    [InlineData("on", "08006")]
    [InlineData("off", null)]
    public async Task Only_a_client_that_asked_to_stay_gets_the_session_of_a_replica(string forward, string? refusal)
    {
        FakeEngine primary = new(), replica = new();
        primary.Users["u"] = new AuthenticationRequirement(AuthenticationMethod.ClearText, "");
        var engine = new SwitchedEngine();
        engine.Serve(primary, isReplica: false);
        PgConnectionService service = WireClient.Service(engine);
        await using WireClient client = WireClient.Connect(service);
        await client.SendAsync(new Frames().Startup("u", ("forward", forward)));
        await client.ExpectAsync("R");

        engine.Stop();
        await service.EndSessionsAsync("stepped down");
        engine.Serve(replica, isReplica: true);
        await client.SendAsync(new Frames().Message('p', "secret\0"u8));
        ServerMessage answer = (await client.ExpectAsync(refusal is null ? "R" : "E"))[0];
        Assert.Equal((refusal, refusal is null ? 1 : 0), (answer.Type == 'E' ? answer.SqlState : null, replica.Sessions.Count));
    }

    [Fact]
    public async Task A_session_that_is_being_opened_ends_with_its_engine()
    {
        var engine = new FakeEngine();
        PgConnectionService service = WireClient.Service(engine, new PgWireOptions { TrustedUser = "admin" });
        Task? ended = null;
        engine.Opening = () => ended = service.EndSessionsAsync("stepped down");
        await using WireClient client = WireClient.Connect(service);
        await client.SendAsync(new Frames().Startup("admin"));
        Assert.Equal("57P01", (await client.ExpectAsync("E"))[0].SqlState);
        await ended!;
    }
}
