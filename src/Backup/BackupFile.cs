using System.Security.Cryptography;
using Picodata.Core;

namespace Picodata.Backup;

/// <summary>
/// A new file of a backup, written from its start to its end: encrypted when there is a key, and with the SHA-256 of what was meant to go to the disk. Owns the file.
/// </summary>
internal sealed class BackupFile : IFile
{
    private readonly IFile file;
    private readonly string name;
    private readonly IncrementalHash hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly AesGcm? cipher;
    private readonly byte[] chunk = [], sealedChunk = [];
    private int filled;
    private long chunks;
    private long written;
    private long put;

    /// <param name="seal">Null: the file is not encrypted.</param>
    public BackupFile(IFile file, BackupSeal? seal)
    {
        this.file = file;
        name = System.IO.Path.GetFileName(file.Path);
        if (seal is null)
            return;
        cipher = seal.OpenFile(name);
        chunk = new byte[BackupSeal.ChunkBytes];
        sealedChunk = new byte[BackupSeal.ChunkBytes + BackupSeal.TagBytes];
        Put(BackupSeal.Magic);
    }

    public string Path => file.Path;

    public long Length => written;

    public int Read(long offset, Span<byte> buffer) => throw new NotSupportedException();

    public void Write(long offset, ReadOnlySpan<byte> bytes)
    {
        if (offset != written)
            throw new InvalidOperationException($"{Path} is written from start to end: {offset} does not follow {written}");
        written += bytes.Length;
        if (cipher is null)
        {
            Put(bytes);
            return;
        }
        while (!bytes.IsEmpty)
        {
            if (filled == chunk.Length)
                Seal(isLast: false);
            int taken = Math.Min(bytes.Length, chunk.Length - filled);
            bytes[..taken].CopyTo(chunk.AsSpan(filled));
            filled += taken;
            bytes = bytes[taken..];
        }
    }

    public void Reserve(long offset, long length) => file.Reserve(offset, length);

    /// <summary>So many bytes will come at most, about. A bucket chooses the size of parts by it; a disk would keep the room that is not needed.</summary>
    public void Expect(long bytes)
    {
        if (BackupPath.IsInBucket(Path))
            file.Reserve(0, bytes);
    }

    public void Truncate(long length) => throw new NotSupportedException();

    /// <summary>So that the last sync is short. All is safe only behind <see cref="Complete"/>; in a bucket nothing is before.</summary>
    public void Sync()
    {
        if (!BackupPath.IsInBucket(Path))
            file.Sync();
    }

    /// <summary>Nothing more comes: all is on the disk and synced afterwards. Gives the entry for the manifest.</summary>
    public BackedFile Complete()
    {
        if (cipher is not null)
            Seal(isLast: true);
        file.Sync();
        return new BackedFile(name, put, Convert.ToHexStringLower(hash.GetHashAndReset()));
    }

    public void Dispose()
    {
        hash.Dispose();
        cipher?.Dispose();
        file.Dispose();
    }

    private void Seal(bool isLast)
    {
        BackupSeal.Encrypt(cipher!, chunks++, isLast, chunk.AsSpan(0, filled), sealedChunk);
        Put(sealedChunk.AsSpan(0, filled + BackupSeal.TagBytes));
        filled = 0;
    }

    private void Put(ReadOnlySpan<byte> bytes)
    {
        file.Write(put, bytes);
        hash.AppendData(bytes);
        put += bytes.Length;
    }
}
