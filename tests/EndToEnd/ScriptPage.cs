using System.Text.RegularExpressions;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>A page whose shell blocks form one script, run from top to bottom. Only the ports are replaced.</summary>
internal static partial class ScriptPage
{
    /// <summary>Every command must succeed. Returns their output.</summary>
    /// <param name="preparation">Commands for what the page asks of its reader in words.</param>
    public static async Task<string> RunAsync(string page, string directory, string preparation = "")
    {
        Peer.Require("psql");
        string text = await File.ReadAllTextAsync(Path.Combine(InstanceProcess.Root, page)), script = Path.Combine(directory, "page.sh");
        var ports = Port().Matches(text).Select(port => port.Value).Distinct().ToDictionary(port => port, _ => Ports.Next());
        string commands = string.Concat(ShellBlock().Matches(text).Select(block => block.Groups[1].Value));
        await File.WriteAllTextAsync(script, $"""
            set -ex
            trap 'kill -9 $(jobs -pr) 2>/dev/null || true' EXIT
            cd '{directory}'
            PATH='{Path.GetDirectoryName(InstanceProcess.Program)}':$PATH
            {preparation}
            {Port().Replace(commands, port => $"{ports[port.Value]}")}
            """);

        (int exitCode, string output, string errors) = await Peer.RunAsync("timeout", ["600", "bash", script]);
        Assert.True(exitCode == 0, $"exit code {exitCode}\n{output}\n{errors}");
        return output;
    }

    [GeneratedRegex(@"^```shell\n(.*?)^```", RegexOptions.Singleline | RegexOptions.Multiline)]
    private static partial Regex ShellBlock();

    [GeneratedRegex(@"\b[345]30\d\b")]
    private static partial Regex Port();
}
