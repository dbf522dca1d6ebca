using Picodata.Core;

namespace Picodata.Backup;

/// <summary>
/// The files of a bucket, as far as backups need them.
///
/// O1 A file comes into being with its one <see cref="IFile.Sync"/>, whole: before, nothing is seen under its name; afterwards nothing can be written to it. So nothing needs another name until it is complete.
/// O2 Parts of a file that was never completed cost room, and no list shows them. So a note stands beside the file until it is complete, <c>NAME.uploading</c>, and whoever deletes that removes the parts.
/// O3 A file that was opened is read as it was then, or not at all.
/// A directory is there while something is in it.
/// </summary>
/// <param name="leastPart">What is smaller is sent as one object.</param>
/// <param name="cancel">Ends what is read and written, but never looking and removing: what was begun must go then.</param>
internal sealed class BucketFiles(IBucket bucket, int leastPart, CancellationToken cancel) : IFileSystem
{
    public IFile OpenRead(string path) =>
        Wait(bucket.FindAsync(KeyOf(path), CancellationToken.None)) is { } found ? new BucketReader(bucket, path, found, cancel) : throw new FileNotFoundException($"{path} does not exist", path);

    public IFile Create(string path) => new BucketUpload(bucket, path, leastPart, cancel);

    public bool FileExists(string path) => KeyOf(path) is { Length: > 0 } key && Wait(bucket.FindAsync(key, CancellationToken.None)) is not null;

    /// <summary>A bucket itself is always taken for there: who lists it learns whether it is.</summary>
    public bool DirectoryExists(string path) => KeyOf(path).Length == 0 || List(path).Count > 0;

    public void CreateDirectory(string path)
    {
    }

    public void SyncDirectory(string path)
    {
    }

    public void Delete(string path)
    {
        string key = KeyOf(path);
        if (key.EndsWith(BucketUpload.Note, StringComparison.Ordinal))
            Wait(bucket.AbortUploadsAsync(key[..^BucketUpload.Note.Length], CancellationToken.None));
        Wait(bucket.DeleteAsync(key, CancellationToken.None));
    }

    /// <summary>Finds out whether what was deleted is gone.</summary>
    public void DeleteDirectory(string path)
    {
        if (List(path) is [var left, ..])
            throw new IOException($"{path} cannot be removed: {left.Name} is in it");
    }

    public IReadOnlyList<FileEntry> List(string path)
    {
        string prefix = KeyOf(path) is { Length: > 0 } key ? key + "/" : "";
        return
        [
            .. Wait(bucket.ListAsync(prefix, CancellationToken.None)).Where(entry => entry.Key.Length > prefix.Length)
                .Select(entry => new FileEntry(entry.Key[prefix.Length..].TrimEnd('/'), entry.Length, entry.Key.EndsWith('/'), entry.Modified)).OrderBy(entry => entry.Name, StringComparer.Ordinal),
        ];
    }

    public long AvailableBytes(string path) => long.MaxValue;

    public long TotalBytes(string path) => long.MaxValue;

    /// <summary>That of no file on a disk.</summary>
    public FileIdentity Identify(string path) => new(ulong.MaxValue, 0, 0);

    public IFile OpenReadWrite(string path) => throw new NotSupportedException();

    public void Rename(string from, string to) => throw new NotSupportedException();

    public IDisposable LockDirectory(string path) => throw new NotSupportedException();

    internal static string KeyOf(string path) => BackupPath.Split(path).Key;

    /// <summary>Files are read and written by threads that may wait.</summary>
    internal static T Wait<T>(Task<T> work) => work.GetAwaiter().GetResult();

    internal static void Wait(Task work) => work.GetAwaiter().GetResult();
}
