using Picodata.Core;

namespace Picodata.Backup;

/// <summary>
/// Compares the files of a cluster's backups with their manifests, without keys. Each file is read once, and no row is decoded.
/// Backups may be made and pruned meanwhile.
/// </summary>
public sealed class ShelfScrub(IFileSystem files, CancellationToken cancel)
{
    /// <summary>Returns the damaged backups. One without a readable manifest may belong to any cluster, and counts for all.</summary>
    public List<(string Directory, string Damage)> FindDamage(string root, Guid cluster)
    {
        var damaged = new List<(string, string)>();
        foreach (ShelvedBackup backup in BackupShelf.List(files, root))
        {
            string directory = Path.Combine(root, backup.Name);
            if (!backup.IsUnfinished && (backup.Manifest?.ClusterUuid ?? cluster) == cluster && Check(directory, backup) is { } damage)
            {
                damaged.Add((directory, damage));
            }
        }

        return damaged;
    }

    private string? Check(string directory, ShelvedBackup backup)
    {
        if (backup.Manifest is null)
        {
            return files.DirectoryExists(directory) ? backup.Problem : null;
        }

        // Pruning removes the manifest first.
        bool IsPruned() => !files.FileExists(Path.Combine(directory, BackupManifest.FileName));
        try
        {
            string? damage = backup.Manifest.Files.Select(file => BackupCheck.FindDamage(files, directory, file, static _ => { }, cancel))
                .FirstOrDefault(found => found is not null) ?? BackupChain.Read(files, directory).Problem
                ?? CheckRepairData(directory + RepairData.FolderEnding);
            return damage is null || IsPruned() ? null : damage;
        }
        catch (Exception gone) when (gone is IOException or InvalidDataException && IsPruned())
        {
            return null;
        }
    }

    private string? CheckRepairData(string folder) => !files.DirectoryExists(folder) ? null : files.List(folder)
        .Select(entry => Path.Combine(folder, entry.Name)).Where(path => Path.GetExtension(path) == ".sums")
        .Where(path => RepairData.Read(files, path)?.IsIntact(files, cancel) != true)
        .Select(path => $"{path}: its contents have changed since it was written").FirstOrDefault();
}
