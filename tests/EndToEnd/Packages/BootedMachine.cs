using System.Diagnostics;

namespace Picodata.EndToEnd.Packages;

/// <summary>
/// The Debian of <c>.ci/install-packaging</c>, booted with its own systemd by systemd-nspawn. It has no .NET, and no network but that of its namespace.
/// What it writes is kept in memory, and gone with it. The packages are in <c>/packages</c>.
/// </summary>
internal sealed class BootedMachine : IAsyncDisposable
{
    private readonly Terminal outside = Terminal.In("/");
    private readonly List<string> groups = [];
    private Process? nspawn;
    private string? init;

    private BootedMachine()
    {
    }

    /// <summary>Root's shell in <c>/packages</c>.</summary>
    public Terminal Shell { get; private set; } = new();

    public static async Task<BootedMachine> StartAsync(NetworkPlace place, string packages)
    {
        Peer.Require("systemd-nspawn");
        var machine = new BootedMachine();
        try
        {
            await machine.BootAsync(place, packages);
            return machine;
        }
        catch
        {
            await machine.DisposeAsync();
            throw;
        }
    }

    /// <summary>A property of picodata.service.</summary>
    public Task<string> UnitAsync(string property) => Shell.RunAsync($"systemctl show --value --property {property} picodata");

    /// <summary>Values that the service's instance gives for statements, through its admin console.</summary>
    public Task<string> SqlAsync(string sql) => Shell.RunAsync($"echo {Terminal.Quote(sql)} | picodata admin --tuples-only /var/lib/picodata/data/admin.sock");

    public async ValueTask DisposeAsync()
    {
        Shell.Dispose();
        if (init is not null)
        {
            // All processes of the machine end with its first one, and systemd-nspawn then clears up.
            await outside.TryAsync($"kill -KILL {init}");
            await nspawn!.WaitForExitAsync();
        }

        outside.Dispose();
        foreach (string group in groups)
        {
            await outside.UntilAsync($"find {group} -depth -type d -delete");
        }
    }

    /// <summary>The control groups of this process in the hierarchies in which systemd keeps track of its units.</summary>
    private static IEnumerable<string> OwnGroups()
    {
        foreach (string[] parts in File.ReadAllLines("/proc/self/cgroup").Select(line => line.Split(':', 3)))
        {
            string? hierarchy = parts[1] switch
            {
                "name=systemd" => "/sys/fs/cgroup/systemd",
                "" => Directory.Exists("/sys/fs/cgroup/unified") ? "/sys/fs/cgroup/unified" : "/sys/fs/cgroup",
                _ => null,
            };
            if (hierarchy is not null && File.Exists($"{hierarchy}/cgroup.procs"))
            {
                yield return hierarchy + parts[2].TrimEnd('/');
            }
        }
    }

    private async Task BootAsync(NetworkPlace place, string packages)
    {
        // Machines that run at once must not share a group: each gets one below that of this process.
        foreach (string own in OwnGroups())
        {
            groups.Add(Directory.CreateDirectory($"{own}/{place.Namespace}").FullName);
        }

        nspawn = outside.Start(
            string.Concat(groups.Select(group => $"echo $$ >{group}/cgroup.procs; "))
            + $"exec systemd-nspawn --boot --register=no --keep-unit --console=read-only --volatile=overlay --resolv-conf=off --link-journal=no --directory={BuiltPackages.Tools}/machine "
            + $"--machine={place.Namespace} --network-namespace-path=/run/netns/{place.Namespace} --bind-ro={packages}:/packages </dev/null");
        init = await outside.UntilAsync($"pgrep --parent {nspawn.Id} --exact systemd");
        Shell = new Terminal("nsenter", "--target", init, "--all", "env", "-i", "-C", "/packages", "HOME=/root", "PATH=/usr/sbin:/usr/bin", "LC_ALL=C.UTF-8", "AWS_EC2_METADATA_DISABLED=true");
        await Shell.UntilAsync("systemctl is-active multi-user.target");
        await Shell.RunAsync("echo \"127.0.0.1 localhost $HOSTNAME\" >/etc/hosts");
    }
}
