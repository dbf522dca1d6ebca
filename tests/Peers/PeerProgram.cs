using System.Diagnostics.CodeAnalysis;
using Xunit;

namespace Picodata.Peers;

/// <summary>
/// Programs from outside that tests run or compare with. A test that needs one says so by the trait <c>peer</c>: <c>dotnet dev.cs test</c> leaves it out, and <c>dotnet dev.cs test ci</c>
/// runs it and fails where the program is missing.
/// </summary>
internal static class PeerProgram
{
    private const string Trait = "peer";

    /// <summary>No Unix is without them.</summary>
    private static readonly string[] Everywhere = ["cp", "tar"];

    /// <summary>Path of a program, looked for on PATH and where Debian puts PostgreSQL's.</summary>
    public static string Require(string program)
    {
        if (TestContext.Current.Test is { } test && !test.Traits.ContainsKey(Trait) && !Everywhere.Contains(program))
        {
            Assert.Fail($"this test needs {program}, and must say so: [Trait(\"{Trait}\", \"{program}\")]");
        }

        string[] folders = [.. (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':'), "/usr/lib/postgresql/15/bin", "/usr/sbin"];
        string? found = folders.Select(folder => Path.Combine(folder, program)).FirstOrDefault(File.Exists);
        if (found is null)
        {
            Miss($"{program} is not installed");
        }

        return found;
    }

    /// <summary>Something that the test needs is not to be had: it fails where all must be there (<c>PICODATA_TEST_REQUIRE_PEERS=1</c>), and else it is skipped.</summary>
    [DoesNotReturn]
    public static void Miss(string what)
    {
        if (Environment.GetEnvironmentVariable("PICODATA_TEST_REQUIRE_PEERS") == "1")
        {
            Assert.Fail($"{what}, and PICODATA_TEST_REQUIRE_PEERS=1 says that it must be");
        }

        Assert.Skip(what);
        throw new InvalidOperationException(what);
    }
}
