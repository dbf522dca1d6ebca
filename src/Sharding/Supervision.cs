using Microsoft.Extensions.Logging;
using Picodata.Core;

namespace Picodata.Sharding;

/// <summary>Restarts background work after a failure that it does not expect, such as a refused allocation.</summary>
public static class Supervision
{
    public static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <summary>Completes when <paramref name="work"/> has run to its end, or has failed after <paramref name="life"/> ended.</summary>
    /// <param name="name">What the log calls the work.</param>
    public static async Task RunAsync(string name, Func<Task> work, TimeProvider time, ILogger log, CancellationToken life)
    {
        while (!life.IsCancellationRequested)
        {
            try
            {
                await work().ConfigureAwait(false);
                return;
            }
            catch (Exception failure)
            {
                if (!life.IsCancellationRequested)
                {
                    log.LogError(failure, "{Work} has failed, and will be started again", name);
                    await time.WaitAsync(Pause, life).AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                }
            }
        }
    }
}
