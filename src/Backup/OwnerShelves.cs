using System.Globalization;
using Picodata.Core;

namespace Picodata.Backup;

/// <summary>
/// The backups that the owners of databases have made, in <c>owners/CLUSTER_UUID/OWNER_ID</c> below the directory of backups.
/// The schedule, its retention and incremental backups do not look there.
/// </summary>
public sealed class OwnerShelves(IFileSystem files, string root, Guid cluster)
{
    private readonly string parent = Path.Combine(root, "owners", $"{cluster:D}");

    public string DirectoryOf(uint owner) => Path.Combine(parent, owner.ToString(CultureInfo.InvariantCulture));

    /// <summary>Makes the two upper levels durable. <see cref="BackupWriter"/> syncs those below them.</summary>
    public void Sync()
    {
        files.SyncDirectory(BackupPath.Parent(parent));
        files.SyncDirectory(root);
    }

    /// <summary>The directories of an owner's finished backups, oldest first.</summary>
    public IEnumerable<string> BackupsOf(uint owner) =>
        BackupShelf.Names(files, DirectoryOf(owner)).Select(name => Path.Combine(DirectoryOf(owner), name))
            .Where(directory => files.FileExists(Path.Combine(directory, BackupManifest.FileName)));

    /// <summary>All but the newest backups of each owner, and all backups of dropped owners. Pinned backups are not among them.</summary>
    public IEnumerable<string> Expired(int keep, Func<uint, bool> exists) =>
        from entry in files.List(parent)
        where entry.IsDirectory && uint.TryParse(entry.Name, out _)
        let owner = uint.Parse(entry.Name, CultureInfo.InvariantCulture)
        from backup in BackupsOf(owner).SkipLast(exists(owner) ? keep : 0)
        where !BackupPin.In(files, DirectoryOf(owner)).Contains(Path.GetFileName(backup))
        select backup;
}
