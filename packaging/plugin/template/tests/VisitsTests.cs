using Picodata.Plugins.Testing;
using Xunit;

namespace MyPlugin.Tests;

public sealed class VisitsTests
{
    private static readonly PluginTestOptions Options =
        new() { Name = "my_plugin", Version = "0.1.0", Folder = (string)AppContext.GetData("PluginFolder")! };

    [Fact]
    public async Task Visits_are_counted_in_the_table()
    {
        CancellationToken cancel = TestContext.Current.CancellationToken;
        await using PluginTestHost host = await PluginTestHost.StartAsync(Options, cancel);

        (await host.Http.PostAsync("visits/home", null, cancel)).EnsureSuccessStatusCode();
        (await host.Http.PostAsync("visits/home", null, cancel)).EnsureSuccessStatusCode();

        Assert.Equal(2L, await host.ExecuteAsync("SELECT visits FROM my_plugin_pages WHERE page = 'home'", cancel));
    }
}
