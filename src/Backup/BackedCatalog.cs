using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Backup;

/// <summary>Loads the system spaces of a backup. They stand at the beginning of its snapshot, so the rest of it is not read.</summary>
public static class BackedCatalog
{
    /// <summary>Throws <see cref="BackupException"/> for a broken chain, <see cref="CorruptionException"/> for damaged files.</summary>
    /// <param name="backup">A full or an incremental one.</param>
    public static ReplayedRows Load(IFileSystem files, string backup, BackupKeys keys, CancellationToken cancel) =>
        Load(files, BackupChain.Read(files, backup, keys), keys, new TableChoice([]), cancel);

    internal static ReplayedRows Load(IFileSystem files, BackupChain chain, BackupKeys keys, TableChoice system, CancellationToken cancel)
    {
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

            BackupRows.Replay(
                new UnsealedFiles(files, keys), chain,
                transaction => rows.Apply(transaction, (space, row) => system.Has(space) && BackupRows.Includes(space, row)),
                static (_, _) => { }, cancel);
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
