using Picodata.Core;

namespace Picodata.Backup;

/// <summary>The rows of a full backup, read piece by piece in the order of its snapshot: they need not fit into memory. Used by one thread.</summary>
public sealed class BackedRows : IDisposable
{
    private readonly MergedSnapshots reader;

    private BackedRows(BackupManifest manifest, MergedSnapshots reader) => (Manifest, this.reader) = (manifest, reader);

    public BackupManifest Manifest { get; }

    /// <summary>Bytes of the files that were read.</summary>
    public long Position => reader.Position;

    public long Length => reader.Length;

    /// <summary>Throws <see cref="BackupException"/> for an incremental backup, and what <see cref="BackupManifest.Read"/> throws.</summary>
    public static BackedRows Open(IFileSystem files, string backup, BackupKeys keys)
    {
        BackupLink link = BackupChain.Read(files, backup, keys).Links[^1];
        return link.Manifest.Parent is null
            ? new BackedRows(link.Manifest, new MergedSnapshots(new UnsealedFiles(files, keys), link))
            : throw new BackupException($"{link.Manifest.Name} is an incremental backup: specify a full backup");
    }

    /// <summary>Gives the rows of the next block; false at the end. Throws <see cref="CorruptionException"/> at the first thing that is wrong.</summary>
    public bool TryRead(RowTaker take) => reader.TryRead(take);

    public void Dispose() => reader.Dispose();
}
