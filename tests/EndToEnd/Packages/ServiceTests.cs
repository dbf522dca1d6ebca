using System.Globalization;
using System.Text.RegularExpressions;
using Xunit;

namespace Picodata.EndToEnd.Packages;

/// <summary>The .deb and the .rpm from installation to removal, under a real systemd, by the commands of the manual.</summary>
[Collection(nameof(PackageTests))]
[Trait("peer", "packaging")]
[Trait("turn", "0")]
public sealed class ServiceTests : IAsyncLifetime
{
    private const string Stored = "find /var/lib/picodata -type f -exec sha256sum {} + | sort; stat -c '%U %a' /var/lib/picodata";

    private NamespaceNetwork? network;
    private BootedMachine machine = null!;

    private Terminal Shell => machine.Shell;

    public async ValueTask InitializeAsync()
    {
        string packages = await BuiltPackages.RequireAsync();
        network = await NamespaceNetwork.CreateAsync(["db1"]);
        machine = await BootedMachine.StartAsync(network.Places["db1"], packages);
    }

    public async ValueTask DisposeAsync()
    {
        await (machine?.DisposeAsync() ?? ValueTask.CompletedTask);
        await (network?.DisposeAsync() ?? ValueTask.CompletedTask);
    }

    /// <summary>A command that builds a .deb once more as a later release, <c>next.deb</c> in the folder.</summary>
    internal static string NextRelease(string deb, string folder) =>
        $"dpkg-deb --raw-extract {deb} {folder}/next; sed -i 's/^Version: .*/&+1/' {folder}/next/DEBIAN/control; dpkg-deb -Znone --build {folder}/next {folder}/next.deb; rm -r {folder}/next";

    [Fact]
    public async Task The_deb_serves_and_neither_an_upgrade_nor_a_purge_costs_a_row()
    {
        await Shell.TypeAsync("From a .deb");
        await BeginAsync();
        await Shell.RunAsync(NextRelease("picodata_*_amd64.deb", "/root"));
        await UpgradeAsync("apt-get install --yes /root/next.deb");
        await Shell.UntilAsync("picodata backup create /var/lib/picodata/data/admin.sock");
        await machine.SqlAsync("DROP TABLE kept;");
        await Shell.TypeAsync("Restoring");
        Assert.Equal("1", await machine.SqlAsync("SELECT count(*) FROM kept;"));
        await RemoveAsync(() => Shell.TypeAsync("Removing"), () => Shell.TypeAsync("From a .deb"));
    }

    [Fact]
    public async Task The_rpm_serves_and_neither_an_upgrade_nor_a_removal_costs_a_row()
    {
        await Shell.RunAsync("mkdir /root/unpacked; rpm2cpio picodata-*.x86_64.rpm | cpio --quiet -idD /root/unpacked");
        Shell.Start("PICODATA_ADMIN_PASSWORD=T0psecret exec /root/unpacked/usr/bin/picodata run --instance-dir /root/data");
        await Shell.UntilAsync("PGPASSWORD=T0psecret psql -h 127.0.0.1 -p 4327 -U admin -c 'SELECT 1'");
        Shell.Dispose();
        await Shell.UntilAsync("! (: </dev/tcp/127.0.0.1/4327)");

        // Debian has no dnf that could tell what is installed.
        Task InstallAsync() => Shell.TypeAsync("From an .rpm", line => line.Replace("dnf install --assumeyes", "rpm --install --nodeps", StringComparison.Ordinal));
        await InstallAsync();
        await BeginAsync();
        await UpgradeAsync("rpm --reinstall --nodeps picodata-*.x86_64.rpm");
        await RemoveAsync(() => Shell.RunAsync("rpm --erase picodata"), InstallAsync);
    }

