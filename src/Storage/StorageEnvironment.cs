using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Picodata.Core;

namespace Picodata.Storage;

/// <summary>The outside world as storage may reach it: disk, time, chance and a place to report to.</summary>
public sealed record StorageEnvironment(IFileSystem Files)
{
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Source of UUIDs and jitter; seeded in tests.</summary>
    public Random Random { get; init; } = new();

    /// <summary>Starts the threads of the log and of checkpoints.</summary>
    public ThreadSource Threads { get; init; } = ThreadSource.System;

    public ILogger Log { get; init; } = NullLogger.Instance;

    /// <summary>What the locks, journals and undo records of large transactions count against.</summary>
    public MemoryShare WorkMemory { get; init; } = MemoryShare.Free;

    /// <summary>Told of <see cref="StorageOptions.MemtxMemory"/> when the options of a running database change.</summary>
    public Action<long>? OnRowLimit { get; init; }

    /// <summary>
    /// Called when the instance can no longer promise anything (a failed fsync). Writers already get errors; the host is
    /// expected to end the process with the reason. Never returns to pretend.
    /// </summary>
    public Action<string> OnFatal { get; init; } = _ => { };

    /// <summary>
    /// Told of each batch of commits that is acknowledged, how long that took from the moment at which it began to be written: own sync, and in a cluster the in-sync
    /// set's. Called on threads that others wait for: must be a matter of nanoseconds.
    /// </summary>
    public Action<TimeSpan> OnAcknowledged { get; init; } = _ => { };

    /// <summary>
    /// Told how far recovery is: bytes read and bytes of all files to read. Called a few times a second at most, from any
    /// thread; for a person who waits.
    /// </summary>
    public Action<long, long> OnRecoveryProgress { get; init; } = (_, _) => { };
}
