using Picodata.Core;

namespace Picodata.Backup;

/// <summary>
/// Copies the logs of an archive that another directory lacks, has in part, or has damaged. It needs no keys, and deletes nothing.
/// Two archives that instances write have different logs under the same names. So the target must be empty, or an earlier copy.
/// </summary>
/// <param name="written">Gets the path of each log that was written.</param>
public sealed class ArchiveCopy(IFileSystem files, Action<string> written, CancellationToken cancel)
{
    private const string MarkName = "copy-of";

    private readonly ArchiveScrub scrub = new(files);
    private readonly List<string> damage = [];

    /// <summary>Returns the damage of the logs that are whole in neither place.</summary>
    public IReadOnlyList<string> Run(string from, string to)
    {
        string mark = Path.Combine(to, MarkName);
        if (!files.FileExists(mark) && (!files.DirectoryExists(to) || !files.List(to).Any(entry => entry.IsDirectory)))
        {
            WholeFile.Write(files, mark, file => file.Write(0, System.Text.Encoding.UTF8.GetBytes(from)));
        }

        if (!files.FileExists(mark) || System.Text.Encoding.UTF8.GetString(BackupManifest.ReadWhole(files, mark)).Trim() != from)
        {
            throw new BackupException($"{to} is not a copy of the archive {from}: choose an empty directory");
        }

        CopyTree(from, to);
        return damage;
    }

    private void CopyTree(string from, string to)
    {
        IReadOnlyList<FileEntry> entries = files.List(from);

        // The notes are read before the logs and written after them, so they never promise rows that the copy lacks.
        (string Name, byte[] Bytes)[] notes =
        [
            .. entries.Where(entry => entry.Name is ArchiveRun.IdleName or MarkNotes.FileName)
                .Select(entry => (entry.Name, BackupManifest.ReadWhole(files, Path.Combine(from, entry.Name)))),
        ];
        IReadOnlyList<(string Name, long StartLsn)> logs = ArchiveIndex.LogsOf(files, from, "");
        for (int i = 0; i < logs.Count; i++)
        {
            (string name, long start) = logs[i];
            CopyLog(Path.Combine(from, name), Path.Combine(to, name), start, i + 1 < logs.Count ? logs[i + 1].StartLsn : null);
        }

        Array.ForEach(notes, note => WholeFile.Write(files, Path.Combine(to, note.Name), file => file.Write(0, note.Bytes)));
        foreach (FileEntry folder in entries.Where(entry => entry.IsDirectory))
        {
            CopyTree(Path.Combine(from, folder.Name), Path.Combine(to, folder.Name));
        }
    }

    private void CopyLog(string from, string to, long start, long? nextStart)
    {
        try
        {
            using IFile source = files.OpenRead(from);
            bool exists = files.FileExists(to);
            if (exists && LengthOf(to) >= source.Length && scrub.CheckLog(to, start, nextStart) is null)
            {
                return;
            }

            // A damaged log is better than none, but never replaces another.
            string? found = scrub.CheckLog(from, start, nextStart);
            damage.AddRange(found is null ? [] : [found]);
            if (found is null || !exists)
            {
                WholeFile.Copy(source, null, files, to, cancel);
                written(to);
            }
        }
        catch (IOException) when (!files.FileExists(from))
        {
            // The log was pruned, or replaced by a larger one, which the next run copies.
        }
    }

    private long LengthOf(string path)
    {
        using IFile file = files.OpenRead(path);
        return file.Length;
    }
}
