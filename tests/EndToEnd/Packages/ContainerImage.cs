using System.Text.Json.Nodes;
using Xunit;

namespace Picodata.EndToEnd.Packages;

/// <summary>The Dockerfile's image. Buildah builds it, with the least Debian of <c>.ci/install-packaging</c> in place of the base image; no registry of images is asked.</summary>
public sealed class ContainerImage : IDisposable
{
    private readonly TempDirectory directory = new();
    private Task? building;

    /// <summary>Its files.</summary>
    internal string Root { get; private set; } = "";

    /// <summary>User, variables, entry point and so on, as <c>docker inspect</c> has them.</summary>
    internal JsonNode Config { get; private set; } = new JsonObject();

    public void Dispose() => directory.Dispose();

    internal Task BuildAsync() => building ??= MakeAsync();

    /// <summary>Stands for the DNS of a network of containers; it knows no other names.</summary>
    internal Task NameAsync(IEnumerable<(string Name, NetworkPlace Place)> hosts) =>
        File.WriteAllLinesAsync(Path.Combine(Root, "etc/hosts"), hosts.Select(host => $"{host.Place.Address} {host.Name}"));

    private async Task MakeAsync()
    {
        string packages = await BuiltPackages.CopyAsync(directory, "*.deb Dockerfile .dockerignore entrypoint");
        Peer.Require("buildah");
        string buildah = $"buildah --root {directory.Sub("images")} --runroot {directory.Sub("run")} --storage-driver vfs";
        using Terminal shell = Terminal.In(packages, null, "BUILDAH_ISOLATION=chroot", "BUILDAH_FORMAT=docker");
        await shell.RunAsync($"base=$({buildah} from scratch); cp -a {BuiltPackages.Tools}/minimal/. $({buildah} mount $base); {buildah} commit --quiet --rm $base docker.io/library/debian:12-slim");
        await shell.TypeAsync("The image", line => line.Replace("docker build", $"{buildah} build --pull-never", StringComparison.Ordinal));
        string image = $"localhost/picodata:{BuiltPackages.Version}";
        Root = await shell.RunAsync($"{buildah} mount $({buildah} from --pull-never {image})");
        Config = JsonNode.Parse(await shell.RunAsync($"{buildah} inspect --type image {image}"))!["Docker"]!["config"]!;
        Assert.Equal("4327:4327", (string?)Config["User"]);
        await shell.RunAsync($"chmod 755 {Root}; echo 'hosts: files' >{Root}/etc/nsswitch.conf");
    }
}
