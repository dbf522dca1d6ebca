using System.Text.RegularExpressions;
using Xunit;

namespace Picodata.EndToEnd.Plugins;

[Trait("peer", "psql")]
[Trait("turn", "2")]
public sealed class PluginPageTests : IDisposable
{
    private readonly TempDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    public async Task A_plugin_from_the_template_is_upgraded_without_a_failed_call_and_restored()
    {
        Peer.Require("curl");

        // The template and the packages of this commit must not stay in the user's caches, nor come from them.
        string output = await ScriptPage.RunAsync("docs/plugins/writing.md", directory.Path, $$"""
            export MSBUILDDISABLENODEREUSE=1 UseSharedCompilation=false PACKAGES=$PWD/packages
            '{{InstanceProcess.Root}}/packaging/plugin/pack' "$PACKAGES"
            cache=$(dotnet nuget locals global-packages --list | sed 's/.*: //')
            export NUGET_PACKAGES=$PWD/nuget NUGET_FALLBACK_PACKAGES=$PWD/cached
            mkdir cached && ln -s "$cache"/* cached && rm -f cached/picodata.*
            dotnet() { if [ "$1" = new ]; then DOTNET_CLI_HOME=$PWD/home command dotnet "$@"; else command dotnet "$@"; fi; }
            """);

        Assert.Matches(@"Passed: +1,", output);
        Match load = Regex.Match(output, """DROP PLUGIN\n +(\d+) "0\.1\.0"} 200\n +(\d+) "0\.2\.0"} 200\n counted \n-+\n +(\d+)\n""");
        Assert.True(load.Success, output);
        Assert.Equal(int.Parse(load.Groups[1].Value) + int.Parse(load.Groups[2].Value), int.Parse(load.Groups[3].Value));
        Assert.EndsWith("""{"page":"first","visits":2,"version":"0.2.0"}""", output);
        TestContext.Current.TestOutputHelper!.WriteLine(load.Value);
    }
}
