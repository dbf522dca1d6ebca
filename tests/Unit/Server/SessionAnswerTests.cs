using System.Text.Json;
using Picodata.Server;
using Xunit;

namespace Picodata.Unit.Server;

/// <summary>A session as an instance passes it on from the home's primary to the web UI.</summary>
public sealed class SessionAnswerTests
{
    [Theory]
    [InlineData("""{"pid":7,"state":"active"}""", "[]")] // from 0.2.0
    [InlineData("""{"pid":7,"state":"active","blockedBy":[0,5]}""", "[0,5]")]
    public void Blockers_are_always_an_array(string received, string passedOn)
    {
        SessionAnswer? session = JsonSerializer.Deserialize<SessionAnswer>(received, JsonSerializerOptions.Web);
        JsonElement sent = JsonSerializer.SerializeToElement(session, JsonSerializerOptions.Web);
        Assert.Equal(passedOn, sent.GetProperty("blockedBy").GetRawText());
    }
}
