using System.Collections.Concurrent;
using Picodata.Core;

namespace Picodata.Backup;

/// <summary>A disk, and all buckets beside it: paths are the disk's, addresses that begin with <c>s3://</c> name a bucket's files.</summary>
/// <param name="open">Opens a bucket by its name.</param>
/// <param name="cancel">Ends what is read from buckets, and written to them.</param>
public sealed class ReachableFiles(IFileSystem disk, Func<string, IBucket> open, CancellationToken cancel) : IFileSystem
{
    private readonly ConcurrentDictionary<string, BucketFiles> buckets = new(StringComparer.Ordinal);

    /// <summary>Bytes from which on a file is sent in parts.</summary>
    internal int LeastPart { get; init; } = 16 << 20;

    public IFile OpenRead(string path) => Of(path).OpenRead(path);

    public IFile OpenReadWrite(string path) => Of(path).OpenReadWrite(path);

    public IFile Create(string path) => Of(path).Create(path);

    public bool FileExists(string path) => Of(path).FileExists(path);

    public bool DirectoryExists(string path) => Of(path).DirectoryExists(path);

    public void CreateDirectory(string path) => Of(path).CreateDirectory(path);

    public PendingFile CreatePending(string path, string? workingPath = null) => Of(path).CreatePending(path, workingPath);

    public void Rename(string from, string to) => Of(from).Rename(from, to);

    public void Delete(string path) => Of(path).Delete(path);

    public void DeleteDirectory(string path) => Of(path).DeleteDirectory(path);

    public void SyncDirectory(string path) => Of(path).SyncDirectory(path);

    public IReadOnlyList<FileEntry> List(string path) => Of(path).List(path);

    public IDisposable LockDirectory(string path) => Of(path).LockDirectory(path);

    public long AvailableBytes(string path) => Of(path).AvailableBytes(path);

    public long TotalBytes(string path) => Of(path).TotalBytes(path);

    public FileIdentity Identify(string path) => Of(path).Identify(path);

    private IFileSystem Of(string path) => BackupPath.IsInBucket(path) ? buckets.GetOrAdd(BackupPath.Split(path).Bucket, name => new BucketFiles(open(name), LeastPart, cancel)) : disk;
}
