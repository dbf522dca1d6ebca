using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using Xunit;

namespace Picodata.Unit;

/// <summary>What tests compile into <c>Replication</c> and <c>Sharding</c> (tests/Planted) is not in the server that users run.</summary>
public sealed class ProductAssembliesTests
{
    private static readonly string Server = FindServer();

    [Fact]
    public void The_server_holds_no_planted_bugs()
    {
        string[] types = [.. Directory.EnumerateFiles(Server, "*.dll").Where(IsOurs).SelectMany(TypesOf)];
        Assert.Contains("Picodata.Replication.PrimaryReign", types);
        Assert.Contains("Picodata.Sharding.Coordinator", types);
        Assert.DoesNotContain(types, type => type.Contains("Planted", StringComparison.Ordinal));
    }

    private static bool IsOurs(string file) => Path.GetFileName(file).StartsWith("picodata", StringComparison.OrdinalIgnoreCase);

    private static IEnumerable<string> TypesOf(string file)
    {
        using var image = new PEReader(File.OpenRead(file));
        MetadataReader names = image.GetMetadataReader();
        return [.. names.TypeDefinitions.Select(names.GetTypeDefinition).Select(type => $"{names.GetString(type.Namespace)}.{names.GetString(type.Name)}")];
    }

    /// <summary>The server's own folder, built with the configuration of these tests.</summary>
    private static string FindServer()
    {
        var built = new DirectoryInfo(Path.TrimEndingDirectorySeparator(AppContext.BaseDirectory));
        DirectoryInfo root = built.Parent!.Parent!.Parent!.Parent!.Parent!;
        return Path.Combine(root.FullName, "src", "Server", "bin", built.Parent!.Name, built.Name);
    }
}
