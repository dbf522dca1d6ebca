using System.Text.RegularExpressions;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>Pages whose shell blocks form one script run from top to bottom. Only the ports are replaced.</summary>
[Trait("peer", "psql")]
[Trait("turn", "1")]
public sealed partial class ScriptPageTests : IDisposable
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

    private async Task RunAsync(string page, string nearTheEnd)
    {
        Peer.Require("psql");
        string text = await File.ReadAllTextAsync(Path.Combine(InstanceProcess.Root, page));
        Dictionary<string,
        int> ports = Port().Matches(text).Select(port => port.Value).Distinct().ToDictionary(port => port, _ => Ports.Next());
        string commands = string.Concat(ShellBlock().Matches(text).Select(block => block.Groups[1].Value));
        await File.WriteAllTextAsync(directory.Sub("page.sh"), $"""
            set -ex
            trap 'kill -9 $(jobs -pr) 2>/dev/null || true' EXIT
            cd '{directory.Path}'
            PATH='{Path.GetDirectoryName(InstanceProcess.Program)}':$PATH
            {Port().Replace(commands, port => $"{ports[port.Value]}")}
            """);

        (int exitCode, string output, string errors) = await Peer.RunAsync("timeout", ["600", "bash", directory.Sub("page.sh")]);
        Assert.True(exitCode == 0, $"exit code {exitCode}\n{output}\n{errors}");
        Assert.Matches(nearTheEnd, output);
    }

    [GeneratedRegex(@"^```shell\n(.*?)^```", RegexOptions.Singleline | RegexOptions.Multiline)]
    private static partial Regex ShellBlock();

    [GeneratedRegex(@"\b[345]30\d\b")]
    private static partial Regex Port();
}
