using Xunit;

namespace Picodata.EndToEnd.Packages;

/// <summary>What is committed is enough for the README's first command.</summary>
[Trait("peer", "git")]
[Trait("speed", "long")]
public sealed class FreshCloneTests : IDisposable
{
    private readonly TempDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    public async Task A_clone_builds_and_serves_by_the_first_command_of_the_readme()
    {
        using Terminal outside = Terminal.In(directory.Path);
        await outside.RunAsync($"{Peer.Require("git")} clone --quiet file://{InstanceProcess.Root} clone");
        string[] readme = await File.ReadAllLinesAsync(directory.Sub("clone/README.md"));
        string start = readme[Array.IndexOf(readme, "```shell") + 1];
        Assert.Contains("./picodata run", start, StringComparison.Ordinal);

        // The usual ports may be somebody's.
        int port = Ports.Next();
        using Terminal shell = Terminal.In(
            directory.Sub("clone"), null, $"PICODATA_PG_LISTEN=127.0.0.1:{port}", $"PICODATA_IPROTO_LISTEN=127.0.0.1:{Ports.Next()}", $"PICODATA_HTTP_LISTEN=127.0.0.1:{Ports.Next()}");
        shell.Start(start);
        Assert.Equal("1", await shell.UntilAsync($"PGPASSWORD=T0psecret {Peer.Require("psql")} -h 127.0.0.1 -p {port} -U admin -Atc 'SELECT 1'", TimeSpan.FromMinutes(30)));
        shell.Dispose();

        await shell.RunAsync("dotnet pack src/Server --disable-build-servers --output ../tool; dotnet tool install picodata --source ../tool --tool-path ../tool");
        Assert.StartsWith(BuiltPackages.Version, await shell.RunAsync("../tool/picodata --version"), StringComparison.Ordinal);
        Assert.Equal("", await shell.RunAsync("git status --porcelain --untracked-files=no"));
    }
}
