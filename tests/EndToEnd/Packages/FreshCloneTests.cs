using Xunit;

namespace Picodata.EndToEnd.Packages;

/// <summary>What is committed is enough for the README's commands.</summary>
[Trait("peer", "git")]
[Trait("speed", "long")]
public sealed class FreshCloneTests : IDisposable
{
    private readonly TempDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    public async Task A_clone_builds_and_serves_by_the_commands_of_the_readme()
    {
        using Terminal outside = Terminal.In(directory.Path);
        await outside.RunAsync($"{Peer.Require("git")} clone --quiet file://{InstanceProcess.Root} clone");
        ManualPage readme = ManualPage.Read(directory.Sub("clone/README.md"));
        Queue<string> commands = new(readme.Headings.SelectMany(readme.Under));
        string start = commands.Dequeue();
        Assert.Contains("./picodata run", start, StringComparison.Ordinal);

        // Every run of CI begins with the test command.
        Assert.Contains($"\n{commands.Dequeue()} >", await File.ReadAllTextAsync(directory.Sub("clone/.ci/run")), StringComparison.Ordinal);

        // The usual ports may be somebody's.
        int port = Ports.Next();
        using Terminal shell = Terminal.In(
            directory.Sub("clone"), null, $"PICODATA_PG_LISTEN=127.0.0.1:{port}", $"PICODATA_IPROTO_LISTEN=127.0.0.1:{Ports.Next()}", $"PICODATA_HTTP_LISTEN=127.0.0.1:{Ports.Next()}");
        shell.Start(start);
        Peer.Require("psql");
        Assert.Contains("(1 row)", await shell.UntilAsync(commands.Dequeue().Replace("4327", $"{port}"), TimeSpan.FromMinutes(30)));
        while (commands.TryDequeue(out string? command))
        {
            await shell.RunAsync(command);
        }

        shell.Dispose();

        await shell.RunAsync("dotnet pack src/Server --disable-build-servers --output ../tool; dotnet tool install picodata --source ../tool --tool-path ../tool");
        Assert.StartsWith(BuiltPackages.Version, await shell.RunAsync("../tool/picodata --version"), StringComparison.Ordinal);
        Assert.Equal("", await shell.RunAsync("git status --porcelain --untracked-files=no"));
    }
}