    [Fact]
    public async Task The_unit_confines_the_instance_and_a_drop_in_gives_it_further_folders()
    {
        await Shell.TypeAsync("From a .deb");
        Assert.Equal("", await Shell.RunAsync("systemd-analyze verify --man=no picodata.service"));
        string judged = await Shell.RunAsync("systemd-analyze security picodata.service");
        double exposure = double.Parse(Regex.Match(judged, @"exposure level for picodata.service: ([\d.]+)").Groups[1].Value, CultureInfo.InvariantCulture);
        Assert.True(exposure < 2, judged);
        TestContext.Current.SendDiagnosticMessage($"the unit's exposure is {exposure} of 10");

        await BeginAsync();
        string process = await machine.UnitAsync("MainPID");
        Assert.Equal("picodata", await Shell.RunAsync($"stat -c %U /proc/{process}"));
        await Shell.RunAsync("install -d -o picodata /mnt/backup");
        Assert.Contains("Read-only file system", await Shell.RefusedAsync("picodata backup create /var/lib/picodata/data/admin.sock --to /mnt/backup"), StringComparison.Ordinal);
        await Shell.TypeAsync("Backups, archive and logs elsewhere");
        await Shell.UntilAsync("ls /mnt/archive/*; picodata backup verify /mnt/backup/2*/");

        process = await machine.UnitAsync("MainPID");
        await Shell.RunAsync("logrotate --force /etc/logrotate.d/picodata; grep -q local_startup /var/log/picodata/audit.log.1");
        await Shell.UntilAsync("test -e /var/log/picodata/audit.log; systemctl is-active picodata");
        await machine.SqlAsync("CREATE USER rotated WITH PASSWORD 'T0psecret';");
        await Shell.UntilAsync("grep -q rotated /var/log/picodata/audit.log");
        Assert.Equal(process, await machine.UnitAsync("MainPID"));

        await Shell.RunAsync($"kill -KILL {process}");
        await Shell.UntilAsync($"[ $(systemctl show --value --property MainPID picodata) != {process} ]; systemctl is-active picodata");
        Assert.Equal("1", await machine.SqlAsync("SELECT count(*) FROM kept;"));
    }

    /// <summary>Nothing runs until it is told to; then there is a row, and a cookie that nobody could know.</summary>
    private async Task BeginAsync()
    {
        Assert.Equal("inactive", await machine.UnitAsync("ActiveState"));
        Assert.Contains("(1 row)", await Shell.TypeAsync("The service"), StringComparison.Ordinal);
        Assert.Equal("serving as default_1_1", await machine.UnitAsync("StatusText"));
        Assert.Matches("^[0-9a-f]{48}$", await Shell.RunAsync("cat /var/lib/picodata/data/.picodata-cookie"));
        await machine.SqlAsync("CREATE TABLE kept (id int PRIMARY KEY); INSERT INTO kept VALUES (1);");
    }

    private async Task UpgradeAsync(string command)
    {
        string process = await machine.UnitAsync("MainPID"), program = await Shell.RunAsync($"readlink /proc/{process}/exe");
        await Shell.RunAsync("echo '# mine' >>/etc/picodata/picodata.yaml");
        Assert.Contains("Restart the instances one at a time", await Shell.RunAsync(command), StringComparison.Ordinal);
        Assert.Equal("# mine", await Shell.RunAsync("tail -1 /etc/picodata/picodata.yaml"));

        // The old process still has all its files, also those that it has not opened yet.
        Assert.Equal((process, program), (await machine.UnitAsync("MainPID"), await Shell.RunAsync($"readlink /proc/{process}/exe")));
        Assert.Equal(await Shell.RunAsync("ls /usr/lib/picodata/program"), await Shell.RunAsync($"ls {Path.GetDirectoryName(program)}"));
        await machine.SqlAsync("ALTER SYSTEM SET backup_schedule = '* * * * * *';");
        await Shell.UntilAsync("ls /var/lib/picodata/backup/*.restored");
        await machine.SqlAsync("ALTER SYSTEM SET backup_schedule = '';");

        await Shell.TypeAsync("Upgrading");
        Assert.NotEqual(program, await Shell.RunAsync($"readlink /proc/{await machine.UnitAsync("MainPID")}/exe"));
        await Shell.RunAsync($"/usr/lib/picodata/maintain installed; test ! -e {program}");
    }

    private async Task RemoveAsync(Func<Task> remove, Func<Task> install)
    {
        await Shell.RunAsync("systemctl stop picodata");
        Assert.Equal("success", await machine.UnitAsync("Result"));
        string stored = await Shell.RunAsync(Stored);
        await remove();
        await Shell.RunAsync("test ! -e /usr/lib/picodata; test ! -L /etc/systemd/system/multi-user.target.wants/picodata.service");
        Assert.Equal(stored, await Shell.RunAsync(Stored));

        await install();
        await Shell.RunAsync("systemctl start picodata");
        Assert.Equal("1", await machine.SqlAsync("SELECT count(*) FROM kept;"));

        // An instance that runs is stopped cleanly, which removes its socket.
        string process = await machine.UnitAsync("MainPID");
        await remove();
        await Shell.RunAsync($"test ! -e /proc/{process}; test ! -e /var/lib/picodata/data/admin.sock; ls /var/lib/picodata/data/*.snap /var/lib/picodata/backup/*.restored");
    }
}
