using Picodata.Core;
using Picodata.Harness.Disk;
using Picodata.Storage;

namespace Picodata.Harness.Scheduling;

/// <summary>
/// The time, chance and threads of the replicasets in tests. They are real, except in the process of a simulation.
/// </summary>
internal static class Surroundings
{
    private static readonly TimeSpan LongestSync = TimeSpan.FromMilliseconds(4);

    private static Scheduler? scheduler;

    public static TimeProvider Time => scheduler?.Time ?? TimeProvider.System;

    public static Random Chance { get; private set; } = Random.Shared;

    public static ThreadSource Threads { get; private set; } = ThreadSource.System;

    /// <summary>Before each run of a simulation.</summary>
    public static void Simulate(Scheduler next, int seed) => (scheduler, Chance, Threads) = (next, new Random(~seed), new Scheduled(next));

    /// <inheritdoc cref="Scheduler.BeSteady"/>
    public static void BeSteady() => scheduler!.BeSteady();

    public static Task DelayAsync(double milliseconds, CancellationToken cancel = default) =>
        Task.Delay(TimeSpan.FromMilliseconds(milliseconds), Time, cancel);

    public static Guid NewGuid()
    {
        Span<byte> bytes = stackalloc byte[16];
        Chance.NextBytes(bytes);
        return new Guid(bytes);
    }

    public static ModelledDisk NewDisk(int seed = 0) => new(seed, Time);

    /// <summary>In a simulation the sync of a log takes time, so the power can fail between a write and its sync.</summary>
    /// <param name="sync">Blocks for that time. By default chance decides it.</param>
    public static StorageEnvironment StorageOn(IFileSystem files, Action? sync = null) =>
        new(scheduler is null ? files : new WatchedFileSystem(files) { Before = operation => SlowDownSync(operation, sync) })
        {
            Time = Time,
            Random = new Random(Chance.Next()),
            Threads = Threads,
        };

    private static void SlowDownSync(DiskOperation operation, Action? sync)
    {
        if (operation.Kind == DiskOperationKind.Sync && operation.Path.EndsWith(".xlog", StringComparison.Ordinal))
        {
            (sync ?? (() => scheduler!.Sleep(LongestSync)))();
        }
    }

    private sealed class Scheduled(Scheduler owner) : ThreadSource
    {
        public override void Start(string name, Action work) => owner.Post(work);
    }
}
