using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Backup;

/// <summary>Loads the system spaces of a backup. They stand at the beginning of its snapshot, so the rest of it is not read.</summary>
public static class BackedCatalog
{
    /// <summary>Throws <see cref="BackupException"/> for a broken chain, <see cref="CorruptionException"/> for damaged files.</summary>
    /// <param name="backup">A full or an incremental one.</param>
    public static ReplayedRows Load(IFileSystem files, string backup, BackupKeys keys, CancellationToken cancel) =>
        Load(files, BackupChain.Read(files, backup, keys), keys, null, cancel);

    /// <param name="point">Null for the cut of the chain's last backup.</param>
    internal static ReplayedRows Load(IFileSystem files, BackupChain chain, BackupKeys keys, PointInTime? point, CancellationToken cancel)
    {
        var system = new TableChoice([]);
        using BackedRows snapshot = BackedRows.Open(
            files, chain.Problem is null ? chain.Links[0].Directory : throw new BackupException($"{chain.Problem}"), keys);
        var rows = new ReplayedRows();
        try
        {
            bool isPast = false;
            while (!isPast && snapshot.TryRead(Take))
            {
                cancel.ThrowIfCancellationRequested();
            }

            var context = new ReplayContext(new UnsealedFiles(files, keys), static (_, _, _) => { }, cancel) { Only = system };
            BackupRows.ReplayChain(context, rows, chain);
            if (point is not null)
            {
                context.Replay(rows, point.Archive, point.Manifest.Place, point.Place);
            }

            return rows;

            void Take(uint space, ReadOnlySpan<byte> tuple)
            {
                isPast = space > system.Last;
                if (system.Takes(space, tuple))
                {
                    rows.Add(space, tuple);
                }
            }
        }
        catch
        {
            rows.Dispose();
            throw;
        }
    }
}
