using System.Diagnostics;
using Picodata.Peers;

namespace Picodata.EndToEnd;

/// <summary>
/// A link between a host and its bridge on which every packet takes longer, in both directions: it goes through a switch and a filter of VDE, which need no support of the
/// kernel. The host's end is moved to a bridge of its own with the tap of the switch; the filter's tap takes its place.
/// </summary>
internal sealed class SlowLink : IAsyncDisposable
{
    private readonly List<Process> programs = [];
    private readonly TempDirectory directory = new();
    private readonly string inner;

    private SlowLink(string inner)
    {
        this.inner = inner;
    }

    /// <param name="bridge">That the link hangs on.</param>
    /// <param name="link">The host's end on the bridge.</param>
    /// <param name="name">For new devices, at most 13 characters.</param>
    public static async Task<SlowLink> MakeAsync(string bridge, string link, string name, TimeSpan delay)
    {
        string switching = Peer.Require("vde_switch"), filtering = Peer.Require("wirefilter"), near = name + "a", far = name + "b";
        var slow = new SlowLink(name + "i");
        try
        {
            await IpAsync("tuntap", "add", near, "mode", "tap");
            await IpAsync("tuntap", "add", far, "mode", "tap");
            await IpAsync("link", "add", slow.inner, "type", "bridge");
            await IpAsync("link", "set", slow.inner, "up");
            string socket = slow.directory.Sub("switch");
            slow.Start(switching, "--hub", "--tap", near, "--sock", socket);
            await Poll.UntilAsync(() => File.Exists(Path.Combine(socket, "ctl")));

            slow.Start(filtering, "-v", $"{socket}:tap://{far}", "-d", $"{delay.TotalMilliseconds:F0}");
            await IpAsync("link", "set", near, "up", "master", slow.inner);
            await IpAsync("link", "set", link, "master", slow.inner);
            await IpAsync("link", "set", far, "up", "master", bridge);
            return slow;
        }
        catch
        {
            await slow.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (Process program in programs)
        {
            program.Kill();
            await program.WaitForExitAsync();
            program.Dispose();
        }

        await Peer.RunAsync("ip", ["link", "del", inner]);
        await Peer.RunAsync("ip", ["link", "del", inner[..^1] + "a"]);
        await Peer.RunAsync("ip", ["link", "del", inner[..^1] + "b"]);
        directory.Dispose();
    }

    /// <remarks>Both read commands from their input and end with it: it stays open.</remarks>
    private void Start(string program, params string[] arguments)
    {
        Process process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardInput = true, RedirectStandardOutput = true, RedirectStandardError = true })!;
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        programs.Add(process);
    }

    private static Task IpAsync(params string[] arguments) => NamespaceNetwork.IpAsync(arguments);
}
