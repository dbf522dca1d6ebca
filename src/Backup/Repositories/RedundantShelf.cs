using System.Collections.Concurrent;
using Picodata.Core;

namespace Picodata.Backup;

/// <summary>
/// Shows a directory of backups with its damaged and missing files taken from other directories, or rebuilt from parity.
/// It only reads, and leaves other paths alone. Its readers still check every file against the manifest. Thread-safe.
/// </summary>
/// <param name="roots">Directories of backups. The first is the one that is shown.</param>
/// <param name="mended">Gets the path of each file that was not read as it stands, once.</param>
public sealed class RedundantShelf(IFileSystem files, IReadOnlyList<string> roots, Action<string> mended, CancellationToken cancel)
    : ForwardingFiles
{
    private readonly ConcurrentDictionary<string, Func<IFile>> sources = new();
    private readonly ConcurrentDictionary<string, BackupManifest?> manifests = new();
    private readonly ConcurrentDictionary<string, bool> reported = new();

    /// <summary>The files for a restore from a path, which may be a backup, a directory of backups, or something else.</summary>
    /// <param name="others">Further directories of backups, or backups in them.</param>
    public static IFileSystem Over(IFileSystem files, string path, string[] others, Action<string> mended, CancellationToken cancel)
    {
        string[] roots = [.. others.Prepend(path).Select(Path.TrimEndingDirectorySeparator)
            .Select(one => BackupName.IsName(Path.GetFileName(one)) ? BackupPath.Parent(one) : one)];
        Array.ForEach(roots[1..], root => BackupShelf.Require(files, root));
        bool hasSums = roots[0] == Path.TrimEndingDirectorySeparator(path)
            ? files.DirectoryExists(path) && files.List(path).Any(entry => Path.GetExtension(entry.Name) == RepairData.FolderEnding)
            : files.DirectoryExists(Path.TrimEndingDirectorySeparator(path) + RepairData.FolderEnding);
        return others.Length > 0 || hasSums ? new RedundantShelf(files, roots, mended, cancel) : files;
    }

    public override IFile OpenRead(string path) =>
        Split(path) is [var backup, var name] ? sources.GetOrAdd(path, _ => Choose(backup, name))() : files.OpenRead(path);

    public override bool FileExists(string path) => files.FileExists(path) || (Split(path) is [var backup, var name] && Has(backup, name));

    public override bool DirectoryExists(string path) =>
        Split(path) is { Length: < 2 } names ? Everywhere(names).Any(files.DirectoryExists) : files.DirectoryExists(path);

    public override IReadOnlyList<FileEntry> List(string path)
    {
        if (Split(path) is not { Length: < 2 } names)
        {
            return files.List(path);
        }

        IEnumerable<FileEntry> more = names is [var backup]
            ? (ManifestOf(backup)?.Files ?? []).Where(file => Has(backup, file.Name))
                .Select(file => new FileEntry(file.Name, file.Length, IsDirectory: false, default))
            : roots.SelectMany(root => BackupShelf.Names(files, root)).Select(name => new FileEntry(name, 0, IsDirectory: true, default));
        IEnumerable<FileEntry> own = files.DirectoryExists(path) ? files.List(path) : [];
        return [.. own.Concat(more).DistinctBy(entry => entry.Name).OrderBy(entry => entry.Name, StringComparer.Ordinal)];
    }

    protected override IFileSystem Of(string path) => files;

    private static T? OrNull<T>(Func<T?> read)
        where T : class
    {
        try
        {
            return read();
        }
        catch (Exception damaged) when (damaged is InvalidDataException or IOException)
        {
            return null;
        }
    }

    /// <summary>The names below the shown directory; null for a path that is in no backup there.</summary>
    private string[]? Split(string path) => !(path + '/').StartsWith(roots[0] + '/', StringComparison.Ordinal) ? null
        : path[roots[0].Length..].Split('/', StringSplitOptions.RemoveEmptyEntries) is var names
            && (names.Length == 0 || BackupName.IsName(names[0])) ? names : null;

    private IEnumerable<string> Everywhere(params string[] names) => roots.Select(root => Path.Combine([root, .. names]));

    /// <summary>A file of one chunk is its own parity.</summary>
    private bool Has(string backup, string name) => name != BackupManifest.Mark && (Everywhere(backup, name).Any(files.FileExists)
        || SumsOf(backup, name).Any(sums => sums is { HasParity: true, Length: <= RepairData.ChunkBytes }));

    private IEnumerable<RepairData> SumsOf(string backup, string name) =>
        Everywhere(backup).Select(one => OrNull(() => RepairData.Read(files, RepairData.PathOf(one, name)))).OfType<RepairData>();

    private BackupManifest? ManifestOf(string backup) =>
        manifests.GetOrAdd(backup, _ => OrNull(() => BackupManifest.Read(this, Path.Combine(roots[0], backup))));

    private Func<IFile> Choose(string backup, string name)
    {
        string path = Path.Combine(roots[0], backup, name);
        string[] copies = [.. Everywhere(backup, name).Where(files.FileExists)];
        BackedFile? entry = name == BackupManifest.FileName ? null : ManifestOf(backup)?.Files.FirstOrDefault(file => file.Name == name);
        string? whole = copies.FirstOrDefault(copy => name == BackupManifest.FileName
            ? OrNull(() => BackupManifest.Read(files, BackupPath.Parent(copy))) is not null
            : entry is not null && OrNull(() => BackupCheck.Sum(files, copy, static _ => { }, cancel).Sha256) == entry.Sha256);
        RepairData[] sums = whole is not null ? [] : [.. SumsOf(backup, name).Where(one => (entry?.Sha256 ?? one.Sha256) == one.Sha256)];
        if (sums.Length > 0)
        {
            return () => new MendedFile(files, path, copies, [.. sums.Where(one => one.Sha256 == sums[0].Sha256)], () => Report(path));
        }

        if (whole is not null && whole != path)
        {
            Report(path);
        }

        return () => files.OpenRead(whole ?? copies.FirstOrDefault() ?? path);
    }

    private void Report(string path)
    {
        if (reported.TryAdd(path, true))
        {
            mended(path);
        }
    }
}
