using System.Reflection.PortableExecutable;
using System.Text.Json.Nodes;
using Xunit;

namespace Picodata.EndToEnd.Packages;

/// <summary>The packages that a user unpacks into his home, by the commands of the manual.</summary>
[Collection(nameof(PackageTests))]
[Trait("peer", "packaging")]
[Trait("turn", "0")]
public sealed class ToolAndArchiveTests : IDisposable
{
    private const string Psql = "PGPASSWORD=T0psecret psql -h 127.0.0.1 -p 4327 -U admin";

    private static readonly string Version = BuiltPackages.Version;

    private readonly TempDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    public async Task The_tool_serves_and_restores_on_trial()
    {
        string packages = await BuiltPackages.CopyAsync(directory, "*.nupkg");
        await using NamespaceNetwork network = await NamespaceNetwork.CreateAsync(["user"]);
        using Terminal shell = HomeShell(packages, network.Places["user"]);
        Assert.Contains("(1 row)", await shell.TypeAsync("As a .NET tool"), StringComparison.Ordinal);
        await RestoreOnTrialAsync(shell);
    }

    [Fact]
    public async Task The_tool_of_a_project_starts_itself_through_dotnet()
    {
        string packages = await BuiltPackages.CopyAsync(directory, "*.nupkg");
        await using NamespaceNetwork network = await NamespaceNetwork.CreateAsync(["user"]);
        using Terminal shell = HomeShell(packages, network.Places["user"]);
        await shell.RunAsync($"dotnet tool install --local --create-manifest-if-needed picodata --version {Version} --source .");
        shell.Start("PICODATA_ADMIN_PASSWORD=T0psecret dotnet picodata run --instance-dir ~/data");
        await shell.UntilAsync($"{Psql} -c 'SELECT 1'");
        await RestoreOnTrialAsync(shell);
    }

    [Fact]
    [Trait("speed", "long")]
    public async Task The_demo_runs_from_the_tool_and_from_the_archive()
    {
        using Terminal shell = HomeShell(await BuiltPackages.CopyAsync(directory, "*.nupkg *-x64.tar.gz"), null);
        await shell.RunAsync($"dotnet tool install --local --create-manifest-if-needed picodata --version {Version} --source .; tar -xzf *.tar.gz");
        await shell.RunAsync("dotnet picodata demo --seconds 1 --writers 2");
        await shell.RunAsync("picodata-*/bin/picodata demo --seconds 1 --writers 2");
    }

    [Fact]
    public async Task The_archive_serves_and_restores_on_trial_on_a_machine_without_dotnet()
    {
        string packages = await BuiltPackages.RequireAsync();
        await using NamespaceNetwork network = await NamespaceNetwork.CreateAsync(["user"]);
        await using BootedMachine machine = await BootedMachine.StartAsync(network.Places["user"], packages);
        await machine.Shell.RefusedAsync("command -v dotnet");
        Assert.Contains("(1 row)", await machine.Shell.TypeAsync("From an archive"), StringComparison.Ordinal);
        await RestoreOnTrialAsync(machine.Shell);
    }

    [Fact]
    public async Task The_packages_for_arm64_hold_the_files_of_those_for_x64()
    {
        using Terminal shell = Terminal.In(await BuiltPackages.RequireAsync());
        await shell.RunAsync("sha256sum --check --quiet SHA256SUMS");
        string[] monitoring = (await shell.RunAsync($"cd {InstanceProcess.Root}/packaging; find . -path './monitoring/*' -printf '%P\\n'")).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        (string List, string X64, string Arm64)[] kinds =
        [
            ("tar -tzf picodata-*-linux-{0}.tar.gz | cut -d/ -f2-", "x64", "arm64"),
            ("dpkg-deb --fsys-tarfile picodata_*_{0}.deb | tar -t", "amd64", "arm64"),
            ("rpm --query --list --package picodata-*.{0}.rpm", "x86_64", "aarch64"),
        ];
        foreach ((string list, string x64, string arm64) in kinds)
        {
            string files = await shell.RunAsync(list.Replace("{0}", x64, StringComparison.Ordinal));
            Assert.Contains("program/libcoreclr.so", files, StringComparison.Ordinal);
            Assert.All(monitoring, file => Assert.Contains($"share/picodata/{file}", files, StringComparison.Ordinal));
            Assert.Equal(files.Split('\n'), (await shell.RunAsync(list.Replace("{0}", arm64, StringComparison.Ordinal))).Split('\n'));
        }
    }

    /// <param name="elf">The processor's number in the header of a native program.</param>
    /// <param name="machine">Its number in the header of an assembly.</param>
    [Theory]
    [InlineData("x64", 62, Machine.Amd64)]
    [InlineData("arm64", 183, Machine.Arm64)]
    public async Task Archives_are_compiled_ahead_for_their_processor_from_the_locked_libraries(string processor, int elf, Machine machine)
    {
        const int linux = 0x7B79, elfMachineAt = 18;
        using Terminal shell = Terminal.In(await BuiltPackages.RequireAsync());
        await shell.RunAsync($"tar -xzf picodata-*-linux-{processor}.tar.gz --strip-components 1 -C {directory.Path}");
        string program = directory.Sub("lib/picodata/program");
        Assert.All(["picodata", "libcoreclr.so"], name => Assert.Equal(elf, File.ReadAllBytes(Path.Combine(program, name))[elfMachineAt]));
        foreach (string name in (string[])["picodata.dll", "Picodata.Sql.dll", "Picodata.Storage.dll", "DotNext.Net.Cluster.dll", "ZstdSharp.dll"])
        {
            using var assembly = new PEReader(File.OpenRead(Path.Combine(program, name)));
            Assert.Equal((name, machine), (name, (Machine)((int)assembly.PEHeaders.CoffHeader.Machine ^ linux)));
        }

        JsonObject locked = JsonNode.Parse(await File.ReadAllTextAsync(Path.Combine(InstanceProcess.Root, "src/Server/packages.lock.json")))!["dependencies"]!["net10.0"]!.AsObject();
        JsonObject packed = JsonNode.Parse(await File.ReadAllTextAsync(Path.Combine(program, "picodata.deps.json")))!["libraries"]!.AsObject();
        Assert.Subset(
            locked.Select(library => $"{library.Key}/{library.Value!["resolved"]}").ToHashSet(),
            packed.Where(library => (string?)library.Value!["type"] == "package").Select(library => library.Key).ToHashSet());
    }

    /// <summary>A scheduled backup is proved by a child process, which is the same program once more.</summary>
    private static async Task RestoreOnTrialAsync(Terminal shell)
    {
        await shell.RunAsync($"{Psql} -c \"ALTER SYSTEM SET backup_schedule = '* * * * * *'\"");
        await shell.UntilAsync("ls ~/data/backup/*.restored");
    }

    private Terminal HomeShell(string packages, NetworkPlace? place)
    {
        string home = Directory.CreateDirectory(directory.Sub("home")).FullName;
        return Terminal.In(packages, place, $"HOME={home}", $"DOTNET_CLI_HOME={home}", $"NUGET_PACKAGES={home}/nuget", "DOTNET_CLI_TELEMETRY_OPTOUT=1");
    }
}
