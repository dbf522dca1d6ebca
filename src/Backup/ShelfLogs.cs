using Picodata.Core;

namespace Picodata.Backup;

/// <summary>Indexes the logs of a cluster, whose pieces are spread over archives and incremental backups.</summary>
/// <param name="shelf">The directory of the backups.</param>
/// <param name="remarks">Receives the reason for each incremental backup that is not trusted.</param>
internal sealed class ShelfLogs(
    IFileSystem files, string shelf, IReadOnlyList<string> archives, BackupKeys keys, List<string> remarks, CancellationToken cancel)
{
    private readonly Dictionary<Guid, string[]> runs = [];

    /// <summary>The log of a replicaset other than the home.</summary>
    public ArchiveIndex OfPart(IReadOnlyList<ShelvedBackup> shelved, Guid cluster, Guid replicaset) =>
        ArchiveIndex.ReadPart(new UnsealedFiles(files, keys), archives, cluster, replicaset, RunsOf(shelved, cluster));

    /// <summary>The home's log.</summary>
    public ArchiveIndex OfHome(IReadOnlyList<ShelvedBackup> shelved, Guid cluster) =>
        ArchiveIndex.Read(new UnsealedFiles(files, keys), archives, cluster, runs: RunsOf(shelved, cluster));

    private string[] RunsOf(IReadOnlyList<ShelvedBackup> shelved, Guid cluster) =>
        runs.TryGetValue(cluster, out string[]? known)
            ? known
            : runs[cluster] = [.. BackupShelf.Runs(shelved, shelf, cluster).Where(IsVouchedFor)];

    /// <summary>When signatures are required, an incremental backup counts only if its files are the signed ones.</summary>
    private bool IsVouchedFor(string backup)
    {
        if (keys.Signers.Count == 0)
        {
            return true;
        }

        try
        {
            string? changed = BackupManifest.Read(files, backup, keys).Files
                .Where(file => !files.FileExists(Path.Combine(backup, file.Name))
                    || BackupCheck.Sum(files, Path.Combine(backup, file.Name), static _ => { }, cancel).Sha256 != file.Sha256)
                .Select(file => file.Name).FirstOrDefault();
            return changed is null
                ? true
                : throw new InvalidDataException($"{changed}: its contents have changed since the backup was signed");
        }
        catch (InvalidDataException refused)
        {
            remarks.Add($"{backup}: {refused.Message}");
            return false;
        }
    }
}
