using Picodata.Plugins;
using Picodata.Plugins.Testing;
using PublicApiGenerator;
using Xunit;

namespace Picodata.Unit.Plugins;

/// <summary>Plugins are built against these packages, so a change must show in review. `dev.cs golden --rewrite` records it.</summary>
public sealed class GoldenPublicApiTests
{
    [Theory]
    [InlineData(typeof(IPlugin), "PluginApi")]
    [InlineData(typeof(PluginTestHost), "PluginTesting")]
    public void The_API_is_as_recorded(Type inside, string project)
    {
        string path = Path.Combine(TidyTests.Root, "src", project, "PublicApi.txt");
        string current = inside.Assembly.GeneratePublicApi(new ApiGeneratorOptions { IncludeAssemblyAttributes = false }) + "\n";
        if (Environment.GetEnvironmentVariable("GOLDEN_REWRITE") == "1")
        {
            File.WriteAllText(path, current);
        }

        Assert.Equal(File.ReadAllText(path), current, ignoreLineEndingDifferences: true);
    }
}
