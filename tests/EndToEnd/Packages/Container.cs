using System.Diagnostics;
using System.Text.Json.Nodes;
using Xunit;

namespace Picodata.EndToEnd.Packages;

/// <summary>
/// A container of the image, run by bubblewrap as Docker or a kubelet would run it: as the image's user without privileges, as process 1, on a root that cannot be written, with a volume and a /tmp.
/// </summary>
internal sealed class Container : IDisposable
{
    private readonly ContainerImage image;
    private readonly Process process;

    /// <param name="volume">Made when missing; it is <c>/var/lib/picodata</c> inside.</param>
    /// <param name="variables">As <c>NAME=VALUE</c>; they win over the image's.</param>
    /// <param name="arguments">Null: the image's.</param>
    /// <param name="configFolder">It is <c>/etc/picodata</c> inside.</param>
    public Container(ContainerImage image, NetworkPlace place, string volume, IEnumerable<string> variables, IEnumerable<string>? arguments = null, string? configFolder = null)
    {
        this.image = image;
        string[] user = ((string)image.Config["User"]!).Split(':');
        if (!Directory.Exists(volume))
        {
            // A new volume begins as a copy of the image's folder.
            using Process copy = Process.Start("cp", ["-a", $"{image.Root}/var/lib/picodata", volume]);
            copy.WaitForExit();
        }

        string[] config = configFolder is null ? [] : ["--ro-bind", configFolder, "/etc/picodata"];
        Shell = new Terminal(
        [
            "ip", "netns", "exec", place.Namespace, Peer.Require("bwrap"), "--unshare-pid", "--as-pid-1", "--cap-add", "CAP_SETUID", "--cap-add", "CAP_SETGID",
            "--ro-bind", image.Root, "/", "--dev", "/dev", "--proc", "/proc", "--perms", "1777", "--tmpfs", "/tmp", "--bind", volume, "/var/lib/picodata", .. config,
            "setpriv", "--reuid", user[0], "--regid", user[1], "--clear-groups", "--inh-caps=-all", "--no-new-privs",
            "env", "-i", "-C", (string)image.Config["WorkingDir"]!, "HOME=/var/lib/picodata", "AWS_EC2_METADATA_DISABLED=true", .. Words(image.Config["Env"]), .. variables,
        ]);
        process = Shell.Start("exec " + Line([.. Words(image.Config["Entrypoint"]), .. arguments ?? Words(image.Config["Cmd"])]));
    }

    /// <summary>As <c>docker exec</c>.</summary>
    public Terminal Shell { get; }

    public static string[] Words(JsonNode? array) => [.. array!.AsArray().Select(word => (string)word!)];

    public static string Line(IEnumerable<string> words) => string.Join(' ', words.Select(Terminal.Quote));

    /// <summary>Waits until the image's health check passes.</summary>
    public Task UntilHealthyAsync() => Shell.UntilAsync(Line(Words(image.Config["Healthcheck"]!["Test"])[1..]));

    /// <summary>SIGTERM to process 1, which must end cleanly.</summary>
    public async Task StopAsync()
    {
        await Peer.RunAsync(Peer.Require("sh"), ["-c", $"kill -TERM $(pgrep --parent {process.Id})"]);
        await process.WaitForExitAsync().WaitAsync(TimeSpan.FromMinutes(2));
        Assert.Equal(0, process.ExitCode);
    }

    public void Dispose() => Shell.Dispose();
}
