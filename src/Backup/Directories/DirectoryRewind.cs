using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Backup;

/// <summary>Takes the shared rows of a directory back to an earlier position of its log. Replica-local rows stay as they are.</summary>
public static class DirectoryRewind
{
    /// <summary>
    /// Closes the database, then replaces its files by one snapshot. A crash leaves the old files or the new one
    /// (<see cref="ReceivedSnapshot"/>).
    /// </summary>
    /// <param name="mark">For the home: the mark that names the position. Its row lies after the position, and is kept.</param>
    public static async Task RunAsync(
        StorageEnvironment environment, Database database, long lsn, ClusterMark? mark, CancellationToken cancel)
    {
        (string directory, int component) = (database.Options.Directory, database.LogComponent);
        IReadOnlyList<(uint, ReadOnlyMemory<byte>)> localRows = database.LocalRows();
        await database.DisposeAsync().ConfigureAwait(false);

        using IDisposable locked = environment.Files.LockDirectory(directory);
        var log = new DirectoryLog(environment.Files, directory, cancel);
        (ReplayedRows rows, VClock clock) = log.RowsAt(component, lsn);
        using (rows)
        {
            if (mark is not null)
            {
                rows.Replace(SystemSpaces.Schema, mark.ToRow());
            }

            using DatabaseImage image = rows.OpenImage();
            using ReceivedSnapshot snapshot = ReceivedSnapshot.Begin(environment, directory, log.Instance, clock, localRows);
            while (image.MoveNext())
            {
                cancel.ThrowIfCancellationRequested();
                snapshot.Add(image.SpaceId, image.Tuple);
            }

            snapshot.Complete();
        }
    }
}
