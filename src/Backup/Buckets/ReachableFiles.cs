using System.Collections.Concurrent;
using Picodata.Core;

namespace Picodata.Backup;

/// <summary>A disk, and all buckets beside it: paths are the disk's, addresses that begin with <c>s3://</c> name a bucket's files.</summary>
/// <param name="open">Opens a bucket by its name.</param>
/// <param name="cancel">Ends what is read from buckets, and written to them.</param>
public sealed class ReachableFiles(IFileSystem disk, Func<string, IBucket> open, CancellationToken cancel) : ForwardingFiles
{
    private readonly ConcurrentDictionary<string, BucketFiles> buckets = new(StringComparer.Ordinal);

    /// <summary>Bytes from which on a file is sent in parts.</summary>
    internal int LeastPart { get; init; } = 16 << 20;

    protected override IFileSystem Of(string path) => BackupPath.IsInBucket(path) ? buckets.GetOrAdd(BackupPath.Split(path).Bucket, name => new BucketFiles(open(name), LeastPart, cancel)) : disk;
}
