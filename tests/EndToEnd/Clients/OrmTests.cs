using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>
/// Runs the programs of tests/Clients, each against a new instance. They assert their own results, and pass on PostgreSQL 15 as well.
/// .ci/install-clients installs their packages.
/// </summary>
[Trait("turn", "1")]
public class OrmTests
{
    private const string SecondsMax = "600";

    private static readonly string Programs = Path.Combine(InstanceProcess.Root, "tests", "Clients");
    private static readonly string Packages = Path.Combine(InstanceProcess.Root, "artifacts", "clients");
    private static readonly Lazy<Task<string>> DotNetProgram = new(BuildAsync);

    [Theory]
    [Trait("peer", "node")]
    [InlineData("Drizzle")]
    [InlineData("Knex")]
    [InlineData("Prisma")]
    [InlineData("Sequelize")]
    [InlineData("TypeOrm")]
    public async Task A_JavaScript_program_runs_unchanged(string orm)
    {
        string node = Peer.Require("node"), modules = Installed(Path.Combine(Packages, "node_modules"));
        using var directory = new TempDirectory();
        string folder = CopyOf(orm, directory), above = Path.GetDirectoryName(folder)!;
        Directory.CreateSymbolicLink(Path.Combine(above, "node_modules"), modules);
        foreach (string shared in (string[])["package.json", "run.js"])
        {
            File.Copy(Path.Combine(Programs, shared), Path.Combine(above, shared));
        }

        await RunAsync(directory, folder, node, "main.js");
    }

    [Theory]
    [Trait("peer", "python")]
    [InlineData("Django")]
    [InlineData("SqlAlchemy")]
    public async Task A_Python_program_runs_unchanged(string orm)
    {
        string python = Installed(Path.Combine(Packages, "python", "bin", "python"));
        using var directory = new TempDirectory();
        await RunAsync(directory, CopyOf(orm, directory), python, "main.py");
    }

    [Theory]
    [Trait("peer", "ruby")]
    [InlineData("ActiveRecord")]
    public async Task A_Ruby_program_runs_unchanged(string orm)
    {
        string ruby = Peer.Require("ruby");
        if ((await Peer.RunAsync(ruby, ["-e", "gem 'activerecord'; gem 'pg'"])).ExitCode != 0)
        {
            PeerProgram.Miss("ruby-activerecord or ruby-pg is not installed");
        }

        using var directory = new TempDirectory();
        await RunAsync(directory, CopyOf(orm, directory), ruby, "main.rb");
    }

    [Theory]
    [Trait("peer", "nuget")]
    [InlineData("Dapper")]
    [InlineData("EfCore")]
    public async Task A_DotNet_program_runs_unchanged(string orm)
    {
        Installed(Path.Combine(Programs, "DotNet", "obj", "project.assets.json"));
        using var directory = new TempDirectory();
        await RunAsync(directory, Programs, "dotnet", await DotNetProgram.Value, orm);
    }

    private static string Installed(string path)
    {
        if (!Path.Exists(path))
        {
            PeerProgram.Miss($"{path} is missing (.ci/install-clients makes it)");
        }

        return path;
    }

    /// <summary>Programs write migrations and schemas beside their sources, so a copy is run.</summary>
    private static string CopyOf(string orm, TempDirectory directory)
    {
        string source = Path.Combine(Programs, orm), copy = Path.Combine(directory.Sub("programs"), orm);
        foreach (string file in Directory.EnumerateFiles(source, "*", SearchOption.AllDirectories))
        {
            string target = Path.Combine(copy, Path.GetRelativePath(source, file));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            File.Copy(file, target);
        }

        return copy;
    }

    private static async Task<string> BuildAsync()
    {
        string project = Path.Combine(Programs, "DotNet");
        (int exitCode, string output, string errors) = await Peer.RunAsync("dotnet", ["build", project, "-c", "Debug", "--no-restore", "--disable-build-servers", "-v", "quiet"]);
        Assert.True(exitCode == 0, output + errors);
        return Path.Combine(project, "bin", "Debug", "net10.0", "Picodata.DotNet.dll");
    }

    /// <param name="run">Gets the instance, and the port that leads to it.</param>
    private protected virtual async Task OnServerAsync(TempDirectory directory, Func<InstanceProcess, int, Task> run)
    {
        using InstanceProcess instance = await InstanceProcess.StartAsync(directory.Sub("i1"));
        await run(instance, instance.PgPort);
    }

    private Task RunAsync(TempDirectory directory, string folder, params string[] command) => OnServerAsync(directory, async (instance, port) =>
    {
        (int exitCode, string output, string errors) = await Peer.RunAsync("env", ["-C", folder, "timeout", SecondsMax, .. command], instance.ClientVariablesAt(port));
        Assert.True(exitCode == 0 && output.EndsWith("done\n", StringComparison.Ordinal), $"ended with {exitCode}:\n{output}{errors}\n{instance.LogTail()}");
    });
}
