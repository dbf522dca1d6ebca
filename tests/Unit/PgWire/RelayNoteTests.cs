using Picodata.PgWire;
using Picodata.Unit.Golden;
using Xunit;

namespace Picodata.Unit.PgWire;

/// <summary>What a session does with the notes of the instance that relays its connection.</summary>
public sealed class RelayNoteTests
{
    /// <summary>After an ordinary error the session would skip the client's Query, and the client would wait for ever.</summary>
    [Fact]
    public async Task A_note_that_cannot_be_applied_ends_the_connection()
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        PgConnectionService service = WireClient.Service(bench.Engine, new PgWireOptions { TrustedUser = "admin" });
        await using WireClient relay = WireClient.Connect(service, kind: RelayKind.WithNotes);
        await relay.AskAsync(new Frames().Startup("admin"));
        byte[] key = (await relay.ReadAsync())!.Body[8..16];

        await relay.SendAsync(new Frames().Message('y', [.. key, 0, 1]).Query("select 1"));

        Assert.Equal("FATAL", Assert.Single(await relay.UntilClosedAsync()).Fields['S']);
    }
}
