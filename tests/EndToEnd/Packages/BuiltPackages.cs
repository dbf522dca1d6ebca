using System.Xml.Linq;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd.Packages;

/// <summary>
/// The packages of this checkout, built once for all tests by the script behind <c>dotnet dev.cs pack</c>.
/// <c>PICODATA_TEST_PACKAGES</c> names a folder with packages that are built already.
/// </summary>
internal static class BuiltPackages
{
    /// <summary>Lock files and the ordinary build's results, with sizes and times. Building the packages must change none of them.</summary>
    private const string OrdinaryFiles = "find src -type f \\( -name packages.lock.json -o -path '*/bin/*' -o -path '*/obj/*' \\) -printf '%p %s %T@\\n' | sort";

    private static readonly Lazy<Task<string>> Built = new(BuildAsync);

    /// <summary>Where <c>.ci/install-packaging</c> puts linters and the Debian systems.</summary>
    public static string Tools { get; } = Path.Combine(InstanceProcess.Root, "artifacts", "packaging");

    public static string Version { get; } = XDocument.Load(Path.Combine(InstanceProcess.Root, "Directory.Build.props")).Descendants("Version").Single().Value;

    /// <summary>The folder with the packages. Tests do not write there.</summary>
    public static Task<string> RequireAsync()
    {
        RequireTools();
        return Environment.GetEnvironmentVariable("PICODATA_TEST_PACKAGES") is { Length: > 0 } given ? Task.FromResult(given) : Built.Value;
    }

    /// <summary>Copies the packages into a new folder, as a user downloads them.</summary>
    public static async Task<string> CopyAsync(TempDirectory directory, string patterns)
    {
        using Terminal shell = Terminal.In(await RequireAsync());
        string folder = Directory.CreateDirectory(directory.Sub("packages")).FullName;
        await shell.RunAsync($"cp {patterns} {folder}");
        return folder;
    }

    public static void RequireTools()
    {
        Peer.Require("rpmbuild");
        if (!File.Exists(Path.Combine(Tools, "machine.done")))
        {
            PeerProgram.Miss(".ci/install-packaging has not run");
        }
    }

    private static async Task<string> BuildAsync()
    {
        using Terminal shell = Terminal.In(InstanceProcess.Root);
        string before = await shell.RunAsync(OrdinaryFiles);

        // Other tests run meanwhile, and some of them measure time.
        await shell.RunAsync("nice packaging/pack");
        Assert.Equal(before, await shell.RunAsync(OrdinaryFiles));
        return Path.Combine(InstanceProcess.Root, "artifacts", "packages");
    }
}
