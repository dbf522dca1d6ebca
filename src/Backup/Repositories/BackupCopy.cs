using Picodata.Core;

namespace Picodata.Backup;

/// <summary>
/// Makes backups whole in one directory: copies missing files, replaces damaged ones, and writes their <see cref="RepairData"/>.
///
/// 1. A file gets its name only when its checksum is the manifest's, and is then read back.
/// 2. The manifest comes last. An interrupted copy is an unfinished backup, which the next run continues.
/// 3. A different backup of the same name is never overwritten.
/// </summary>
/// <param name="sources">Directories with copies. The first decides which backup a name means. It may be the target itself.</param>
/// <param name="written">Gets the path of each file of a backup that was written.</param>
public sealed class BackupCopy(IFileSystem files, string[] sources, string target, Action<string> written, CancellationToken cancel)
{
    private readonly RedundantShelf source = new(files, [.. sources.Union([target])], static _ => { }, cancel);

    /// <summary>Parity that a file already has stays in any case.</summary>
    public bool AddsParity { get; init; }

    private static ReadOnlySpan<byte> MarkText => "copy"u8;

    /// <summary>The backups of the first source, oldest first, without unfinished ones.</summary>
    public IEnumerable<ShelvedBackup> Backups() => BackupShelf.List(source, sources[0]).Where(backup => !backup.IsUnfinished)
        .IntersectBy(BackupShelf.Names(files, sources[0]), backup => backup.Name);

    /// <summary>True if an earlier run has completed this backup. No file with rows is read.</summary>
    public bool IsDone(string name) => files.FileExists(Path.Combine(target, name, BackupManifest.FileName))
        && RepairData.Read(files, RepairData.PathOf(Path.Combine(target, name), BackupManifest.FileName)) is { } sums
        && (sums.HasParity || !AddsParity) && sums.Sha256 == Describe(name, BackupManifest.FileName).Sha256;

    /// <summary>Returns null when the backup is whole in the target; otherwise the damage that nothing repairs.</summary>
    public string? Run(string name)
    {
        string from = Path.Combine(sources[0], name), to = Path.Combine(target, name), mark = Path.Combine(to, BackupManifest.Mark);
        try
        {
            BackupManifest manifest = BackupManifest.Read(source, from);
            if (Refusal(manifest, to) is { } refusal)
            {
                return refusal;
            }

            if (!files.DirectoryExists(to)
                || files.List(to).All(entry => entry.Name.StartsWith(BackupManifest.Mark, StringComparison.Ordinal)))
            {
                WholeFile.Write(files, mark, file => file.Write(0, MarkText));
            }

            IEnumerable<BackedFile> own = ((string[])[BackupManifest.SignatureName, BackupManifest.FileName])
                .Where(file => source.FileExists(Path.Combine(from, file))).Select(file => Describe(name, file));
            bool hasMended = false;
            foreach (BackedFile file in manifest.Files.Concat(own))
            {
                hasMended |= Complete(from, to, file);
            }

            if (hasMended)
            {
                KnownDamage.Withdraw(files, to);
            }

            if (files.FileExists(mark) && IsOwnMark(mark))
            {
                files.Delete(mark);
            }

            return BackupChain.Read(files, to).Problem;
        }
        catch (Exception damaged) when (damaged is InvalidDataException or FileNotFoundException)
        {
            return damaged.Message;
        }
    }

    private string? Refusal(BackupManifest manifest, string to)
    {
        if (manifest.Files.FirstOrDefault(file => file.Name != Path.GetFileName(file.Name)) is { } outside)
        {
            return $"{BackupManifest.FileName}: {outside.Name} is not a file of the backup";
        }

        string mark = Path.Combine(to, BackupManifest.Mark);
        try
        {
            bool isOther = files.FileExists(Path.Combine(to, BackupManifest.FileName))
                ? BackupManifest.Read(files, to).Sha256 != manifest.Sha256
                : files.FileExists(mark) && !IsOwnMark(mark);
            return isOther ? $"{to} is a different backup with the same name: give each cluster a directory of its own" : null;
        }
        catch (InvalidDataException)
        {
            return null;
        }
    }

    private bool IsOwnMark(string path) => BackupManifest.ReadWhole(files, path).AsSpan().SequenceEqual(MarkText);

    private BackedFile Describe(string backup, string file)
    {
        (long length, string sha256) = BackupCheck.Sum(source, Path.Combine(sources[0], backup, file), static _ => { }, cancel);
        return new BackedFile(file, length, sha256);
    }

    /// <summary>True if the file had to be written.</summary>
    private bool Complete(string from, string to, BackedFile file)
    {
        string path = Path.Combine(to, file.Name), sumsPath = RepairData.PathOf(to, file.Name);
        bool isDamaged = BackupCheck.FindDamage(files, to, file, static _ => { }, cancel) is not null;
        if (isDamaged)
        {
            using IFile whole = source.OpenRead(Path.Combine(from, file.Name));
            WholeFile.Copy(whole, file.Sha256, files, path, cancel);
            written(path);
        }

        RepairData? found = RepairData.Read(files, sumsPath);
        var wanted = new RepairData(sumsPath, file.Length, file.Sha256, AddsParity || (found?.HasParity ?? files.FileExists(sumsPath)));
        if (found != wanted || !wanted.IsIntact(files, cancel))
        {
            using IFile whole = files.OpenRead(path);
            wanted.Write(files, whole, cancel);
        }

        return isDamaged;
    }
}
