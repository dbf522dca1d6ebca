using Microsoft.Extensions.Logging;
using Picodata.Backup;
using Picodata.Cluster;
using Picodata.Core;
using Picodata.PgWire;

namespace Picodata.Server;

/// <summary>What every part of an instance works with. Made once, and the same as long as the instance lives; what changes belongs to the part that changes it.</summary>
internal sealed class InstanceContext
{
    private readonly TaskCompletionSource<string> end = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public required InstanceConfig Config { get; init; }

    public required ILoggerFactory Loggers { get; init; }

    /// <summary>For what concerns the instance as a member of its cluster.</summary>
    public required ILogger Log { get; init; }

    public required InstanceFiles Files { get; init; }

    public required PeerNetwork Network { get; init; }

    public required AuditLog Audit { get; init; }

    /// <summary>Every way in for users passes it. Integrity control closes it.</summary>
    public required LoginGate Gate { get; init; }

    public required ScrubResults Scrubs { get; init; }

    public required TimeProvider Time { get; init; }

    public required Chance Chance { get; init; }

    /// <summary>Cancelled when the instance stops.</summary>
    public required CancellationToken Ending { get; init; }

    /// <summary>The disk, and the buckets in which backups may be.</summary>
    public ReachableFiles Reachable => Config.Buckets.Files(CancellationToken.None);

    /// <summary>What clients' messages, statements and results may take together.</summary>
    public required MemoryShare ClientMemory { get; init; }

    /// <summary>What SIGHUP and <c>pg_reload_conf()</c> read anew.</summary>
    public required Reloading Reloading { get; init; }

    /// <summary>What peers may ask of this instance.</summary>
    public PeerServices Services { get; } = new();

    /// <summary>Beats when the catalog, a role or a reign has changed.</summary>
    public Pulse Changes { get; } = new();

    /// <summary>Completes with the reason when the process must end: expelled, or superseded.</summary>
    public Task<string> MustEnd => end.Task;

    /// <summary>As <see cref="Reachable"/>, for background work.</summary>
    /// <param name="bytesPerSecond">0: no limit.</param>
    public IFileSystem ReachableAt(long bytesPerSecond, CancellationToken cancel) =>
        new RateLimitedFiles(Config.Buckets.Files(cancel), new ByteRate(bytesPerSecond, Time, cancel));

    /// <summary>The instance cannot go on. Only the first reason counts.</summary>
    public void End(string reason) => end.TrySetResult(reason);

    /// <summary>Waits for a change, at most so long.</summary>
    /// <param name="next">From <see cref="Changes"/>, taken before the look that found nothing.</param>
    public async Task UntilAsync(Task next, TimeSpan limit, CancellationToken cancel)
    {
        // without a TimeoutException: an idle instance comes here several times a second
        var over = new TaskCompletionSource();
        await using ITimer timer = Time.CreateTimer(static state => ((TaskCompletionSource)state!).TrySetResult(), over, limit, Timeout.InfiniteTimeSpan);
        await Task.WhenAny(next, over.Task).WaitAsync(cancel);
    }

    /// <summary>Waits until something is so, at most so long.</summary>
    public async Task UntilAsync(Func<bool> isDone, TimeSpan limit, CancellationToken cancel)
    {
        for (long begun = Time.GetTimestamp(); !isDone() && Time.GetElapsedTime(begun) < limit;)
        {
            await UntilAsync(Changes.Next, TimeSpan.FromMilliseconds(10), cancel);
        }
    }
}
