using Xunit;

namespace Picodata.EndToEnd;

[Trait("peer", "psql")]
[Trait("turn", "1")]
public sealed class ScriptPageTests : IDisposable
{
    private readonly TempDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Theory]
    [InlineData("docs/start/tutorial.md", @"4 \| Barbara \| +300\n\(4 rows\)")]
    [InlineData("docs/operate/cluster.md", @"instance i2 is expelled\n count \n-+\n +1000\n")]
    public Task Every_command_of_the_page_succeeds(string page, string nearTheEnd) => RunAsync(page, nearTheEnd);

    [Fact]
    [Trait("speed", "slow")]
    public Task The_security_page_shows_each_requirement() => RunAsync("docs/operate/security.md", @"""local_shutdown"".*""reason""");

    private async Task RunAsync(string page, string nearTheEnd) =>
        Assert.Matches(nearTheEnd, await ScriptPage.RunAsync(page, directory.Path));
}
