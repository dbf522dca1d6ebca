using System.Diagnostics;
using Xunit;

namespace Picodata.EndToEnd.Watching;

/// <summary>Waits for what comes by itself.</summary>
internal static class Condition
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(120);

    /// <param name="missing">Says what is not so yet; empty when all is.</param>
    public static async Task UntilAsync(Func<Task<string>> missing)
    {
        var watch = Stopwatch.StartNew();
        while (await missing() is { Length: > 0 } what)
        {
            Assert.True(watch.Elapsed < Limit, what);
            await Task.Delay(200);
        }
    }
}
