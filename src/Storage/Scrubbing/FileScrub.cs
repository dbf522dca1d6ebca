using Picodata.Core;
using Picodata.Storage.Log;

namespace Picodata.Storage.Scrubbing;

/// <summary>
/// Reads the snapshots and logs of an open database again, and replaces damaged ones from memory (docs/internals/scrubbing.md).
///
/// 1. A check first finishes the open log, so it covers every commit before the call.
/// 2. No file is set aside before a newer snapshot and its log are durable.
/// </summary>
public sealed class FileScrub
{
    private readonly Database database;
    private readonly CommitPipeline pipeline;
    private readonly FileRemoval removal;
    private readonly StorageEnvironment environment;
    private readonly BackgroundWork work;

    internal FileScrub(
        Database database, CommitPipeline pipeline, FileRemoval removal, StorageEnvironment environment, BackgroundWork work) =>
        (this.database, this.pipeline, this.removal, this.environment, this.work) = (database, pipeline, removal, environment, work);

    /// <param name="bytesPerSecond">0: no limit.</param>
    public Task<List<FileDamage>> FindDamageAsync(long bytesPerSecond, CancellationToken cancel) => work.Run(
        stop =>
        {
            if (!pipeline.RequestRotation().WaitAsync(stop).GetAwaiter().GetResult())
            {
                throw new IOException("the open log could not be finished, or the next one could not be created");
            }

            var files = new RateLimitedFiles(environment.Files, new ByteRate(bytesPerSecond, environment.Time, stop));
            return new DirectoryCheck(files, database.Options.Directory, database.InstanceUuid).FindDamage();
        },
        cancel);

    /// <summary>Writes a new snapshot, and sets the damaged files aside. Returns the snapshot's signature.</summary>
    /// <param name="localSpace">A replica-local space.</param>
    /// <param name="note">
    /// A row of that space, under a key that no transaction writes. It is committed first, so that the new files get new names.
    /// </param>
    public Task<long> RepairAsync(IReadOnlyList<FileDamage> damage, uint localSpace, byte[] note, CancellationToken cancel) => work.Run(
        stop =>
        {
            lock (database.Engine.Gate)
            {
                database.Engine.CommitRow(localSpace, note);
            }

            removal.IsPaused = true;
            try
            {
                long snapshot = database.CheckpointAsync(stop).GetAwaiter().GetResult();
                new DamagedFiles(environment.Files, database.Options.Directory).SetAsideBefore(snapshot, damage);
                return snapshot;
            }
            finally
            {
                removal.IsPaused = false;
            }
        },
        cancel);
}
