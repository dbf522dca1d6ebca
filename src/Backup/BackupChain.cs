using Picodata.Core;

namespace Picodata.Backup;

/// <summary>A backup, and where it is.</summary>
public sealed record BackupLink(string Directory, BackupManifest Manifest)
{
    /// <summary>The snapshot of a full one.</summary>
    internal string SnapshotPath => Path.Combine(Directory, Manifest.Files.Single(IsSnapshot).Name);

    internal static bool IsSnapshot(BackedFile file) => file.Name.EndsWith(".snap", StringComparison.Ordinal) && !BackedPart.IsOfPart(file);
}

/// <summary>
/// A backup and all that it is built on: each incremental one names the one before it, which stands beside it, down to a full one.
///
/// G1 A link is told by its manifest's SHA-256: another backup under the same name is not taken for it.
/// G2 Who asks for signatures gets no link without one.
/// </summary>
public sealed class BackupChain
{
    private BackupChain(IReadOnlyList<BackupLink> links, string? problem) => (Links, Problem) = (links, problem);

    /// <summary>The full one first, the one that was asked for last; without those that are missing.</summary>
    public IReadOnlyList<BackupLink> Links { get; }

    /// <summary>Why the chain does not reach down to a full backup; null when it does.</summary>
    public string? Problem { get; }

    public long Bytes => Links.Sum(link => link.Manifest.Bytes);

    /// <summary>Reads the manifests alone. Throws as <see cref="BackupManifest.Read"/> does when the backup's own cannot be read.</summary>
    public static BackupChain Read(IFileSystem files, string directory, BackupKeys? keys = null)
    {
        directory = Path.TrimEndingDirectorySeparator(directory);
        var links = new List<BackupLink> { new(directory, BackupManifest.Read(files, directory, keys)) };
        string? problem = null;
        while (problem is null && links[0].Manifest.Parent is { } parent)
        {
            BackupLink? found = Find(files, keys, links[0], parent, out problem);
            if (found is not null)
                links.Insert(0, found);
        }
        return new BackupChain(links, problem);
    }

    private static BackupLink? Find(IFileSystem files, BackupKeys? keys, BackupLink child, ParentBackup parent, out string? problem)
    {
        string directory = Path.Combine(BackupPath.Parent(child.Directory), parent.Name), needed = $"{child.Manifest.Name} depends on it";
        problem = !BackupName.IsName(parent.Name) || string.CompareOrdinal(parent.Name, child.Manifest.Name) >= 0 ? $"{BackupManifest.FileName}: {parent.Name} cannot be the parent of {child.Manifest.Name}"
            : !files.FileExists(Path.Combine(directory, BackupManifest.FileName)) ? $"{parent.Name}: this backup is missing in {BackupPath.Parent(directory)}, and {needed}"
            : null;
        if (problem is not null)
            return null;
        try
        {
            BackupManifest manifest = BackupManifest.Read(files, directory, keys);
            if (manifest.Sha256 == parent.ManifestSha256 && manifest.ClusterUuid == child.Manifest.ClusterUuid && manifest.Lsn <= child.Manifest.Lsn)
                return new BackupLink(directory, manifest);
            problem = $"{parent.Name}/{BackupManifest.FileName}: {needed}, but this is a different backup (SHA-256 {manifest.Sha256} instead of {parent.ManifestSha256})";
        }
        catch (InvalidDataException damaged)
        {
            problem = $"{parent.Name}/{damaged.Message}";
        }
        return null;
    }
}
