using System.Text.RegularExpressions;
using Xunit;

namespace Picodata.Unit.Structure;

/// <summary>No folder uses a folder of a higher layer, so the folders of a project have no cycle.</summary>
[Trait("speed", "slow")]
public sealed class LayerTests : IDisposable
{
    private readonly DirectoryInfo sample = Directory.CreateTempSubdirectory("layers-");

    public static TheoryData<string> Projects => [.. Layers.Of.Keys];

    public void Dispose() => sample.Delete(recursive: true);

    [Theory]
    [MemberData(nameof(Projects))]
    public void A_folder_uses_only_lower_layers(string project)
    {
        List<UpwardUse> uses = new UpwardUses(new SourceProject(TidyTests.Root, project), Layers.Of[project]).Find();
        Assert.True(uses.Count == 0, string.Join('\n', uses.Select(use => $"{use.Path}:{use.Line} uses {use.Type} of {use.DeclaredIn}")));
    }

    [Fact]
    public void Only_the_runner_chooses_the_thread_of_a_statement()
    {
        string sql = Path.Combine(TidyTests.Root, "src", "Sql");
        IEnumerable<string> choosing = Directory.EnumerateFiles(sql, "*.cs", SearchOption.AllDirectories)
            .Where(file => Regex.IsMatch(File.ReadAllText(file), @"\bStatementThread\b|(?<!PoolThread)\.Reach(Rows)?\b"))
            .Select(file => Path.GetRelativePath(sql, Path.GetDirectoryName(file)!));
        Assert.Equal(["Execution/Threads", "Session/Running"], choosing.Distinct().Order());
    }

    [Fact]
    public void Every_kind_of_upward_use_is_found()
    {
        void Write(string path, string text)
        {
            string file = Path.Combine(sample.FullName, "src", "Sample", path);
            Directory.CreateDirectory(Path.GetDirectoryName(file)!);
            File.WriteAllText(file, text);
        }

        Write("High/High.cs", """
            enum Color { Red }
            partial class Split;
            static class Limits { public const int Most = 1; }
            static class Extensions { public static int Twice(this int value) => value * Plain.Color; }
            static class Members { extension(int value) { public int Half => value / 2; } }
            """);
        Write("Low/Plain.cs", "static class Plain { public static int Color => 2; public static int Same => Color; }");
        Write("Low/Uses.cs", """
            class Uses { List<Color> colors;
                int Most => Limits.Most;
                int Four => 2.Twice();
                int One => 2.Half; }
            partial class Split;
            """);

        Assert.Equal(
            ["Low/Uses.cs:1 Color", "Low/Uses.cs:2 Limits", "Low/Uses.cs:3 Extensions", "Low/Uses.cs:4 Members", "Low/Uses.cs:5 Split"],
            new UpwardUses(
                new SourceProject(sample.FullName, "Sample"), ["Low", "High"]).Find().Select(use => $"{use.Path}:{use.Line} {use.Type}"));
    }
}
