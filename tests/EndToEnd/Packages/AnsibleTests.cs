using System.Text.RegularExpressions;
using Xunit;

namespace Picodata.EndToEnd.Packages;

/// <summary>The role, over SSH against three booted machines.</summary>
[Collection(nameof(PackageTests))]
[Trait("peer", "packaging")]
[Trait("speed", "long")]
public sealed class AnsibleTests : IAsyncDisposable
{
    private static readonly string[] Names = ["db1", "db2", "db3"];

    private readonly TempDirectory directory = new();
    private readonly List<BootedMachine> machines = [];
    private NamespaceNetwork? network;

    public async ValueTask DisposeAsync()
    {
        foreach (BootedMachine machine in machines)
        {
            await machine.DisposeAsync();
        }

        await (network?.DisposeAsync() ?? ValueTask.CompletedTask);
        directory.Dispose();
    }

    [Fact]
    [Trait("slice", "never")]
    public async Task The_role_makes_a_cluster_leaves_it_alone_and_upgrades_one_instance_at_a_time()
    {
        string folder = await BuiltPackages.CopyAsync(directory, "picodata-ansible-* *_amd64.deb");
        using Terminal shell = Terminal.In(folder, null, $"HOME={folder}", "ANSIBLE_PIPELINING=true", $"ANSIBLE_SSH_ARGS=-F {folder}/ssh.config");
        await BootAsync(shell, folder);
        await shell.TypeAsync("With Ansible");
        string play = ManualPage.Read(Terminal.Manual).Under("With Ansible").Last();
        await machines[0].SqlAsync("CREATE TABLE kept (id int PRIMARY KEY); INSERT INTO kept VALUES (7);");

        string[] processes = await ProcessesAsync();
        Assert.Equal(3, Regex.Count(await shell.RunAsync(play), " changed=0 "));
        Assert.Contains("picodata_cookie is not the one", await shell.RefusedAsync($"{play} -e picodata_cookie=AnotherCookie0123456789"), StringComparison.Ordinal);
        Assert.Equal(processes, await ProcessesAsync());

        await shell.RunAsync(ServiceTests.NextRelease("*_amd64.deb", folder));
        play += $" -e picodata_package={folder}/next.deb";
        await shell.RunAsync(play);
        Assert.Empty(processes.Intersect(await ProcessesAsync()));
        for (int number = 1; number < machines.Count; number++)
        {
            // The machines share the clock of their kernel.
            long ready = long.Parse(await machines[number - 1].UnitAsync("ActiveEnterTimestampMonotonic")), stopped = long.Parse(await machines[number].UnitAsync("ActiveExitTimestampMonotonic"));
            Assert.True(ready < stopped, $"{Names[number]} was stopped before {Names[number - 1]} was back");
        }

        // A configuration that cannot start costs one instance, and the next run mends that.
        processes = await ProcessesAsync();
        await shell.RefusedAsync($"{play} -e picodata_memtx_memory=plenty");
        Assert.Equal(processes[1..], (await ProcessesAsync())[1..]);
        await shell.RunAsync(play);
        string password = await shell.RunAsync("sed -n 's/^picodata_admin_password: //p' secrets.yml");
        foreach (NetworkPlace place in network!.Places.Values)
        {
            Assert.Equal("7", await shell.UntilAsync($"PGPASSWORD={password} psql -h {place.Address} -p 4327 -U admin -Atc 'SELECT id FROM kept'"));
        }
    }

    private Task<string[]> ProcessesAsync() => Task.WhenAll(machines.Select(machine => machine.UnitAsync("InvocationID")));

    /// <summary>The machines know each other's names, and let in a key that is made for this test.</summary>
    private async Task BootAsync(Terminal shell, string folder)
    {
        network = await NamespaceNetwork.CreateAsync(Names);
        await shell.RunAsync("ssh-keygen -q -t ed25519 -N '' -f key");
        string hosts = string.Concat(network.Places.Select(place => $"{place.Value.Address} {place.Key}\n"));
        foreach (string name in Names)
        {
            machines.Add(await BootedMachine.StartAsync(network.Places[name], folder));
            await machines[^1].Shell.RunAsync($"install -D -m 600 key.pub /root/.ssh/authorized_keys; echo '{hosts}' >>/etc/hosts");
            await File.AppendAllTextAsync(Path.Combine(folder, "known_hosts"), $"{network.Places[name].Address} {await machines[^1].Shell.RunAsync("cat /etc/ssh/ssh_host_ed25519_key.pub")}\n");
        }

        await File.WriteAllTextAsync(
            Path.Combine(folder, "ssh.config"),
            string.Concat(network.Places.Select(place => $"Host {place.Key}\nHostName {place.Value.Address}\n"))
            + $"Host *\nUser root\nIdentityFile {folder}/key\nIdentitiesOnly yes\nUserKnownHostsFile {folder}/known_hosts\nControlMaster auto\nControlPersist 30\nControlPath {folder}/%h\n");
    }
}
